// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/kubevirt_version.h"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace scout::cluster::kubevirt_version_test {
namespace {

using kube::SharedText;
using testing::HasSubstr;

kube::KubeVirt installed(std::string_view observed, std::string_view built = {}) {
    kube::KubeVirt kubevirt;
    kubevirt.observed_version = SharedText{observed};
    kubevirt.operator_version = SharedText{built};
    return kubevirt;
}

/// The rules that hold. A gate is followed by "?" if listing enables it, "+" if it is on unless
/// disabled, and "!" if it cannot be disabled.
std::string behaviour(const kube::KubeVirt& kubevirt) {
    const auto& rules = kubevirt_rules(&kubevirt);
    auto text = std::string{rules.cpu_manager_label} + (rules.vendor_selector ? " vendor" : "") +
                (rules.evacuate_cancel ? " cancel" : "") +
                (rules.waits_for_backups ? " backup" : "") +
                (rules.reservation_blocks ? " reservation" : "");
    for (const std::string gate :
         {"DecentralizedLiveMigration", "MigrationPriorityQueue", "Plugins",
          "MigrationStallDetection", "VGPULiveMigration", "MigrationDowntimeTuning"}) {
        auto listed = kubevirt;
        auto disabled = kubevirt;
        listed.feature_gates = disabled.disabled_feature_gates = {SharedText{gate}};
        if (gate_enabled(&disabled, gate)) {
            text += " " + gate + "!";
        } else if (gate_enabled(&listed, gate)) {
            text += " " + gate + (gate_enabled(&kubevirt, gate) ? "+" : "?");
        }
    }
    return text;
}

struct Row {
    const char* first;
    const char* last;
    const char* expected;
    bool labels_unusable_models = true;
    int qemu_overhead_mib = 30;
};

constexpr auto rows = std::to_array<Row>({
    {"v1.6.0", "v1.6.3", "cpumanager reservation DecentralizedLiveMigration?", false},
    {"v1.6.4", "v1.6.12", "cpumanager vendor reservation DecentralizedLiveMigration?"},
    {"v1.7.0", "v1.7.0-rc.1",
     "cpumanager cancel reservation DecentralizedLiveMigration? MigrationPriorityQueue?"},
    {"v1.7.1", "v1.7.4",
     "cpumanager vendor cancel reservation DecentralizedLiveMigration? MigrationPriorityQueue?"},
    {"v1.8.0", "v1.8.4",
     "kubevirt.io/cpumanager vendor cancel backup reservation DecentralizedLiveMigration? "
     "MigrationPriorityQueue?"},
    {"v1.9.0", "v1.9.7",
     "kubevirt.io/cpumanager vendor cancel backup DecentralizedLiveMigration? "
     "MigrationPriorityQueue! Plugins? MigrationStallDetection? VGPULiveMigration?"},
    {"v1.10.0", "v2.0.0",
     "kubevirt.io/cpumanager vendor cancel backup DecentralizedLiveMigration+ "
     "MigrationPriorityQueue! Plugins? MigrationStallDetection? VGPULiveMigration? "
     "MigrationDowntimeTuning?",
     true, 50},
});

TEST(KubeVirtVersionTest, EveryRowHoldsFromItsFirstToItsLastVersion) {
    const auto table = kubevirt_rule_table();
    ASSERT_EQ(table.size(), rows.size());
    for (std::size_t i = 0; i < rows.size(); ++i) {
        const auto& [first, last, expected, unusable, overhead] = rows.at(i);
        EXPECT_EQ(table[i].labels_unusable_models, unusable) << first;
        EXPECT_EQ(table[i].qemu_overhead_mib, overhead) << first;
        EXPECT_TRUE(parse_kubevirt_version(first) == table[i].since) << first;
        EXPECT_EQ(behaviour(installed(first)), expected) << first;
        EXPECT_EQ(behaviour(installed(last)), expected) << last;
    }
}

TEST(KubeVirtVersionTest, ImageVolumesStayOnAfter19) {
    for (const auto* version : {"v1.9.0", "v1.10.0"}) {
        const auto kubevirt = installed(version);
        EXPECT_TRUE(gate_enabled(&kubevirt, "ImageVolume")) << version;
    }
}

TEST(KubeVirtVersionTest, VendorsVersionsAreRead) {
    for (const auto& kubevirt :
         {installed("1.6.3-150700.3.5.1"), installed("v1.6.3+vendor.2"), installed("1.6"),
          installed("sha256:0f3a", "v1.6.3-41-g0123abc"), installed("v4.20.1", "v1.6.3"),
          installed("", "v1.6.3"), installed("v1.6.3", "v1.7.1")}) {
        EXPECT_EQ(behaviour(kubevirt), rows[0].expected) << kubevirt.observed_version.view();
        EXPECT_EQ(kubevirt_version_note(&kubevirt), "");
    }
    for (const auto* text : {"", "v", "v2", "v1.", "v1.x", "v1.6.", "latest", "20260822_d923fdb8",
                             "v1.99999999999.0", "v-1.6.0"}) {
        EXPECT_FALSE(parse_kubevirt_version(text).has_value()) << text;
    }
}

TEST(KubeVirtVersionTest, VersionsOutsideTheTableGetANote) {
    const auto note = [](const kube::KubeVirt& kubevirt) {
        return kubevirt_version_note(&kubevirt);
    };
    EXPECT_THAT(note(installed("v1.12.1")), HasSubstr("KubeVirt 1.12 is newer than 1.9"));
    EXPECT_THAT(note(installed("v1.10.0-alpha.0")), HasSubstr("KubeVirt 1.10 is newer than 1.9"));
    EXPECT_THAT(note(installed("v0.59.2")), HasSubstr("treated as 1.6"));
    EXPECT_EQ(behaviour(installed("v0.59.2")), rows[0].expected);
    EXPECT_THAT(note(installed("latest", "v0.0.0-master+$Format:%h$")),
                HasSubstr("latest is not a release version"));
    EXPECT_EQ(note(installed("v1.9.7")), "");
    EXPECT_EQ(note(installed("")), "");
    EXPECT_EQ(kubevirt_version_note(nullptr), "");
}

TEST(KubeVirtVersionTest, AnUnknownVersionHasTheGatesThatItLists) {
    EXPECT_EQ(behaviour(installed("latest")),
              " vendor cancel backup DecentralizedLiveMigration? MigrationPriorityQueue! Plugins? "
              "MigrationStallDetection? VGPULiveMigration? MigrationDowntimeTuning?");
    EXPECT_FALSE(gate_enabled(nullptr, "Plugins"));
}

}  // namespace
}  // namespace scout::cluster::kubevirt_version_test
