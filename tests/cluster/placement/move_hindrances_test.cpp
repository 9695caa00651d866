// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/move_hindrances.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/migrate/move_forecast.h"
#include "fleet/dump_fleet.h"
#include "tests/cluster/vm_scheduling_fixture.h"

namespace scout::cluster::move_hindrances_test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class MoveHindrancesTest : public VmSchedulingTest {
protected:
    void move_another(const char* from, const char* phase) {
        auto other = vmi();
        other.meta.name = other.meta.uid = "vm-" + std::to_string(objects.vmis.size());
        other.node = text(from);
        objects.migrations.push_back(
            {.meta = other.meta, .vmi_name = text(other.meta.name), .phase = text(phase)});
        objects.vmis.push_back(other);
        add(other.meta.name, from).pod.labels = {{"kubevirt.io/created-by", other.meta.uid}};
    }
    void press(std::size_t node, const char* condition) {
        objects.nodes[node].conditions.push_back({.type = text(condition), .status = text("True")});
    }
};

TEST_F(MoveHindrancesTest, ItWaitsForMigrationsThatTakeThePlacesOfItsNode) {
    for (const auto* phase : {"Running", "Pending", "Succeeded"}) {
        move_another("a", phase);
    }
    move_another("b", "Running");
    EXPECT_THAT(place().notes, Not(Contains(HasSubstr("would stay Pending"))));

    move_another("a", "Scheduling");
    EXPECT_THAT(place().notes, Contains(HasSubstr("2 in progress from its node")));
    EXPECT_THAT(answers(), ElementsAre("b: can", "c: can"));
}

TEST_F(MoveHindrancesTest, ItWaitsForThoseOfTheCluster) {
    objects.kubevirts[0].migrations.per_cluster = 1;
    move_another("b", "Running");

    EXPECT_THAT(place().notes, Contains(HasSubstr("parallelMigrationsPerCluster is 1")));

    objects.migrations[0].vmi_name = text("web");
    EXPECT_THAT(place().notes, Not(Contains(HasSubstr("would stay Pending")))) << "for itself";
}

TEST_F(MoveHindrancesTest, UnderALimitOfZeroNoMigrationIsOk) {
    objects.kubevirts[0].migrations.outbound_per_node = 0;
    EXPECT_THAT(answers(), ElementsAre("b: not-migratable", "c: not-migratable"));
    EXPECT_EQ(place().nodes.at(0).comparison.reasons.at(0).rule, "limit-zero");

    migration::MoveRequest request;
    request.vmi = "web";
    const auto forecast = forecast_move(objects, request, &map).value();

    EXPECT_EQ(forecast.verdict, MoveVerdict::pending);
    EXPECT_EQ(forecast.reasons.at(0).code, "limit-zero");
}

TEST_F(MoveHindrancesTest, AKubeletThatIsShortOfDiskRefusesWhateverIsTolerated) {
    press(1, "DiskPressure");
    press(2, "PIDPressure");
    objects.nodes[1].taints = {
        {.key = text("node.kubernetes.io/disk-pressure"), .effect = text("NoSchedule")}};
    EXPECT_THAT(answers(), ElementsAre("b: taint", "c: unschedulable"));

    wishes().tolerations = {{.op = "Exists"}};
    EXPECT_THAT(answers(), ElementsAre("b: unschedulable", "c: unschedulable"));
    EXPECT_THAT(summary(place()), HasSubstr("relieve the node's disk or PID pressure"));
    migration::MoveRequest request;
    request.vmi = "web";
    EXPECT_EQ(forecast_move(objects, request, &map).value().verdict, MoveVerdict::refused)
        << "it would not wait";

    objects.launchers[0].priority = 2'000'000'000;
    EXPECT_THAT(answers(), ElementsAre("b: can", "c: can"));
}

TEST_F(MoveHindrancesTest, OneThatIsShortOfMemoryAdmitsItAndIsNamed) {
    press(0, "MemoryPressure");
    press(2, "MemoryPressure");

    EXPECT_THAT(answers(), ElementsAre("b: can", "c: can"));
    EXPECT_THAT(place().notes, Contains(HasSubstr("MemoryPressure on c:")));
}

TEST_F(MoveHindrancesTest, SoIsOneWhoseAgentExpectsPressure) {
    const auto report = [](bool warned) {
        return fleet::ToldPressure{.report = std::make_shared<const migration::PressureReport>(
                                       migration::PressureReport{.lines = {{.warned = warned}}})};
    };
    fleet::DumpFleet asked({.objects = objects}, {.pressures = fleet::ToldPressures{
                                                      {"b", report(false)}, {"c", report(true)}}});

    EXPECT_THAT(asked.where({.subject = {.name = "web"}}, {}).value().notes,
                Contains(HasSubstr("evict pods soon on c:")));
}

TEST_F(MoveHindrancesTest, VersionsThatDifferAreTold) {
    auto& kubevirt = objects.kubevirts[0];
    kubevirt.observed_version = kubevirt.target_version = text("v1.8.0");
    EXPECT_THAT(place().notes, Not(Contains(HasSubstr("version"))));

    vmi().labels = {{"kubevirt.io/outdatedLauncherImage", ""}};
    EXPECT_THAT(place().notes, Contains(HasSubstr("an earlier KubeVirt version")));

    kubevirt.target_version = text("v1.9.0");
    EXPECT_THAT(place().notes, Contains(HasSubstr("from v1.8.0 to v1.9.0")));
}

}  // namespace
}  // namespace scout::cluster::move_hindrances_test
