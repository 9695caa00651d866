// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/static_volumes.h"
#include "tests/cluster/disks/fixture.h"

namespace scout::cluster::disks_test {
namespace {

using boost::json::parse;
using migration::Verdict;

TEST_F(DisksTest, TakesTheSmallestFreeVolume) {
    add_volume("big", "n2", "5Gi");
    set("old/metadata/labels", R"({"app.kubernetes.io/instance":"db","virt-scout.io/disk":"old",
        "cdi.kubevirt.io/applyStorageProfile":"true"})");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(field("/spec"), parse(R"({"storageClassName":"local","volumeMode":"Filesystem",
        "accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"900Mi"}},
        "volumeName":"free"})"));
    EXPECT_EQ(field("/metadata/labels"), parse(R"({"app.kubernetes.io/instance":"db"})"));
    EXPECT_EQ(field("/metadata/annotations"),
              parse(R"({"argocd.argoproj.io/sync-options":"Prune=false"})"));
}

TEST_F(DisksTest, KeepsTheSelectorWithinTheClass) {
    const auto* selector = R"({"matchLabels":{"disk":"db"},
        "matchExpressions":[{"key":"tier","operator":"In","values":["ssd"]}]})";
    set("old/spec/selector", selector);
    set_text("free/metadata/labels/disk", "db");
    EXPECT_EQ(result(), "cannot no-volume");
    EXPECT_EQ(result("local"), "cannot no-volume");
    EXPECT_EQ(with("old/spec/storageClassName", R"("lvm")"), "cannot no-volume");
    ASSERT_EQ(result("lvm"), "can selector-dropped stays-local disk-grows");
    EXPECT_TRUE(field("/spec/selector").is_null());
    add_volume("mine", "n2", "1Gi");
    set("mine/metadata/labels", R"({"disk":"db","tier":"ssd"})");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(field("/spec/volumeName"), "mine");
    EXPECT_EQ(field("/spec/selector"), parse(selector));
}

TEST_F(DisksTest, LeavesAVolumeThatAPendingClaimSelects) {
    set_text("free/metadata/labels/disk", "archive");
    add("a", "v1", "PersistentVolumeClaim", "a", "other");
    set("a/spec", R"({"storageClassName":"local","selector":{"matchLabels":{"disk":"archive"}}})");
    EXPECT_EQ(result(), "cannot no-volume");
    EXPECT_EQ(with("a/spec/selector", "{}"), "can");
    EXPECT_EQ(with("a/spec/selector/matchLabels/disk", R"("web")"), "can");
    EXPECT_EQ(with("a/spec/storageClassName", R"("lvm")"), "can");
    EXPECT_EQ(with("a/spec/volumeName", R"("another")"), "can");
}

TEST_F(DisksTest, AsksForAVolumeLikeTheOthersOfTheClass) {
    set_text("free/spec/storageClassName", "nfs");
    set("free/spec/accessModes", R"(["ReadWriteMany"])");
    erase("free/spec/nodeAffinity");
    ASSERT_EQ(with("free/status/phase", R"("Bound")", "nfs"), "cannot no-volume");
    EXPECT_EQ(field("/spec/accessModes/0"), "ReadWriteMany");
    ASSERT_EQ(with("free/spec/capacity/storage", R"("1Mi")", "nfs"), "cannot no-volume");
    EXPECT_EQ(field("/spec/accessModes/0"), "ReadWriteMany");
}

TEST_F(DisksTest, ABlockDiskGrowsOnlyWithALargerStaticVolume) {
    add_node("n3");
    add_volume("free", "n2", "1Gi");
    add_volume("equal", "n3");
    for (const std::string name : {"old", "free", "equal"}) {
        set_text(name + "/spec/volumeMode", "Block");
    }
    const auto objects = read(disk_parts);
    const DiskPlanner planner(objects);
    const auto plan = planner.plan("prod/db");
    EXPECT_EQ(planner.targets(plan).at(0).node, "n3");
    auto ledger = planner.ledger();
    EXPECT_EQ(ledger.take(plan, "n2").issues.at(0).code, "disk-grows");
    EXPECT_EQ(ledger.check(plan, "n3").verdict(), Verdict::cannot);

    set_text("old/spec/storageClassName", "lvm");
    set_text("free/spec/storageClassName", "lvm");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(request(), "900Mi");
    EXPECT_TRUE(field("/spec/volumeName").is_null());
}

