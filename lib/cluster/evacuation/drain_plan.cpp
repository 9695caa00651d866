// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/drain_plan.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <tuple>
#include <utility>

#include "cluster/evacuation/vm_protection.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/scheduler/launcher_amounts.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "migration/evacuation/eviction.h"
#include "migration/placement/cheapest_change.h"

namespace scout::cluster {
namespace {

using migration::Placement;
using migration::Verdict;
using std::chrono::seconds;

struct Leaving {
    const kube::Vmi* vmi = nullptr;
    const VmProtection* protection = nullptr;  ///< null: not known
    DrainStep step;
    Placement placement;  ///< if it went first
};

/// Of all VMs, by their names.
using Protections = std::map<std::string, VmProtection, std::less<>>;

std::size_t count(const Placement& placement, Verdict verdict) {
    return static_cast<std::size_t>(
        std::count_if(placement.nodes.begin(), placement.nodes.end(),
                      [verdict](const auto& each) { return each.comparison.verdict == verdict; }));
}

bool is_about_the_vm(const migration::Reason& reason) {
    return reason.code == migration::ReasonCode::not_running ||
           reason.code == migration::ReasonCode::not_migratable ||
           reason.text.starts_with("ResourceQuota");
}

/// What is most in its way where it can go nowhere.
std::string why_not(const Placement& placement) {
    const auto nearest =
        std::find_if(placement.nodes.begin(), placement.nodes.end(),
                     [](const auto& each) { return each.comparison.verdict == Verdict::unknown; });
    const auto& answers = placement.nodes;
    const auto chosen = nearest == answers.end() ? answers.begin() : nearest;
    if (chosen == answers.end()) {
        return "there is no other node";
    }
    const auto& reasons = chosen->comparison.reasons;
    std::string text = reasons.empty() ? "no node can accept the VM" : reasons.front().text;
    if (!reasons.empty() && !is_about_the_vm(reasons.front())) {
        text = chosen->node + ": " + text;
    }
    for (std::size_t i = 1; i < reasons.size(); ++i) {
        if (reasons[i].code == migration::ReasonCode::not_migratable) {
            text += "; " + reasons[i].text;
        }
    }
    if (const auto change = migration::cheapest_change(placement)) {
        text += "; cheapest change: " + *change;
    }
    return text;
}

/// An exhausted quota keeps it from every node, whatever else the nearest node lacks.
void add_quota(const Placement& placement, DrainStep& step) {
    if (placement.nodes.empty()) {
        return;
    }
    for (const auto& reason : placement.nodes.front().comparison.reasons) {
        if (reason.text.starts_with("ResourceQuota") &&
            step.why.find(reason.text) == std::string::npos) {
            step.why = reason.text + "; " + step.why;
        }
    }
}

/// A drain aims at no node.
void add_gaps(const Placement& placement, DrainStep& step) {
    std::vector<std::string> gaps;
    for (const auto& [node, answer] : placement.nodes) {
        if (fails_there(answer)) {
            gaps.push_back(node);
        }
    }
    if (!gaps.empty() && step.in_drain != InDrain::shut_down) {
        step.why += (step.why.empty() ? "" : "; ") +
                    ("KubeVirt may migrate it to " + first_names(gaps) + ", where it would fail");
    }
}

/// Node to which it is being moved; empty: it is not.
std::string moving_to(const kube::Vmi& vmi) {
    const auto& move = vmi.migration;
    return move && !move->completed ? move->target_node.str() : std::string{};
}

/// libvirt there will refuse the guest, though KubeVirt may be trying it.
bool is_refused_by(const Placement& placement, std::string_view node) {
    return std::ranges::any_of(placement.nodes, [node](const auto& each) {
        return each.node == node && each.comparison.truth == Verdict::cannot;
    });
}

/// Memory of nodes that no pod has asked for, by their names.
std::map<std::string_view, std::int64_t> free_memory(const SchedulingView& view) {
    std::map<std::string_view, std::int64_t> out;
    const auto& nodes = view.cluster().nodes;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        out[nodes[i].name] = view.filters().unrequested(i, "memory");
    }
    return out;
}

/// Plans one VM after the other in a cluster that changes by it: that is copied for each VM that
/// gets a place, and for no other.
class Planner {
public:
    Planner(const Objects& objects, const migration::CpuMap* map)
        : objects_(objects), view_(std::make_unique<SchedulingView>(objects_)), map_(map) {}
    Planner(const Planner&) = delete;
    Planner& operator=(const Planner&) = delete;
    Planner(Planner&&) = delete;
    Planner& operator=(Planner&&) = delete;
    ~Planner() = default;

