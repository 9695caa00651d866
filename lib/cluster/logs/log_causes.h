// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/diagnosis/cause_story.h"
#include "cluster/logs/pod_logs.h"
#include "migration/diagnosis/move_diagnosis.h"
#include "migration/diagnosis/printed_commands.h"

/// Matches error lines with the signatures of causes. Pure.
namespace scout::cluster {

struct LogCause {
    std::string cause;
    std::string advice;  ///< may be empty
};

/// What the lines say about a VM's end or its failed start; empty if they have no known message.
[[nodiscard]] LogCause end_cause_in(const std::vector<PodLog>& logs, const CauseStory& story);

/// Returns nothing unless a line states why the migration failed. `vmi` is NAMESPACE/NAME.
[[nodiscard]] std::optional<migration::MoveDiagnosis> move_diagnosis_in(
    const std::vector<PodLog>& logs, const std::string& vmi, const PastMove& move,
    const migration::PrintedCommands& commands);

}  // namespace scout::cluster
