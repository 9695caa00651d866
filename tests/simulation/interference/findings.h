// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "simulation/scenario/play.h"
#include "simulation/trace.h"

namespace scout::simulation {

/// Collects the first violation of a run, and how often each check applied.
struct Findings {
    Trace& trace;
    Outcome outcome;

    void count(const std::string& name) { ++outcome.coverage[name]; }
    void require(bool holds, Property property, const std::string& vm, const char* otherwise) {
        if (!holds && !outcome.violation) {
            outcome.violation = {
                .property = property, .at = trace.now(), .text = vm + " " + otherwise};
        }
    }
};

}  // namespace scout::simulation
