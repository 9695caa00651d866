// SPDX-License-Identifier: Apache-2.0
// Random clusters over hours: whatever agents tell and migrations do, what is promised holds.
#include <algorithm>
#include <array>
#include <deque>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "migration/pressure/pressure_relief.h"
#include "tests/support/test_size.h"

namespace scout::migration::pressure_relief_model_test {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t vm_count = 24;
constexpr std::array<PressureSignal, 3> signals{PressureSignal::memory_available,
                                                PressureSignal::nodefs_available,
                                                PressureSignal::pid_available};

struct Vm {
    std::size_t node = 0;
    std::array<std::uint64_t, signals.size()> usage{};
    std::optional<ReliefHold> hold;
    std::optional<seconds> move_ends;  ///< under way
    std::size_t target = 0;
    bool ours = false;             ///< the move under way
    std::optional<seconds> begun;  ///< ours, the last
    std::optional<seconds> came;   ///< by any migration
};

struct NodeState {
    PressureReport report;
    seconds told{0};
    seconds heard{0};
    std::optional<seconds> warned;
    std::optional<seconds> ended;
};

class ReliefModel {
public:
    explicit ReliefModel(unsigned seed) : random_(seed) {
        nodes_.resize(2 + below(5));
        vms_.resize(vm_count);
        for (auto& vm : vms_) {
            vm.node = below(nodes_.size());
            for (auto& usage : vm.usage) {
                usage = below(2000);
            }
        }
        policy_.moves_per_minute = 1 + below(4);
        policy_.outbound = 1 + below(3);
        policy_.in_cluster = 1 + below(6);
    }

    void run() {
        for (now_ = 1h; now_ < 13h; now_ += 5s) {
            end_moves();
            tell();
            stir();
            const auto world = see();
            const auto plan = plan_relief(world, policy_);
            check(plan, world);
            ASSERT_EQ(plan.moves, plan_relief(world, policy_).moves) << "the same once more";
            begin(plan);
        }
    }
    [[nodiscard]] std::size_t moves() const { return begun_.size(); }

private:
    [[nodiscard]] unsigned below(std::size_t n) { return static_cast<unsigned>(random_() % n); }
    [[nodiscard]] bool one_in(unsigned n) { return below(n) == 0; }

    void end_moves() {
        for (auto& vm : vms_) {
            if (!vm.move_ends || *vm.move_ends > now_) {
                continue;
            }
            if (vm.ours) {
                nodes_[vm.node].ended = now_;
            }
            if (!one_in(4)) {
                vm.node = vm.target;
                vm.came = now_;
            }
            vm.move_ends.reset();
            vm.ours = false;
        }
    }

    PressureLine line(PressureSignal signal) {
        PressureLine line{.signal = signal, .at = 1000};
        line.room = SignalRoom{.available = 900 + below(4000), .capacity = 100'000};
        line.warned = !one_in(3);
        if (one_in(4)) {
            line.soft_grace = 90s;
        }
        if (line.room->available < line.at) {
            line.passed_for = seconds{below(100)};
            line.reached = TrendForecast{.in = 0ms, .confidence = 1};
            line.evicts_in =
                std::max<milliseconds>(0ms, line.soft_grace.value_or(0ms) - *line.passed_for);
        } else {
            line.reached = TrendForecast{.in = seconds{below(900)},
                                         .confidence = static_cast<double>(below(100)) / 99};
            line.evicts_in = line.reached->in + line.soft_grace.value_or(0ms);
        }
        return line;
    }

    void tell() {
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            auto& node = nodes_[i];
            if (!one_in(4)) {
                node.heard = now_;
            }
            if (node.heard != now_ || !one_in(3)) {
                continue;
            }
            node.told = now_;
            node.report = {};
            if (!one_in(3)) {
                continue;  // at ease
            }
            for (std::size_t s = 0; s < signals.size(); ++s) {
                if (one_in(2)) {
                    node.report.lines.push_back(line(signals.at(s)));
                }
                node.report.order.push_back(order(i, s));
            }
        }
    }

