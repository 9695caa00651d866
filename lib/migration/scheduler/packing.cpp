// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/packing.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <numeric>
#include <string_view>
#include <utility>

#include "base/text/number.h"
#include "migration/scheduler/node_use.h"

namespace scout::migration {
namespace {

constexpr std::size_t most_steps = 20'000'000;

class Search {
public:
    Search(const std::vector<PackingVm>& vms, const std::vector<PackingNode>& nodes);

    [[nodiscard]] Packing run() && {
        for (int pass = 0; pass < 4; ++pass) {
            place_greedily(pass >= 2);
            std::reverse(order_.begin(), order_.end());
        }
        const auto surplus = order_.size() - most_that_fit();
        if (least_left_over_ > surplus) {
            place(0, 0);
        }
        best_.too_many = surplus > 0 || (best_.best && least_left_over_ > 0);
        return std::move(best_);
    }

private:
    using Amounts = std::vector<std::int64_t>;

    void order();
    [[nodiscard]] std::size_t most_that_fit() const;
    void place_greedily(bool spread);
    void place(std::size_t turn, std::size_t left_over);
    [[nodiscard]] bool fits(std::size_t vm, std::size_t node);
    void book(std::size_t vm, std::size_t node, std::int64_t times);

    const std::vector<PackingVm>& vms_;
    const std::vector<PackingNode>& nodes_;
    std::vector<Amounts> asked_;
    std::vector<Amounts> free_;
    std::vector<std::size_t> order_;
    std::vector<std::optional<std::size_t>> now_;
    Packing best_;
    std::size_t least_left_over_ = std::numeric_limits<std::size_t>::max();
    std::size_t steps_ = 0;
};

Search::Search(const std::vector<PackingVm>& vms, const std::vector<PackingNode>& nodes)
    : vms_(vms), nodes_(nodes), asked_(vms.size()), free_(nodes.size()), now_(vms.size()) {
    scheduling::Resources all;
    for (std::size_t vm = 0; vm < vms.size(); ++vm) {
        if (!vms[vm].nodes.empty()) {
            scheduling::add(all, vms[vm].requests);
            order_.push_back(vm);
        }
    }
    std::erase_if(all, [](const auto& each) { return each.second == 0; });
    for (const auto& [name, sum] : all) {
        for (const auto vm : order_) {
            asked_[vm].push_back(scheduling::amount_of(vms[vm].requests, name));
        }
        for (std::size_t node = 0; node < nodes.size(); ++node) {
            free_[node].push_back(
                std::max<std::int64_t>(0, scheduling::amount_of(nodes[node].free, name)));
        }
    }
    order();
}

/// Those first that take the greatest share of what is open to them.
void Search::order() {
    std::vector<double> share(vms_.size());
    for (const auto vm : order_) {
        for (std::size_t resource = 0; resource < asked_[vm].size(); ++resource) {
            double open = 1;
            for (const auto node : vms_[vm].nodes) {
                open += static_cast<double>(free_[node][resource]);
            }
            share[vm] += static_cast<double>(asked_[vm][resource]) / open;
        }
    }
    std::stable_sort(order_.begin(), order_.end(),
                     [&share](auto a, auto b) { return share[a] > share[b]; });
}

bool Search::fits(std::size_t vm, std::size_t node) {
    ++steps_;
    return std::ranges::equal(asked_[vm], free_[node], std::less_equal{}) &&
           std::ranges::none_of(vms_[vm].apart, [this, node](const Apart& apart) {
               ++steps_;
               const auto& there = now_[apart.other];
               const int domain = nodes_[node].domains[apart.topology];
               return there && domain >= 0 && nodes_[*there].domains[apart.topology] == domain;
           });
}

void Search::book(std::size_t vm, std::size_t node, std::int64_t times) {
    for (std::size_t resource = 0; resource < asked_[vm].size(); ++resource) {
        free_[node][resource] -= times * asked_[vm][resource];
    }
}

/// By each resource alone, if the smallest were taken: for all nodes together, and for each anew.
std::size_t Search::most_that_fit() const {
    auto most = order_.size();
    for (std::size_t resource = 0; most > 0 && resource < free_.front().size(); ++resource) {
        std::vector<std::uint64_t> sums;
        std::ranges::transform(order_, std::back_inserter(sums), [this, resource](auto vm) {
            return static_cast<std::uint64_t>(asked_[vm][resource]);
        });
        std::ranges::sort(sums);
        std::partial_sum(sums.begin(), sums.end(), sums.begin(), &saturated_sum);
        const auto within = [&sums](std::uint64_t room) {
            return static_cast<std::size_t>(std::ranges::upper_bound(sums, room) - sums.begin());
        };
        std::uint64_t all = 0;
        std::size_t by_nodes = 0;
        for (const auto& node : free_) {
            all = saturated_sum(all, static_cast<std::uint64_t>(node[resource]));
            by_nodes += within(static_cast<std::uint64_t>(node[resource]));
        }
        most = std::min({most, by_nodes, within(all)});
    }
    return most;
}

/// Each on the first node that takes it, or on the one of which it takes the least share.
void Search::place_greedily(bool spread) {
    const auto before = free_;
    std::size_t left_over = 0;
    for (std::size_t turn = 0; turn < order_.size() && left_over < least_left_over_; ++turn) {
        const auto vm = order_[turn];
        double least = std::numeric_limits<double>::max();
        for (const auto node : vms_[vm].nodes) {
            double share = 0;
            for (std::size_t i = 0; spread && i < asked_[vm].size(); ++i) {
                share +=
                    static_cast<double>(asked_[vm][i]) / (static_cast<double>(free_[node][i]) + 1);
            }
            if (share < least && fits(vm, node)) {
                least = share;
                now_[vm] = node;
            }
        }
        if (const auto node = now_[vm]) {
            book(vm, *node, 1);
        } else {
            ++left_over;
        }
    }
    place(order_.size(), left_over);
    now_.assign(now_.size(), std::nullopt);
    free_ = before;
}

void Search::place(std::size_t turn, std::size_t left_over) {
    if (left_over >= least_left_over_) {
        return;
    }
    if (turn == order_.size()) {
        least_left_over_ = left_over;
        best_.nodes = now_;
        return;
    }
    const auto vm = order_[turn];
    for (const auto node : vms_[vm].nodes) {
        if (left_over >= least_left_over_) {
            return;
        }
        if (steps_ > most_steps) {
            best_.best = false;
            return;
        }
        if (fits(vm, node)) {
            now_[vm] = node;
            book(vm, node, 1);
            place(turn + 1, left_over);
            book(vm, node, -1);
            now_[vm].reset();
        }
    }
    place(turn + 1, left_over + 1);
}

}  // namespace

Packing pack(const std::vector<PackingVm>& vms, const std::vector<PackingNode>& nodes) {
    return Search(vms, nodes).run();
}

std::chrono::milliseconds time_of_all(const std::vector<TimedMove>& moves, unsigned per_node,
                                      unsigned in_all) {
    using Time = std::chrono::milliseconds;
    const auto places = [&moves](unsigned limit) {
        return std::clamp<std::size_t>(limit, 1, moves.size() + 1);
    };
    std::vector<Time> of_cluster(places(in_all));
    std::map<std::string_view, std::vector<Time>> of_nodes;
    Time on_wire{0};
    // Node after node in rounds: one that waits for its node holds no place of the cluster.
    std::map<std::string_view, std::size_t> rounds;
    std::multimap<std::size_t, const TimedMove&> in_turn;
    for (const auto& move : moves) {
        in_turn.emplace(rounds[move.node]++, move);
    }
    for (const auto& [round, move] : in_turn) {
        auto& of_node = of_nodes.try_emplace(move.node, places(per_node)).first->second;
        auto& here = *std::ranges::min_element(of_node);
        auto& anywhere = *std::ranges::min_element(of_cluster);
        here = anywhere = std::max(here, anywhere) + move.alone;
        on_wire += move.on_wire;
    }
    return std::max(std::ranges::max(of_cluster), on_wire);
}

}  // namespace scout::migration
