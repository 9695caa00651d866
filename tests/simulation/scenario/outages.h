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
    };

    void add(const Event& event);

    [[nodiscard]] std::vector<Fault> of_agent(const std::string& node) const;
    [[nodiscard]] const std::vector<Fault>& faults() const { return faults_; }
    /// When the Lease's present holder took it.
    [[nodiscard]] Duration leader_since() const { return leader_since_; }

private:
    std::vector<Fault> faults_;
    std::string holder_;
    Duration leader_since_{0};
};

}  // namespace scout::simulation
