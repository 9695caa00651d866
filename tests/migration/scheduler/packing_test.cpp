// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/packing.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <optional>
#include <random>
#include <vector>

#include <gtest/gtest.h>

namespace scout::migration::packing_test {
namespace {

using namespace std::chrono_literals;
using Places = std::vector<std::optional<std::size_t>>;

struct Problem {
    explicit Problem(std::mt19937& random) : nodes(1 + random() % 4), vms(1 + random() % 8) {
        const auto below = [&random](unsigned limit) { return static_cast<int>(random() % limit); };
        for (auto& node : nodes) {
            node = {{{"cpu", below(12)}, {"memory", below(12)}}, {below(4) - 1}};
        }
        for (std::uint32_t i = 0; i < vms.size(); ++i) {
            vms[i].requests = {{"cpu", below(6)}, {"memory", 1 + below(6)}};
            for (std::size_t node = 0; node < nodes.size(); ++node) {
                if (below(4) != 0) {
                    vms[i].nodes.push_back(node);
                }
            }
            if (const auto other = static_cast<std::uint32_t>(below(12)); other < i) {
                vms[i].apart.push_back({other, 0});
                vms[other].apart.push_back({i, 0});
            }
        }
    }

    /// Of the first VMs.
    [[nodiscard]] bool allows(const Places& places) const {
        auto rest = nodes;
        bool good = true;
        for (std::size_t i = 0; i < places.size(); ++i) {
            if (const auto node = places[i]) {
                good &= std::ranges::count(vms[i].nodes, *node) == 1;
                for (const auto& [name, amount] : vms[i].requests) {
                    good &= (rest[*node].free[name] -= amount) >= 0;
                }
                for (const auto& apart : vms[i].apart) {
                    const auto other = apart.other < i ? places[apart.other] : std::nullopt;
                    good &= !other || nodes[*node].domains[0] < 0 ||
                            nodes[*node].domains != nodes[*other].domains;
                }
            }
        }
        return good;
    }

    [[nodiscard]] std::ptrdiff_t fewest_left_over(Places first = {}) const {
        if (first.size() == vms.size()) {
            return std::count(first.begin(), first.end(), std::nullopt);
        }
        first.emplace_back();
        auto fewest = fewest_left_over(first);
        for (std::size_t node = 0; node < nodes.size(); ++node) {
            first.back() = node;
            fewest = allows(first) ? std::min(fewest, fewest_left_over(first)) : fewest;
        }
        return fewest;
    }

    std::vector<PackingNode> nodes;
    std::vector<PackingVm> vms;
};

TEST(PackingTest, EqualsExhaustiveSearch) {
    std::mt19937 random(5);
    for (int round = 0; round < 200; ++round) {
        const Problem problem(random);
        const auto found = pack(problem.vms, problem.nodes);
        ASSERT_TRUE(found.best && problem.allows(found.nodes)) << round;
        ASSERT_EQ(std::count(found.nodes.begin(), found.nodes.end(), std::nullopt),
                  problem.fewest_left_over())
            << round;
    }
}

/// So many VMs of each size.
Packing pack_sizes(const std::map<std::int64_t, std::size_t>& sizes, std::size_t nodes) {
    std::vector<std::size_t> any(nodes);
    std::iota(any.begin(), any.end(), 0);
    std::vector<PackingVm> vms;
    for (const auto& [size, count] : sizes) {
        vms.insert(vms.end(), count, {{{"memory", size}}, any});
    }
    return pack(vms, std::vector<PackingNode>(nodes, {.free = {{"memory", 16}}}));
}

TEST(PackingTest, DoesWhatFirstFitOfTheLargestCannot) {
    EXPECT_EQ(std::ranges::count(pack_sizes({{6, 20}, {5, 40}}, 20).nodes, Places::value_type{}),
              0);
    const auto found = pack_sizes({{16, 10}, {1, 160}}, 10);
    EXPECT_EQ(std::ranges::count(found.nodes, Places::value_type{}), 10);
    EXPECT_TRUE(found.best && found.too_many);
}

TEST(PackingTest, ASearchThatIsCutShortClaimsNothing) {
    const auto found = pack_sizes({{9, 21}, {1, 1}}, 20);
    EXPECT_FALSE(found.best || found.too_many);
}

TEST(PackingTest, NodesAreLeftSideBySideWhateverTheOrder) {
    std::vector<TimedMove> moves(4, {"n1", 10s});
    moves.resize(8, {"n2", 10s});
    EXPECT_EQ(time_of_all(moves, 1, 2), 40s);
}

TEST(PackingTest, TheNarrowestOfNodeClusterAndPathDecidesTheTime) {
    const std::vector<TimedMove> moves(4, {"n1", 10s, 3s});
    EXPECT_EQ(time_of_all(moves, 2, 5), 20s);
    EXPECT_EQ(time_of_all(moves, 5, 1), 40s);
    EXPECT_EQ(time_of_all(moves, 5, 5), 12s);
}

}  // namespace

}  // namespace scout::migration::packing_test
