// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/vm_protection.h"

#include <functional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace scout::migration::vm_protection_test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

constexpr std::uint64_t gib = std::uint64_t{1} << 30U;
constexpr MoveAssumptions gigabyte_a_second{.bandwidth = 1'000'000'000, .setup = 2s};

/// 4 GiB that KubeVirt would move, in a launcher as it makes them.
ProtectionFacts movable() {
    ProtectionFacts facts;
    facts.strategy = EvictionStrategy::live_migrate;
    facts.strategy_said = "LiveMigrate";
    facts.migratable = true;
    facts.subject.memory = 4 * gib;
    facts.subject.resident = 4 * gib;
    return facts;
}

struct Row {
    const char* what;
    std::function<void(ProtectionFacts&)> change;
    ProtectionVerdict verdict;
    const char* why;
};

const std::vector<Row> what_decides{
    {"nothing is amiss", [](auto&) {}, ProtectionVerdict::guarded,
     "a migration takes 19 s, at worst it takes 73 s"},
    {"as the cluster says, where it can",
     [](auto& one) { one.strategy = EvictionStrategy::live_migrate_if_possible; },
     ProtectionVerdict::guarded, "its launcher kills the guest after 45 s, of which 13 s"},
    {"nobody has a strategy",
     [](auto& one) {
         one.strategy = EvictionStrategy::none;
         one.strategy_said.clear();
     },
     ProtectionVerdict::strategy, "neither the VMI nor the KubeVirt object"},
    {"strategy None",
     [](auto& one) {
         one.strategy = EvictionStrategy::none;
         one.strategy_said = "None";
     },
     ProtectionVerdict::strategy, "evictionStrategy is None"},
    {"a strategy of tomorrow",
     [](auto& one) {
         one.strategy = EvictionStrategy::none;
         one.strategy_said = "Teleport";
     },
     ProtectionVerdict::strategy, "evictionStrategy is Teleport, which is not a known strategy"},
    {"somebody else moves it", [](auto& one) { one.strategy = EvictionStrategy::external; },
     ProtectionVerdict::strategy, "an external controller must migrate it"},
    {"not migratable",
     [](auto& one) {
         one.migratable = false;
         one.not_migratable = "DisksNotLiveMigratable";
     },
     ProtectionVerdict::not_migratable, "DisksNotLiveMigratable"},
    {"KubeVirt has not yet reported", [](auto& one) { one.migratable.reset(); },
     ProtectionVerdict::unknown, "LiveMigratable"},
    {"nobody is asked", [](auto& one) { one.no_hook = "no gate"; }, ProtectionVerdict::no_hook,
     "no gate"},
    {"what the VM is comes before what is around it",
     [](auto& one) {
         one.no_hook = "no gate";
         one.migratable = false;
         one.not_migratable = "HostDevices";
     },
     ProtectionVerdict::not_migratable, "HostDevices"},
    {"something is not known", [](auto& one) { one.missing = "no KubeVirt object"; },
     ProtectionVerdict::unknown, "no KubeVirt object"},
    {"its size is not known", [](auto& one) { one.subject.memory = 0; }, ProtectionVerdict::unknown,
     "does not state its memory"},
    {"too big for its time",
     [](auto& one) { one.subject.memory = *(one.subject.resident = 64 * gib); },
     ProtectionVerdict::too_big, "even the fastest migration takes 71 s, and"},
    {"the same, with more time",
     [](auto& one) {
         one.subject.memory = *(one.subject.resident = 64 * gib);
         one.subject.times.launcher_grace = 1200s;
         one.subject.times.pod_grace = 1215s;
     },
     ProtectionVerdict::guarded, "a migration takes 718 s at worst"},
    {"begun, though it is not expected to end",
     [](auto& one) { one.subject.memory = *(one.subject.resident = 20 * gib); },
     ProtectionVerdict::too_big, "but in the expected case it takes 53 s"},
    {"no time for a realistic start",
     [](auto& one) { one.kubelet = {.soft = 25s, .shutdown = {}}; }, ProtectionVerdict::too_big,
     "in the expected case it takes 19 s"},
    {"a preStop hook delays the launcher's own limit",
     [](auto& one) { one.subject.times.prestop = true; }, ProtectionVerdict::guarded,
     "its pod is killed after 60 s"},
    {"a storage limit", [](auto& one) { one.storage_limit = "100M"; }, ProtectionVerdict::guarded,
     "above its ephemeral-storage limit of 100M the kubelet kills it after 2 s"},
    {"given up by KubeVirt before it ends",
     [](auto& one) { one.subject.settings.bandwidth = Quantity{1'000'000}; },
     ProtectionVerdict::too_big, "is aborted by KubeVirt after"},
    {"writes faster than is copied, without a limit",
     [](auto& one) {
         one.subject.dirty_rate = 2'000'000'000;
         one.subject.settings.completion_per_gib = 0s;
     },
     ProtectionVerdict::too_big, "the guest writes memory faster than it is copied"},
    {"the pod's grace is less than the launcher's",
     [](auto& one) {
         one.subject.times.launcher_grace = 600s;
         one.subject.times.pod_grace = 12s;
     },
     ProtectionVerdict::too_big, "its pod is killed after 12 s"},
    {"its kubelet knows only hard thresholds", [](auto& one) { one.kubelet = KubeletGraces{}; },
     ProtectionVerdict::too_big, "the kubelet gives it 1 s"},
    {"its kubelet waits at a shutdown alone",
     [](auto& one) { one.kubelet = {.soft = 0s, .shutdown = 300s}; }, ProtectionVerdict::guarded,
     "it is killed immediately at a kubelet eviction threshold"},
    {"its kubelet waits at soft thresholds alone",
     [](auto& one) { one.kubelet = {.soft = 300s, .shutdown = {}}; }, ProtectionVerdict::guarded,
     "on node shutdown, the kubelet does not wait for pods"},
    {"virt-handler stops with it at a shutdown",
     [](auto& one) { one.kubelet = {.soft = 300s, .shutdown = 50s, .handler_stops = true}; },
     ProtectionVerdict::guarded,
     "on node shutdown it has 50 s, but cannot migrate because virt-handler stops too"},
    {"the same, and it is evicted at hard thresholds alone",
     [](auto& one) { one.kubelet = {.soft = {}, .shutdown = 300s, .handler_stops = true}; },
     ProtectionVerdict::too_big, "the kubelet gives it 1 s"},
    {"its kubelet has a soft threshold of something else",
     [](auto& one) {
         one.kubelet = {
             .soft = 300s,
             .shutdown = 300s,
             .hard_alone = {PressureSignal::memory_available, PressureSignal::pid_available}};
     },
     ProtectionVerdict::guarded,
     "killed immediately under pressure on memory.available, pid.available"},
};

TEST(VmProtectionTest, WhatDecidesIsNamed) {
    for (const auto& row : what_decides) {
        SCOPED_TRACE(row.what);
        auto facts = movable();
        row.change(facts);

        const auto answer = judge_protection(facts, gigabyte_a_second);

        EXPECT_EQ(answer.verdict, row.verdict) << to_string(answer.verdict) << ": " << answer.why;
        EXPECT_THAT(answer.why, HasSubstr(row.why));
        EXPECT_EQ(answer.forecast.has_value(), facts.subject.memory > 0);
    }
}

TEST(VmProtectionTest, IsBegunWhereTheAgentWouldBeginIt) {
    for (std::uint64_t memory = 1; memory <= 128; memory *= 2) {
        auto facts = movable();
        facts.subject.memory = memory * gib;
        facts.subject.resident = facts.subject.memory;

        const auto answer = judge_protection(facts, gigabyte_a_second);
        const auto outlook = outlook_of(facts.subject, gigabyte_a_second);

        EXPECT_EQ(answer.budget, outlook.budget);
        const bool tried = answer.verdict == ProtectionVerdict::guarded ||
                           answer.why.starts_with("a migration is attempted");
        EXPECT_EQ(tried,
                  outlook.duration &&
                      *outlook.duration <= outlook.budget.ends - facts.reserve - outlook.abort_time)
            << memory;
    }
}

TEST(VmProtectionTest, MoreIsNeededForMoreMemoryAndWorseLinks) {
    auto facts = movable();
    const auto little = judge_protection(facts, gigabyte_a_second);
    ASSERT_TRUE(little.forecast && little.needed);
    EXPECT_LT(little.forecast->optimistic.duration, little.forecast->expected.duration);
    EXPECT_LT(little.forecast->expected.duration, little.forecast->pessimistic.duration);
    EXPECT_EQ(*little.needed, 32s) << "10 s, 8.6 s at half the bandwidth, and 3 s and 10 s";

    facts.subject.memory = 64 * gib;
    facts.subject.resident = facts.subject.memory;
    const auto much = judge_protection(facts, gigabyte_a_second);
    ASSERT_TRUE(much.needed);
    facts.subject.times.launcher_grace = much.needed;
    facts.subject.times.pod_grace = *much.needed + 15s;
    const auto raised = judge_protection(facts, gigabyte_a_second);
    EXPECT_EQ(raised.verdict, ProtectionVerdict::guarded) << "what is needed is enough";
    EXPECT_LE(raised.forecast->expected.duration, raised.left());

    facts.subject.settings.bandwidth = Quantity{1'000'000};
    EXPECT_FALSE(judge_protection(facts, gigabyte_a_second).needed) << "time would not help";
}

/// 16 GiB, of which KubeVirt gives the move up halfway.
ProtectionFacts given_up_early(Escalation escalation) {
    auto facts = movable();
    facts.subject.memory = 16 * gib;
    facts.subject.resident = facts.subject.memory;
    facts.subject.settings.completion_per_gib = 1s;
    facts.subject.settings.bandwidth = Quantity{640'000'000};
    facts.subject.escalation = escalation;
    facts.subject.times.vmi_grace = 90s;
    return facts;
}
constexpr MoveAssumptions slow_link{.bandwidth = 1'280'000'000, .setup = 2s};

TEST(VmProtectionTest, WhatEscalationSavesIsGuardedAndSaysSo) {
    const auto without = judge_protection(given_up_early(Escalation::none), slow_link);
    EXPECT_EQ(without.verdict, ProtectionVerdict::too_big);
    EXPECT_FALSE(without.escalated);

    const auto facts = given_up_early(Escalation::pause);
    const auto with = judge_protection(facts, slow_link);

    EXPECT_EQ(with.verdict, ProtectionVerdict::guarded) << with.why;
    EXPECT_THAT(with.why, HasSubstr("is aborted by KubeVirt"));
    EXPECT_THAT(with.why, HasSubstr("with pause, which evacuation.escalation allows, it takes"));
    ASSERT_TRUE(with.escalated);
    EXPECT_EQ(with.duration(), with.escalated->duration);
    auto subject = facts.subject;
    subject.left = with.left();
    EXPECT_EQ(with.escalated, outlook_of(subject, slow_link).escalated) << "as is decided then";
}

TEST(VmProtectionTest, EscalationThatCannotBeSavesNothing) {
    auto facts = given_up_early(Escalation::pause);
    facts.escalation_refused = "policy gold forbids pause";
    const auto refused = judge_protection(facts, slow_link);
    EXPECT_EQ(refused.verdict, ProtectionVerdict::too_big);
    EXPECT_THAT(refused.why, HasSubstr("with pause it would finish in time, but policy gold"));

    facts = given_up_early(Escalation::pause);
    facts.subject.handed_off = true;
    const auto late = judge_protection(facts, slow_link);
    EXPECT_EQ(late.verdict, ProtectionVerdict::too_big) << "it keeps to what it was handed off by";
    EXPECT_THAT(late.why, testing::Not(HasSubstr("pause")));
}

TEST(VmProtectionTest, TheKubeletsTimeIsThatOfItsBestWay) {
    EXPECT_EQ(longest_grace({}, 60s), 1s);
    EXPECT_EQ(longest_grace({.soft = 300s, .shutdown = {}}, 60s), 60s) << "the pod's own";
    EXPECT_EQ(longest_grace({.soft = 30s, .shutdown = {}}, 60s), 30s);
    EXPECT_EQ(longest_grace({.soft = 0s, .shutdown = 20s}, 60s), 20s);
    EXPECT_EQ(longest_grace({.soft = -5s, .shutdown = -5s}, 60s), 1s);
}

TEST(VmProtectionTest, TheKubeletsSettingsDecideAgainstWhatItIsProtected) {
    using enum StopCause;
    using enum PressureSignal;
    const std::vector<std::pair<KubeletGraces, StopCauses>> cases{
        {{.soft = 300s, .shutdown = 300s, .hard_alone = {nodefs_inodes_free}}, {}},
        {{.soft = 300s, .shutdown = 300s, .handler_stops = true}, {shutdown}},
        {{.soft = 300s, .shutdown = {}}, {shutdown}},
        {{.soft = 300s, .shutdown = 20s}, {shutdown}},
        {{.soft = 20s, .shutdown = 300s}, {disk, memory}},
        {{.soft = 300s, .shutdown = 300s, .hard_alone = {imagefs_available}}, {disk}},
        {{.soft = 300s, .shutdown = 300s, .hard_alone = {memory_available}}, {memory}},
    };
    auto facts = movable();
    EXPECT_EQ(judge_protection(facts, gigabyte_a_second).not_against, StopCauses{});
    for (const auto& [kubelet, causes] : cases) {
        facts.kubelet = kubelet;
        const auto answer = judge_protection(facts, gigabyte_a_second);
        EXPECT_EQ(answer.verdict, ProtectionVerdict::guarded);
        EXPECT_EQ(answer.not_against, causes) << answer.why;
    }
}

TEST(VmProtectionTest, VerdictsHaveWords) {
    for (std::size_t i = 0; i < protection_verdicts; ++i) {
        const auto verdict = static_cast<ProtectionVerdict>(i);
        EXPECT_EQ(protection_verdict_named(to_string(verdict)), verdict);
    }
    EXPECT_EQ(protection_verdict_named("safe"), ProtectionVerdict::unknown);
}

TEST(VmProtectionTest, EscalationThatFitsOnlyAtBestIsNoProtection) {
    const auto answer =
        judge_protection(given_up_early(Escalation::pause), {.bandwidth = 640'000'000});
    EXPECT_TRUE(answer.escalated);
    EXPECT_EQ(answer.verdict, ProtectionVerdict::too_big);
    EXPECT_THAT(answer.why, HasSubstr("is not expected to finish in time"));
}

}  // namespace
}  // namespace scout::migration::vm_protection_test
