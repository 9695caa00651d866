// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_search.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "cluster/model/find_vmi.h"
#include "cluster/model/node_state.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/vm_placement.h"
#include "migration/placement/named_target.h"

namespace scout::cluster {
namespace {

using migration::Comparison;
using migration::Layer;
using migration::ReasonCode;
using migration::Verdict;

/// What of its specification ties it to nodes and is not looked at, by the names of the fields. A
/// launcher shows the labels and the devices that some of them come to.
std::vector<std::string> other_demands(const kube::Vmi& vmi, bool scheduling_known,
                                       bool resources_known) {
    constexpr std::array<std::string_view, 3> of_scheduler{"nodeAffinity", "podAffinity",
                                                           "podAntiAffinity"};
    std::vector<std::string> out;
    for (const auto& field : vmi.other_demands) {
        const bool affinity =
            std::find(of_scheduler.begin(), of_scheduler.end(), field) != of_scheduler.end();
        const bool judged = scheduling_known && (affinity || resources_known);
        if (!judged) {
            out.push_back(field);
        }
    }
    return out;
}

Outcome outcome_of(const Comparison& answer) {
    return {.verdict = answer.verdict,
            .reason =
                answer.reasons.empty() ? ReasonCode::not_comparable : answer.reasons.front().code};
}

}  // namespace

TscLabels tsc_labels_for(const migration::MovingVm& vm) noexcept {
    return vm.tsc_hz ? TscLabels::told_apart : TscLabels::ignored;
}

CpuDemand::CpuDemand(const migration::MovingVm& vm, const NodeClasses& of_nodes,
                     const migration::CpuMap* map)
    : CpuDemand(migration::target_pod(vm), vm, of_nodes, map) {}

CpuDemand::CpuDemand(migration::TargetPod next, const migration::MovingVm& running,
                     const NodeClasses& of_nodes, const migration::CpuMap* map)
    : classes(of_nodes),
      pod(std::move(next)),
      cpu(migration::assumed_guest(running, migration::target_pod(running), map)),
      answers(classes.compare(migration::prepare(cpu, pod.stock, map))),
      carried(classes.carry(migration::selectors_of(pod))) {}

const migration::GuestCpu* running_cpu_of(const Objects& objects, const kube::Vmi& vmi) {
    const auto found = objects.running_cpus.find(full_name(vmi.meta));
    return found == objects.running_cpus.end() ? nullptr : &found->second;
}

void CpuDemand::use_running_cpu(migration::GuestCpu running, const migration::CpuMap* map) {
    cpu = std::move(running);
    cpu.ties.reset();  // KubeVirt's LiveMigratable condition covers devices.
    auto actual = classes.compare(migration::prepare(cpu, pod.stock, map));
    for (std::size_t i = 0; i < answers.size(); ++i) {
        if (answers[i].verdict != migration::Verdict::cannot ||
            actual[i].verdict == migration::Verdict::cannot) {
            answers[i] = std::move(actual[i]);
        }
    }
    cpu_assumed = false;
}

VmSearch::VmSearch(const Objects& objects, const kube::Vmi& vmi, const kube::LauncherPod* launcher,
                   const CpuDemand& demand, const SchedulingView* view)
    : objects_(objects),
      demand_(demand),
      priority_(launcher == nullptr ? 0 : launcher->priority),
      blocked_(why_not_running(vmi)) {
    if (objects.scheduling != nullptr && !blocked_) {
        if (view == nullptr || view->has_target_of(vmi)) {
            view = &own_view_.emplace(objects, vmi);
        }
        scheduling_.emplace(*view, vmi, launcher, demand.pod);
    }
    not_judged_ =
        other_demands(vmi, scheduling_.has_value(), scheduling_ && scheduling_->knows_resources());
}

Comparison VmSearch::answer(std::size_t node) const {
    // What holds for every node is the answer for each, whatever else would be.
    if (blocked_) {
        Comparison out;
        migration::refuse(out, *blocked_);
        return out;
    }
    auto out = demand_.answers[demand_.classes.class_of(node)];
    judge_node(node, out);
    return out;
}

Outcome VmSearch::outcome(std::size_t node) const {
    if (blocked_) {
        return {.verdict = Verdict::cannot, .reason = blocked_->code};
    }
    const auto& of_cpu = demand_.answers[demand_.classes.class_of(node)];
    if (of_cpu.gate == Verdict::cannot) {
        return outcome_of(of_cpu);
    }
    Comparison rest{.verdict = of_cpu.verdict, .gate = of_cpu.gate, .truth = of_cpu.truth};
    judge_node(node, rest);
    auto out = outcome_of(rest.verdict == of_cpu.verdict ? of_cpu : rest);
    out.gap = fails_there(rest);
    return out;
}

std::vector<Outcome> VmSearch::outcomes(SharedOutcomes& shared) const {
    namespace mark = migration::scheduling::mark;
    constexpr std::size_t most_shapes = 256;
    const auto nodes = objects_.nodes.size();
    std::vector<Outcome> out(nodes);
    if (blocked_ || own_view_ || failures_.elsewhere) {
        for (std::size_t i = 0; i < nodes; ++i) {
            out[i] = outcome(i);
        }
        return out;
    }
    auto marks = scheduling_ ? scheduling_->marks() : migration::scheduling::NodeMarks(nodes);
    for (const auto& each : failures_.by_node) {
        marks[each.first] |= mark::individual;
    }
    if (shared.size() > most_shapes) {
        shared.clear();
    }
    auto& known = shared[std::to_string(priority_) + (not_judged_.empty() ? "-" : "n") +
                         (scheduling_ ? scheduling_->shape() : "")];
    known.resize(nodes * mark::individual);
    for (std::size_t i = 0; i < nodes; ++i) {
        if (marks[i] >= mark::individual) {
            out[i] = outcome(i);
            continue;
        }
        auto& slot = known[(marks[i] * nodes) + i];
        out[i] = slot ? *slot : slot.emplace(outcome(i));
    }
    return out;
}

/// All that nodes of a class do not have in common.
void VmSearch::judge_node(std::size_t at, Comparison& answer) const {
    if (!demand_.classes.is_of_kubevirt(at)) {
        return;
    }
    const auto& node = objects_.nodes[at];
    for (auto& closed : why_closed(node)) {
        const bool cordon = closed.keys.empty();
        if (!cordon || !scheduling_ || !scheduling_->tolerates_cordons()) {
            migration::refuse(answer, std::move(closed));
        }
    }
    migration::apply(demand_.pod, node.labels, answer);
    if (demand_.pod.term) {
        migration::apply(*demand_.pod.term, node.labels, node.meta.name, answer);
    }
    if (scheduling_) {
        scheduling_->judge(at, demand_.carried[demand_.classes.class_of(at)], answer);
    }
    refuse_under_pressure(node, priority_, answer);
    if (!not_judged_.empty() && answer.gate != Verdict::cannot) {
        migration::leave_open(answer, {.code = ReasonCode::not_comparable,
                                       .layer = Layer::stock,
                                       .text = "the VMI uses features that are not checked: " +
                                               migration::join(not_judged_),
                                       .keys = not_judged_});
    }
    failures_.judge(at, answer);
}

std::vector<std::string> VmSearch::notes() const {
    if (blocked_) {
        return {};  // Nothing else would change the answer.
    }
    if (scheduling_) {
        return scheduling_->notes();
    }
    return {"affinity, taints (except cordons) and free resources are not checked"};
}

}  // namespace scout::cluster
