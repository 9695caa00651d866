// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/model/objects.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/node.h"
#include "migration/core/feature_set.h"
#include "migration/cpu/baseline.h"
#include "migration/cpu/cpu_map.h"

namespace scout::rehearsal {

struct CommonCpu {
    std::string model;
    migration::FeatureSet kept =
        {};  ///< the guest has them beyond the model, and so has every node
    std::optional<migration::FeatureSet> lost = {};  ///< none: not known
};

/// Finds the CPU that lets a VM run on every node that accepts VMs and has the architecture and
/// vendor of its own. Refers to its arguments; `map` may be null.
class CommonCpus {
public:
    CommonCpus(const cluster::Objects& objects, const migration::CpuMap* map)
        : objects_(&objects), map_(map) {}

    /// Nothing if there is no such model, or the VM has it already.
    [[nodiscard]] std::optional<CommonCpu> of(const kube::Vmi& vmi, const kube::Node& home);

private:
    const migration::Baseline& baseline_of(const kube::Node& home);

    const cluster::Objects* objects_;
    const migration::CpuMap* map_;
    std::map<std::string, migration::Baseline> baselines_;  ///< by architecture and vendor
};

}  // namespace scout::rehearsal
