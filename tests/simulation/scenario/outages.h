// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "simulation/scenario/scenario.h"
#include "simulation/trace.h"

namespace scout::simulation {

/// The history of the faults and of the Lease.
class Outages {
public:
    struct Fault {
        Action action{};
        std::string node;
        Duration began{0};
        Duration ended{0};

        [[nodiscard]] bool stops_agent() const {
            return action == Action::kill_agent || action == Action::pause_agent;
        }
    };

    void add(const Event& event);

    /// The excuse of tests/faults/README.md: at one moment of the last 3 s before the deadline, the
    /// node's agent was dead or paused, and a fault had left the Lease unrenewed for 3 s.
    [[nodiscard]] bool excuses(const std::string& node, Duration deadline) const;
    [[nodiscard]] std::vector<Fault> of_agent(const std::string& node) const;
    [[nodiscard]] const std::vector<Fault>& faults() const { return faults_; }
    /// When the Lease's present holder took it.
    [[nodiscard]] Duration leader_since() const { return leader_since_; }

private:
    [[nodiscard]] bool was_leaderless(Duration from, Duration to) const;

    std::vector<Fault> faults_;
    std::vector<Duration> renewals_;
    std::string holder_;
    Duration leader_since_{0};
};

}  // namespace scout::simulation
