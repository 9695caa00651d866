// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_reach.h"

#include <algorithm>
#include <map>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/model/find_vmi.h"
#include "tests/cluster/vm_scheduling_fixture.h"

namespace scout::cluster::vm_reach_test {
namespace {

using migration::Verdict;

class VmReachTest : public VmSchedulingTest {
protected:
    bool one_in(unsigned many) { return random() % many == 0; }

    void add_random_node(const std::string& name) {
        auto labels = test::plain_labels(one_in(3) ? "Small" : "Large");
        labels[host] = name;
        labels["disk"] = one_in(2) ? "ssd" : "hdd";
        if (one_in(2)) {
            labels[std::string{migration::label::tsc_frequency}] = "2000000000";
            labels[std::string{migration::label::tsc_scheduling} + "2000000000"] = "true";
        }
        objects.nodes.push_back(test::node_object(name, one_in(12) ? migration::Labels{} : labels));
        objects.nodes.back().unschedulable = one_in(8);
        if (!one_in(8)) {
            told.rooms.push_back(
                {.meta = {.name = name}, .allocatable = told.rooms[0].allocatable});
        }
    }
    void add_random_vm(const std::string& name) {
        auto one = vmi();
        one.meta.name = one.meta.uid = name;
        one.node =
            text(one_in(20) ? "gone" : objects.nodes[random() % objects.nodes.size()].meta.name);
        one.tsc_hz = one_in(4) ? 2'000'000'000 : 0;
        if (one_in(4)) {
            one.node_selector = {{"disk", "ssd"}};
        }
        if (one_in(15)) {
            one.deletion = WallTime{};
        }
        objects.vmis.push_back(one);
        auto& pod = add(name, one.node.str());
        pod.pod.requests = {{"cpu", one_in(3) ? 2000 : 300}};
        auto launcher = objects.launchers.front();
        launcher.meta = pod.meta;
        launcher.node = one.node;
        launcher.vmi_name = launcher.vmi_uid = name;
        if (one_in(4)) {
            launcher.node_selector = {{"cpu-model-migration.node.kubevirt.io/Small", "true"}};
        }
        objects.launchers.push_back(launcher);
    }
    ClusterReach reach() {
        objects.scheduling = std::make_shared<const SchedulingObjects>(told);
        return reach_of_all(objects, &map);
    }

    std::mt19937 random{11};
};

TEST_F(VmReachTest, CountsEachNodeByWhatDecides) {
    add("big", "b").pod.requests = {{"cpu", 3000}};
    objects.nodes[2].unschedulable = true;
    objects.vmis.push_back({.phase = text("Failed")});

    const auto all = reach();

    ASSERT_EQ(all.vms.size(), 1U);
    EXPECT_THAT(all.vms[0].cannot,
                testing::ElementsAre(testing::Pair(migration::ReasonCode::resources, 1),
                                     testing::Pair(migration::ReasonCode::unschedulable, 1)));
    EXPECT_EQ(
        summary(all),
        "0 of 1 running VMs can migrate to another node (each evaluated separately); 1 cannot");
}

TEST_F(VmReachTest, CountsTheNotesThatItLeavesOut) {
    for (int i = 0; i < 10; ++i) {
        add_random_vm("vm" + std::to_string(i));
        objects.vmis.back().deletion.reset();
        told.pods.back().pod.claims = {"disk-" + std::to_string(i)};
    }

    EXPECT_THAT(reach().notes, testing::Contains(testing::HasSubstr("and 5 more")));
}

TEST_F(VmReachTest, SaysOfEachVmWhatIsSaidOfItAlone) {
    for (int i = 0; i < 30; ++i) {
        add_random_node("n" + std::to_string(i));
    }
    for (int i = 0; i < 80; ++i) {
        add_random_vm("vm" + std::to_string(i));
    }

    const auto all = reach();

    ASSERT_EQ(all.vms.size(), objects.vmis.size());
    std::map<Verdict, std::size_t> seen;
    for (const auto& vm : all.vms) {
        std::map<Verdict, std::size_t> alone;
        std::size_t gaps = 0;
        for (const auto& node :
             place_vmi(objects, *find_vmi(objects, vm.vmi).value(), &map).nodes) {
            ++alone[node.comparison.verdict];
            gaps += node.comparison.gap() ? 1U : 0U;
            ++seen[node.comparison.verdict];
        }
        EXPECT_EQ(vm.gaps, gaps) << vm.vmi;
        EXPECT_EQ(vm.can, alone[Verdict::can]) << vm.vmi;
        EXPECT_EQ(vm.unknown, alone[Verdict::unknown]) << vm.vmi;
    }
    EXPECT_EQ(seen.size(), 3U);
    EXPECT_THAT(summary(all), testing::HasSubstr("where the migration fails"));
    EXPECT_TRUE(std::ranges::is_sorted(all.vms, {}, &VmReach::can));
}

}  // namespace
}  // namespace scout::cluster::vm_reach_test
