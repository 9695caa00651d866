// SPDX-License-Identifier: Apache-2.0
// The model without virt-scout. It must lose VMs in the ways in which a real cluster does.
#include "simulation/model/cluster_model.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

#include "cluster/evacuation/hook_plugin.h"
#include "simulation/api/server.h"
#include "simulation/model/fields.h"
#include "simulation/model/kubelet_pod.h"

namespace scout::simulation::cluster_model_test {
namespace {

using namespace std::chrono_literals;

struct ClusterModelTest : testing::Test {
    ClusterModelTest() {
        trace.subscribe([this](const Event& event) { events.push_back(event); });
    }

    void add(VmSpec spec, const std::string& name = "a") {
        spec.name = name;
        spec.node = "n1";
        model.add_vm(spec);
    }
    [[nodiscard]] auto count(Happened what) const {
        return std::ranges::count(events, what, &Event::what);
    }
    /// Runs until the first such event.
    Event until(Happened what) {
        while (count(what) == 0) {
            if (!scheduler.step(Scheduler::start + 1h)) {
                ADD_FAILURE() << "an event is missing:\n" << trace.text();
                return {};
            }
        }
        return *std::ranges::find(events, what, &Event::what);
    }
    KubeletPod& pod_on(const std::string& node) {
        return *model.node(node).pod_folders.begin()->second;
    }

    Scheduler scheduler{1};
    Trace trace{scheduler, true};
    ApiServer api{scheduler, 1};
    ClusterModel model{scheduler, api, trace, {.nodes = {"n1", "n2"}}};
    std::vector<Event> events;
};

TEST_F(ClusterModelTest, ADrainMigratesThroughTheNodesSlots) {
    for (const auto* name : {"a", "b", "c"}) {
        add({}, name);
        model.drain(name);
    }
    until(Happened::guest_arrived);
    EXPECT_EQ(count(Happened::slot_taken), 2);
    scheduler.run_for(1min);
    EXPECT_EQ(count(Happened::vmi_switched), 3);
    EXPECT_EQ(count(Happened::vmi_ended), 0);
    EXPECT_TRUE(model.leftovers().empty());
    EXPECT_TRUE(model.node("n1").pod_folders.empty());
}

TEST_F(ClusterModelTest, TheHookEndsWithItsLease) {
    add({});
    model.evict("a", 60s);
    scheduler.run_for(2s);
    EXPECT_TRUE(pod_on("n1").hook()->write_fifo("hold 7\n"));
    EXPECT_EQ(until(Happened::sigterm).at, 9s);
    EXPECT_EQ(pod_on("n1").hook(), nullptr);
    EXPECT_EQ(until(Happened::vmi_ended).detail, "Succeeded");
}

TEST_F(ClusterModelTest, AHoldSpendsTheGuestsTime) {
    add({.shutdown_time = 5s});
    model.evict("a", 10s);
    pod_on("n1").hook()->write_fifo("hold 15\n");
    EXPECT_EQ(until(Happened::guest_killed).at, 12s);
}

TEST_F(ClusterModelTest, APluginWithoutAnAgentGetsTheGuestKilled) {
    const auto plugin = cluster::hook_plugin_body({}, cluster::hook_condition({"n2"}));
    api.store().create(ApiKind::plugins, boost::json::parse(plugin).as_object());
    add({.prestop = false});
    model.evict("a", 60s);
    EXPECT_EQ(until(Happened::guest_killed).at, 45s);
    EXPECT_EQ(count(Happened::power_button), 0);
    EXPECT_NE(condition_of(*model.vm("a").vmi, "Synchronized"), nullptr);
}

TEST_F(ClusterModelTest, AMigratingGuestShutsDownOnlyAfterTheAbort) {
    add({.prestop = false, .copy_time = 100s});
    model.migrate("a");
    until(Happened::copy_started);
    model.evict("a", 60s);
    scheduler.run_for(20s);
    EXPECT_EQ(count(Happened::power_button), 0);
    model.cancel_migration("a");
    until(Happened::guest_shut_down);
    EXPECT_EQ(count(Happened::copy_aborted), 1);
}

TEST_F(ClusterModelTest, PostCopyIgnoresAnAbortAndDiesWithItsProxy) {
    add({.copy_time = 100s, .final_copy_time = 20s, .post_copy_after = 4s});
    model.migrate("a");
    until(Happened::post_copy_started);
    model.cancel_migration("a");
    scheduler.run_for(10s);
    model.set_handler_running("n2", false);
    EXPECT_EQ(until(Happened::guest_killed).detail, "post-copy");
    EXPECT_EQ(count(Happened::copy_aborted), 0);
}

TEST_F(ClusterModelTest, AVmiFailsIfItsSourcePodGoesBeforeTheTargetReports) {
    add({.prestop = false, .report_time = 6s});
    model.migrate("a");
    until(Happened::copy_started);
    model.delete_pod("a");
    EXPECT_EQ(until(Happened::vmi_ended).detail, "Failed");
    EXPECT_EQ(model.guest_node("a"), "n2");
}

TEST_F(ClusterModelTest, AVmiFailsIfItsGuestLeavesBeforeTheStartIsReported) {
    add({.report_time = 20s});
    model.migrate("a");
    until(Happened::copy_started);
    api.set_health(ApiHealth::down);
    until(Happened::launcher_exited);
    api.set_health(ApiHealth::up);
    EXPECT_EQ(until(Happened::vmi_ended).detail, "Failed");
    EXPECT_EQ(model.guest_node("a"), "n2");
}

TEST_F(ClusterModelTest, AFailedEvacuationIsNotRepeatedUntilSomethingElseChanges) {
    add({.failing_copies = 1});
    model.drain("a");
    scheduler.run_for(1min);
    EXPECT_EQ(count(Happened::migration_created), 1);
    add({}, "b");
    EXPECT_EQ(until(Happened::vmi_switched).vm, "a");
}

TEST_F(ClusterModelTest, OnlyEvacuationsBackOff) {
    add({.earlier_failures = 2});
    add({.earlier_failures = 2}, "b");
    model.drain("a");
    model.migrate("b");
    scheduler.run_for(39s);
    EXPECT_EQ(count(Happened::slot_taken), 1);
    scheduler.run_for(2s);
    EXPECT_EQ(count(Happened::slot_taken), 2);
}

TEST_F(ClusterModelTest, ADeletedVmiGoesAfterItsGuest) {
    add({});
    model.delete_vmi("a");
    scheduler.run_for(10s);
    EXPECT_EQ(count(Happened::guest_shut_down), 1);
    EXPECT_EQ(model.vm("a").vmi, nullptr);
}

}  // namespace
}  // namespace scout::simulation::cluster_model_test
