// SPDX-License-Identifier: Apache-2.0
#include "assess/vm_migrations.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "assess/codes.h"
#include "assess/facts.h"
#include "cluster/advice/remedies.h"
#include "cluster/diagnosis/move_story.h"
#include "cluster/history/migration_history.h"
#include "migration/remedy/causes.h"

namespace scout::assess {
namespace {

/// A diagnosis reads all records, so only the cluster's latest failures get one.
bool is_among_latest_failures(const cluster::MigrationHistory& history,
                              const cluster::Attempt& attempt) {
    constexpr int most_diagnoses = 100;
    const auto& all = history.all();
    int later = 0;
    for (auto each = all.rbegin(); each != all.rend() && later < most_diagnoses; ++each) {
        if (each->state == attempt.state && each->object == attempt.object) {
            return true;
        }
        later += each->outcome == cluster::Attempt::Outcome::succeeded ? 0 : 1;
    }
    return false;
}

/// Gives the problem the cause and the fix that `why` gives.
void add_failure_cause(const VmFacts& vm, const cluster::Attempt& last, Problem& problem) {
    const auto& facts = *vm.all;
    const cluster::MoveName name{
        .ns = vm.meta().space.str(),
        .name = last.object == nullptr ? last.state->uid : last.object->meta.name};
    const auto story =
        cluster::find_move_story(facts.records(), name, facts.now(), facts.commands());
    const auto diagnosis = story ? story->move.diagnosis : std::nullopt;
    if (diagnosis && diagnosis->cause != migration::MoveCause::unknown &&
        !diagnosis->next_step.empty()) {
        problem.text += fmt::format(" Cause: {}.", diagnosis->summary);
        problem.remedy = cluster::migration_remedy(*diagnosis, vm.name());
        if (!diagnosis->evidence.empty()) {
            problem.evidence = {diagnosis->evidence.front()};
        }
    }
}

Problem failure_problem(const cluster::RecentFailures& failures) {
    if (failures.count > 1) {
        return {.code = Code::migration_failing,
                .cause = "repeated-failures",
                .summary = "migrations that keep failing",
                .text = fmt::format("The VM's last {} migrations failed.", failures.count)};
    }
    const auto* object = failures.last->object;
    return {.code = failures.by_the_vm ? Code::migration_failing : Code::vm_unhealthy,
            .cause = "migration-failed",
            .summary = "a recent failed migration",
            .text = fmt::format("The VM's last migration{} failed. The guest kept running.",
                                object == nullptr ? "" : ", " + object->meta.name + ",")};
}

}  // namespace

void assess_failed_migrations(const VmFacts& vm, bool single_too, Subject& out) {
    const auto failures = vm.all->history().failures(vm.meta());
    if (failures.last == nullptr) {
        return;
    }
    const auto& last = *failures.last;
    const auto since = last.ended == WallTime{} ? std::nullopt : std::optional{last.ended};
    if (!failures.will_recur() &&
        (!single_too || vm.is_migrating() || vm.all->is_overdue(since, std::chrono::hours{1}))) {
        return;
    }
    auto problem = failure_problem(failures);
    problem.since = since;
    problem.remedy.text = "find the cause before the next drain";
    if (is_among_latest_failures(vm.all->history(), last)) {
        add_failure_cause(vm, last, problem);
    }
    if (last.outcome == cluster::Attempt::Outcome::timed_out) {
        // will-not-converge names the least disruptive setting.
        problem.remedy = {
            .text = std::string{remedy::cause_row(remedy::Situation::drain, "timeout")->fix}};
    }
    problem.remedy.actions.emplace_back(vm.query("why"));
    if (!mentions(problem.evidence.empty() ? "" : problem.evidence.front(),
                  last.state->failure.view())) {
        problem.evidence.push_back(fmt::format("failureReason: {}", last.state->failure.view()));
    }
    if (last.object != nullptr) {
        vm.all->add_warnings("VirtualMachineInstanceMigration", last.object->meta, std::nullopt,
                             problem.evidence);
    }
    if (const auto lost = vm.roots->lost_nodes.find(out.node); lost != vm.roots->lost_nodes.end()) {
        problem.root = lost->second;
    }
    out.add(std::move(problem));
}

}  // namespace scout::assess
