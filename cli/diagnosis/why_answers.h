// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "check/vm_explanation.h"
#include "cli/output/style.h"
#include "cluster/diagnosis/move_story.h"
#include "migration/diagnosis/causes.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/placement/comparison.h"

/// The responses of `why`, and their output.
namespace scout::cli {

/// What `where` says about each node now; empty unless the cause is no-node-fits.
using NodeReasons = std::vector<migration::NodeAnswer>;

struct VmWhy : check::VmExplanation {
    NodeReasons nodes = {};
    migration::PrintedCommands commands = {};

    [[nodiscard]] migration::CauseText cause_text() const;
    /// Whether the assessment says more about a start that fails than `not_started` does.
    [[nodiscard]] bool is_start_explained_by_problem() const;
    /// The latest migration that failed or is stuck, unless a later one succeeded. May be null.
    [[nodiscard]] const cluster::PastMove* troubled_move() const;
};
[[nodiscard]] boost::json::value to_json(const VmWhy& answer);
[[nodiscard]] std::string to_table(const VmWhy& answer, const TableStyle& style);

struct MoveWhy {
    cluster::MoveStory story;
    NodeReasons nodes = {};
};
[[nodiscard]] boost::json::value to_json(const MoveWhy& answer);
[[nodiscard]] std::string to_table(const MoveWhy& answer, const TableStyle& style);

}  // namespace scout::cli
