// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/vmi.h"

namespace scout::cluster {

struct NotMigratable {
    std::string reason;  ///< as in the condition LiveMigratable, such as "DisksNotLiveMigratable"
    std::string text;
};

/// Every reason why virt-handler holds the VMI not migratable. The condition LiveMigratable shows
/// only the first, which comes first here too. `kubevirt` may be null. Pure.
[[nodiscard]] std::vector<NotMigratable> not_migratable_reasons(const kube::Vmi& vmi,
                                                                const kube::KubeVirt* kubevirt);

}  // namespace scout::cluster
