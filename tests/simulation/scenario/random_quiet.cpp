// SPDX-License-Identifier: Apache-2.0
// The quiet phase of a seed. Each workload is built so that its survivors fit the node's slots.
#include <chrono>

#include "simulation/scenario/dice.h"

namespace scout::simulation {
namespace {

using namespace std::chrono_literals;

void add_survivor(Scenario& scenario, const VmSpec& vm, const Step& stop) {
    scenario.quiet.vms.push_back(vm);
    scenario.quiet.steps.push_back(stop);
    scenario.must_survive.push_back(vm.name);
}

/// One VM for each slot, and maybe one that must wait for another.
void quiet_burst(Dice& dice, Scenario& scenario) {
    const auto count = scenario.cluster.slots_per_node + dice.below(2);
    for (const auto* const name : {"p", "q", "r"}) {
        if (scenario.quiet.vms.size() < count) {
            auto vm = dice.quick_vm(name);
            vm.grace += scenario.escalation == "none" ? 0s : 7s;  // for the dirty rate
            vm.grace += vm.prestop ? 0s : 10s;  // a poll can date its SIGTERM that much too early
            add_survivor(scenario, vm, dice.stop(name, dice.between(0s, 2s)));
        }
    }
}

/// A VM is stopped on n1, on n2, and on n1 again.
void quiet_round_trip(Dice& dice, Scenario& scenario) {
    const auto vm = dice.quick_vm("p");
    add_survivor(scenario, vm, dice.stop("p", 0s));
    for (const auto trip : {1U, 2U}) {
        auto stop = dice.stop("p", dice.between(500ms, 4s));
        stop.after = Happened::migration_ended;
        stop.occurrence = trip;
        scenario.quiet.steps.push_back(stop);
    }
}

/// A VM with time to spare is stopped between the two attempts of an urgent one.
void quiet_retry(Dice& dice, Scenario& scenario) {
    auto urgent = dice.quick_vm("p");
    urgent.prestop = true;
    urgent.failing_copies = 1;
    add_survivor(scenario, urgent, dice.stop("p", 0s));
    auto patient = dice.quick_vm("q");
    patient.grace = 120s;
    patient.copy_time = dice.between(25s, 40s);
    auto stop = dice.stop("q", dice.between(1s, 4s));
    stop.after = Happened::migration_ended;
    stop.of = "p";
    add_survivor(scenario, patient, stop);
}

/// Two VMs retry on two slots. The urgent one waits for its failed target pod to end, and the other
/// needs most of its time.
void quiet_two_retries(Dice& dice, Scenario& scenario) {
    auto vm = dice.quick_vm("p");
    vm.prestop = true;
    vm.memory_mib = 64;
    vm.earlier_failures = 5;
    vm.failing_copies = 1;
    vm.failure_time = 1s;
    vm.failed_target_time = dice.between(8s, 15s);
    add_survivor(scenario, vm, dice.stop("p", 0s));
    vm.name = "q";
    vm.grace = 45s;
    vm.failed_target_time = 1s;
    vm.copy_time = deadline_of(vm) - 2 * start_up_of(vm) - dice.between(12s, 14s);
    add_survivor(scenario, vm, dice.stop("q", dice.between(0s, 1s)));
}

}  // namespace

void add_quiet_phase(Dice& dice, Scenario& scenario) {
    if (scenario.escalation == "none" && dice.chance(0.2)) {
        (scenario.cluster.slots_per_node == 1 ? quiet_retry : quiet_two_retries)(dice, scenario);
    } else if (dice.chance(0.3)) {
        quiet_round_trip(dice, scenario);
    } else {
        quiet_burst(dice, scenario);
    }
}

}  // namespace scout::simulation
