// SPDX-License-Identifier: Apache-2.0
#include "drain/plan_review.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/assessment.h"
#include "cluster/guard/guard.h"
#include "cluster/model/find_vmi.h"
#include "drain/gates.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "drain/open_moves.h"
#include "drain/plan_times.h"
#include "drain/vm_status.h"
#include "migration/scheduler/node_filters.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::drain {
namespace {

void add_once(Warning warning, Plan& plan) {
    if (std::ranges::count(plan.warnings, warning.text, &Warning::text) == 0) {
        plan.warnings.push_back(std::move(warning));
    }
}

void add_gates(GateQuery query, Plan& plan) {
    for (const auto& gate : all_gates()) {
        if (gate.applies(query.task)) {
            plan.gates.push_back({.name = std::string{gate.name},
                                  .summary = std::string{gate.summary},
                                  .waived = query.task.settings.waived.contains(gate.name)});
        }
    }
    for (const auto& [name, record] : query.progress.records) {
        if (record.phase == Phase::upgraded) {
            query.returned.insert(name);
        }
    }
    for (const auto& step : plan.steps) {
        for (const auto& node : step.nodes) {
            query.node = node;
            for (auto& warning : ask_gates(query)) {
                add_once(std::move(warning), plan);
            }
            query.step.insert(node);
        }
        query.returned.merge(query.step);
        query.step.clear();
    }
}

/// A gate that also waits, as for a rebuild, can open by itself.
bool blocks_for_good(const Plan& plan) {
    Names waiting;
    for (const auto& each : plan.warnings) {
        if (each.effect == Effect::waits) {
            waiting.insert(each.code);
        }
    }
    return std::ranges::any_of(plan.warnings, [&waiting](const Warning& each) {
        return each.effect == Effect::blocks && !waiting.contains(each.code);
    });
}

void add_pod_budgets(const GateQuery& query, Plan& plan) {
    const rehearsal::Model model(query.objects, rehearsal::Arrival::migration, std::nullopt,
                                 nullptr, {.ignored_budgets = query.task.request.ignored_budgets});
    const bool evicts = plan.evicts_pods;
    rehearsal::Steps steps;
    bool stops_vms = false;
    for (const auto& step : plan.steps) {
        stops_vms = stops_vms || std::ranges::count(step.vms, Action::stop, &PlannedVm::action) > 0;
        std::ranges::transform(step.nodes, std::back_inserter(steps.emplace_back()),
                               [&model](const auto& name) { return model.node_index(name); });
    }
    const auto rehearsed = rehearsal::simulate(model, steps, rehearsal::Reasons::find);
    for (const auto& blocker : rehearsed.blockers) {
        if (const auto& pod = blocker.pod) {
            add_once({.code = "pod-budget",
                      .effect = evicts ? Effect::blocks : Effect::warns,
                      .subjects = {*pod},
                      .text = fmt::format("pod {} cannot be evicted from node {}: {}", *pod,
                                          blocker.node, fmt::join(blocker.reasons, "; "))},
                     plan);
            // The run waits for a budget as kubectl does, but does not stop VMs for that. A
            // budget of a continued upgrade may still be recovering from the last node.
            plan.is_refused = plan.is_refused || (evicts && stops_vms && !query.task.is_continued);
        }
    }
}

void add_pods(const GateQuery& query, Plan& plan) {
    plan.evicts_pods = query.task.request.evicts_pods;
    Warning data{.code = "pod-data",
                 .text = "these pods lose the data of their emptyDir volumes",
                 .lists_subjects = true};
    for (const auto& step : plan.steps) {
        for (const auto& node : step.nodes) {
            for (const auto* pod : ordinary_pods(query.objects, node)) {
                ++plan.pods;
                if (pod->has_empty_dir && plan.evicts_pods) {
                    data.subjects.push_back(cluster::full_name(pod->meta));
                }
            }
        }
    }
    if (!data.subjects.empty()) {
        plan.warnings.push_back(std::move(data));
    }
    if (plan.pods > 0 && !query.objects.scheduling->budgets.empty()) {
        add_pod_budgets(query, plan);
    }
}

void add_upgrade_warnings(const cluster::Objects& objects, const Settings& settings, Plan& plan) {
    Warning warning{
        .code = "tolerates-cordon",
        .text = "these VMs tolerate a cordon, so they can start on a node that is about to reboot",
        .lists_subjects = true};

    for (const auto& vmi : objects.scheduling->wishes) {
        if (migration::scheduling::tolerates_cordon(vmi.pod)) {
            warning.subjects.push_back(cluster::full_name(vmi.meta));
        }
    }
    if (!warning.subjects.empty()) {
        plan.warnings.push_back(std::move(warning));
    }
    if (settings.reboot == Reboot::maybe &&
        std::max(settings.timeout, settings.min_return_timeout) <= settings.settle) {
        plan.warnings.push_back({.code = "short-timeout",
                                 .text = "--timeout ends before --settle does. If the command does "
                                         "not reboot the nodes, add --no-reboot"});
    }
}

void add_stuck_vms(const cluster::Dump& dump, Plan& plan) {
    Names awaited;
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (vm.action == Action::wait) {
                awaited.insert(vm.vmi);
            }
        }
    }
    for (const auto& [vm, why] : stuck_vms(dump, awaited)) {
        plan.warnings.push_back(
            {.code = "vm-stuck",
             .effect = Effect::waits,
             .subjects = {vm},
             .text = fmt::format(
                 "{} holds its node until it runs or ends, unless you add --skip. {}", vm, why)});
    }
}

