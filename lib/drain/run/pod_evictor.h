// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "drain/run/run_state.h"
#include "kube/objects/meta.h"

namespace scout::drain {

/// Evicts a node's ordinary pods, as `kubectl drain --ignore-daemonsets --delete-emptydir-data`
/// does.
class PodEvictor {
public:
    /// It takes the pods that are on the node now. One that tolerates the cordon may come back.
    PodEvictor(RunState& run, std::string node);

    /// Empty once they are gone.
    [[nodiscard]] Next next();

private:
    struct Pod {
        kube::ObjectMeta meta;
        SteadyTime retry_at = {};
    };

    void note_outcome(Pod& pod, const Outcome& outcome);

    RunState* run_;
    std::string node_;
    std::vector<Pod> pods_;
};

}  // namespace scout::drain
