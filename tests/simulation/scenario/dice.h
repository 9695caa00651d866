// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <initializer_list>
#include <string>

#include "simulation/scenario/scenario.h"

/// The parts of random_scenario().
namespace scout::simulation {

class Dice : public Random {
public:
    using Random::Random;

    template <class T>
    T one_of(std::initializer_list<T> choices) {
        return choices.begin()[below(choices.size())];
    }
    /// A VM on n1 whose migration uses a slot for at most 13 s.
    VmSpec quick_vm(const std::string& name);
    /// The stop of its launcher pod.
    Step stop(const std::string& vm, Duration delay);

    bool plugins = true;  ///< without the Plugin, every VM gets the preStop hook
};

/// From the stop until the guest must be asked to shut down.
[[nodiscard]] inline Duration deadline_of(const VmSpec& vm) {
    return vm.grace + std::chrono::seconds{vm.prestop ? 20 : 5};
}

/// From the request until the copy starts, if a slot is free.
[[nodiscard]] inline Duration start_up_of(const VmSpec& vm) {
    return vm.target_start_time + vm.prepare_time;
}

void add_fault_phase(Dice& dice, Scenario& scenario);
void add_quiet_phase(Dice& dice, Scenario& scenario);

}  // namespace scout::simulation
