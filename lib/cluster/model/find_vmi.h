// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "cluster/model/objects.h"

namespace scout::cluster {

/// "NAMESPACE/NAME", or the name alone where there is no namespace.
[[nodiscard]] std::string full_name(const kube::ObjectMeta& meta);

/// The VMI of that name, "NAMESPACE/NAME" or uid; on that node, if one is given. Errors: not_found,
/// with the name that is nearest; invalid if several fit, with their names.
[[nodiscard]] Result<const kube::Vmi*> find_vmi(const Objects& objects, std::string_view name,
                                                std::string_view node = {});

/// Whether the pod runs the VMI now: one of a migration that is on its way does not.
[[nodiscard]] bool runs(const kube::LauncherPod& pod, const kube::Vmi& vmi);

/// The one that runs it now; null if none is known.
[[nodiscard]] const kube::LauncherPod* launcher_of(const Objects& objects, const kube::Vmi& vmi);

/// Of two pods that run one VMI, prefers the one that is not being deleted. `found` may be null.
[[nodiscard]] const kube::LauncherPod* preferred_launcher(const kube::LauncherPod* found,
                                                          const kube::LauncherPod& pod);

/// Whether the VMI runs on a node and is not being deleted.
[[nodiscard]] bool is_running(const kube::Vmi& vmi);

}  // namespace scout::cluster