    [[nodiscard]] Placement place(const kube::Vmi& vmi) const {
        return place_vmi(objects_, vmi, map_, {.evacuation = true}, view_.get());
    }

    /// Gives it a place, if there is one. One that moves has its own, and its launcher is there.
    void plan(Leaving& one) {
        if (const auto target = moving_to(*one.vmi);
            !target.empty() && !is_refused_by(one.placement, target)) {
            one.step.target = target;
            one.step.verdict = Verdict::can;
            return;
        }
        const auto placement = place(*one.vmi);
        const auto free = free_memory(*view_);
        const std::string* best = nullptr;
        for (const auto& [node, answer] : placement.nodes) {
            if (answer.verdict == Verdict::can &&
                (best == nullptr || free.at(node) > free.at(*best))) {
                best = &node;
            }
        }
        if (best == nullptr) {
            one.step.verdict =
                count(placement, Verdict::unknown) > 0 ? Verdict::unknown : Verdict::cannot;
            one.step.why = (one.step.candidates > 0
                                ? std::string{"VMs that migrate earlier fill its targets: "}
                                : std::string{}) +
                           why_not(placement);
            add_quota(placement, one.step);
            return;
        }
        one.step.verdict = Verdict::can;
        one.step.target = *best;
        take_room(*one.vmi, *best);
    }

private:
    /// Its launcher is a new one on that node from now on, and none on its own any more.
    void take_room(const kube::Vmi& vmi, const std::string& node) {
        auto told = std::make_shared<SchedulingObjects>(*objects_.scheduling);
        std::erase_if(told->pods, [this, &vmi](const ScheduledPod& pod) {
            return is_target_of(pod.pod, vmi, view_->index());
        });
        const auto launcher =
            std::find_if(told->pods.begin(), told->pods.end(), [&vmi](const ScheduledPod& pod) {
                const auto owner = pod.pod.labels.find("kubevirt.io/created-by");
                return pod.launcher && !pod.final && owner != pod.pod.labels.end() &&
                       owner->second == vmi.meta.uid && pod.pod.node == vmi.node.view();
            });
        if (launcher == told->pods.end()) {
            own(vmi).node = kube::SharedText{node};  // The view renders its launcher there.
        } else {
            const auto* present = launcher_of(objects_, vmi);
            launcher->pod.node = node;
            launcher->pod.requests = present == nullptr
                                         ? launcher->when_new
                                         : launcher_amounts(view_->index(), vmi, present).most;
        }
        objects_.scheduling = std::move(told);
        view_ = std::make_unique<SchedulingView>(objects_);
    }

    kube::Vmi& own(const kube::Vmi& vmi) {
        return *std::ranges::find(objects_.vmis, vmi.meta, &kube::Vmi::meta);
    }

