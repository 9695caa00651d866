// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/target_search.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/placement/vm_placement.h"

namespace scout::cluster::guarding {

using migration::Verdict;

TargetSearch::TargetSearch(const Objects& objects, const migration::CpuMap* map,
                           const SchedulingView* view)
    : objects_(&objects),
      map_(map),
      view_(view),
      obstacles_(objects, view == nullptr ? nullptr : &view->index()),
      failures_(objects) {}

TargetSearch::Shared& TargetSearch::shared_for(const Subject& vm, const kube::Node& node) {
    constexpr std::size_t max_shared = 256;
    auto key = moving_vm(*objects_, *vm.vmi, vm.launcher, nullptr);
    key.node.clear();
    if (key.pod) {
        key.pod->erase(std::string{migration::hostname_label});
    }
    const auto tsc = tsc_labels_for(key);
    const auto& classes = classes_.try_emplace(tsc, *objects_, map_, tsc).first->second;
    const auto node_class =
        classes.class_of(static_cast<std::size_t>(&node - objects_->nodes.data()));
    const auto* cpu = running_cpu_of(*objects_, *vm.vmi);
    for (auto& each : shared_) {
        const auto* other = each.running_cpu;
        if (each.node_class == node_class && each.vm == key &&
            (cpu == other || (cpu != nullptr && other != nullptr && *cpu == *other))) {
            return each;
        }
    }
    if (shared_.size() == max_shared) {
        shared_.pop_back();
    }
    shared_.push_front(
        {.vm = std::move(key),
         .node_class = node_class,
         .running_cpu = cpu,
         .demand = CpuDemand(moving_vm(*objects_, *vm.vmi, vm.launcher, &node), classes, map_)});
    if (cpu != nullptr) {
        shared_.front().demand.use_running_cpu(*cpu, map_);
    }
    return shared_.front();
}

TargetResult TargetSearch::search_nodes(const Subject& vm, const kube::Node& own,
                                        std::string_view target) {
    const auto& nodes = objects_->nodes;
    auto& shared = shared_for(vm, own);
    const VmSearch search(*objects_, *vm.vmi, vm.launcher, shared.demand, view_,
                          failures_.against(*vm.vmi, shared.demand.cpu));
    const auto counts = [&nodes, &own, target](std::size_t i) {
        return &nodes[i] != &own && (target.empty() || nodes[i].meta.name == target);
    };
    if (counts(shared.last_target) && search.outcome(shared.last_target).verdict == Verdict::can) {
        return {};
    }
    const auto outcomes = search.outcomes(shared.outcomes);
    auto best = nodes.size();
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        if (counts(i) && outcomes[i].verdict == Verdict::can) {
            shared.last_target = i;
            return {};
        }
        if (counts(i) && (best == nodes.size() || outcomes[i].verdict == Verdict::unknown)) {
            best = i;
        }
    }
    if (best == nodes.size()) {
        return {.verdict = Verdict::cannot,
                .reason = target.empty() ? "there is no other node"
                                         : "the target is not one of the other nodes"};
    }
    const auto reasons = search.answer(best).reasons;
    return {.verdict = outcomes[best].verdict,
            .reason = fmt::format("on {}, {}", nodes[best].meta.name,
                                  reasons.empty() ? "no rule decides" : reasons.front().text)};
}

TargetResult TargetSearch::find(const Subject& vm, std::string_view target) {
    if (auto stopped = why_not_running(*vm.vmi)) {
        return {.verdict = Verdict::cannot, .reason = std::move(stopped->text)};
    }
    const auto obstacles = obstacles_.of(*vm.vmi, vm.launcher);
    const auto blocker = std::ranges::find(obstacles, Obstacle::Effect::blocks, &Obstacle::effect);
    if (blocker != obstacles.end()) {
        return {.verdict = Verdict::cannot, .reason = blocker->text};
    }
    const auto* own = named(objects_->nodes, "", vm.vmi->node.view());
    if (own == nullptr) {
        return {.verdict = Verdict::unknown, .reason = "the input lacks its node"};
    }
    auto result = search_nodes(vm, *own, target);
    const auto doubt = std::ranges::find(obstacles, Obstacle::Effect::doubt, &Obstacle::effect);
    if (result.verdict == Verdict::can && doubt != obstacles.end()) {
        return {.verdict = Verdict::unknown, .reason = doubt->text};
    }
    return result;
}

}  // namespace scout::cluster::guarding
