// SPDX-License-Identifier: Apache-2.0
#include <chrono>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "migration/diagnosis/stuck.h"

namespace scout::migration::stuck_twice_test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class RunTwiceTest : public testing::Test {
protected:
    [[nodiscard]] bool alarms() const {
        const auto answer = find_stuck(vm, {.now = now});
        return answer && answer->state == StuckState::may_run_twice;
    }

    WallTime now{1000h};
    StuckVmFacts vm{.vmi = "shop/db",
                    .phase = "Succeeded",
                    .kept_running = true,
                    .moves = {{.name = "out",
                               .phase = "Succeeded",
                               .created = now - 9min,
                               .since = now - 5min,
                               .crosses = true}}};
};

TEST_F(RunTwiceTest, Case35fAVmThatHasLeftAndIsNotHalted) {
    ASSERT_TRUE(alarms());
    EXPECT_THAT(find_stuck(vm, {.now = now}).value_or(StuckAnswer{}).advice,
                HasSubstr("kubectl patch vm -n shop db"));
    vm.kept_running = false;
    EXPECT_FALSE(alarms());
    vm.phase = "Running";
    EXPECT_TRUE(alarms());
}

TEST_F(RunTwiceTest, KubeVirtHasAMomentToHaltIt) {
    vm.moves[0].since = now - 2s;
    EXPECT_FALSE(alarms());
}

TEST_F(RunTwiceTest, OneThatCameBackRunsOnce) {
    vm.moves.push_back(
        {.phase = "Succeeded", .created = now - 2min, .crosses = true, .receives = true});
    EXPECT_FALSE(alarms());
}

TEST_F(RunTwiceTest, ANewVmOfTheNameIsAnotherOne) {
    vm.made = now - 1min;
    EXPECT_FALSE(alarms());
}

TEST_F(RunTwiceTest, Case35dAReceiverThatRunsAlready) {
    vm.moves[0].receives = true;
    vm.moves[0].phase = vm.phase = "WaitingForSync";
    EXPECT_FALSE(alarms());
    vm.phase = "Running";
    EXPECT_TRUE(alarms());
    vm.moves[0].phase = "Running";
    EXPECT_FALSE(alarms());
    vm.running_since = now - 1h;
    EXPECT_TRUE(alarms());
}

TEST_F(RunTwiceTest, Case35bABrokenPipeIsDistrust) {
    vm.phase = "Running";
    vm.moves[0].phase = "Synchronizing";
    vm.moves[0].blocked = "decentralizedMigrationBlocked: write: broken pipe";
    EXPECT_THAT(find_stuck(vm, {.now = now}).value_or(StuckAnswer{}).waiting_for,
                HasSubstr("the target cluster does not trust this cluster"));
}

TEST_F(RunTwiceTest, NamesInCommandsAreQuoted) {
    const auto advice = [this] {
        return find_stuck(vm, {.now = now}).value_or(StuckAnswer{}).advice;
    };
    vm.vmi = "shop/db;id";
    EXPECT_THAT(advice(), HasSubstr("kubectl patch vm -n shop 'db;id' --type"));
    vm.moves[0] = {.name = "m$(id)", .phase = "Pending", .crosses = true, .receives = true};
    vm.phase = "Running";
    EXPECT_THAT(advice(), testing::EndsWith("kubectl delete vmim 'm$(id)' -n shop"));
    for (const auto* name : {"--all", "a'b", "a\\", "a\nb", ""}) {
        vm.moves[0].name = name;
        EXPECT_THAT(advice(), testing::EndsWith("kubectl delete vmim INVALID_NAME -n shop"))
            << name;
    }
}

}  // namespace

}  // namespace scout::migration::stuck_twice_test