/// What earlier runs have left, and what the gates before a cordon do not show.
void add_history(const cluster::Dump& dump, GateQuery query, Plan& plan) {
    Warning again{.code = "upgraded-again",
                  .text =
                      "an unfinished upgrade with another --exec or -l has upgraded these nodes, "
                      "and this one upgrades them again",
                  .lists_subjects = true};
    Names lost;
    for (const auto& [name, record] : query.progress.records) {
        lost.insert(record.lost.begin(), record.lost.end());
    }
    query.point = Point::command;
    for (const auto& [name, record] : query.progress.records) {
        query.node = name;
        const auto stored =
            query.object() == nullptr
                ? Record{}
                : record_of(*query.object()).value_or(std::nullopt).value_or(Record{});
        if (record.phase == Phase::waiting && stored.phase >= Phase::upgraded) {
            again.subjects.push_back(name);
        }
        const bool has_failed =
            record.phase < Phase::upgraded && record.attempt.value_or(Attempt{}).exit_code;
        if (const auto repeat = has_failed ? repeat_objection(query) : Warning{};
            repeat.holds() && !query.task.settings.upgraded.contains(name)) {
            add_once(repeat, plan);
        }
        for (const auto& each : record.watched) {
            if (lost.contains(each.uid) && !has_recovered(dump, each.vm) &&
                !query.task.settings.waived.contains(loss_gate)) {
                add_once({.code = std::string{loss_gate},
                          .effect = Effect::blocks,
                          .subjects = {each.vm},
                          .text = each.vm + " has not recovered since an earlier run lost it"},
                         plan);
            }
        }
    }
    if (!again.subjects.empty()) {
        plan.warnings.push_back(std::move(again));
    }
}

void add_disk_moves(const GateQuery& query, Plan& plan) {
    Warning open{.code = "disk-move-open",
                 .text = "the run first finishes the disk moves that an earlier run began",
                 .lists_subjects = true};
    for (const auto& [vm, move] : open_moves(query.objects)) {
        if (is_own_move(query.progress, vm, move)) {
            open.subjects.push_back(vm);
        }
    }
    if (!open.subjects.empty()) {
        plan.warnings.push_back(std::move(open));
        plan.is_refused = false;
    }
    for (const auto& step : plan.steps) {
        if (std::ranges::any_of(step.vms, &PlannedVm::moves_disks) &&
            std::chrono::seconds{step.seconds} > query.task.settings.timeout) {
            add_once({.code = "short-timeout",
                      .text = "the disk copies may outlast --timeout, which cancels them"},
                     plan);
        }
    }
}

/// The run must bring such a node back, even if it cannot begin another.
bool has_node_to_return(const GateQuery& query) {
    return query.task.mode == Mode::upgrade &&
           std::ranges::any_of(query.progress.records, [&query](const auto& each) {
               const auto& record = each.second;
               const auto* node = find_named(query.objects.nodes, each.first);
               if (record.is_open()) {
                   return record.phase == Phase::upgraded || record.attempt || node == nullptr;
               }
               return record.phase == Phase::done && node != nullptr &&
                      !lack_of(query.objects, query.task, *node, record).empty();
           });
}

}  // namespace

cluster::Parts drain_parts(bool plans_disks) {
    using cluster::Part;
    return cluster::placement_parts.with(cluster::health_parts)
        .with(plans_disks ? cluster::disk_parts : cluster::guard_parts)
        .with({Part::idle_vms, Part::drains, Part::budgets});
}

Result<Plan> plan_task(const cluster::Dump& dump, const Task& task, const Progress& progress,
                       const migration::CpuMap* map) {
    auto plan = plan_drain(dump.objects, task.request, map);
    if (!plan) {
        return plan;
    }
    LazyModel model(dump.objects);
    const GateQuery query{
        .objects = dump.objects, .model = model, .task = task, .progress = progress};
    add_gates(query, *plan);
    plan->is_refused = blocks_for_good(*plan) || std::ranges::any_of(plan->steps, &Step::blocks);
    add_pods(query, *plan);
    add_stuck_vms(dump, *plan);
    add_history(dump, query, *plan);
    if (auto nodes = restarted_kubelets(dump.objects);
        !nodes.empty() && std::ranges::any_of(plan->steps, &Step::has_unmovable)) {
        plan->warnings.push_back(
            {.code = "no-devices",
             .effect = Effect::waits,
             .subjects = std::move(nodes),
             .text = "more VMs may migrate once these nodes offer their devices again",
             .lists_subjects = true});
    }
    if (task.mode == Mode::upgrade) {
        add_upgrade_warnings(dump.objects, task.settings, *plan);
    }
    plan->is_refused = plan->is_refused && !has_node_to_return(query);
    add_times(task, progress, *plan);
    add_disk_moves(query, *plan);
    for (const auto& each : plan->warnings) {
        if (each.holds()) {
            using rehearsal::Verdict;
            plan->verdict = rehearsal::worse(
                plan->verdict, each.effect == Effect::blocks ? Verdict::blocks : Verdict::unknown);
        }
    }
    return plan;
}

std::map<std::string, std::string> stuck_vms(const cluster::Dump& dump, const Names& vms) {
    auto changing = vms;
    std::erase_if(changing, [&dump](const std::string& name) {
        const auto* vmi = find_named(dump.objects.vmis, name);
        return vmi != nullptr && cluster::is_running(*vmi);
    });
    std::map<std::string, std::string> out;
    if (changing.empty()) {
        return out;
    }
    const auto assessment = assess::assess(dump, std::max(dump.latest, dump.moment));
    for (const auto& name : changing) {
        const auto* subject = assessment.find(assess::Kind::vm, name);
        if (subject != nullptr && !subject->problems.empty()) {
            const auto& problem = subject->problems.front();
            out[name] = problem.text +
                        (problem.evidence.empty() ? "" : " Evidence: " + problem.evidence.front());
        }
    }
    return out;
}

}  // namespace scout::drain
