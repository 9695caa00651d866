// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>

#include <gtest/gtest.h>

#include "simulation/scenario/play.h"
#include "simulation/scenario/scenario.h"

/// Tests in this namespace can use the literals that `evacuation_simulation shrink` prints.
namespace scout::simulation::scripted {

using std::chrono_literals::operator""h;
using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using enum Action;
using enum Happened;
using enum Install;

/// No property is violated, and every step has happened.
inline testing::AssertionResult passes(const Scenario& scenario) {
    auto outcome = play(scenario);
    const auto steps = scenario.faults.steps.size() + scenario.quiet.steps.size();
    if (!outcome.violation && outcome.coverage["steps"] == steps) {
        return testing::AssertionSuccess();
    }
    return testing::AssertionFailure()
           << play(scenario, true).trace
           << (outcome.violation ? to_string(*outcome.violation) : "a step did not happen");
}

}  // namespace scout::simulation::scripted
