// SPDX-License-Identifier: Apache-2.0
#include "agent/pressure/kubelet_settings.h"

#include <string>

#include <gmock/gmock.h>

#include "agent/pressure/kubelet_client.h"
#include "tests/agent/pressure/pressure_watch_fixture.h"

namespace scout::agent::kubelet_settings_test {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

Result<pressure::KubeletFiles> files(const std::string& text) {
    return pressure::KubeletFiles{.main = {{.name = "config.yaml", .text = head + text}},
                                  .drop_ins = {}};
}

Result<EffectiveKubelet> effective(std::optional<unsigned> minor, bool lacks_statusz = false) {
    EffectiveKubelet kubelet{.config = {}, .minor_version = minor, .lacks_statusz = lacks_statusz};
    kubelet.config.eviction.max_pod_grace = 25s;
    return kubelet;
}

Result<EffectiveKubelet> refused() {
    return fail(Errc::refused, "403");
}

TEST(KubeletSettingsTest, ConfigzIsPreferredAndSurvivesARestartOfTheKubelet) {
    KubeletSettings settings({.files = {}, .has_configz = true});
    settings.take(refused());
    settings.take(files("evictionMaxPodGracePeriod: 60"));
    EXPECT_EQ(settings.source(), "files");
    EXPECT_EQ(settings.error(), "");
    settings.take(effective(36));
    settings.take(files("evictionMaxPodGracePeriod: 90"));
    settings.take(refused());
    EXPECT_EQ(settings.source(), "configz");
    EXPECT_EQ(settings.config().eviction.max_pod_grace, 25s);
    EXPECT_EQ(settings.error(), "403");
}

TEST(KubeletSettingsTest, NothingIsAssumedBeforeEachSourceWasTried) {
    KubeletSettings settings({.files = {}, .has_configz = true});
    settings.take(Result<pressure::KubeletFiles>{pressure::KubeletFiles{}});
    EXPECT_FALSE(settings.is_settled());
    settings.take(refused());
    EXPECT_TRUE(settings.is_settled());
    EXPECT_FALSE(settings.is_known());
    EXPECT_THAT(settings.error(),
                AllOf(HasSubstr("assumed"), HasSubstr("403"), HasSubstr("distribution")));
}

TEST(KubeletSettingsTest, HugePagesDependOnTheGateAndThenOnTheVersion) {
    KubeletSettings settings({.files = {}, .has_configz = true});
    settings.take(effective(std::nullopt));
    EXPECT_EQ(settings.subtracts_huge_pages(), std::nullopt);
    settings.take(effective(std::nullopt, true));
    EXPECT_EQ(settings.subtracts_huge_pages(), false);
    settings.take(effective(36));
    EXPECT_EQ(settings.subtracts_huge_pages(), false);
    settings.take(effective(37));
    settings.take(effective(std::nullopt));
    EXPECT_EQ(settings.subtracts_huge_pages(), true) << "one failed request changes nothing";

    KubeletSettings configured({.files = {}, .has_configz = false, .minor_version = 37});
    configured.take(files(""));
    EXPECT_EQ(configured.subtracts_huge_pages(), true);
    configured.take(files("featureGates: {HugepageAwareEviction: false}"));
    EXPECT_EQ(configured.subtracts_huge_pages(), false);
}

TEST(KubeletClientTest, ParsesAddressesAndVersions) {
    EXPECT_EQ(parse_kubelet_address("10.0.0.1").value().authority(), "10.0.0.1:10250");
    EXPECT_EQ(parse_kubelet_address("fd00::1").value().authority(), "[fd00::1]:10250");
    EXPECT_EQ(parse_kubelet_address("[fd00::1]:1").value().authority(), "[fd00::1]:1");
    for (const auto* wrong : {"", "http://n1", "n1/configz", "$(NODE_IP)"}) {
        EXPECT_FALSE(parse_kubelet_address(wrong)) << wrong;
    }
    EXPECT_EQ(kubelet_minor_version("v1.37.2+k3s1"), 37U);
    EXPECT_EQ(kubelet_minor_version("1.9"), 9U);
    EXPECT_EQ(kubelet_minor_version("37"), std::nullopt);
}

class KubeletWarningsTest : public PressureWatchFixture {};

TEST_F(KubeletWarningsTest, APassedThresholdThatIsAssumedStartsNoMigration) {
    make();
    std::filesystem::remove(config_file);
    tree.set_memory(50 << 10U);
    look();
    const auto assumed = watch->report(clock.steady());
    EXPECT_FALSE(migration::is_near(assumed));
    EXPECT_FALSE(assumed.lines.at(0).evicts_in);
    EXPECT_EQ(assumed.lines.at(0).room.value().available, 50U << 20U);
    EXPECT_FALSE(assumed.graces);
    EXPECT_THAT(assumed.trouble, HasSubstr("the thresholds are assumed"));
    EXPECT_THAT(health.text(), HasSubstr("memory.available is below the assumed hard threshold"));
    EXPECT_THAT(metrics(), HasSubstr(R"(config_source{source="assumed"} 1)"));

    tree.folder().write("kubelet/config.yaml", head);
    look_after(61s);
    EXPECT_TRUE(migration::is_near(watch->report(clock.steady())));
    EXPECT_THAT(metrics(), Not(HasSubstr(R"(source="assumed")")));
}

TEST_F(KubeletWarningsTest, AKubeletWithoutAMemoryThresholdIsReported) {
    make(head + "evictionHard: {nodefs.available: 1Ki}\n");
    look();
    for (const auto& text : {watch->report(clock.steady()).trouble, health.text(), log.str()}) {
        EXPECT_THAT(text, HasSubstr("the kubelet has no memory threshold"));
    }
}

TEST_F(KubeletWarningsTest, HugePagesAreSubtractedOnlyIfTheKubeletIsKnownTo) {
    const auto hard = head + "evictionHard: {memory.available: 1Gi}\n";
    make(hard);
    tree.set_memory((48U << 20U) + (512U << 10U));
    tree.folder().write("proc/meminfo", "MemTotal: 67108864 kB\nHugetlb: 50331648 kB\n");
    look();
    EXPECT_FALSE(watch->pressure().outlooks().at(0).passed_since);
    EXPECT_THAT(watch->report(clock.steady()).trouble, HasSubstr("set kubelet-version"));

    tree.folder().write("kubelet/config.yaml",
                        hard + "featureGates: {HugepageAwareEviction: true}");
    look_after(61s);
    const auto& memory = watch->pressure().outlooks().at(0);
    EXPECT_EQ(memory.room, (migration::SignalRoom{512U << 20U, std::uint64_t{16} << 30U}));
    EXPECT_TRUE(memory.passed_since);
    EXPECT_EQ(watch->report(clock.steady()).trouble, "");
}

}  // namespace
}  // namespace scout::agent::kubelet_settings_test
