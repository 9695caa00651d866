// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "fleet/fleet.h"
#include "kube/config/access.h"

namespace scout::cli {

/// As Fleet::watch_guests(), from the VMIs of the API server. An empty `ns` or `node` means all.
/// Reconnects after a lost connection. Errors: unavailable, if the VMIs cannot be read.
[[nodiscard]] Status watch_vmis(const kube::ClusterAccess& access, const Clock& clock,
                                const std::string& ns, const std::string& node,
                                const fleet::Fleet::GuestSink& sink);

}  // namespace scout::cli