TEST_F(DisksTest, OnlyTheVmIsInheritedAsOwner) {
    set_owner("old", "VirtualMachine", "db");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(field("/metadata/ownerReferences/0/uid"), "vm");
    set_owner("old", "DataVolume", "old");
    set_spec("volumes", R"([{"name":"root","dataVolume":{"name":"old"}}])");
    set_text("old/spec/dataSourceRef/name", "import");
    ASSERT_EQ(result(), "can");
    EXPECT_TRUE(field("/metadata/ownerReferences").is_null());
    EXPECT_TRUE(field("/spec/dataSourceRef").is_null());
}

TEST_F(DisksTest, NeedsAFittingVolumeForEachDisk) {
    EXPECT_EQ(with("free/spec/capacity/storage", R"("899Mi")"), "cannot no-volume");
    EXPECT_EQ(with("free/spec/volumeMode", R"("Block")"), "cannot no-volume");
    EXPECT_EQ(with("free/spec/claimRef/name", R"("reserved")"), "cannot no-volume");
    EXPECT_EQ(with("free/status/phase", R"("Released")"), "cannot no-volume");
    EXPECT_EQ(result("typo"), "cannot no-class");
    add_disk("data", "data");
    add_volume("second", "n1");
    EXPECT_EQ(result(), "cannot no-volume");
    add_volume("second", "n2");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(field("/spec/volumeName"), "second");
    add("pending", "v1", "PersistentVolumeClaim", "pending");
    EXPECT_EQ(with("pending/spec/volumeName", R"("free")"), "cannot no-volume");
}

TEST_F(DisksTest, AFullSizeImageNeedsAMarginInAStaticVolume) {
    for (const auto* path : {"old/status/capacity/storage", "old/spec/volumeMode"}) {
        const auto* value = std::string_view{path}.ends_with("Mode") ? R"("Block")" : R"("5Gi")";
        add_volume("free", "n2", "999Mi");
        EXPECT_EQ(with(path, value, "local"), "cannot no-volume");
        add_volume("free", "n2", "1000Mi");
        ASSERT_EQ(with(path, value, "local"), "can stays-local");
        EXPECT_EQ(request(), "900Mi");
    }
}

TEST_F(DisksTest, OnlyAnotherFileSystemAddsToTheRequest) {
    ASSERT_EQ(result("lvm"), "can stays-local disk-grows");
    EXPECT_EQ(request(), "1000Mi");
    EXPECT_EQ(field("/metadata/annotations/volume.kubernetes.io~1selected-node"), "n2");
    ASSERT_EQ(with("lvm/provisioner", R"("rancher.io/local-path")", "lvm"), "can stays-local");
    EXPECT_EQ(request(), "900Mi");
    set_text("old/spec/storageClassName", "lvm");
    set_text("old/status/capacity/storage", "1Gi");
    ASSERT_EQ(result("lvm"), "can stays-local");
    EXPECT_EQ(request(), "900Mi");
    set_text("old/spec/volumeMode", "Block");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(request(), "1024Mi");
    ASSERT_EQ(result("lvm"), "can stays-local disk-grows");
    EXPECT_EQ(request(), "1138Mi");
}

TEST_F(DisksTest, NamesAreFreeAndDoNotGrow) {
    ASSERT_EQ(result(), "can");
    const auto first = disks.at(0).new_claim;
    add_local_claim(first, "n2");
    ASSERT_EQ(result(), "can");
    EXPECT_NE(disks.at(0).new_claim, first);
    add_disk("again", first);
    add_disk("long", std::string(52, 'a') + "." + std::string(100, 'b'));
    add_volume("second", "n2");
    add_volume("third", "n2");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(disks.at(1).new_claim.size(), first.size());
    EXPECT_NE(disks.at(1).new_claim, disks.at(0).new_claim);
    EXPECT_TRUE(disks.at(2).new_claim.starts_with(std::string(52, 'a') + "-mv-"));
}