    EvictionLine order(std::size_t node, std::size_t signal) {
        EvictionLine order{.signal = signals.at(signal)};
        for (std::size_t v = 0; v < vms_.size(); ++v) {
            if (vms_[v].node == node && order.first.size() < told_launchers) {
                order.first.push_back({.vmi = name(v),
                                       .pod_uid = name(v),
                                       .usage = vms_[v].usage.at(signal),
                                       .vm_grace = std::nullopt});
            }
        }
        std::shuffle(order.first.begin(), order.first.end(), random_);
        return order;
    }

    /// Owners and others do what they like.
    void stir() {
        auto& vm = vms_[below(vms_.size())];
        if (one_in(10)) {
            vm.hold = one_in(2) ? std::optional{ReliefHold::owner} : std::nullopt;
        }
        if (one_in(40) && !vm.move_ends) {
            vm.move_ends = now_ + seconds{below(200)};
            vm.target = below(nodes_.size());
        }
    }

    ReliefWorld see() {
        ReliefWorld world;
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            auto& node = nodes_[i];
            ReliefNode seen{.name = "n" + std::to_string(i)};
            seen.report = &node.report;
            seen.told = now_ - node.told;
            seen.silent = now_ - node.heard;
            if (seen.silent < policy_.silence && is_near(node.report)) {
                node.warned = now_;
            }
            if (node.warned) {
                seen.warned = now_ - *node.warned;
            }
            if (node.ended) {
                seen.ended = now_ - *node.ended;
            }
            seen.takes_vms = true;
            for (const auto& vm : vms_) {
                seen.leaving += vm.node == i && vm.move_ends ? 1 : 0;
                seen.begun += vm.node == i && vm.move_ends && vm.ours ? 1 : 0;
            }
            world.moving += seen.leaving;
            world.nodes.push_back(seen);
        }
        for (std::size_t v = 0; v < vms_.size(); ++v) {
            world.vms[name(v)] = see(v);
        }
        for (const auto at : begun_) {
            world.begun.emplace_back(now_ - at);
        }
        return world;
    }

    ReliefVm see(std::size_t v) const {
        const auto& vm = vms_[v];
        ReliefVm seen{.vmi = name(v),
                      .uid = name(v),
                      .node = "n" + std::to_string(vm.node),
                      .hold = vm.hold,
                      .moving = vm.move_ends.has_value(),
                      .moved = std::nullopt};
        for (const auto& time : {vm.begun, vm.came}) {
            if (time) {
                seen.moved = std::min<milliseconds>(seen.moved.value_or(24h), now_ - *time);
            }
        }
        return seen;
    }

    void check(const ReliefPlan& plan, const ReliefWorld& world) {
        std::set<std::string> chosen;
        for (const auto& move : plan.moves) {
            const auto& vm = world.vms.at(move.pod_uid);
            EXPECT_TRUE(chosen.insert(move.vmi).second) << "twice at once: " << move.vmi;
            EXPECT_FALSE(vm.moving || vm.hold) << move.vmi;
            EXPECT_TRUE(!vm.moved || *vm.moved >= policy_.rest) << move.vmi << " bounces";
            EXPECT_EQ(vm.node, move.node);
            const auto node =
                std::find_if(world.nodes.begin(), world.nodes.end(),
                             [&](const auto& each) { return each.name == move.node; });
            EXPECT_LT(node->silent, policy_.silence);
            EXPECT_EQ(node->begun, 0U);
            check_order(*node, move, chosen, world);
        }
        EXPECT_LE(world.moving + plan.moves.size(),
                  std::max<std::size_t>(world.moving, policy_.in_cluster));
        for (const auto& node : world.nodes) {
            const auto of_node = static_cast<std::size_t>(
                std::count_if(plan.moves.begin(), plan.moves.end(),
                              [&](const auto& move) { return move.node == node.name; }));
            EXPECT_LE(node.leaving + of_node,
                      std::max<std::size_t>(node.leaving, policy_.outbound));
            EXPECT_TRUE(of_node == 0 || plan.pressed.size() < world.nodes.size());
        }
    }

