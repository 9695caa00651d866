// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/client/client.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"

namespace scout::aggregator {

/// What a VMI's specification and the launchers in which it runs say of places: affinity,
/// tolerations, selectors. It is read when somebody asks about one VM, for it is too much to be
/// kept of all. No other pod is among it. Loop thread; the client must outlive the call. Errors:
/// those of the calls; unavailable, if one of them is another object by now.
[[nodiscard]] Task<Result<cluster::SchedulingObjects>> read_wishes(
    kube::Client* client, std::shared_ptr<const kube::Vmi> vmi,
    std::vector<std::shared_ptr<const kube::LauncherPod>> launchers);

}  // namespace scout::aggregator
