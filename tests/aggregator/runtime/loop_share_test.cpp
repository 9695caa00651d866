// SPDX-License-Identifier: Apache-2.0
#include "aggregator/runtime/loop_share.h"

#include <gtest/gtest.h>

#include "tests/support/fake_clock.h"

namespace scout::aggregator::loop_share_test {
namespace {

using namespace std::chrono_literals;

class LoopShareTest : public testing::Test {
protected:
    void work(std::chrono::milliseconds time) {
        const LoopShare::Use use{share};
        clock.advance(time);
    }

    scout::test::FakeClock clock;
    LoopShare share{clock, 200ms};
};

TEST_F(LoopShareTest, WorkTakesItsPartOfEachSecondAndNoMore) {
    const auto begin = clock.steady();
    std::chrono::milliseconds worked{0};
    while (clock.steady() - begin < 60s) {
        if (share.is_left()) {
            work(10ms);
            worked += 10ms;
        } else {
            clock.advance(1ms);
        }
    }
    EXPECT_GE(worked, 60 * 200ms);
    EXPECT_LE(worked, 61 * 200ms + 10ms);
}

TEST_F(LoopShareTest, AShareThatIsNoWholePartOfASecondIsKept) {
    LoopShare third{clock, 300ms};
    {
        const LoopShare::Use use{third};
        clock.advance(900ms);
    }
    clock.advance(1999ms);
    EXPECT_FALSE(third.is_left());
    clock.advance(1ms);
    EXPECT_TRUE(third.is_left());
}

TEST_F(LoopShareTest, WhatTakesLongIsMadeUpFor) {
    work(2s);
    clock.advance(7s);
    EXPECT_FALSE(share.is_left());
    clock.advance(2s);
    EXPECT_TRUE(share.is_left());
}

TEST_F(LoopShareTest, WhatIsDoneThoughNothingIsLeftIsForgottenSoon) {
    for (int i = 0; i < 600; ++i) {
        work(500ms);
    }
    EXPECT_FALSE(share.is_left());
    clock.advance(10s);
    EXPECT_TRUE(share.is_left());
}

TEST_F(LoopShareTest, TimeThatNobodyTookIsNotSavedUp) {
    clock.advance(600s);
    work(200ms);
    work(10ms);
    EXPECT_FALSE(share.is_left());
}

}  // namespace
}  // namespace scout::aggregator::loop_share_test
