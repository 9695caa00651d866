// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/targeted_moves.h"

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <utility>
#include <vector>

#include "migration/scheduler/packing.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {
namespace {

std::vector<std::size_t> certain_targets(const State& state, std::size_t vm) {
    std::vector<std::size_t> out;
    for (const auto& each : state.candidates(vm)) {
        if (each.fit == Fit::can) {
            out.push_back(each.node);
        }
    }
    return out;
}

}  // namespace

std::vector<TargetedMove> targeted_moves(const Model& model, std::size_t node,
                                         const std::vector<std::size_t>& vms) {
    State state(model);
    state.cordon(node);
    std::vector<migration::PackingVm> items(vms.size());
    for (std::size_t i = 0; i < vms.size(); ++i) {
        items[i].requests = model.workloads()[vms[i]].next->requests;
        items[i].requests["pods"] = 1;
        items[i].nodes = certain_targets(state, vms[i]);
    }
    const auto packed = migration::pack(items, state.free_capacity()).nodes;
    std::vector<std::size_t> order(vms.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::stable_sort(order, {}, [&items](std::size_t i) { return items[i].nodes.size(); });
    // The packing knows only capacity, so each migration is checked again after the earlier ones.
    std::vector<TargetedMove> out;
    for (const auto i : order) {
        const auto open = certain_targets(state, vms[i]);
        if (open.empty()) {
            return {};
        }
        const auto planned = packed[i].value_or(no_node);
        const auto target = std::ranges::count(open, planned) > 0 ? planned : open.front();
        state.move(vms[i], target);
        out.push_back({.vmi = model.workloads()[vms[i]].name, .target = model.node_name(target)});
    }
    return out;
}

}  // namespace scout::rehearsal
