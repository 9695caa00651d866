// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "cli/drain/drain_output.h"
#include "cli/drain/live_cluster.h"
#include "cluster/model/objects.h"
#include "drain/run/mover.h"
#include "migration/policy/move_job.h"

namespace scout::cli {

/// How far the migrations are: by the aggregator's bytes if there is one, or else by the forecast.
class ProgressMeter {
public:
    explicit ProgressMeter(LiveCluster& cluster) : cluster_(&cluster) {}

    [[nodiscard]] NodeProgress measure(const drain::Mover& mover, const cluster::Objects& objects);

private:
    struct Sample {
        SteadyTime asked_at = {};
        std::optional<migration::MoveJob> numbers = std::nullopt;
    };

    [[nodiscard]] MigrationProgress measure(const drain::Mover::Job& job,
                                            const kube::Migration& migration);

    LiveCluster* cluster_;
    std::map<std::string, Sample> samples_;  ///< by VM
    int misses_ = 0;  ///< requests in a row that the aggregator has not answered
};

}  // namespace scout::cli
