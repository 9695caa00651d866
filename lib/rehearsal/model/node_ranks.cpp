// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/node_ranks.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include <fmt/format.h>

#include "migration/scheduler/free_resources.h"
#include "migration/scheduler/node_filters.h"
#include "migration/scheduler/node_marks.h"
#include "rehearsal/model/scores.h"
#include "rehearsal/model/state.h"

namespace scout::rehearsal {
namespace {

/// Everything that NodeRanks::rank() reads of a workload.
std::string ranking_shape(const Workload& one) {
    const auto& pod = *one.next;
    auto shape =
        fmt::format("{};{};{};{};{};", fmt::ptr(one.fits), one.role == Role::vm, pod.claims.size(),
                    pod.default_requests.cpu, pod.default_requests.memory);
    for (const auto& [name, amount] : pod.requests) {
        scheduling::add_to_shape(shape, fmt::format("{}={}", name, amount));
    }
    shape += ';';
    for (const auto& port : pod.ports) {
        scheduling::add_to_shape(shape, port.address);
        scheduling::add_to_shape(shape, fmt::format("{}/{}", port.protocol, port.port));
    }
    shape += ';';
    scheduling::add_to_shape(shape, pod.tolerations);
    if (one.preferences != nullptr) {
        for (const auto& [weight, term] : one.preferences->nodes) {
            scheduling::add_to_shape(shape, std::to_string(weight));
            scheduling::add_to_shape(shape, term.expressions);
            scheduling::add_to_shape(shape, term.fields);
        }
    }
    return shape;
}

bool has_port_conflict(const scheduling::Pod& pod, const scheduling::PlacedNode& node) {
    scheduling::Findings found;
    scheduling::judge_ports(pod, node, found);
    return !found.empty();
}

}  // namespace

struct NodeRanks::Demand {
    const Workload* workload = nullptr;
    std::vector<std::pair<const Column*, std::int64_t>> requests;
    std::pair<const Column*, std::int64_t> cpu;
    std::pair<const Column*, std::int64_t> memory;
    int scheduler_minor = 0;
};

NodeRanks::NodeRanks(std::size_t nodes, std::size_t workloads)
    : changes_(nodes), last_change_(nodes), shape_of_(workloads) {
    std::iota(changes_.begin(), changes_.end(), 0);
    std::iota(last_change_.begin(), last_change_.end(), 0);
}

void NodeRanks::note_change(std::size_t node) {
    last_change_[node] = changes_.size();
    changes_.push_back(node);
}

void NodeRanks::catch_up(std::size_t& seen, const auto& update) const {
    if (changes_.size() - seen > last_change_.size()) {
        for (std::size_t node = 0; node < last_change_.size(); ++node) {
            if (last_change_[node] >= seen) {
                update(node);
            }
        }
    } else {
        for (auto i = seen; i < changes_.size(); ++i) {
            if (last_change_[changes_[i]] == i) {
                update(changes_[i]);
            }
        }
    }
    seen = changes_.size();
}

const NodeRanks::Column& NodeRanks::column(const State& state, const std::string& resource) {
    auto& out = columns_[resource];
    for (auto* each : {&out.allocatable, &out.requested, &out.free}) {
        each->resize(last_change_.size());
    }
    catch_up(out.changes_seen, [&state, &resource, &out](std::size_t at) {
        const auto& [node, use] = state.nodes()[at];
        const auto& all = node->allocatable;
        out.allocatable[at] = all ? scheduling::amount_of(*all, resource) : 0;
        out.requested[at] = scheduling::requested_amount(use, resource);
        out.free[at] = all ? out.allocatable[at] - out.requested[at]
                           : std::numeric_limits<std::int64_t>::max();
    });
    return out;
}

void NodeRanks::rank(const State& state, const Demand& demand, std::size_t node, Ranking& ranking) {
    const auto& one = *demand.workload;
    const auto& placed = state.nodes()[node];
    const auto fit = state.fit_alone(one, node);
    const auto is_short = [node](const auto& each) { return each.first->free[node] < each.second; };
    if (fit == Fit::no || std::ranges::any_of(demand.requests, is_short) ||
        (!one.next->ports.empty() && has_port_conflict(*one.next, placed))) {
        ranking.scores[node] = Ranking::refused;
        return;
    }
    const auto load = [node](const auto& each, std::int64_t defaults) {
        return Load{.allocatable = each.first->allocatable[node],
                    .requested = each.first->requested[node],
                    .added = each.second,
                    .defaults = defaults};
    };
    const auto& own = one.next->default_requests;
    const auto& others = state.default_requests(node);
    ranking.scores[node] = static_cast<std::int16_t>(
        resource_score(load(demand.cpu, own.cpu + others.cpu),
                       load(demand.memory, own.memory + others.memory), demand.scheduler_minor));
    if (state.is_near_volume_limit(node, *one.next)) {
        ranking.classes[node] = Ranking::unique;
        return;
    }
    const std::tuple key{fit, soft_taints(*one.next, *placed.node),
                         preferred_by_labels(one, *placed.node)};
    auto& keys = ranking.class_keys;
    auto found = std::ranges::find(keys, key);
    if (found == keys.end()) {
        found = keys.insert(found, key);
    }
    ranking.classes[node] = static_cast<std::uint32_t>(found - keys.begin()) + 1;
}

const Ranking& NodeRanks::of(const State& state, std::size_t workload) {
    constexpr std::size_t most_entries = std::size_t{1} << 23U;  // 48 MiB
    const auto& one = state.model().workloads()[workload];
    auto& shape = shape_of_[workload];
    if (shape == 0) {
        shape = shapes_.try_emplace(ranking_shape(one), shapes_.size() + 1).first->second;
    }
    if (rankings_.size() * last_change_.size() > most_entries) {
        rankings_.clear();
    }
    if (scheduler_minor_ == 0) {
        scheduler_minor_ = scheduler_minor(*state.model().objects().scheduling);
    }
    const auto& requests = one.next->requests;
    Demand demand{.workload = &one,
                  .requests = {{&column(state, "pods"), 1}},
                  .cpu = {&column(state, "cpu"), scheduling::amount_of(requests, "cpu")},
                  .memory = {&column(state, "memory"), scheduling::amount_of(requests, "memory")},
                  .scheduler_minor = scheduler_minor_};
    for (const auto& [name, amount] : requests) {
        if (amount > 0 && name != "pods") {
            demand.requests.emplace_back(&column(state, name), amount);
        }
    }
    auto& ranking = rankings_[shape];
    ranking.scores.resize(last_change_.size());
    ranking.classes.resize(last_change_.size());
    catch_up(ranking.changes_seen,
             [&state, &demand, &ranking](std::size_t node) { rank(state, demand, node, ranking); });
    return ranking;
}

}  // namespace scout::rehearsal
