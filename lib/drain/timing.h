// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <boost/describe/class.hpp>

/// Estimates the steps of an upgrade from the durations of its earlier steps.
namespace scout::drain {

/// A step that one run has watched from its cordon to its end. It is stored in the checkpoint.
struct Timing {
    std::int64_t nodes = 1;
    std::int64_t forecast_seconds = 0;  ///< of its migrations
    std::int64_t drain_seconds = 0;     ///< until no VM was left
    std::int64_t node_seconds = 0;      ///< from then until its nodes and stopped VMs were back
    /// From the end of the previous step to its cordon. None for the first step of a run.
    std::optional<std::int64_t> wait_seconds = std::nullopt;

    bool operator==(const Timing&) const = default;
};
BOOST_DESCRIBE_STRUCT(Timing, (),
                      (nodes, forecast_seconds, drain_seconds, node_seconds, wait_seconds))

using Timings = std::vector<Timing>;  ///< the latest comes last

/// Drops the timings that are too old to count.
void add_timing(Timings& timings, const Timing& latest);

struct StepEstimate {
    std::chrono::seconds drain{0};
    std::chrono::seconds node{0};

    [[nodiscard]] std::chrono::seconds total() const { return drain + node; }
};

/// It errs on the long side. `forecast` and `node_time` are lower limits until three steps of at
/// least this many nodes are measured.
[[nodiscard]] StepEstimate estimate_step(const Timings& timings, std::size_t nodes,
                                         std::chrono::seconds forecast,
                                         std::optional<std::chrono::seconds> node_time);

/// The mean wait at the gates between two steps.
[[nodiscard]] std::chrono::seconds mean_wait(const Timings& timings);

}  // namespace scout::drain
