// SPDX-License-Identifier: Apache-2.0
// A migration is healthy if it succeeded or was cancelled, and changing while it makes progress.
// `check` reports stuck and failed migrations with their VMs, so the VM is their root.
#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "base/clock.h"
#include "base/text/shell_word.h"
#include "cluster/diagnosis/stuck_moves.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/coverage.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/diagnosis/stuck.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

/// For migrations that cluster::stuck_moves does not list, such as those of an ended VMI.
constexpr std::chrono::minutes longest_phase{30};
constexpr std::chrono::hours longest_transfer{48};

constexpr auto unfinished_phases =
    std::to_array<std::string_view>({"", "Pending", "Scheduling", "Scheduled", "PreparingTarget",
                                     "TargetReady", "Running", "WaitingForSync", "Synchronizing"});

/// cluster::stuck_moves reads these.
constexpr auto migration_conditions =
    std::to_array<std::string_view>({"migrationAbortRequested", "migrationRejectedByResourceQuota",
                                     "migrationBlockedByUtilityVolumes", "migrationBlockedByBackup",
                                     "decentralizedMigrationBlocked"});

std::string vm_of_migration(const kube::MoveRecord& move) {
    return fmt::format("{}/{}", move.meta.space.view(), move.vmi_name.view());
}

std::optional<WallTime> phase_start(const kube::MoveRecord& move) {
    const auto found = std::ranges::find(move.phases, move.phase, &kube::PhaseTime::phase);
    return found == move.phases.end() ? move.creation : std::optional{found->at};
}

Problem odd_migration(const Facts& facts, const kube::MoveRecord& move) {
    const auto since = phase_start(move);
    return {
        .code = Code::migration_stuck,
        .cause = "not-finished",
        .summary = "a migration that does not finish",
        .text = fmt::format("The migration of {} has been in the phase '{}'{}.",
                            vm_of_migration(move), move.phase.view(), facts.duration_since(since)),
        .remedy = {.text = "look at the migration's Events and at virt-controller's log",
                   .actions = {remedy::kubectl("describe vmim " + kubectl_name(move.meta))}},
        .since = since};
}

void assess_finished_migration(const kube::MoveRecord& move, Subject& out) {
    const bool is_cancelled = move.deletion || (move.state && move.state->abort_requested);
    out.state = State::healthy;
    if (move.phase == "Succeeded" || is_cancelled) {
        out.status = move.phase == "Succeeded" ? "succeeded" : "cancelled";
        return;
    }
    out.status = "failed";
    out.add({.code = Code::migration_failing,
             .cause = "failed",
             .summary = "a failed migration",
             .text = "The migration failed.",
             .remedy = {.text = "find the cause before the next attempt",
                        .actions = {remedy::scoutctl(
                            fmt::format("why {} -n {}", shell_word("vmim/" + move.meta.name),
                                        shell_word(move.meta.space.view())))}},
             .since = phase_start(move),
             .root = "vmi/" + vm_of_migration(move)});
}

Problem stuck_migration(const migration::StuckAnswer& stuck) {
    const bool waits = stuck.state == migration::StuckState::queued;
    return {.code = waits ? Code::migration_waiting : Code::migration_stuck,
            .cause = std::string{to_string(stuck.state)},
            .summary = waits ? "a migration that waits for a slot" : "a stuck migration",
            .text = fmt::format("The migration waits for {}.", stuck.waiting_for),
            .remedy = stuck.remedy,
            .since = stuck.since,
            .root = "vmi/" + stuck.vmi};
}

