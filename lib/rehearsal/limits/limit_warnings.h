// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "rehearsal/limits/longhorn_drain.h"
#include "rehearsal/model/model.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// The limits that gave way during a simulation.
struct PassedLimits {
    struct Volumes {
        std::set<std::string> pods;  ///< instance managers
        std::set<std::string> volumes;
    };

    std::set<std::string> instance_managers;
    std::set<std::string> osds;
    std::set<std::string> guards;
    std::map<VolumeNeed, Volumes> volumes;
};

/// Says what each operator waits for, and which budgets the user has passed over.
void add_limit_warnings(const Model& model, const LonghornDrain& longhorn,
                        const PassedLimits& passed, std::vector<Warning>& out);

/// Names the VMs of the result that migrate only because their quota is raised.
void add_quota_warning(const Model& model, Rehearsal& result);

}  // namespace scout::rehearsal
