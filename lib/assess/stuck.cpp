// SPDX-License-Identifier: Apache-2.0
#include "assess/stuck.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "migration/diagnosis/stuck.h"

namespace scout::assess {
namespace {

using migration::StuckAnswer;
using migration::StuckState;

std::optional<StuckState> stuck_state_of(const Subject& subject, const Problem& problem) {
    // The causes of a VM that is down, but whose start is not under way.
    constexpr auto not_starting =
        std::to_array<std::string_view>({"ended", "launcher-gone", "unexpected-status"});
    if (problem.code == Code::drain_held) {
        return StuckState::drain_held;
    }
    if (problem.code == Code::vm_stuck || problem.code == Code::wrong_disk) {
        return StuckState::vm_stuck;
    }
    if (problem.code == Code::vm_down && problem.cause == "node-lost") {
        return StuckState::node_lost;
    }
    const bool hangs = problem.code == Code::vm_down && subject.status == "down" &&
                       std::ranges::count(not_starting, problem.cause) == 0;
    return hangs ? std::optional{StuckState::not_starting} : std::nullopt;
}

/// The problem that says what to do: that of the node or component at the root, or else its own.
const Problem& advising_problem(const Assessment& assessment, const Problem& problem) {
    const std::string_view id = problem.root;
    const auto* root = assessment.find(id.starts_with("node/") ? Kind::node : Kind::component,
                                       id.substr(id.find('/') + 1));
    return root == nullptr || root->problems.empty() ? problem : root->problems.front();
}

std::string awaited(const Subject& subject, const Problem& problem, StuckState state) {
    if (state == StuckState::drain_held) {
        return fmt::format("{}", fmt::join(problem.evidence, "; "));
    }
    if (state == StuckState::node_lost) {
        return fmt::format("its node {} to return or to be marked as out of service", subject.node);
    }
    if (problem.code == Code::wrong_disk) {
        return "a repair, because of " + problem.summary;
    }
    // The summaries of these causes name the step itself, and not an obstacle.
    constexpr auto steps = std::to_array<std::string_view>(
        {"not-started", "not-restarted", "no-vmi", "no-pod", "not-stopped", "not-deleted",
         "launcher-terminating", "change-not-applied", "disk-copy-waits", "disk-move-abandoned"});
    auto text = std::ranges::count(steps, problem.cause) > 0
                    ? problem.summary
                    : fmt::format("{}, which is held up by {}",
                                  state == StuckState::vm_stuck ? "a change" : "its start",
                                  problem.summary);
    return problem.evidence.empty() ? text : fmt::format("{}; {}", text, problem.evidence.front());
}

StuckAnswer assessed_row(const Subject& subject, const Problem& problem, StuckState state) {
    const bool is_node = subject.kind == Kind::node;
    const std::string name{subject.name()};
    StuckAnswer row;
    row.vmi = state == StuckState::drain_held ? "" : name;
    row.node = is_node ? name : subject.node;
    row.state = state;
    row.since = problem.since;
    row.waiting_for = awaited(subject, problem, state);
    row.cancel.reason = "there is no evacuation mark to cancel";
    row.cause = problem.cause;
    row.remedy = problem.remedy;
    return row;
}

/// A lost node outranks the state of a migration or a mark, unless the VM may already run twice.
void merge_row(StuckAnswer assessed, StuckAnswer& row) {
    if (assessed.state != StuckState::node_lost || row.state == StuckState::may_run_twice ||
        row.state == StuckState::node_gone) {
        return;
    }
    assessed.mark = std::move(row.mark);
    assessed.move = std::move(row.move);
    assessed.phase = std::move(row.phase);
    assessed.failed = row.failed;
    assessed.failure = std::move(row.failure);
    assessed.cancel = std::move(row.cancel);
    row = std::move(assessed);
}

}  // namespace

std::vector<StuckAnswer> all_stuck(const Assessment& assessment) {
    auto rows = assessment.stuck;
    std::vector<StuckAnswer> added;
    for (const auto& subject : assessment.subjects) {
        for (const auto& problem : subject.problems) {
            const auto state = stuck_state_of(subject, problem);
            if (!state) {
                continue;
            }
            auto row = assessed_row(subject, advising_problem(assessment, problem), *state);
            row.since = problem.since ? problem.since : row.since;
            const auto listed = std::ranges::lower_bound(rows, row.vmi, {}, &StuckAnswer::vmi);
            if (listed != rows.end() && listed->vmi == row.vmi) {
                merge_row(std::move(row), *listed);
            } else if (row.vmi.empty() || added.empty() || added.back().vmi != row.vmi) {
                added.push_back(std::move(row));
            }
        }
    }
    std::ranges::move(added, std::back_inserter(rows));
    std::ranges::stable_sort(rows, {}, &StuckAnswer::vmi);
    return rows;
}

}  // namespace scout::assess
