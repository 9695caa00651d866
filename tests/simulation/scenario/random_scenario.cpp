// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/random_scenario.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include "simulation/scenario/dice.h"

namespace scout::simulation {

using namespace std::chrono_literals;

VmSpec Dice::quick_vm(const std::string& name) {
    VmSpec vm{.name = name, .node = "n1"};
    vm.prestop = !plugins || chance(0.4);
    vm.memory_mib = one_of({64U, 1024U});
    vm.shutdown_time = between(500ms, 5s);
    vm.target_start_time = between(1s, 3s);
    vm.prepare_time = between(200ms, 2s);
    vm.copy_time = between(1s, 4s);
    vm.abort_time = between(100ms, 1s);
    vm.report_time = one_of({100ms, 1000ms, 4000ms});
    vm.source_exit_time = one_of({200ms, 3000ms});
    vm.undefine_time = std::min(vm.undefine_time, vm.source_exit_time);
    vm.descending_pod_uids = chance(0.5);
    return vm;
}

Step Dice::stop(const std::string& vm, Duration delay) {
    return {.action = one_of({Action::evict, Action::delete_pod}), .vm = vm, .delay = delay};
}

Scenario random_scenario(std::uint64_t seed, Install install) {
    Dice dice{~seed};
    Scenario scenario{.seed = seed, .install = install};
    scenario.latency = dice.one_of({1ms, 5ms, 20ms});
    scenario.watch_lag = dice.one_of({2ms, 20ms, 200ms});
    scenario.cluster.slots_per_node = dice.one_of({1U, 2U, 2U});
    scenario.cluster.controller_lag = dice.one_of({5ms, 20ms, 200ms});
    scenario.cluster.folder_removal_time = dice.one_of({2s, 60s});
    scenario.cluster.fills_slots_at_once = dice.chance(0.5);
    scenario.cluster.cache_lag = dice.one_of({0ms, 0ms, 100ms, 500ms});
    scenario.cluster.plugins = dice.chance(0.6);
    dice.plugins = scenario.cluster.plugins && install != Install::current;
    if (!scenario.cluster.plugins && dice.chance(0.4)) {
        scenario.cluster.version = "v1.6.0";
    }
    if (dice.chance(0.15)) {
        scenario.escalation = dice.one_of({"auto-converge", "pause", "post-copy"});
    }
    add_fault_phase(dice, scenario);
    if (scenario.install != Install::observing && dice.chance(0.35)) {
        add_quiet_phase(dice, scenario);
    }
    return scenario;
}

}  // namespace scout::simulation
