// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/drain_plan.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/result.h"
#include "cluster/evacuation/in_drain.h"
#include "cluster/model/name_list.h"
#include "cluster/model/objects.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/target_conditions.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/policy/migration_numbers.h"
#include "migration/core/verdict.h"
#include "migration/cpu/cpu_map.h"
#include "migration/placement/comparison.h"
#include "migration/placement/notes.h"
#include "rehearsal/ignored_budgets.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/vm_stops.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/plan/fixes.h"
#include "rehearsal/plan/forecast_results.h"
#include "rehearsal/plan/targeted_moves.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::rehearsal {
namespace {

using cluster::InDrain;
using migration::NoteKind;
using VmVerdict = migration::Verdict;

void add_clause(std::string& text, std::string_view clause) {
    text += text.empty() || clause.empty() ? "" : "; ";
    text += clause;
}

std::string clauses(const std::vector<std::string>& list) {
    return fmt::format("{}", fmt::join(list, "; "));
}

bool is_moved_by_drain(InDrain in_drain) {
    return in_drain == InDrain::moved || in_drain == InDrain::unknown;
}

void add_limits(const cluster::Objects& objects, DrainPlan& plan) {
    plan.none_begins = cluster::why_none_begins(objects);
    if (!plan.none_begins.empty()) {
        return;
    }
    const auto* kubevirt = cluster::kubevirt_in_force(objects.kubevirts);
    const auto running = cluster::running_moves(objects, plan.node);
    const auto elsewhere = running.in_cluster - running.outbound;
    plan.at_once = cluster::slots(kubevirt, elsewhere);
    const auto all = cluster::move_limits(kubevirt).in_cluster;
    if (elsewhere + cluster::slots(kubevirt, 0) > all) {
        add_note(
            plan, NoteKind::warning, "slots-in-use",
            fmt::format("migrations from other nodes use {} of the cluster's {} migration slots{}",
                        elsewhere, all,
                        elsewhere >= all ? ": times are counted from when a slot is free" : ""));
    }
}

/// Turns the simulation of one node's drain into the steps and notes of a plan.
class PlanWriter {
public:
    PlanWriter(const Model& model, std::size_t node, const migration::CpuMap* map, DrainPlan& plan)
        : model_(model), node_(node), map_(map), plan_(plan), state_(model) {
        for (std::size_t i = 0; i < model.workloads().size(); ++i) {
            const auto& vm = workload(i);
            if (vm.role == Role::vm &&
                (vm.home == node || (vm.arrives() && vm.moving_to == node))) {
                vms_.push_back(i);
            }
        }
    }

    void write(const std::vector<std::string>& missing) {
        count_disk_targets();
        auto drained = simulate_node(state_, node_);
        plan_.rehearsal = std::move(drained.rehearsal);
        doubts_ = std::move(drained.doubts);
        complete(model_, {{node_}}, missing, plan_.rehearsal);
        state_.cordon(node_);
        for (const auto each : vms_) {
            if (const auto restart = workload(each).restart) {
                state_.move(*restart, no_node);  // The plan gives the VM a target instead.
            }
        }
        auto timed = plan_.rehearsal.steps.front();
        timed.seconds = 0;
        set_times({.outbound = plan_.at_once, .in_cluster = plan_.at_once}, timed);
        plan_.takes = std::chrono::seconds{timed.seconds};
        for (const auto each : vms_) {
            add_step(each, timed.migrations);
        }
        const auto place = [&timed](const DrainStep& step) {
            return std::tuple{step.target.empty(),
                              std::ranges::find(timed.migrations, step.vmi, &Migration::vmi)};
        };
        std::ranges::stable_sort(plan_.steps, {}, place);
        add_targeted();
        add_drain_notes(missing);
    }

private:
    [[nodiscard]] const Workload& workload(std::size_t index) const {
        return model_.workloads()[index];
    }

    /// The placement rules take a disk for an obstacle.
    void count_disk_targets() {
        for (const auto each : vms_) {
            if (workload(each).disks != nullptr && workload(each).obstacle_names.empty()) {
                for (const auto& [node, fit] : state_.candidates(each)) {
                    disk_targets_[each] += node != node_ && fit == Fit::can ? 1U : 0U;
                }
            }
        }
    }

