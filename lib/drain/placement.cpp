// SPDX-License-Identifier: Apache-2.0
#include "drain/placement.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "migration/scheduler/node_use.h"
#include "migration/scheduler/packing.h"
#include "rehearsal/model/node_ranks.h"
#include "rehearsal/model/pod_checks.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"

namespace scout::drain {
namespace {

using rehearsal::Candidate;
using rehearsal::Fit;
using rehearsal::no_node;
using rehearsal::Ranking;
using rehearsal::State;

using Wishes = std::map<std::size_t, std::size_t>;  ///< the node to try first, by workload

Candidate best_target(const State& state, std::size_t vm, const Penalty& penalty,
                      std::size_t wished) {
    const auto& one = state.model().workloads()[vm];
    const auto& scores = state.ranking(vm).scores;
    std::vector<std::tuple<bool, Fit, int, int, std::size_t>> ranked;
    for (std::size_t node = 0; node < scores.size(); ++node) {
        if (const int cost = scores[node] == Ranking::refused ? -1 : penalty(vm, node); cost >= 0) {
            ranked.emplace_back(node != wished, state.fit_alone(one, node), cost, -scores[node],
                                node);
        }
    }
    std::ranges::sort(ranked);
    rehearsal::PodChecks checks(state, vm);
    Candidate best;
    for (const auto& each : ranked) {
        const auto node = std::get<4>(each);
        const auto fit = checks.fit(node);
        if (fit == Fit::can || (fit == Fit::unknown && node == wished)) {
            return {.node = node, .fit = fit};
        }
        if (fit == Fit::unknown && best.node == no_node) {
            best = {.node = node, .fit = fit};
        }
    }
    return best;
}

/// A VM that finds no target is tried again, because another one's move can allow it.
std::vector<Placed> place_in_order(State& state, std::vector<std::size_t> left,
                                   const Penalty& penalty, const Wishes& wishes) {
    std::vector<Placed> out;
    const auto place = [&state, &penalty, &wishes, &out](std::size_t vm) {
        const auto wish = wishes.find(vm);
        const auto target =
            best_target(state, vm, penalty, wish == wishes.end() ? no_node : wish->second);
        if (target.node != no_node) {
            state.migrate(vm, target.node);
            out.push_back({.vm = vm, .target = target});
        }
        return target.node != no_node;
    };
    while (std::erase_if(left, place) > 0) {
    }
    return out;
}

/// A placement by capacity alone.
Wishes pack_by_capacity(const State& state, const std::vector<std::size_t>& vms,
                        const Penalty& penalty, SearchBudget& budget) {
    std::vector<migration::PackingVm> items(vms.size());
    for (std::size_t i = 0; i < vms.size(); ++i) {
        items[i].requests = state.model().workloads()[vms[i]].next->requests;
        items[i].requests["pods"] = 1;
        for (const auto& each : state.candidates(vms[i])) {
            if (each.fit <= Fit::unknown && penalty(vms[i], each.node) >= 0) {
                items[i].nodes.push_back(each.node);
            }
        }
    }
    const auto packed = migration::pack(items, state.free_capacity());
    budget.long_searches -= packed.best ? 0 : 1;
    Wishes out;
    for (std::size_t i = 0; i < vms.size(); ++i) {
        if (const auto node = packed.nodes[i]) {
            out.emplace(vms[i], *node);
        }
    }
    return out;
}

/// VMs with the fewest targets come first, and among them the largest by disks and memory.
void sort_by_difficulty(const State& state, std::vector<std::size_t>& vms) {
    std::map<std::size_t, std::tuple<std::ptrdiff_t, std::int64_t, std::int64_t>> keys;
    for (const auto vm : vms) {
        const auto& one = state.model().workloads()[vm];
        const auto targets = one.disks != nullptr ? std::ssize(state.candidates(vm))
                                                  : std::ssize(state.nodes()) -
                                                        std::ranges::count(state.ranking(vm).scores,
                                                                           Ranking::refused);
        keys[vm] = {targets, -state.disks().bytes(one).value_or(0),
                    -migration::scheduling::amount_of(one.next->requests, "memory")};
    }
    std::ranges::stable_sort(vms, {}, [&keys](std::size_t vm) { return keys.at(vm); });
}

}  // namespace

std::vector<Placed> place_vms(State& state, std::vector<std::size_t> vms, const Penalty& penalty,
                              SearchBudget& budget) {
    sort_by_difficulty(state, vms);
    std::map<std::size_t, std::size_t> sources;
    for (const auto vm : vms) {
        sources[vm] = state.node_of(vm);
    }
    const auto undo = [&state, &sources, disks = state.disks()](const std::vector<Placed>& placed) {
        state.disks() = disks;
        for (const auto& each : placed) {
            state.move(each.vm, sources.at(each.vm));
        }
    };
    auto greedy = place_in_order(state, vms, penalty, {});
    if (greedy.size() == vms.size() || budget.long_searches == 0) {
        return greedy;
    }
    undo(greedy);
    const auto wishes = pack_by_capacity(state, vms, penalty, budget);
    std::ranges::stable_partition(vms, [&wishes](std::size_t vm) { return wishes.contains(vm); });
    auto packed = place_in_order(state, vms, penalty, wishes);
    if (packed.size() > greedy.size()) {
        return packed;
    }
    undo(packed);
    for (const auto& each : greedy) {
        state.migrate(each.vm, each.target.node);
    }
    return greedy;
}

}  // namespace scout::drain
