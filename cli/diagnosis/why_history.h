// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis/cause_story.h"

/// Combines what the cluster's objects show with the history that the aggregator keeps. Pure.
namespace scout::cli {

/// Takes the end from the history if the objects do not explain it, or show only an earlier one.
/// Adds the migrations that the objects lack. `vmi_created` identifies an earlier VMI's end.
void add_history(cluster::CauseStory& story, const cluster::CauseStory& history,
                 std::optional<WallTime> vmi_created = std::nullopt);

/// Takes the cause of a failed migration from the history if the objects do not show one.
void add_history(cluster::PastMove& move, const cluster::CauseStory& history);

/// Sets `survived` and `replaced`, which the aggregator does not send, from its migrations.
[[nodiscard]] cluster::CauseStory with_inferred_fate(cluster::CauseStory history);

}  // namespace scout::cli
