// SPDX-License-Identifier: Apache-2.0
// A stuck migration or evacuation, as a problem of its VM.
#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/facts.h"
#include "base/text/shell_word.h"
#include "migration/diagnosis/stuck.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

using migration::StuckState;

std::string stuck_summary(StuckState state) {
    using enum StuckState;
    constexpr auto summaries = std::to_array<std::pair<StuckState, std::string_view>>({
        {stale_mark, "an evacuation that does not start"},
        {already_moved, "an evacuation mark for a node that it has left"},
        {external, "an evacuation that waits for an external controller"},
        {unwanted, "an evacuation mark that its eviction strategy ignores"},
        {not_migratable, "an evacuation although it cannot migrate"},
        {node_gone, "a node that no longer exists"},
        {two_active_pods, "a migration that waits for an old launcher pod"},
        {synchronizing, "a migration that hears nothing from the other cluster"},
        {queued, "a migration that waits for a free slot"},
        {backing_off, "a migration that KubeVirt delays after failures"},
        {blocked, "a migration that a condition blocks"},
        {no_selinux, "a migration that lacks an SELinux context"},
        {unschedulable, "a target pod that no node accepts"},
        {handed_off, "a migration that virt-handler does not start"},
        {pending, "a migration that does not start"},
        {deleting, "a migration whose deletion does not finish"},
        {may_run_twice, "a guest that may also run in another cluster"},
        {stopping, "a launcher that is being stopped without a migration"},
        {target_not_ready, "a target pod that does not become ready"},
        {not_handed_over, "a migration that does not reach virt-handler"},
        {overdue, "a migration that has outlasted its timeout"},
        {retrying, "an evacuation whose migrations keep failing"},
        {no_migration, "no migration although its node is being drained"},
    });
    const auto* found =
        std::ranges::find(summaries, state, &std::pair<StuckState, std::string_view>::first);
    return std::string{found == summaries.end() ? "a migration that does not succeed"
                                                : found->second};
}

Problem stuck_problem(const migration::StuckAnswer& stuck) {
    const bool waits = stuck.state == StuckState::queued || stuck.state == StuckState::external ||
                       stuck.state == StuckState::already_moved;
    const auto summary = stuck_summary(stuck.state);
    Problem problem{.code = waits ? Code::migration_waiting : Code::migration_stuck,
                    .cause = std::string{to_string(stuck.state)},
                    .summary = summary,
                    .text = fmt::format("The VM has {}.", summary),
                    .remedy = stuck.advice.empty() ? remedy::Remedy{.text = "wait, and check again"}
                                                   : stuck.remedy,
                    .since = stuck.since,
                    .evidence = {"it waits for " + stuck.waiting_for}};
    if (stuck.cause.starts_with("virt-controller-")) {
        problem.text += " It waits for virt-controller, which is down.";
        problem.root = controller_id;
        return problem;
    }
    const bool only_marked = stuck.state == StuckState::stale_mark ||
                             stuck.state == StuckState::already_moved ||
                             stuck.state == StuckState::unwanted;
    if (only_marked && stuck.cancel.possible && !stuck.cancel.command.empty()) {
        problem.remedy.actions = {
            remedy::Run{.tool = remedy::Run::Tool::shell, .arguments = stuck.cancel.command}};
    } else if (!stuck.move.empty() && problem.remedy.actions.empty()) {
        problem.remedy.actions = {
            remedy::kubectl(fmt::format("describe vmim {} -n {}", shell_word(stuck.move),
                                        shell_word(stuck.vmi.substr(0, stuck.vmi.find('/')))))};
    }
    return problem;
}

/// A VM that is down needs its repair before its migration.
void add_outage_of_vm(const Subject& vm, migration::StuckAnswer& row) {
    const auto outage = std::ranges::find(vm.problems, Code::vm_down, &Problem::code);
    if (row.state == StuckState::pending && row.cause.empty() && outage != vm.problems.end()) {
        row.waiting_for =
            fmt::format("the start of VMIM {}, whose VM is down. {}", row.move, outage->text);
        row.cause = outage->cause;
        row.remedy = outage->remedy;
        row.advice = outage->remedy.text;
    }
}

}  // namespace

void add_stuck_problems(std::vector<migration::StuckAnswer>& listed,
                        std::vector<Subject>& subjects) {
    std::map<std::string, migration::StuckAnswer*, std::less<>> open;
    for (auto& stuck : listed) {
        if (stuck.state != StuckState::being_moved) {
            open.emplace(stuck.vmi, &stuck);
        }
    }
    for (auto& subject : subjects) {
        const auto found = subject.kind == Kind::vm ? open.find(subject.name()) : open.end();
        if (found == open.end()) {
            continue;
        }
        add_outage_of_vm(subject, *found->second);
        auto problem = stuck_problem(*found->second);
        const auto effect = std::ranges::find_if(
            subject.problems, [](const Problem& each) { return !each.root.empty(); });
        if (effect != subject.problems.end() && found->second->state != StuckState::may_run_twice) {
            problem.root = effect->root;
        }
        const auto& cause = found->second->cause;
        if (!cause.starts_with("disk-") ||
            std::ranges::count(subject.problems, cause, &Problem::cause) == 0) {
            subject.add(std::move(problem));
        }
        open.erase(found);
    }
    for (const auto& [name, stuck] : open) {
        subjects.push_back({.kind = Kind::vm, .id = "vmi/" + name, .status = "unknown"});
        subjects.back().add(stuck_problem(*stuck));
    }
}

}  // namespace scout::assess
