// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "assess/assessment.h"
#include "base/clock.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/source/dump.h"
#include "migration/diagnosis/printed_commands.h"

/// The part of the assessment that concerns one VM.
namespace scout::cli {

struct PresentProblem {
    std::string subject;  ///< as assess::Subject::id
    assess::Problem problem;
};

struct PresentState {
    bool stopped = false;   ///< as its owner wants
    bool stopping = false;  ///< its VMI or its present launcher is ending
    bool down = false;      ///< the guest should run, and does not
    /// The VM's own problems, the most harmful first. Those of its migrations, and of the nodes
    /// and components that cause them, follow.
    std::vector<PresentProblem> problems;
};

/// The dump must have cluster::health_parts.
[[nodiscard]] PresentState present_state(const cluster::Dump& dump,
                                         const cluster::CauseStory& story, WallTime now,
                                         const migration::PrintedCommands& commands);

}  // namespace scout::cli