TEST_F(DisksTest, BecomesSharedByTheProfileOnlyOnRequest) {
    offer("ReadWriteMany", "Block");
    set_text("old/spec/storageClassName", "lvm");
    ASSERT_EQ(result(), "can");
    EXPECT_EQ(field("/spec/accessModes/0"), "ReadWriteOnce");
    ASSERT_EQ(result("lvm"), "can");
    EXPECT_EQ(field("/spec/accessModes/0"), "ReadWriteMany");
    EXPECT_EQ(field("/spec/volumeMode"), "Block");
    EXPECT_EQ(request(), "900Mi");
}

TEST_F(DisksTest, BecomesSharedByVolumesOrClaims) {
    set_text("free/spec/accessModes/-", "ReadWriteMany");
    EXPECT_EQ(result("local"), "can stays-local");
    ASSERT_EQ(with("free/spec/nodeAffinity", "null", "local"), "can");
    EXPECT_EQ(field("/spec/accessModes/0"), "ReadWriteMany");
    erase("profile/status");
    EXPECT_EQ(result("lvm"), "can modes-assumed stays-local disk-grows");
    add_claim("other");
    set_text("other/spec/storageClassName", "lvm");
    EXPECT_EQ(result("lvm"), "can disk-grows");
    add_volume("pv-other", "n2");
    EXPECT_EQ(result("lvm"), "can modes-assumed stays-local disk-grows");
}

TEST_F(DisksTest, ChecksWhereAClassProvisions) {
    set_text("old/spec/storageClassName", "lvm");
    EXPECT_EQ(with("space/capacity", R"("899Mi")"), "cannot no-capacity");
    EXPECT_EQ(with("space/maximumVolumeSize", R"("899Mi")"), "cannot no-capacity");
    EXPECT_EQ(with("lvm/allowedTopologies/-",
                   R"({"matchLabelExpressions":[{"key":"zone","values":["a"]}]})"),
              "cannot class-topology");
    set_text("lvm/volumeBindingMode", "Immediate");
    EXPECT_EQ(result(), "cannot immediate-binding");
    set_text("space/storageClassName", "other");
    EXPECT_EQ(result(), "unknown immediate-binding");
    set_text("pv-old/spec/storageClassName", "lvm");
    EXPECT_EQ(result(), "cannot immediate-binding");
    ASSERT_EQ(with("pv-old/spec/nodeAffinity", "null"), "can capacity-not-published");
    EXPECT_EQ(field("/metadata/annotations"), parse("{}"));
}

TEST_F(DisksTest, ChecksQuotasAndLimits) {
    set("quota/status/used", R"({"requests.storage":"900Mi","persistentvolumeclaims":"2"})");
    const std::string hard = "quota/status/hard/";
    EXPECT_EQ(with(hard + "requests.storage", R"("1800Mi")"), "can");
    EXPECT_EQ(with(hard + "requests.storage", R"("1799Mi")"), "cannot quota");
    EXPECT_EQ(with(hard + "local.storageclass.storage.k8s.io~1requests.storage", "0"),
              "cannot quota");
    set("limits/spec/limits/-", R"({"type":"PersistentVolumeClaim"})");
    EXPECT_EQ(with("limits/spec/limits/0/max/storage", R"("950Mi")", "lvm"), "cannot limit-range");
    ASSERT_EQ(with("limits/spec/limits/0/min/storage", R"("1Gi")", "lvm"),
              "can stays-local disk-grows");
    EXPECT_EQ(request(), "1024Mi");
}

TEST_F(DisksTest, KubeVirtReplacesTheStateClaim) {
    add_local_claim("persistent-state-for-db", "n1");
    set("pod/spec/volumes/-",
        R"({"persistentVolumeClaim":{"claimName":"persistent-state-for-db"}})");
    EXPECT_EQ(result(), "unknown placement");
    set_text("kv/spec/configuration/vmStateStorageClass", "lvm");
    EXPECT_EQ(with("quota/status/hard/persistentvolumeclaims", "2"), "can");
    EXPECT_EQ(disks.size(), 1U);
    EXPECT_EQ(with("quota/status/hard/persistentvolumeclaims", "1"), "cannot quota");
}

