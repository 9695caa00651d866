// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/guard/next_launcher.h"
#include "cluster/guard/step.h"
#include "cluster/placement/rules.h"
#include "cluster/scheduler/target_quota.h"

namespace scout::cluster::guarding {
namespace {

using migration::Verdict;

struct StartNode {
    Verdict verdict = Verdict::cannot;
    const kube::Node* node = nullptr;  ///< null if no node counts
    std::string reason = {};
};

StartNode check_start(const SchedulingView& view, const NodeRules& rules, std::size_t index) {
    const auto& node = view.objects().nodes[index];
    migration::Comparison answer{
        .verdict = Verdict::can, .gate = Verdict::can, .truth = Verdict::can};
    rules.check({.index = index, .object = &node, .scheduled = &view.cluster().nodes[index]},
                answer);
    return {.verdict = answer.verdict,
            .node = &node,
            .reason = answer.reasons.empty() ? "" : answer.reasons.front().text};
}

/// The best of the nodes that `counts` accepts. The VM's own node is tried first, and usually ends
/// the search.
template <class Counts>
StartNode find_start_node(const Step& step, const NextLauncher& next, Counts counts) {
    const auto& view = step.lookups->view();
    const auto& nodes = step.objects().nodes;
    const auto filters = view.filters().prepare(next.target.pod);
    const NodeRules rules({.situation = Case::first_start,
                           .vmi = &next.vmi,
                           .priority = step.vm.launcher == nullptr ? 0 : step.vm.launcher->priority,
                           .view = &view,
                           .target = &next.target,
                           .filters = &filters,
                           .spec = &next.spec});
    const auto own = view.node_index(step.vm.vmi == nullptr ? "" : step.vm.vmi->node.view());
    StartNode best;
    for (std::size_t i = 0; i < nodes.size() && best.verdict != Verdict::can; ++i) {
        const auto index = (own.value_or(0) + i) % nodes.size();
        if (!counts(nodes[index], index == own)) {
            continue;
        }
        auto found = check_start(view, rules, index);
        // What the rules cannot check has let the guest run here.
        if (index == own && next.needs_nothing_new && found.verdict == Verdict::unknown) {
            found.verdict = Verdict::can;
        }
        if (best.node == nullptr || found.verdict != Verdict::cannot) {
            best = std::move(found);
        }
    }
    return best;
}

bool is_open_node(const kube::Node& node, bool /*is_own*/) {
    return !node.unschedulable;
}

bool is_open_after_drain(const kube::Node& node, bool is_own) {
    return is_own || !node.unschedulable || node.annotations.contains("virt-scout.io/drain");
}

/// Only an input with whole lists shows that the VM's node is gone.
bool lacks_nodes(const Step& step) {
    const auto& objects = step.objects();
    return objects.nodes.empty() || (step.vm.has_guest() && !objects.all_pods &&
                                     named(objects.nodes, "", step.vm.vmi->node.view()) == nullptr);
}

}  // namespace

void no_node(Step& step) {
    if (!step.vm.has_template()) {
        return;
    }
    const auto next = next_launcher(step.lookups->view(), step.vm);
    if (!next) {
        step.add(Cost::unknown, next.error().message);
        return;
    }
    const auto best = find_start_node(step, *next, is_open_after_drain);
    if (best.verdict == Verdict::can) {
        if (step.has(does::restart) && best.node->unschedulable &&
            find_start_node(step, *next, is_open_node).verdict == Verdict::cannot) {
            step.add(Cost::downtime, fmt::format("The VM stays down until {} is uncordoned.",
                                                 best.node->meta.name));
        }
        return;
    }
    const auto why = best.node == nullptr
                         ? "All nodes are cordoned."
                         : fmt::format("On {}, {}.", best.node->meta.name, best.reason);
    if (lacks_nodes(step)) {
        step.add(Cost::unknown, "The input lacks the nodes on which the VM could start.");
    } else if (best.verdict == Verdict::unknown) {
        step.add(Cost::unknown, "It is not known whether a node would start the VM. " + why);
    } else {
        step.add(Cost::refused, "No node would start the VM from its template. " + why,
                 "Change the template or a node first.");
    }
}

void host_disk(Step& step) {
    const auto volumes = step.vm.next_volumes();
    const auto disk = std::ranges::find_if(volumes, &GuestVolume::is_on_host);
    if (disk == volumes.end() || !step.vm.has_guest() || !step.vm.has_template()) {
        return;
    }
    const auto is_other = [](const kube::Node& node, bool is_own) {
        return !is_own && is_open_after_drain(node, is_own);
    };
    const auto next = next_launcher(step.lookups->view(), step.vm);
    if (next && find_start_node(step, *next, is_other).verdict != Verdict::cannot) {
        const auto node = step.vm.vmi->node.view();
        step.add(
            Cost::refused,
            fmt::format(
                "The hostDisk {} is a file on {}, and the VM may start on another node without it.",
                disk->name, node),
            fmt::format("Give the VM a nodeSelector for {}, or move the data to a claim.", node));
    }
}

void quota(Step& step) {
    const auto& vm = step.vm;
    if (!vm.has_template() || !vm.has_guest() || vm.pod == nullptr ||
        in_namespace(step.objects().scheduling->quotas, vm.ns).empty()) {
        return;
    }
    const auto& view = step.lookups->view();
    const auto next = next_launcher(view, vm);
    if (!next) {
        return;
    }
    auto pod = *vm.pod;
    pod.spec_requests = next->target.pod.requests;
    pod.limits = next->limits;
    if (const auto full = quota_against_restart(view.index(), *vm.vmi, *vm.pod, pod)) {
        step.add(Cost::refused, fmt::format("The VM would not start again. {}.", full->text),
                 "Raise the quota first.");
    }
}

}  // namespace scout::cluster::guarding
