// SPDX-License-Identifier: Apache-2.0
#include <string>

#include "tests/preflight/objects_fixture.h"

namespace scout::preflight::volumes_test {
namespace {

class PreflightVolumesTest : public PreflightObjectsTest {
protected:
    static constexpr const char* claim = "PersistentVolumeClaim/db-root";

    [[nodiscard]] std::string with_devices(const std::string& yaml) {
        return with(east, vmi, "spec: {domain: {devices: {" + yaml + "}}}");
    }
};

TEST_F(PreflightVolumesTest, WhatIsNotCopiedHasToBeThere) {
    const auto* files = "disks: null, filesystems: [{name: root, virtiofs: {}}]";
    const auto* cdrom = "disks: [{name: root, cdrom: {}}]";
    west.copy(east, claim, "another");
    EXPECT_EQ(with_devices(files), "VMState:not-copied");
    EXPECT_EQ(with_devices(cdrom), "VMState?not-copied");
    EXPECT_EQ(with_devices("disks: [{name: root, disk: {readonly: true}}]"), "VMState?not-copied");
    EXPECT_EQ(with(east, vmi, "spec: {volumes: [{name: root, hostDisk: {shared: true}}]}"),
              "VMState?not-copied");
    west.copy(east, claim, "db-root");
    EXPECT_EQ(codes(), "TargetReadiness:name-taken");
    EXPECT_EQ(with_devices(files), "VMState?not-copied");
    EXPECT_EQ(with_devices(cdrom), "VMState?not-copied");
}

TEST_F(PreflightVolumesTest, WhatIsNotCopiedTakesNoTime) {
    const auto with_disk = report().expected_seconds.value();
    east.set(vmi, "spec: {domain: {devices: {disks: [{name: root, cdrom: {}}]}}}");
    EXPECT_THAT(with_disk - report().expected_seconds.value(),
                testing::AnyOf(10, 11));  // 10 GiB at 1 GB/s
}

TEST_F(PreflightVolumesTest, ASharedDiskWouldBecomeTwo) {
    EXPECT_EQ(with_devices("disks: [{name: root, shareable: true}]"), "VMState:shared-disk");
    EXPECT_EQ(with_devices("disks: [{name: root, lun: {}}]"), "VMState?shared-disk");
}

TEST_F(PreflightVolumesTest, ADeviceNeedsALargerFileSystem) {
    make_receiver();
    east.set(claim, "spec: {volumeMode: Block}");
    EXPECT_EQ(codes(), "Capacity?volume-size");
    west.set("PersistentVolume/one", "metadata: {namespace: null}, spec: {}");
    west.set(claim,
             "metadata: {annotations: {pv.kubernetes.io/bind-completed: done}}, spec: {volumeName: "
             "one}, status: {phase: Bound}");
    EXPECT_EQ(codes(), "Capacity?volume-size");
    EXPECT_EQ(with(west, claim, "status: {capacity: {storage: 11Gi}}"), "");
    EXPECT_EQ(with(west, claim, "spec: {volumeMode: Block}"), "");
}

TEST_F(PreflightVolumesTest, TheRoomOfTwoNodesIsNotOne) {
    west.set("CSIStorageCapacity/fast", "capacity: 16Gi");
    west.copy(west, "CSIStorageCapacity/fast", "of-w2");
    east.copy(east, claim, "data");
    EXPECT_EQ(with(east, vmi,
                   "spec: {volumes: [{name: root, dataVolume: {name: db-root}}, {name: data, "
                   "dataVolume: {name: data}}]}"),
              "Capacity:storage-full");
    multiply(3);
    EXPECT_EQ(report().message, "2 pass, 0 with warnings, 1 fail");
}

TEST_F(PreflightVolumesTest, DataVolumesCountInQuotas) {
    EXPECT_EQ(with(west, "ResourceQuota/q", "spec: {hard: {count/datavolumes.cdi.kubevirt.io: 0}}"),
              "TargetReadiness:quota");
}

TEST_F(PreflightVolumesTest, TheSourceDecidesWhatIsWrittenOver) {
    make_receiver();
    west.set("VirtualMachineInstance/other",
             "spec: {volumes: [{name: a, dataVolume: {name: db-root}}]}");
    EXPECT_THAT(with(west, vmi,
                     "spec: {domain: {devices: {disks: [{name: root, disk: {readonly: true}}]}}}"),
                testing::HasSubstr(":name-taken"));
}

TEST_F(PreflightVolumesTest, WhatIsNotCopiedStillNeedsItsVolume) {
    west.copy(east, claim, "db-root");
    west.set(claim, "spec: {storageClassName: none}, status: null");
    EXPECT_EQ(with_devices("disks: [{name: root, cdrom: {}}]"),
              "Capacity:storage-class VMState?not-copied");
}

TEST_F(PreflightVolumesTest, ASmallVmLeavesTheLargeRoomToALargeOne) {
    west.set("CSIStorageCapacity/small", "storageClassName: fast, capacity: 20Gi");
    multiply(2);
    east.copy(east, claim, "large");
    east.set("PersistentVolumeClaim/large", "status: {capacity: {storage: 95Gi}}");
    east.set("VirtualMachineInstance/db1",
             "spec: {volumes: [{name: root, dataVolume: {name: large}}]}");
    EXPECT_EQ(report().message, "2 pass, 0 with warnings, 0 fail");
}

}  // namespace

}  // namespace scout::preflight::volumes_test
