// SPDX-License-Identifier: Apache-2.0
#include "agent/report/domain_event_log.h"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "tests/agent/fake_launchers.h"
#include "tests/support/fake_clock.h"
#include "wire/messages/event_messages.h"

namespace scout::agent::domain_event_log_test {
namespace {

using namespace std::chrono_literals;
using Kind = migration::DomainEventKind;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class DomainEventLogTest : public testing::Test {
protected:
    void add(Kind kind, std::string detail = {}, std::string disk = {}) {
        event_log.add({.pod_uid = pod_uid,
                       .at = clock.wall(),
                       .kind = kind,
                       .detail = std::move(detail),
                       .disk = std::move(disk)});
    }
    /// As the aggregator reads them.
    std::vector<std::string> sent() {
        std::vector<std::string> out;
        for (auto message = event_log.next(); message; message = event_log.next()) {
            for (const auto& each : wire::events_of(wire::to_wire(message->events, {}))) {
                out.push_back(std::string{to_string(each.kind)} + "/" + each.detail + "/" +
                              each.disk);
            }
        }
        return out;
    }

    test::FakeClock clock;
    DomainEventLog event_log{clock, [] {}};
    std::string pod_uid = "pod";
};

TEST_F(DomainEventLogTest, AnExitThatLibvirtAskedForIsNoDeath) {
    for (const auto* detail : {"migrated", "destroyed"}) {
        add(Kind::shutdown, "host");
        add(Kind::stopped, detail);
    }
    EXPECT_THAT(sent(), IsEmpty());
}

TEST_F(DomainEventLogTest, APoweroffIsCertainOnlyIfARebootWouldNotEndTheGuest) {
    test::FakeLaunchers launchers;
    for (const auto* action : {"destroy", "restart"}) {
        auto domain = test::domain_of("a", false);
        domain.on_reboot = action;
        launchers.say(action, domain);
    }
    for (const auto* pod : {"destroy", "restart", "unknown"}) {
        pod_uid = pod;
        migration::DomainEvent event{
            .pod_uid = pod, .at = clock.wall(), .kind = Kind::shutdown, .detail = "guest"};
        apply_reboot_policy(event, launchers.launchers());
        event_log.add(event);
        add(Kind::stopped, "failed");
    }
    EXPECT_THAT(sent(), ElementsAre("shutdown/guest-or-reboot/", "shutdown/guest/",
                                    "shutdown/guest-or-reboot/"));
}

TEST_F(DomainEventLogTest, ASignalIsNotConcludedAcrossAGap) {
    add(Kind::shutdown, "host");
    event_log.add({.kind = Kind::gap});
    add(Kind::stopped, "shutdown");
    EXPECT_THAT(sent(), IsEmpty());
    add(Kind::shutdown, "host");
    add(Kind::stopped, "shutdown");
    EXPECT_THAT(sent(), ElementsAre("stopped/signal/"));
}

TEST_F(DomainEventLogTest, ATargetsDeathCountsOnlyOnceTheGuestRunsThere) {
    add(Kind::started, "migrated");
    add(Kind::stopped, "failed");
    EXPECT_THAT(sent(), IsEmpty());
    add(Kind::resumed, "migrated");
    add(Kind::stopped, "failed");
    EXPECT_THAT(sent(), ElementsAre("stopped/failed/"));
}

TEST_F(DomainEventLogTest, TheTargetOfALongMigrationIsStillATarget) {
    add(Kind::started, "migrated");
    clock.advance(5h);
    add(Kind::stopped, "failed");
    EXPECT_THAT(sent(), IsEmpty());
}

TEST_F(DomainEventLogTest, WhatAWatchdogCausesIsNotReportedAgain) {
    add(Kind::watchdog, "reset");
    add(Kind::reboot);
    add(Kind::watchdog, "poweroff");
    add(Kind::stopped, "failed");
    EXPECT_THAT(sent(), ElementsAre("watchdog/reset/", "watchdog/poweroff/"));
}

TEST_F(DomainEventLogTest, AFloodHidesNeitherTheEndNorOtherPods) {
    for (int i = 0; i < 100; ++i) {
        clock.advance(2s);
        add(Kind::reboot, std::to_string(i));
        add(Kind::io_error, std::to_string(i));
    }
    EXPECT_THAT(sent(), SizeIs(8));
    add(Kind::shutdown, "guest");
    for (int i = 0; i < 100; ++i) {
        pod_uid = std::to_string(i);
        add(Kind::reboot);
    }
    EXPECT_THAT(sent(), SizeIs(101));
}

TEST_F(DomainEventLogTest, AnIoErrorIsReportedOnceInShortWords) {
    for (int i = 0; i < 3; ++i) {
        clock.advance(10s);
        add(Kind::io_error, "enospc", "ua-root");
    }
    add(Kind::io_error, "a\n\xff;", std::string(500, 'x'));
    EXPECT_THAT(sent(),
                ElementsAre("io-error/enospc/root", "io-error/a___/" + std::string(63, 'x')));
}

TEST_F(DomainEventLogTest, ANewStreamGetsUnsentAndRecentEvents) {
    add(Kind::reboot);
    event_log.connected();
    EXPECT_THAT(sent(), SizeIs(1));
    event_log.connected();
    EXPECT_THAT(sent(), SizeIs(1));
    add(Kind::shutdown, "guest");
    clock.advance(11min);
    event_log.connected();
    EXPECT_THAT(sent(), ElementsAre("shutdown/guest/"));
}

TEST_F(DomainEventLogTest, ProgressIsBoundedAndExpires) {
    event_log.add(
        {.pod_uid = pod_uid, .kind = Kind::copy_progress, .copied_bytes = 9, .total_bytes = 5});
    EXPECT_EQ(event_log.disk_progress(pod_uid), (migration::DiskProgress{.copied = 5, .total = 5}));
    clock.advance(1min);
    EXPECT_FALSE(event_log.disk_progress(pod_uid));
}

TEST_F(DomainEventLogTest, TheAggregatorSkipsWhatItCannotRead) {
    const migration::DomainEvent good{.pod_uid = pod_uid,
                                      .at = clock.wall(),
                                      .kind = Kind::migration_completed,
                                      .stats = {.duration_ms = 1,
                                                .downtime_ms = 0,
                                                .memory_bytes = 3,
                                                .disk_bytes = 4,
                                                .iterations = 5}};
    auto message = wire::to_wire({good, good, good, good}, {});
    message.mutable_events(0)->set_kind("newer");
    message.mutable_events(1)->set_unix_ms(-1);
    message.mutable_events(2)->set_disk_bytes(UINT64_MAX);
    EXPECT_THAT(wire::events_of(message), ElementsAre(good));
}

}  // namespace
}  // namespace scout::agent::domain_event_log_test
