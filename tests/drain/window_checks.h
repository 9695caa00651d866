// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>

#include "drain/operations.h"
#include "drain/settings.h"
#include "tests/drain/simulation.h"
#include "tests/drain/world.h"

namespace scout::drain::simulation {

/// Checks what --window promises, over all runs of one upgrade.
class WindowChecks {
public:
    WindowChecks(World& world, const Settings& settings, Report& report)
        : world_(&world), settings_(&settings), report_(&report) {}

    void begin_run();
    void read(const Event& event);
    void check(const Operation& operation);
    /// An operation has failed, which can delay a cordon that is decided.
    void note_failure() { is_delayed_ = true; }
    /// Call it when a run has exited.
    void check_end();

private:
    void read_step(const Event& event);
    void note_step_time();

    World* world_;
    const Settings* settings_;
    Report* report_;
    int end_ = 0;
    int steps_ = 0;
    std::map<std::string, int> estimates_;  ///< by node
    bool is_delayed_ = false;
    // Of the step that this run has begun.
    std::optional<int> first_command_;
    int last_return_ = 0;
    int longest_upgrade_ = 0;  ///< of all steps that one run has finished
    Names upgraded_;           ///< as the end of a window has reported
};

}  // namespace scout::drain::simulation