    Objects objects_;
    std::unique_ptr<SchedulingView> view_;
    const migration::CpuMap* map_;
};

/// KubeVirt moves it when its node is drained, as far as is known.
bool is_to_be_moved(const DrainStep& step) {
    return step.verdict == Verdict::can &&
           (step.in_drain == InDrain::moved || step.in_drain == InDrain::unknown);
}

/// When each begins, if so many, at least one, run at once; until the last has ended.
seconds schedule(std::vector<Leaving>& all, unsigned at_once) {
    std::vector<seconds> free_at(at_once, seconds{0});
    for (auto& one : all) {
        if (!is_to_be_moved(one.step)) {
            continue;
        }
        const auto slot = std::min_element(free_at.begin(), free_at.end());
        const auto begins = moving_to(*one.vmi).empty() ? *slot : seconds{0};
        one.step.begins = begins;
        *slot = std::max(*slot, begins + one.step.takes.value_or(seconds{0}));
    }
    return *std::max_element(free_at.begin(), free_at.end());
}

/// How long the move of one that has a place takes, by the forecast.
void add_forecast(const VmProtection& protection, DrainStep& step) {
    const auto& forecast = protection.answer.forecast;
    if (forecast && forecast->expected.moved()) {
        step.takes = std::chrono::ceil<seconds>(forecast->expected.duration);
    } else if (forecast) {
        step.why =
            "the migration is not expected to finish: the VM writes memory faster than it is "
            "copied, or the migration would time out";
    }
}

/// What a drain does instead of having KubeVirt move it.
void add_strategy(const VmProtection& protection, DrainStep& step) {
    const bool goes = step.verdict == Verdict::can;
    const auto before =
        goes ? "its eviction strategy is " + std::string{to_string(protection.strategy)} + ": "
             : step.why + "; ";
    switch (step.in_drain) {
        case InDrain::moved:
            break;
        case InDrain::unknown:
            step.why += (step.why.empty() ? "" : "; ") +
                        std::string{
                            "it has no eviction strategy of its own, and without the "
                            "KubeVirt object it is not known whether a drain "} +
                        (goes ? "migrates it" : "waits for it") + " or shuts it down";
            break;
        case InDrain::awaited:
            step.why = before + "a drain waits for an external controller to migrate it";
            break;
        case InDrain::shut_down:
            step.why = before + "a drain shuts it down" + (goes ? "; migrate it manually" : "");
            break;
    }
}

/// Those of the node, each placed as if it went first: those that move already, then those that a
/// drain moves, and of them the hardest to place.
std::vector<Leaving> leaving(const Objects& objects, const std::string& node,
                             const Planner& planner, const Protections& protections) {
    const bool kubevirt_known = kubevirt_in_force(objects.kubevirts) != nullptr;
    std::vector<Leaving> all;
    for (const auto& vmi : objects.vmis) {
        if (vmi.node.view() != node || !is_running(vmi)) {
            continue;
        }
        auto& one = all.emplace_back(Leaving{&vmi, nullptr, {}, planner.place(vmi)});
        one.step.vmi = full_name(vmi.meta);
        one.step.candidates = count(one.placement, Verdict::can);
        if (const auto found = protections.find(one.step.vmi); found != protections.end()) {
            one.protection = &found->second;
            one.step.in_drain = in_drain(vmi, found->second, kubevirt_known);
        }
    }
    std::stable_sort(all.begin(), all.end(), [](const Leaving& a, const Leaving& b) {
        return std::tuple{moving_to(*a.vmi).empty(), a.step.in_drain, a.step.candidates,
                          memory_of(*b.vmi)} < std::tuple{moving_to(*b.vmi).empty(),
                                                          b.step.in_drain, b.step.candidates,
                                                          memory_of(*a.vmi)};
    });
    return all;
}

void plan_all(const DrainPlan& plan, Planner& planner, std::vector<Leaving>& all) {
    for (auto& one : all) {
        if (plan.none_begins.empty()) {
            planner.plan(one);
        } else {
            one.step.why = plan.none_begins;
        }
        if (one.step.verdict == Verdict::can && one.protection != nullptr) {
            add_forecast(*one.protection, one.step);
        }
        if (one.step.verdict == Verdict::can && moving_to(*one.vmi) == one.step.target) {
            one.step.why = "it is already migrating there";
            if (one.step.in_drain == InDrain::awaited) {
                one.step.in_drain = InDrain::moved;  // whoever has begun it
            }
            continue;
        }
        if (one.protection != nullptr) {
            add_strategy(*one.protection, one.step);
        }
        add_gaps(one.placement, one.step);
    }
    std::stable_partition(all.begin(), all.end(),
                          [](const Leaving& one) { return one.step.verdict == Verdict::can; });
}

void add_limits(const Objects& objects, DrainPlan& plan) {
    plan.none_begins = why_none_begins(objects);
    if (!plan.none_begins.empty()) {
        return;
    }
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    const auto running = running_moves(objects, plan.node);
    const auto elsewhere = running.in_cluster - running.outbound;
    plan.at_once = slots(kubevirt, elsewhere);
    const auto places = move_limits(kubevirt).in_cluster;
    if (elsewhere + slots(kubevirt, 0) > places) {
        plan.notes.push_back(
            "migrations from other nodes use " + std::to_string(elsewhere) + " of the cluster's " +
            std::to_string(places) + " migration slots" +
            (elsewhere >= places ? ": times are counted from when a slot is free" : ""));
    }
}

/// Adds each note once, with the most important kind that it has for any VM.
void add_notes(const Leaving& one, DrainPlan& plan) {
    using migration::NoteKind;
    for (const auto& note : one.placement.notes) {
        auto kind = kind_of_note(one.placement.note_kinds, note);
        if (kind == NoteKind::assumption && one.step.verdict == Verdict::cannot) {
            kind = NoteKind::background;
        }
        const auto [known, is_new] = plan.note_kinds.emplace(
            note,
            migration::Note{kind, std::string{code_of_note(one.placement.note_kinds, note)}, note});
        known->second.kind = std::min(known->second.kind, kind);
        if (is_new) {
            plan.notes.push_back(note);
        }
    }
}

}  // namespace