    void add_step(std::size_t index, const std::vector<Migration>& migrations) {
        const auto& vm = workload(index);
        const auto alone = cluster::place_vmi(model_.objects(), *vm.vmi, map_, {.evacuation = true},
                                              &model_.view());
        DrainStep step{.vmi = vm.name, .candidates = disk_targets_[index], .in_drain = vm.in_drain};
        std::vector<std::string> failing;
        for (const auto& [node, answer] : alone.nodes) {
            step.candidates += answer.verdict == VmVerdict::can ? 1U : 0U;
            if (cluster::fails_there(answer)) {
                failing.push_back(node);
            }
        }
        const auto moved = std::ranges::find(migrations, vm.name, &Migration::vmi);
        if (moved != migrations.end()) {
            take_migration(vm, *moved, step);
        } else if (is_moved_by_drain(vm.in_drain) || (alone.blocked && disk_targets_[index] == 0)) {
            take_refusal(index, step);
        } else {
            place_by_hand(index, step);
        }
        if (!step.target.empty() && vm.seconds && vm.converges) {
            step.takes = std::chrono::seconds{*vm.seconds};
        }
        add_strategy(vm, step);
        if (!failing.empty() && vm.in_drain != InDrain::shut_down) {
            add_clause(step.why, fmt::format("KubeVirt may migrate it to {}, where it would fail",
                                             cluster::first_names(failing)));
        }
        add_vm_notes(alone, step);
        plan_.steps.push_back(std::move(step));
    }

    void take_migration(const Workload& vm, const Migration& move, DrainStep& step) {
        step.target = move.target;
        step.begins = std::chrono::seconds{move.start_seconds};
        const auto& doubts = doubts_[vm.name];
        const bool handed_off = vm.vmi->migration && !vm.vmi->migration->completed;
        if (handed_off && model_.node_index(move.target) == vm.moving_to && vm.doubts.empty() &&
            vm.fits->front()[vm.moving_to] == Fit::can) {
            step.verdict = VmVerdict::can;
            step.why = "it is already migrating there";
            return;
        }
        step.verdict = doubts.empty() ? VmVerdict::can : VmVerdict::unknown;
        step.why = clauses(doubts);
    }

    /// For a VM that has no target.
    void take_refusal(std::size_t index, DrainStep& step) {
        const auto& vm = workload(index);
        const auto& blockers = plan_.rehearsal.blockers;
        const auto blocker = std::ranges::find(blockers, vm.name, &Blocker::vmi);
        if (vm.has_unchecked_disks() && is_moved_by_drain(vm.in_drain)) {
            step.verdict = VmVerdict::unknown;
        } else if (!vm.obstacles.empty()) {
            step.why = clauses(vm.obstacles);
        } else if (blocker != blockers.end()) {
            step.why = clauses(blocker->reasons);
        } else {
            step.why = clauses(explain_no_node(state_, index, node_).reasons);
            step.verdict = vm.may_need_less ? VmVerdict::unknown : VmVerdict::cannot;
        }
        add_clause(step.why, clauses(doubts_[vm.name]));
    }

    /// For a VM that only a user or another controller migrates.
    void place_by_hand(std::size_t index, DrainStep& step) {
        const auto& vm = workload(index);
        const auto certain = schedule(state_, index, Fit::can);
        const auto [target, best] =
            certain.fit == Fit::can ? certain : schedule(state_, index, Fit::unknown);
        if (best > Fit::unknown) {
            step.why = clauses(explain_no_node(state_, index, node_).reasons);
            step.verdict = vm.may_need_less ? VmVerdict::unknown : VmVerdict::cannot;
            return;
        }
        step.target = model_.node_name(target);
        const auto doubts = vm.all_doubts();
        step.why = clauses(doubts);
        add_clause(step.why, best == Fit::can ? "" : explain_node(state_, index, target));
        step.verdict = best == Fit::can && doubts.empty() ? VmVerdict::can : VmVerdict::unknown;
        state_.migrate(index, target);
    }

    void add_strategy(const Workload& vm, DrainStep& step) const {
        if (is_moved_by_drain(vm.in_drain)) {
            return;
        }
        if (!vm.stop_cause.empty()) {
            add_clause(step.why, shutdown_reason(model_.procedure(), vm));
            return;
        }
        const bool goes = !step.target.empty();
        const std::string_view effect =
            vm.in_drain == InDrain::awaited
                ? "a drain waits for an external controller to migrate it"
            : goes ? "a drain shuts it down; migrate it manually"
                   : "a drain shuts it down";
        add_clause(step.why,
                   goes ? fmt::format("its eviction strategy is {}: {}", vm.strategy, effect)
                        : std::string{effect});
    }

    /// Adds each note once, with the most important kind that it has for any VM.
    void add_vm_notes(const migration::Placement& alone, const DrainStep& step) {
        for (const auto& text : alone.notes) {
            migration::Note note{.kind = kind_of_note(alone.note_kinds, text),
                                 .code = std::string{code_of_note(alone.note_kinds, text)},
                                 .text = text};
            if (note.code == "several-obstacles" && model_.procedure().disks.move) {
                continue;  // It counts the disks.
            }
            if (note.kind == NoteKind::assumption && step.verdict == VmVerdict::cannot) {
                note.kind = NoteKind::background;
            }
            if (const auto known = plan_.note_kinds.find(text); known != plan_.note_kinds.end()) {
                known->second.kind = std::min(known->second.kind, note.kind);
            } else if (note.code != "queued" && note.code != cluster::node_condition_code) {
                // The plan has its own times and targets.
                add_note(plan_, std::move(note));
            }
        }
    }

