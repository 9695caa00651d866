// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/describe/enum.hpp>

#include "simulation/model/specs.h"
#include "simulation/scheduler.h"
#include "simulation/trace.h"

namespace scout::simulation {

BOOST_DEFINE_FIXED_ENUM_CLASS(
    Action, std::uint8_t,
    // What users, kubelets and guests do.
    evict, delete_pod, migrate, delete_vmi, crash,
    // Faults of the agent on the VM's first node.
    kill_agent, pause_agent, partition_agent,
    // All agents and replicas die.
    kill_scout,
    // Faults of the replica that holds the Lease.
    kill_leader, pause_leader, partition_leader, cut_leader_from_api,
    // Faults of the API server or etcd. KubeVirt is outside the partition.
    kill_api, pause_api, partition_api,
    // Stale caches. The Lease is still renewed.
    cut_standby_from_api, stall_pod_watches, stall_kubevirt_watches,
    // Faults of KubeVirt.
    kill_handler, pause_virt_api)

/// The faults of one lane never overlap.
enum class Lane : std::uint8_t { workload, agent, leader, api, caches, kubevirt };

[[nodiscard]] constexpr Lane lane_of(Action action) {
    if (action < Action::kill_leader) {
        return action < Action::kill_agent ? Lane::workload : Lane::agent;
    }
    if (action < Action::cut_standby_from_api) {
        return action < Action::kill_api ? Lane::leader : Lane::api;
    }
    return action < Action::kill_handler ? Lane::caches : Lane::kubevirt;
}

struct Step {
    Action action = Action::evict;
    std::string vm = "a";
    /// The VM's event from which `delay` counts. Without one, it counts from the phase's start.
    std::optional<Happened> after;
    std::string of;           ///< the VM of that event, if it is another one
    unsigned occurrence = 1;  ///< of that event
    Duration delay{0};
    Duration lasts{0};   ///< of a fault
    bool reset = false;  ///< a partition ends by closing its connections, not by late delivery
};

struct Phase {
    std::vector<VmSpec> vms;
    std::vector<Step> steps;
    std::chrono::seconds eviction_grace{600};  ///< the kubelets' evictionMaxPodGracePeriod
};

BOOST_DEFINE_FIXED_ENUM_CLASS(Install, std::uint8_t,
                              as_released,  // 0.9.0's behaviour: its hook, the Plugin if the gate
                                            // is on, and a reserve of 10 s
                              upgraded,     // the same with the default reserve
                              current,      // the defaults of mode act
                              observing,    // the defaults
                              stock)        // without virt-scout

/// Everything that decides a run.
struct Scenario {
    std::uint64_t seed = 0;  ///< of latencies, UIDs and the programs' own random numbers
    ClusterSpec cluster;     ///< the nodes are n1 and n2 by default
    std::string escalation = "none";
    Duration latency{5};
    Duration watch_lag{20};
    Phase faults;
    Phase quiet;                            ///< begins when the programs have recovered
    std::vector<std::string> must_survive;  ///< the VMs whose migrations fit
    Install install = Install::as_released;
};

}  // namespace scout::simulation