void assess_unlisted_migration(const Facts& facts, const Roots& roots, const kube::MoveRecord& move,
                               Subject& out) {
    const auto since = phase_start(move);
    const auto is_odd = [&facts](const kube::Condition& each) {
        return std::ranges::count(migration_conditions, each.type.view()) == 0 &&
               facts.is_overdue(time_of(each), usual::reaction);
    };
    const auto odd = std::ranges::find_if(move.conditions, is_odd);
    auto problem = odd_migration(facts, move);
    if (std::ranges::count(unfinished_phases, move.phase.view()) == 0 &&
        facts.is_overdue(since, usual::reaction)) {
        problem.cause = "unexpected-status";
        problem.summary = "a migration in an unknown phase";
    } else if (odd != move.conditions.end()) {
        problem.code = Code::migration_waiting;
        problem.cause = "condition";
        problem.summary = "a migration with an unknown condition";
        problem.evidence = {quote("the migration", *odd)};
    } else if (since && facts.is_overdue(
                            since, move.phase == "Running" ? longest_transfer : longest_phase)) {
        problem.root = roots.controller;
    } else {
        return;
    }
    out.add(std::move(problem));
}

bool is_migration_manifest(const kube::MoveRecord& move) {
    return move.meta.uid.empty() && !move.creation && move.phase.empty();
}

/// A node is gone only if the input has all nodes, and a manifest waits for nothing.
void drop_unsupported_rows(const Facts& facts, std::vector<migration::StuckAnswer>& rows) {
    const cluster::Coverage coverage(facts.dump());
    std::erase_if(rows, [&coverage](const auto& row) {
        return row.state == migration::StuckState::node_gone &&
               coverage.first_missing({cluster::Input::nodes});
    });
    for (const auto& move : facts.records().moves) {
        if (is_migration_manifest(move)) {
            std::erase_if(rows, [&move](const auto& row) {
                return row.mark.empty() && row.move == move.meta.name &&
                       row.vmi == vm_of_migration(move);
            });
        }
    }
}

/// By VM. A migration that merely carries out an evacuation is not stuck.
std::map<std::string_view, const migration::StuckAnswer*> stuck_by_vm(
    const std::vector<migration::StuckAnswer>& listed) {
    std::map<std::string_view, const migration::StuckAnswer*> found;
    for (const auto& each : listed) {
        if (each.state != migration::StuckState::being_moved &&
            each.state != migration::StuckState::already_moved) {
            found.emplace(each.vmi, &each);
        }
    }
    return found;
}

/// Gives the rows whose next step is virt-controller's the cause and remedy of its outage.
void blame_controller(const Problem& outage, std::vector<migration::StuckAnswer>& listed) {
    using enum migration::StuckState;
    constexpr std::array steps{pending, stale_mark, no_migration, not_handed_over, deleting};
    for (auto& row : listed) {
        if (std::ranges::count(steps, row.state) > 0) {
            row.waiting_for = "virt-controller, which is down because of " + outage.summary;
            row.cause = outage.cause;
            row.remedy = outage.remedy;
            row.advice = outage.remedy.text;
        }
    }
}

}  // namespace

void assess_migrations(const Facts& facts, const Roots& roots, Assessment& out) {
    const bool are_known = !facts.records().moves.empty() ||
                           facts.dump().kinds.contains("VirtualMachineInstanceMigration");
    out.stuck = cluster::stuck_moves(facts.records(), facts.now(), are_known, facts.commands());
    drop_unsupported_rows(facts, out.stuck);
    blame_disk_moves(facts, out.stuck);
    if (roots.controller == controller_id) {
        blame_controller(
            std::ranges::find(out.subjects, controller_id, &Subject::id)->problems.front(),
            out.stuck);
    }
    add_stuck_problems(out.stuck, out.subjects);
    const auto stuck = stuck_by_vm(out.stuck);
    for (const auto& move : facts.records().moves) {
        Subject subject{.kind = Kind::migration,
                        .id = "vmim/" + cluster::full_name(move.meta),
                        .state = State::changing,
                        .status = move.phase == "Running" ? "running" : "pending"};
        if (is_migration_manifest(move)) {
            subject.state = State::unknown;
            subject.missing = "the migration as the cluster has it, with its status";
            subject.missing_input = cluster::Input::migrations;
        } else if (move.is_final()) {
            assess_finished_migration(move, subject);
        } else if (const auto found = stuck.find(vm_of_migration(move)); found != stuck.end()) {
            subject.add(stuck_migration(*found->second));
        } else {
            assess_unlisted_migration(facts, roots, move, subject);
        }
        out.subjects.push_back(std::move(subject));
    }
}

}  // namespace scout::assess