InDrain in_drain(const kube::Vmi& vmi, const VmProtection& protection, bool kubevirt_known) {
    if (protection.strategy_of_cluster && !kubevirt_known) {
        return InDrain::unknown;
    }
    if (protection.strategy == migration::EvictionStrategy::external) {
        return InDrain::awaited;
    }
    const auto* said = kube::find_condition(vmi.conditions, "LiveMigratable");
    const bool migratable = said != nullptr && said->status == "True";
    const auto outcome = migration::eviction_outcome(protection.strategy, migratable);
    return outcome == migration::EvictionOutcome::evicted ? InDrain::shut_down : InDrain::moved;
}

Result<DrainPlan> drain_plan(const Objects& objects, std::string_view node,
                             const migration::CpuMap* map) {
    const auto found = find_node(objects, node);
    if (!found) {
        return fail(found.error());
    }
    if (objects.scheduling == nullptr) {
        return fail(Errc::invalid, "the input has no scheduling data");
    }
    DrainPlan plan;
    plan.node = (*found)->meta.name;
    add_limits(objects, plan);
    Protections protections;
    for (auto& each : vm_protections(objects)) {
        auto name = each.vmi;
        protections.emplace(std::move(name), std::move(each));
    }
    Planner planner(objects, map);
    auto all = leaving(objects, plan.node, planner, protections);
    plan_all(plan, planner, all);
    if (plan.at_once > 0) {
        plan.takes = schedule(all, plan.at_once);
    }
    if (objects.vmis.empty()) {
        plan.notes.emplace_back(
            "no VMIs were found at all: include them in the dump, or check your permission to list "
            "them");
    }
    for (auto& one : all) {
        std::erase_if(one.placement.notes, [&one](const auto& note) {
            return code_of_note(one.placement.note_kinds, note) == "queued";
        });
        add_notes(one, plan);
        plan.steps.push_back(std::move(one.step));
    }
    return plan;
}

}  // namespace scout::cluster
