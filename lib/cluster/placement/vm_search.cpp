// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_search.h"

#include <algorithm>
#include <utility>

#include "cluster/levels/same_cpu.h"
#include "cluster/model/find_vmi.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/vm_placement.h"

namespace scout::cluster {
namespace {

using migration::Comparison;
using migration::ReasonCode;
using migration::Verdict;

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
    : CpuDemand(migration::target_pod(vm), vm, of_nodes, map) {
    if (vm.source) {
        source_ = migration::stock_node(*vm.source);
    }
    accept_same_cpu(answers);
}

void CpuDemand::accept_same_cpu(std::vector<Comparison>& by_class) {
    for (std::size_t i = 0; source_ && i < by_class.size(); ++i) {
        if (needs_same_cpu(by_class[i]) &&
            compare_with_source(cpu, *source_, classes.stock_of(i), by_class[i])) {
            by_same_cpu = true;
        }
    }
}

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
    accept_same_cpu(actual);
    for (std::size_t i = 0; i < answers.size(); ++i) {
        if (answers[i].verdict != migration::Verdict::cannot ||
            actual[i].verdict == migration::Verdict::cannot) {
            answers[i] = std::move(actual[i]);
        }
    }
    cpu_assumed = false;
}

VmSearch::VmSearch(const Objects& objects, const kube::Vmi& vmi, const kube::LauncherPod* launcher,
                   const CpuDemand& demand, const SchedulingView* view, FailureEvidence failures,
                   Case situation)
    : objects_(objects),
      demand_(demand),
      blocked_(why_not_running(vmi)),
      failures_(std::move(failures)) {
    PodToPlace pod{.situation = situation,
                   .vmi = &vmi,
                   .priority = launcher == nullptr ? 0 : launcher->priority,
                   .selectors = &demand.pod,
                   .failures = &failures_};
    if (objects.scheduling != nullptr && !blocked_) {
        view_ =
            view == nullptr || view->has_target_of(vmi) ? &own_view_.emplace(objects, vmi) : view;
        target_ = render_target(view_->index(), vmi, launcher, demand.pod, demand.node_selector,
                                view_->cluster());
        pod.view = view_;
        pod.target = &target_;
        pod.filters = &filters_.emplace(view_->filters(), target_.pod);
    }
    rules_ = NodeRules(pod);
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
    if (blocked_ || own_view_) {
        for (std::size_t i = 0; i < nodes; ++i) {
            out[i] = outcome(i);
        }
        return out;
    }
    const auto key =
        rules_.key(objects_.nodes, view_ == nullptr ? nullptr : &view_->cluster(), true);
    const auto& marks = key.marks;
    if (shared.size() > most_shapes) {
        shared.clear();
    }
    auto& known = shared[key.shape];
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

void VmSearch::judge_node(std::size_t at, Comparison& answer) const {
    if (demand_.classes.is_of_kubevirt(at)) {
        rules_.check({.index = at,
                      .object = &objects_.nodes[at],
                      .scheduled = view_ == nullptr ? nullptr : &view_->cluster().nodes[at],
                      .has_gate_labels = demand_.carried[demand_.classes.class_of(at)]},
                     answer);
    }
}

std::vector<migration::Note> VmSearch::notes() const {
    if (blocked_) {
        return {};  // Nothing else would change the answer.
    }
    std::vector<migration::Note> out;
    if (view_ != nullptr) {
        out = scheduling_notes(*view_, target_);
    } else {
        out.push_back(
            {.kind = migration::NoteKind::assumption,
             .code = "scheduling-not-checked",
             .text = "affinity, taints (except cordons) and free resources are not checked"});
    }
    if (demand_.by_same_cpu) {
        out.push_back({.kind = migration::NoteKind::assumption,
                       .code = "same-cpu",
                       .text =
                           "with host-passthrough or emulation, a target needs the same CPU as "
                           "the VM's node: nodes with equal CPU labels are assumed to have it"});
    }
    return out;
}

}  // namespace scout::cluster
