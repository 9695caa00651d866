// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "simulation/api/store.h"
#include "simulation/model/specs.h"
#include "simulation/scheduler.h"
#include "simulation/trace.h"

namespace scout::simulation {

class ApiServer;
class LauncherProcess;

/// One VM: the latest revisions of its objects, and its processes.
struct VmModel {
    VmSpec spec;
    std::string uid;
    ApiObjectPtr vmi;                                                ///< null once it is gone
    std::vector<ApiObjectPtr> pods;                                  ///< oldest first
    std::vector<ApiObjectPtr> migrations;                            ///< oldest first
    std::map<std::string, LauncherProcess*, std::less<>> launchers;  ///< by pod name
    LauncherProcess* guest = nullptr;  ///< where the guest runs; null once it has ended
    bool shuts_down = false;           ///< its guest has seen the power button
    ApiObjectPtr cached_vmi;           ///< as virt-handler and the evacuation controller see it
    unsigned rendered_pods = 0;
    unsigned started_copies = 0;
    bool creating_target = false;  ///< virt-controller's request is under way
};

/// What the parts of the model share.
struct ModelContext {
    Scheduler& scheduler;
    ApiServer& api;
    Trace& trace;
    ClusterSpec spec;
    std::map<std::string, VmModel, std::less<>> vms;
    std::set<std::string, std::less<>> tainted_nodes;  ///< with KubeVirt's drain taint

    /// Now, in the whole seconds of the API.
    [[nodiscard]] WallTime timestamp() const {
        return std::chrono::floor<std::chrono::seconds>(scheduler.wall());
    }
};

}  // namespace scout::simulation
