// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/guard_objects.h"
#include "tests/cluster/disks/fixture.h"

namespace scout::cluster::disks_test {
namespace {

TEST_F(DisksTest, RefusesWhatKubeVirtWouldNotCopy) {
    const std::string disk = "vmi/spec/domain/devices/disks/0/";
    EXPECT_EQ(with(disk + "lun", "{}"), "cannot lun");
    EXPECT_EQ(with(disk + "shareable", "true"), "cannot shareable");
    EXPECT_EQ(with(disk + "cdrom", "{}"), "cannot read-only");
    EXPECT_EQ(with(disk + "disk/readonly", "true"), "cannot read-only");
    EXPECT_EQ(with(disk + "name", R"("other")"), "cannot no-disk");
    EXPECT_EQ(with("vmi/spec/volumes/0/persistentVolumeClaim/readOnly", "true"),
              "cannot read-only");
    EXPECT_EQ(with("vmi/spec/volumes/0/persistentVolumeClaim/hotpluggable", "true"),
              "cannot hotplug");
    EXPECT_EQ(with("vmi/spec/volumes/-", R"({"name":"h","hostDisk":{"path":"/d"}})"),
              "cannot host-disk");
    EXPECT_EQ(with("vm/spec/template/spec/domain/devices/filesystems", R"([{"name":"root"}])"),
              "cannot virtiofs");
}

TEST_F(DisksTest, LeavesSharedVolumesAlone) {
    add_claim("iso");
    set("vmi/spec/volumes/-", R"({"name":"iso","dataVolume":{"name":"iso","hotpluggable":true}})");
    set("vmi/spec/domain/devices/disks/-", R"({"name":"iso","cdrom":{}})");
    EXPECT_EQ(result(), "can");
    EXPECT_EQ(disks.size(), 1U);
    EXPECT_EQ(with("kv/status/observedKubeVirtVersion", R"("v1.6.2")"), "cannot hotplug");
    EXPECT_EQ(with("old/spec/accessModes", R"(["ReadWriteMany"])"), "cannot no-local-disks");
}

TEST_F(DisksTest, RefusesByTheStateOfTheVm) {
    EXPECT_EQ(with("vm/spec/runStrategy", R"("Once")"), "cannot run-strategy");
    EXPECT_EQ(with("vmi/status/phase", R"("Scheduling")"), "cannot not-running");
    EXPECT_EQ(with("vmi/metadata/ownerReferences", "null"), "cannot no-vm");
    EXPECT_EQ(with("vm/status/conditions/-", R"({"type":"RestartRequired","status":"True"})"),
              "cannot restart-required");
    EXPECT_EQ(
        with("vmi/status/conditions/-", R"({"type":"StorageLiveMigratable","status":"False"})"),
        "cannot not-migratable");
    EXPECT_EQ(with("vmi/spec/domain/devices/hostDevices/-", R"({"name":"d"})"),
              "cannot not-migratable");
    EXPECT_EQ(with("vm/spec/template/spec/volumes/0/persistentVolumeClaim/claimName", R"("blank")"),
              "cannot disks-unsettled");
    EXPECT_EQ(with("vm/status/snapshotInProgress", R"("s")"), "cannot busy");
    EXPECT_EQ(with("vm/status/stateChangeRequests/-", R"({"action":"Stop"})"), "cannot busy");
    EXPECT_EQ(with("vm/status/volumeRequests/-", R"({"addVolumeOptions":{"name":"v"}})"),
              "cannot busy");
    start_migration();
    EXPECT_EQ(result(), "cannot busy");
}

TEST_F(DisksTest, RefusesByKubeVirtsSettings) {
    EXPECT_EQ(with("kv/spec/configuration/vmRolloutStrategy", R"("Stage")"),
              "cannot rollout-strategy");
    EXPECT_EQ(with("kv/status/observedKubeVirtVersion", R"("v1.5.2")"), "cannot kubevirt-version");
    const std::string method = "kv/spec/workloadUpdateStrategy/workloadUpdateMethods/-";
    set_text(method, "Evict");
    EXPECT_EQ(result(), "cannot update-evicts");
    EXPECT_EQ(with("vmi/spec/evictionStrategy", R"("LiveMigrate")"), "can");
    EXPECT_EQ(with(method, R"("LiveMigrate")"), "can");
}

TEST_F(DisksTest, RefusesAClaimThatOthersUseOrDelete) {
    EXPECT_EQ(with("old/metadata/deletionTimestamp", R"("2026-01-01T10:00:00Z")"),
              "cannot claim-deleted");
    add_vm("stopped", "2");
    erase("vmi2");
    erase("pod2/metadata/labels");
    EXPECT_EQ(with("pod2", "null"), "cannot claim-shared");
    erase("vm2");
    EXPECT_EQ(result(), "cannot claim-shared");
    EXPECT_EQ(with("pod2/status/phase", R"("Succeeded")"), "can");
}

TEST_F(DisksTest, RefusesUntilTheOwnerIsPaused) {
    const std::string notes = "vm/metadata/annotations/";
    EXPECT_EQ(with(notes + "meta.helm.sh~1release-name", R"("a")"), "can update-source");
    EXPECT_EQ(with(notes + "argocd.argoproj.io~1tracking-id", R"("a")"), "cannot gitops");
    EXPECT_EQ(with("vm/metadata/managedFields/-", R"({"manager":"argocd-controller"})"),
              "cannot gitops");
    set_text("vm/metadata/labels/helm.toolkit.fluxcd.io~1name", "a");
    EXPECT_EQ(result(), "cannot gitops");
    set_text(notes + "helm.toolkit.fluxcd.io~1driftDetection", "disabled");
    EXPECT_EQ(result(), "can update-source");
    set_text("vm/metadata/labels/kustomize.toolkit.fluxcd.io~1name", "a");
    EXPECT_EQ(result(), "cannot gitops");
    set_text(notes + "kustomize.toolkit.fluxcd.io~1reconcile", "disabled");
    EXPECT_EQ(result(), "can update-source");
    set_owner("vm", "VirtualMachinePool", "dbs");
    EXPECT_EQ(result(), "cannot pool");
    EXPECT_EQ(with(notes + "virt-scout.io~1owner-paused", R"("true")"), "can update-source");
}

TEST_F(DisksTest, NotesALabelOfADeploymentTool) {
    for (const std::string label : {"app.kubernetes.io~1instance", "app.kubernetes.io~1managed-by",
                                    "kapp.k14s.io~1app", "objectset.rio.cattle.io~1hash"}) {
        EXPECT_EQ(with("vm/metadata/labels/" + label, R"("a")"), "can update-source") << label;
    }
    EXPECT_EQ(with("vm/metadata/labels/app.kubernetes.io~1name", R"("a")"), "can");
}

TEST_F(DisksTest, RefusesAfterAnIoError) {
    set("vmi/status/conditions/-", R"({"type":"Paused","status":"True","reason":"PausedIOError"})");
    EXPECT_EQ(result(), "cannot io-error");
    EXPECT_EQ(with("vmi/status/conditions/1/reason", R"("PausedByUser")"), "can");
}

TEST_F(DisksTest, NotesAnEarlierCopyThatMayNotHaveFinished) {
    add_local_claim("first", "n2");
    set("vm/status/volumeUpdateState/volumeMigrationState/migratedVolumes/-",
        R"({"volumeName":"root","sourcePVCInfo":{"claimName":"first"},
            "destinationPVCInfo":{"claimName":"old"}})");
    set_text("old/metadata/creationTimestamp", "2026-01-01T08:00:00Z");
    set_text("vmi/metadata/creationTimestamp", "2026-01-01T09:00:00Z");
    EXPECT_EQ(result(), "can earlier-copy-unverified");
    EXPECT_EQ(with("first", "null"), "can");
}

TEST_F(DisksTest, MissingInputIsUnknown) {
    for (const auto* path :
         {"kv", "vm", "vmi", "pod", "old", "old/status", "quota", "limits", "free/status"}) {
        EXPECT_TRUE(with(path, "null").starts_with("unknown missing-input")) << path;
    }
    EXPECT_EQ(with("space", "null", "lvm"), "unknown missing-input");
    EXPECT_EQ(with("profile", "null", "lvm"), "unknown missing-input");
    for (const auto parts : {Parts{Part::objects}, placement_parts, guard_parts}) {
        const auto objects = read(parts);
        EXPECT_EQ(DiskPlanner(objects).plan("prod/db").verdict(), migration::Verdict::unknown);
    }
}

TEST_F(DisksTest, ADumpOfTheFirstFormatIsUnknown) {
    add("end", "virt-scout.io/v1alpha1", "ScoutCollection", "collection", "");
    set("end/kinds/-", R"({"kind":"Node"})");
    erase("space/nodeTopology");
    EXPECT_EQ(result("lvm"), "unknown missing-input");
    EXPECT_EQ(with("end/format", "2", "lvm"), "cannot no-capacity");
}

TEST_F(DisksTest, CollectKeepsTheRecordWithoutCredentials) {
    disk_move::Record record{.detail = R"(Get "https://a.example/?token=secret": EOF)"};
    record.disks.push_back({.volume = "root",
                            .old_claim = "old",
                            .new_claim = "new",
                            .old_template = R"({"extraHeaders":["secret"]})"});
    guarding::apply_edit({.path = "/vm/metadata/annotations/virt-scout.io~1disk-move",
                          .value = boost::json::value(record_text(record))},
                         tree());
    redact();
    const auto objects = read();
    const auto kept =
        objects.guard->vms.at(0).annotations.find(disk_move::record_annotation).value_or("");
    EXPECT_EQ(kept.find("secret"), std::string_view::npos);
    EXPECT_EQ(disk_move::parse_record(kept).value().disks.at(0).old_claim, "old");
}

}  // namespace
}  // namespace scout::cluster::disks_test
