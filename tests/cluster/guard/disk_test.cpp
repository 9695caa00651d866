// SPDX-License-Identifier: Apache-2.0
#include "tests/cluster/guard/fixture.h"

namespace scout::cluster::guard_test {
namespace {

void expect_disks(const Objects& objects, DiskState state, std::string_view current,
                  std::string_view next) {
    const auto disks = Guard(objects).disks_of("prod/db");
    EXPECT_EQ(disks.state, state);
    ASSERT_EQ(disks.changes.size(), 1U);
    EXPECT_EQ(disks.changes[0].current, current);
    EXPECT_EQ(disks.changes[0].next, next);
}

TEST_F(GuardTest, ADeletedClaimIsRefusedWithAnyReclaimPolicy) {
    mark_deleted("new");
    EXPECT_EQ(stop(), "downtime");
    mark_deleted("old");
    EXPECT_EQ(stop(), "refused claim-deleted");
    EXPECT_EQ(review({Restart{.vm = "prod/db"}}).risks.at(0).object, "pvc/prod/old");
    set_text("pv-old/spec/persistentVolumeReclaimPolicy", "Retain");
    EXPECT_EQ(stop(), "refused claim-deleted");
    EXPECT_EQ(cost(vm_patch(R"({"spec":{"runStrategy":"Halted"}})")), "refused claim-deleted");
}

TEST_F(GuardTest, AClaimAlsoEndsWithItsOwnerOrVolume) {
    add("dv", "cdi.kubevirt.io/v1beta1", "DataVolume", "old");
    set_owner("dv", "VirtualMachine", "db");
    EXPECT_EQ(stop(), "downtime");
    mark_deleted("dv");
    EXPECT_EQ(stop(), "refused claim-deleted");
    erase("dv");
    set_owner("old", "VirtualMachineInstance", "db");
    EXPECT_EQ(stop(), "refused claim-deleted");
    add_claim("old");
    mark_deleted("pv-old");
    EXPECT_EQ(stop(), "refused claim-deleted");
}

TEST_F(GuardTest, TheClaimOfThePersistentStateCounts) {
    add_claim("persistent-state-for-db");
    set("pod/spec/volumes/-",
        R"({"persistentVolumeClaim":{"claimName":"persistent-state-for-db"}})");
    EXPECT_EQ(stop(), "downtime");
    mark_deleted("persistent-state-for-db");
    EXPECT_EQ(stop(), "refused claim-deleted");
}

TEST_F(GuardTest, TheTemplatesClaimsMustExist) {
    set_template("volumes/-", R"({"name":"data","dataVolume":{"name":"data"}})");
    EXPECT_EQ(stop(), "refused claim-missing");
    set("vm/spec/dataVolumeTemplates", R"([{"metadata":{"name":"data"}}])");
    EXPECT_EQ(stop(), "downtime");
    set_text("old/status/phase", "Lost");
    EXPECT_EQ(stop(), "refused claim-missing");
}

TEST_F(GuardTest, AMissingNewClaimIsNotToBeCreated) {
    name_claim("vm", "absent");
    EXPECT_EQ(stop(), "refused disk-change");
}

TEST_F(GuardTest, AStagedClaimMayBeBlank) {
    name_claim("vm", "new");
    expect_disks(read(), DiskState::staged, "old", "new");
    EXPECT_EQ(stop(), "refused disk-change");
    set_template("volumes/0/name", R"("renamed")");
    expect_disks(read(), DiskState::staged, "old", "new");
    name_claim("vm", "old");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, ACopyIsAHazardUntilItFinishes) {
    start_copy();
    expect_disks(read(), DiskState::copying, "old", "new");
    EXPECT_EQ(stop(), "refused disk-change");
    EXPECT_EQ(cost(Migrate{.vm = "prod/db"}), "none copies-disk");
    EXPECT_EQ(cost(template_patch(R"({"hostname":"a"})")), "refused patch-during-copy");
    EXPECT_EQ(cost(vm_patch(R"({"spec":{"runStrategy":"Manual"}})")), "none");
    name_claim("pod", "new");
    erase("vm/status/conditions");
    erase("vmi/status/migratedVolumes");
    EXPECT_EQ(stop(), "downtime");
    erase("pod");
    EXPECT_EQ(stop(), "unknown missing-input");
}

TEST_F(GuardTest, OnlyTheLauncherShowsASplit) {
    name_claim("pod", "new");
    expect_disks(read(), DiskState::split, "new", "old");
    EXPECT_EQ(stop(), "refused disk-change");
    EXPECT_EQ(cost(Migrate{.vm = "prod/db"}), "refused copies-disk");
    name_claim("vm", "new");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, TheGoodClaimOfASplitMustNotBecomeTheTargetOfACopy) {
    name_claim("pod", "new");
    const auto good =
        template_patch(R"({"volumes":[{"name":"root","dataVolume":{"name":"new"}}]})");
    EXPECT_EQ(cost(good), "refused overwrites-disk");
    EXPECT_EQ(cost(vm_patch(R"({"spec":{"updateVolumesStrategy":"Replacement"}})"), good), "none");
}

TEST_F(GuardTest, ACopyIsNotTakenBackUnderRestartRequired) {
    start_copy();
    const auto back =
        template_patch(R"({"volumes":[{"name":"root","dataVolume":{"name":"old"}}]})");
    EXPECT_EQ(cost(back), "none");
    add_condition("vm", "RestartRequired");
    EXPECT_EQ(cost(back), "refused patch-during-copy");
}

TEST_F(GuardTest, OnlyTheTargetShowsACopyThatWasTakenBack) {
    start_migration();
    EXPECT_EQ(stop(), "downtime");
    name_claim("target", "new");
    EXPECT_EQ(stop(), "refused disk-change");
}

TEST_F(GuardTest, RecoveryNeedsTheOldClaim) {
    start_copy();
    erase("vmi");
    erase("pod");
    add_condition("vm", "ManualRecoveryRequired");
    expect_disks(read(), DiskState::needs_recovery, "old", "new");
    EXPECT_EQ(cost(Restart{.vm = "prod/db"}), "refused disk-change");
    EXPECT_EQ(cost(vm_patch(R"({"spec":{"updateVolumesStrategy":null}})")),
              "refused patch-during-copy");
    const auto back =
        template_patch(R"({"volumes":[{"name":"root","dataVolume":{"name":"old"}}]})");
    EXPECT_EQ(cost(back, Restart{.vm = "prod/db"}), "downtime");
    erase("vm/status/volumeUpdateState");
    EXPECT_EQ(cost(Restart{.vm = "prod/db"}), "refused disk-change");
}

}  // namespace
}  // namespace scout::cluster::guard_test
