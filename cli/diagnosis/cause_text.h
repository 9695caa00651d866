// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cluster/diagnosis/cause_story.h"
#include "migration/diagnosis/printed_commands.h"

namespace scout::cli {

/// A cause in plain words, with advice.
struct CauseText {
    std::string reason;        ///< completes "The VM ended because"; empty if the cause is unknown
    std::string next_step;     ///< may be empty
    std::string command = {};  ///< helps with the next step; may be empty
};

[[nodiscard]] CauseText describe_cause(const cluster::CauseStory& story,
                                       const migration::PrintedCommands& commands);

}  // namespace scout::cli