    [[nodiscard]] double needed_of(const ReliefNode& node, PressureSignal signal) const {
        std::uint64_t needed = 0;
        for (const auto& line : node.report->lines) {
            if (line.signal == signal) {
                needed = std::max(needed, relief_needed(line, policy_).value_or(0));
            }
        }
        return static_cast<double>(needed);
    }

    /// Whoever comes before it in the kubelet's order leaves as well, must stay or is not worth it;
    /// without it too little would be freed, and with all that may leave enough to be of use.
    void check_order(const ReliefNode& node, const ReliefMove& move,
                     const std::set<std::string>& chosen, const ReliefWorld& world) {
        const auto order =
            std::find_if(node.report->order.begin(), node.report->order.end(),
                         [&](const auto& each) { return each.signal == move.signal; });
        const double needed = needed_of(node, move.signal);
        double freed = 0;
        double could = 0;
        bool behind = false;
        for (const auto& launcher : order->first) {
            const auto& vm = world.vms.at(launcher.pod_uid);
            behind = behind || launcher.vmi == move.vmi;
            const bool here = vm.node == node.name;
            const bool leaves =
                here && (vm.moving || (chosen.contains(vm.uid) && vm.uid != move.vmi));
            const auto usage = static_cast<double>(*launcher.usage);
            const bool stays = !here || vm.hold || (vm.moved && *vm.moved < policy_.rest) ||
                               usage == 0 || usage < policy_.worth * needed;
            EXPECT_TRUE(behind || leaves || stays) << launcher.vmi << " goes before " << move.vmi;
            freed += leaves ? usage : 0;
            could += leaves || !stays ? usage : 0;
        }
        EXPECT_LT(freed, needed) << move.vmi << " need not have gone";
        EXPECT_GE(could, policy_.use * needed) << move.vmi << " relieves nothing";
        EXPECT_GE(static_cast<double>(move.frees), policy_.worth * needed) << move.vmi;
    }

    void begin(const ReliefPlan& plan) {
        for (const auto& move : plan.moves) {
            std::size_t v = 0;
            while (name(v) != move.vmi) {
                ++v;
            }
            auto& vm = vms_.at(v);
            vm.begun = now_;
            vm.ours = true;
            vm.move_ends = now_ + seconds{5 + below(120)};
            vm.target = below(nodes_.size());
            begun_.push_back(now_);
        }
        const auto recent = std::count_if(begun_.begin(), begun_.end(),
                                          [this](auto at) { return now_ - at < 60s; });
        EXPECT_LE(recent, policy_.moves_per_minute);
    }

    static std::string name(std::size_t v) { return "v/" + std::to_string(v); }

    std::mt19937 random_;
    ReliefPolicy policy_;
    seconds now_{0};
    std::vector<NodeState> nodes_;
    std::vector<Vm> vms_;
    std::deque<seconds> begun_;
};

/// In parts, which a machine runs side by side.
class PressureReliefModelTest : public testing::TestWithParam<unsigned> {};

TEST_P(PressureReliefModelTest, WhatIsPromisedHolds) {
    constexpr unsigned seeds = scout::test::size_for_build(15U, 2U);
    std::size_t moves = 0;
    const auto first = GetParam();
    for (auto seed = first; seed < first + seeds && !testing::Test::HasFailure(); ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        ReliefModel model(seed);
        model.run();
        moves += model.moves();
    }
    EXPECT_GT(moves, 220U * seeds / 15) << "or nothing was shown";
}

INSTANTIATE_TEST_SUITE_P(Seeds, PressureReliefModelTest,
                         testing::Range(1U, scout::test::size_for_build(61U, 16U), 15U));

}  // namespace
}  // namespace scout::migration::pressure_relief_model_test