    /// Whether it is a pod, or a VM that the drain shuts down. Only a budget holds those.
    [[nodiscard]] bool is_refused_eviction(const Blocker& blocker) const {
        const auto step = std::ranges::find(plan_.steps, blocker.vmi, &DrainStep::vmi);
        return step == plan_.steps.end() || step->in_drain == InDrain::shut_down;
    }

    void add_targeted() {
        const auto stays = [](const DrainStep& step) {
            return step.in_drain == InDrain::moved && step.verdict == VmVerdict::cannot;
        };
        const auto is_beyond_help = [](const DrainStep& step) {
            return step.in_drain == InDrain::shut_down && step.verdict == VmVerdict::cannot;
        };
        const auto by_budget = [this](const Blocker& each) { return is_refused_eviction(each); };
        if (std::ranges::none_of(plan_.steps, stays) ||
            std::ranges::any_of(plan_.steps, is_beyond_help) ||
            std::ranges::any_of(plan_.rehearsal.blockers, by_budget)) {
            return;
        }
        std::vector<std::size_t> waited_for;
        for (const auto each : vms_) {
            const auto step = std::ranges::find(plan_.steps, workload(each).name, &DrainStep::vmi);
            if (workload(each).migrates()) {
                if (step->candidates == 0 || !workload(each).doubts.empty() ||
                    workload(each).is_migrating || workload(each).disks != nullptr ||
                    workload(each).pending_copy) {
                    return;
                }
                waited_for.push_back(each);
            }
        }
        plan_.targeted = targeted_moves(model_, node_, waited_for);
    }

    /// What the rehearsal found that no step shows.
    void add_drain_notes(const std::vector<std::string>& missing) {
        const auto& result = plan_.rehearsal;
        for (const auto& blocker : result.blockers) {
            if (is_refused_eviction(blocker)) {
                add_note(plan_, NoteKind::warning, "eviction-refused",
                         fmt::format("the drain waits for {}: {}; fix: {}",
                                     blocker.pod.value_or(blocker.vmi), clauses(blocker.reasons),
                                     blocker.fix));
            }
        }
        for (const auto& warning : result.warnings) {
            add_note(plan_, NoteKind::warning, warning.code, warning.text);
        }
        Unknowns others;
        for (const auto& [name, doubts] : doubts_) {
            const auto step = std::ranges::find(plan_.steps, name, &DrainStep::vmi);
            if (step == plan_.steps.end() || !is_moved_by_drain(step->in_drain)) {
                for (const auto& doubt : doubts) {
                    others.add(name, doubt);
                }
            }
        }
        // The caller reports its own missing input, which usually includes the model's.
        auto unknowns = missing.empty() ? model_.missing_input() : std::vector<std::string>{};
        others.append_to(unknowns);
        for (auto& text : unknowns) {
            add_note(plan_, NoteKind::warning, "not-checked", std::move(text));
        }
    }

    const Model& model_;
    std::size_t node_;
    const migration::CpuMap* map_;
    DrainPlan& plan_;
    State state_;
    std::vector<std::size_t> vms_;                     ///< the node's
    std::map<std::size_t, std::size_t> disk_targets_;  ///< their number, by workload
    std::map<std::string, std::vector<std::string>> doubts_;
};

}  // namespace

Result<DrainPlan> drain_plan(const cluster::Objects& objects, std::string_view node,
                             const migration::CpuMap* map, const std::vector<std::string>& missing,
                             const migration::PrintedCommands& commands, const Choices& choices) {
    const auto found = cluster::find_node(objects, node);
    if (!found) {
        return fail(found.error());
    }
    if (objects.scheduling == nullptr) {
        return fail(Errc::invalid, "the input has no scheduling data");
    }
    if (auto checked = check_ignored_budgets(choices.ignored_budgets, objects); !checked) {
        return fail(std::move(checked.error()));
    }
    DrainPlan plan;
    plan.node = (*found)->meta.name;
    add_limits(objects, plan);
    const Model model(objects, Arrival::migration, std::nullopt, map,
                      {.platform = &cluster::recognise_platform(objects),
                       .ignored_budgets = choices.ignored_budgets,
                       .disks = choices.disks,
                       .is_own_drain = choices.disks.move});
    PlanWriter(model, model.node_index(plan.node), map, plan).write(missing);
    add_fixes(model, map, commands, plan.rehearsal.blockers, &plan.rehearsal.shutdowns);
    add_forecasts(model, {.outbound = plan.at_once, .in_cluster = plan.at_once}, commands,
                  plan.rehearsal);
    if (objects.vmis.empty()) {
        add_note(plan, NoteKind::warning, "no-vmis",
                 "no VMIs were found at all: include them in the dump, or check your permission "
                 "to list them");
    }
    return plan;
}

}  // namespace scout::rehearsal
