// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/policy/migration_numbers.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::rehearsal {

void set_times(const cluster::MoveLimits& limits, Step& step) {
    const auto slots = [&step](unsigned limit) {
        const auto count =
            std::max<std::size_t>(std::min<std::size_t>(limit, step.migrations.size()), 1);
        return std::vector<std::int64_t>(count, step.start_seconds);
    };
    auto in_cluster = slots(limits.in_cluster);
    std::map<std::string, std::vector<std::int64_t>> outbound;
    for (auto& each : step.migrations) {
        auto& of_node = *std::ranges::min_element(
            outbound.try_emplace(each.source, slots(limits.outbound)).first->second);
        auto& of_cluster = *std::ranges::min_element(in_cluster);
        each.start_seconds = std::max(of_node, of_cluster);
        of_node = of_cluster = each.start_seconds + each.seconds.value_or(0);
        step.seconds = std::max(step.seconds, of_node - step.start_seconds);
    }
}

}  // namespace scout::rehearsal