TEST_F(DisksTest, TheLedgerRunsOut) {
    const auto copies = [this](std::string_view storage_class) {
        redact();
        const auto objects = read(disk_parts);
        const DiskPlanner planner(objects);
        const auto plan = planner.plan("prod/db", storage_class);
        auto ledger = planner.ledger();
        int count = 0;
        while (count < 9 && ledger.take(plan, "n2").verdict() == Verdict::can) {
            ++count;
        }
        EXPECT_EQ(planner.ledger().check(plan, "n2").verdict(), Verdict::can);
        return count;
    };
    EXPECT_EQ(copies(""), 1);
    set_text("space/capacity", "4Gi");
    EXPECT_EQ(copies("lvm"), 4);
    add("pending", "v1", "PersistentVolumeClaim", "pending");
    set("pending/spec", R"({"storageClassName":"lvm","resources":{"requests":{"storage":"1Gi"}}})");
    set_text("pending/metadata/annotations/volume.kubernetes.io~1selected-node", "n2");
    EXPECT_EQ(copies("lvm"), 3);
    set("quota/status/hard/persistentvolumeclaims", "2");
    EXPECT_EQ(copies("lvm"), 2);
}

TEST_F(DisksTest, ReusesOnlyAClaimThatNeverHeldTheGuestsData) {
    erase("free");
    add_local_claim("left", "n2");
    set_text("left/metadata/labels/virt-scout.io~1disk", "unused");
    set_text("left/metadata/annotations/virt-scout.io~1disk-of", "db");
    set_text("left/metadata/annotations/virt-scout.io~1disk-volume", "root");
    ASSERT_EQ(with("quota/status/hard/persistentvolumeclaims", "0"), "can");
    EXPECT_EQ(disks.at(0).new_claim, "left");
    EXPECT_EQ(disks.at(0).manifest, "");
    EXPECT_EQ(with("left/metadata/labels/virt-scout.io~1disk", R"("old")"), "cannot no-volume");
    EXPECT_EQ(with("left/metadata/annotations/virt-scout.io~1disk-of", R"("web")"),
              "cannot no-volume");
    EXPECT_EQ(with("old/spec/selector/matchLabels/tier", R"("ssd")"), "cannot no-volume");
    EXPECT_EQ(with("left/status/capacity/storage", R"("1Mi")"), "cannot no-volume");
    add("vm2", "kubevirt.io/v1", "VirtualMachine", "web");
    EXPECT_EQ(with("vm2/spec/template/spec/volumes/-", R"({"dataVolume":{"name":"left"}})"),
              "cannot no-volume");
    add_volume("pv-left", "n1");
    EXPECT_EQ(result(), "cannot no-volume");
}

TEST_F(DisksTest, ATargetNeedsStorageAndPlacement) {
    add_node("n3");
    add_node("n4");
    set_text("n2/status/allocatable/memory", "1Gi");
    EXPECT_EQ(result(), "cannot placement");
    add_volume("far", "n4");
    const auto objects = read(disk_parts);
    const DiskPlanner planner(objects);
    const auto plan = planner.plan("prod/db");
    EXPECT_EQ(plan.bytes(), 900 << 20);
    EXPECT_EQ(planner.best_target(plan).node, "n4");
    EXPECT_EQ(planner.targets(plan).at(2).node, "n3");
    const auto assumed = assume_disks_move(objects, {&plan, 1}, &planner.ledger());
    const auto placement = place_vmi(assumed, assumed.vmis.at(0), nullptr);
    ASSERT_EQ(placement.nodes.size(), 3U);
    for (const auto& each : placement.nodes) {
        EXPECT_EQ(each.comparison.verdict, each.node == "n4" ? Verdict::can : Verdict::cannot);
    }
}

TEST_F(DisksTest, AnUnboundClaimMatchesByItsSelector) {
    add_volume("ssd", "n1");
    set_text("ssd/metadata/labels/type", "ssd");
    add("a", "v1", "PersistentVolumeClaim", "a");
    set("a/spec", R"({"storageClassName":"local","selector":{"matchLabels":{"type":"ssd"}}})");
    const auto all = read().scheduling;
    EXPECT_EQ(matching_volumes(*all, all->claims.at(0)), std::vector{&all->volumes.back()});
}

}  // namespace
}  // namespace scout::cluster::disks_test
