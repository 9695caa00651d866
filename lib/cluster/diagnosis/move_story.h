// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/source/records.h"
#include "migration/diagnosis/move_diagnosis.h"

/// What `why` says about migrations. Pure.
namespace scout::cluster {

struct MoveName {
    std::string ns;  ///< empty: any
    std::string name;
};

/// Parses "vmim/NAME", "vmim/NAMESPACE/NAME" and "NAMESPACE/vmim/NAME". kubectl's other spellings
/// of the kind work too. Returns nothing for any other text.
[[nodiscard]] std::optional<MoveName> parse_move_name(std::string_view text);

struct MoveStory {
    std::string vmi;  ///< NAMESPACE/NAME; empty: not known
    PastMove move;
};

/// Finds a migration, also a deleted one that left Events. Errors: not_found; invalid if several
/// namespaces have the name.
[[nodiscard]] Result<MoveStory> find_move_story(const Records& records, const MoveName& name,
                                                WallTime now,
                                                const migration::PrintedCommands& commands);

/// Diagnoses the failed and stuck migrations of the story, and adds failed ones that were deleted.
void diagnose_moves(CauseStory& story, const Records& records, WallTime now,
                    const migration::PrintedCommands& commands);

}  // namespace scout::cluster
