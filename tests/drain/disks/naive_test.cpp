// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

#include "tests/drain/disks/trial.h"

namespace scout::drain::disk_simulation {

namespace {

using cluster::DiskState;

/// A user who moves the disk vm0-d0 to the claim "copy" with kubectl.
class Naive : public Cluster {
public:
    explicit Naive(const Layout& chosen) : Cluster(chosen, 1) { storage.provide("copy", ""); }

    void patch(const std::string& spec) {
        vm.patch(boost::json::parse(R"({"spec":)" + spec + "}"));
    }
    void name_claim(const std::string& claim) {
        auto claims = vm.spec.claims;
        claims.front() = claim;
        patch(fill(R"({"updateVolumesStrategy":"Migration","template":{"spec":{"volumes":$}}})",
                   {vm.volumes_json(claims)}));
    }
    /// Returns a second into the copy.
    void begin_copy() {
        name_claim("copy");
        if (layout.update_method.empty()) {
            settle();
            ASSERT_FALSE(vm.has_open_migration());
            ASSERT_TRUE(vm.migrate({.name = "mine"}).is_ok());
        }
        for (int i = 0; i < 600 && !vm.is_copying(); ++i) {
            pass(second / 10);
        }
        pass(second);
        ASSERT_TRUE(vm.is_copying());
    }
    void settle() { pass(60 * second); }
    void restart() {
        ASSERT_TRUE(vm.restart()) << trace;
        settle();
    }
    void expect_state(DiskState state, const std::string& good_claim) {
        Cache cache(store, true);
        const auto found = compare(cache, now, vm.name);
        EXPECT_EQ(found.state, state) << trace;
        EXPECT_EQ(vm.newest.front(), good_claim);
        if (state != DiskState::settled) {
            ASSERT_EQ(found.changes.size(), 1U);
            EXPECT_EQ(found.changes.front().current, good_claim);
        }
    }
    /// The VM is Ready, and no condition shows the harm.
    void expect_silent(const Names& expected) const {
        EXPECT_EQ(harms, expected) << trace;
        EXPECT_TRUE(vm.status.is_ready);
        EXPECT_FALSE(vm.status.needs_recovery || vm.status.needs_restart);
        EXPECT_EQ(vm.status.change, Change::none);
    }

    Vm& vm = vms.at("vm0");
};

TEST(NaiveDiskMove, WorksIfNothingHappens) {
    for (const char* method : {"", "LiveMigrate", "Evict"}) {
        Naive user({.update_method = method});
        user.begin_copy();
        user.expect_state(DiskState::copying, "vm0-d0");
        EXPECT_FALSE(user.vm.restart());
        user.settle();
        user.restart();
        user.expect_silent({});
        user.expect_state(DiskState::settled, "copy");
    }
}

TEST(NaiveDiskMove, BootsAPartialCopyAfterACrash) {
    for (const char* strategy : {"Always", "RerunOnFailure"}) {
        Naive user({.strategy = strategy});
        user.begin_copy();
        user.vm.end_guest(true);
        user.settle();
        user.expect_silent({"boot-from-partial"});
        user.expect_state(DiskState::wrong_start, "vm0-d0");
    }
}

TEST(NaiveDiskMove, BootsABlankDiskAfterARejectedChange) {
    Naive user({.disks = 2});
    user.name_claim("copy");
    user.settle();
    EXPECT_TRUE(user.vm.status.needs_restart);
    user.expect_state(DiskState::staged, "vm0-d0");
    user.restart();
    user.expect_silent({"boot-from-blank"});
    user.expect_state(DiskState::wrong_start, "vm0-d0");
}

TEST(NaiveDiskMove, BootsAPartialCopyOnceTheUpdateStrategyIsRemoved) {
    Naive user({.strategy = "Manual"});
    user.begin_copy();
    user.vm.end_guest(true);
    user.settle();
    EXPECT_TRUE(user.vm.start());
    user.settle();
    EXPECT_TRUE(user.vm.status.needs_recovery);
    EXPECT_FALSE(user.vm.runs());
    user.expect_state(DiskState::needs_recovery, "vm0-d0");
    user.patch(R"({"updateVolumesStrategy":null})");
    user.settle();
    user.expect_silent({"boot-from-partial"});
    user.expect_state(DiskState::wrong_start, "vm0-d0");
}

/// No client can rule this out, because a write to the VM cannot depend on its guest.
TEST(NaiveDiskMove, BootsABlankDiskDespiteManualIfTheGuestEndedBeforeTheChange) {
    Naive user({.strategy = "Manual"});
    user.vm.end_guest(true);
    user.settle();
    user.name_claim("copy");
    user.settle();
    EXPECT_TRUE(user.vm.start());
    user.settle();
    user.expect_silent({"boot-from-blank"});
}

TEST(NaiveDiskMove, BootsAStaleDiskAfterARevertDuringItsOwnMigration) {
    Naive user({});
    user.begin_copy();
    user.name_claim("vm0-d0");
    user.settle();
    user.expect_state(DiskState::split, "copy");
    user.restart();
    user.expect_silent({"boot-from-stale"});
}

TEST(NaiveDiskMove, BootsAStaleDiskIfKubeVirtAbortsTooLate) {
    for (const bool is_late : {false, true}) {
        Naive user({.update_method = "LiveMigrate", .max_delay = 100});
        user.begin_copy();
        user.pass(is_late ? user.vm.switch_time() - user.now - second / 2 : 0);
        user.name_claim("vm0-d0");
        user.settle();
        user.expect_state(is_late ? DiskState::split : DiskState::settled,
                          is_late ? "copy" : "vm0-d0");
        user.restart();
        user.expect_silent(is_late ? Names{"boot-from-stale"} : Names{});
    }
}

TEST(NaiveDiskMove, BootsAStaleDiskAfterARevertUnderRestartRequired) {
    Naive user({.update_method = "LiveMigrate"});
    user.begin_copy();
    user.patch(R"({"template":{"spec":{"hostname":"other"}}})");
    user.name_claim("vm0-d0");
    user.settle();
    user.expect_state(DiskState::staged, "copy");
    user.restart();
    user.expect_silent({"boot-from-stale"});
}

}  // namespace

}  // namespace scout::drain::disk_simulation
