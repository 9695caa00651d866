// SPDX-License-Identifier: Apache-2.0
// What users of a cluster are told of what becomes of its VMs, up to what scoutctl makes of it.
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

#include "aggregator/evacuation/protection_count.h"
#include "aggregator/query/cluster_questions.h"
#include "aggregator/query/move_answers.h"
#include "aggregator/registry/registry.h"
#include "aggregator/runtime/cluster_objects.h"
#include "base/async/task_scope.h"
#include "cli/backend/api_client.h"
#include "cluster/evacuation/hook_plugin.h"
#include "kube/client/client.h"
#include "kube/lease/leader_elector.h"
#include "kube/lease/lease_client.h"
#include "tests/aggregator/query/cluster_questions_fixture.h"

namespace scout::aggregator::cluster_outlook_questions_test {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::SizeIs;
using namespace std::chrono_literals;

class ClusterOutlookQuestionsTest : public ClusterQuestionsFixture {
protected:
    [[nodiscard]] cluster::HandlerState handler_on(std::string_view node) const {
        cluster::KubeVirtComponents index(nullptr, cluster::PodList::complete);
        objects.components.each([&index](const auto& pod) { index.add(*pod); });
        return index.handler_on(node);
    }
};

TEST_F(ClusterOutlookQuestionsTest, TellsWhichVmsWouldBeMoved) {
    read_all();
    const auto text = ask({.query = query_named("protections"), .may_see_nodes = true});
    ASSERT_TRUE(text) << text.error().message;

    FakeServer api(saying(*text));
    const auto answer = reader_of(api, clock)->protection({});

    ASSERT_TRUE(answer) << answer.error().message;
    ASSERT_THAT(answer->vms, SizeIs(2)) << "one that has ended is not there";
    const auto& lost = answer->vms[0];
    EXPECT_EQ(lost.vmi, "shop/lost");
    EXPECT_EQ(lost.answer.verdict, migration::ProtectionVerdict::no_hook);
    EXPECT_THAT(lost.answer.why, HasSubstr("no live agent"));
    const auto& web = answer->vms[1];
    EXPECT_EQ(web.vmi, "shop/web");
    EXPECT_EQ(web.node, "east");
    EXPECT_EQ(web.answer.verdict, migration::ProtectionVerdict::guarded) << web.answer.why;
    EXPECT_EQ(web.answer.budget.ends, 45s);
    ASSERT_TRUE(web.answer.forecast);
    EXPECT_TRUE(web.answer.forecast->pessimistic.moved());
    EXPECT_EQ(web.memory, std::uint64_t{1} << 30U);
    EXPECT_EQ(web.with_others, true);
    EXPECT_FALSE(web.kubevirt_checked);
    EXPECT_EQ(handler_on("east"), cluster::HandlerState::unknown);
    EXPECT_EQ(api.requests().at(0).target, "/apis/query.virt-scout.io/v1alpha1/protection");
}

TEST_F(ClusterOutlookQuestionsTest, TellsOfOneVmWithoutItsNodeToWhoMayNotListNodes) {
    read_all();
    const auto text = ask({.query = query_named("vmi_protection"), .space = "shop", .name = "web"});
    ASSERT_TRUE(text) << text.error().message;
    EXPECT_THAT(*text, Not(HasSubstr("east")));
    EXPECT_THAT(*text, HasSubstr("protected"));

    FakeServer api(saying(*text));
    const auto answer = reader_of(api, clock)->protection({.vms = {"shop/web"}, .node = {}});
    ASSERT_TRUE(answer) << answer.error().message;
    ASSERT_THAT(answer->vms, SizeIs(1));
    EXPECT_EQ(answer->vms[0].node, "");
    EXPECT_EQ(api.requests().at(0).target,
              "/apis/query.virt-scout.io/v1alpha1/namespaces/shop/virtualmachineinstances/web/"
              "protection");
    const auto ended =
        ask({.query = query_named("vmi_protection"), .space = "shop", .name = "done"});
    ASSERT_FALSE(ended);
    EXPECT_THAT(ended.error().message, HasSubstr("Succeeded"));
    const auto nobody =
        ask({.query = query_named("vmi_protection"), .space = "shop", .name = "wbe"});
    ASSERT_FALSE(nobody);
    EXPECT_EQ(nobody.error().code, Errc::not_found);
    EXPECT_THAT(nobody.error().message, HasSubstr("VMI shop/wbe not found"));
}

TEST_F(ClusterOutlookQuestionsTest, UnprotectedVmsAreCountedByTheLeaderAlone) {
    leads = false;
    ProtectionCount count(loop.get_executor(), objects, [this] { return leads; }, pool, clock);
    scope.spawn("count", [&count] { return count.run(); });
    read_all();
    loop.restart();
    loop.run_for(50ms);
    EXPECT_FALSE(count.counts());

    leads = true;
    const auto end = clock.steady() + long_enough;
    while (!count.counts() && clock.steady() < end) {
        loop.restart();
        loop.run_for(20ms);
    }
    ASSERT_TRUE(count.counts());
    const auto of = [&count](migration::ProtectionVerdict verdict) {
        return count.counts()->at(static_cast<std::size_t>(verdict));
    };
    EXPECT_EQ(of(migration::ProtectionVerdict::guarded), 1U);
    EXPECT_EQ(of(migration::ProtectionVerdict::no_hook), 1U);
    EXPECT_EQ(of(migration::ProtectionVerdict::unknown), 0U);
    scout::test::run_to_end(loop, scope.close());
}

std::string component_pod(const std::string& component, const std::string& node,
                          const char* phase) {
    return object_text(
        {{"name", component + "-" + node},
         {"namespace", "kubevirt"},
         {"labels", json::object{{"kubevirt.io", component}}}},
        {{"spec", json::object{{"nodeName", node}}}, {"status", json::object{{"phase", phase}}}});
}

std::string handler_pod(const std::string& node, const char* phase) {
    return component_pod("virt-handler", node, phase);
}

TEST_F(ClusterOutlookQuestionsTest, NoticesThatEveryVirtHandlerIsGone) {
    shop.store("pods", {component_pod("virt-api", "control", "Running"),
                        component_pod("virt-controller", "control", "Running")});
    ProtectionCount count(loop.get_executor(), objects, [] { return true; }, pool, clock);
    read_all();
    EXPECT_EQ(handler_on("east"), cluster::HandlerState::stopped);

    FakeServer api(saying(ask({.query = query_named("protections")}).value()));
    const auto vms = reader_of(api, clock)->protection({}).value().vms;
    ASSERT_THAT(vms, SizeIs(2));
    EXPECT_EQ(vms[0].answer.verdict, migration::ProtectionVerdict::kubevirt_down);

    scope.spawn("count", [&count] { return count.run(); });
    turn_until([&count] { return count.counts().has_value(); });
    EXPECT_EQ(count.counts().value().at(static_cast<std::size_t>(vms[0].answer.verdict)),
              static_cast<std::size_t>(std::ranges::count(
                  vms, vms[0].answer.verdict, [](const auto& vm) { return vm.answer.verdict; })));
    scout::test::run_to_end(loop, scope.close());
}

TEST_F(ClusterOutlookQuestionsTest, KnowsWhereVirtHandlerRuns) {
    using cluster::HandlerState;
    using enum migration::StopCause;
    shop.store("pods",
               {handler_pod("east", "Running"), handler_pod("west", "Failed"),
                handler_pod("north", "Pending"), component_pod("virt-api", "control", "Running"),
                component_pod("virt-controller", "control", "Running")});
    shop.store("virtualmachineinstancemigrations",
               {R"({"metadata":{"name":"m","namespace":"other","uid":"m","resourceVersion":"5",)"
                R"("creationTimestamp":"2026-01-01T00:00:00Z"},"status":{"phase":"Succeeded",)"
                R"("migrationState":{"startTimestamp":"2026-01-01T00:00:14Z"}}})"});
    ProtectionCount count(loop.get_executor(), objects, [] { return true; }, pool, clock);
    EXPECT_EQ(handler_on("east"), HandlerState::unknown);
    read_all();
    EXPECT_EQ(handler_on("east"), HandlerState::running);
    EXPECT_EQ(handler_on("north"), HandlerState::starting);
    EXPECT_EQ(handler_on("west"), HandlerState::stopped);
    EXPECT_EQ(handler_on("south"), HandlerState::stopped);

    FakeServer api(saying(ask({.query = query_named("protections")}).value()));
    const auto vms = reader_of(api, clock)->protection({}).value().vms;
    ASSERT_THAT(vms, SizeIs(2));
    EXPECT_EQ(vms[0].answer.verdict, migration::ProtectionVerdict::kubevirt_down);
    EXPECT_THAT(vms[1].answer.not_against, ElementsAre(disk, taint, memory));
    EXPECT_TRUE(vms[1].kubevirt_checked);
    EXPECT_EQ(vms[1].answer.overhead.typical, 15s);

    scope.spawn("count", [&count] { return count.run(); });
    turn_until([&count] { return count.counts().has_value(); });
    EXPECT_EQ(count.counts().value().at(static_cast<std::size_t>(vms[0].answer.verdict)), 1U);
    scout::test::run_to_end(loop, scope.close());
}

migration::PressureReport pressed_report() {
    migration::PressureReport report;
    report.lines.resize(1);
    report.lines[0].at = 100;
    const migration::PressedLauncher web{
        .vmi = "shop/web", .pod_uid = "p", .usage = {}, .vm_grace = {}};
    report.order = {{.first = {web}},
                    {.signal = migration::PressureSignal::nodefs_available, .first = {web}}};
    report.graces = migration::KubeletGraces{.hard_alone = migration::hard_alone(report.lines)};
    return report;
}

const Question of_pressure{.query = query_named("pressure"),
                           .options = {{"node", "east"}, {"node", "west"}},
                           .may_see_nodes = true,
                           .may_see_vmis = true};

TEST_F(ClusterOutlookQuestionsTest, TellsThePressureThatAgentsAndKubeletsTold) {
    Registry registry({}, clock);
    questions.hear(registry);
    const Introduction east{.node = "east", .host_identity = "e", .agent_version = ""};
    ASSERT_TRUE(registry.introduce(east, clock.steady()));
    const auto report = pressed_report();
    ASSERT_TRUE(registry.report_pressure("east", report, clock.steady()));
    read_all();
    const auto text = ask(of_pressure);
    ASSERT_TRUE(text) << text.error().message;

    FakeServer api(saying(*text));
    const auto answer = reader_of(api, clock)->pressure({"east", "west"});
    ASSERT_TRUE(answer) << answer.error().message;
    ASSERT_THAT(answer->nodes, SizeIs(2));
    ASSERT_TRUE(answer->nodes[0].told);
    EXPECT_EQ(*answer->nodes[0].told->report, report);
    EXPECT_FALSE(answer->nodes[1].told);
    EXPECT_EQ(api.requests().at(0).target,
              "/apis/query.virt-scout.io/v1alpha1/pressure?node=east&node=west");

    auto blind = of_pressure;
    blind.may_see_vmis = false;
    EXPECT_THAT(*ask(blind), Not(HasSubstr("shop/web")));
    // The kubelet of east evicts at once: its VM cannot be moved then.
    const auto protection =
        ask({.query = query_named("vmi_protection"), .space = "shop", .name = "web"});
    ASSERT_TRUE(protection);
    EXPECT_THAT(*protection, HasSubstr("too-big"));

    leads = false;
    const auto standby = ask(of_pressure);
    ASSERT_TRUE(standby);
    EXPECT_THAT(*standby, HasSubstr("\"hearsAgents\":false"));
    FakeServer other(saying(*standby));
    EXPECT_FALSE(reader_of(other, clock)->pressure({})->hears_agents);
    EXPECT_THAT(other.requests(), SizeIs(6)) << "another replica may lead";
}

const Question of_move{.query = query_named("vmi_migration"), .space = "shop", .name = "web"};

migration::MoveJob job_of(const std::string& vmi) {
    return {.vmi_uid = "uid-of-" + vmi,
            .move_uid = "m",
            .total = 800,
            .remaining = 300,
            .copy_rate = 20,
            .dirty_rate = 10};
}

TEST_F(ClusterOutlookQuestionsTest, TellsHowFarAMigrationIsAsLongAsItsAgentDoes) {
    Registry registry({}, clock);
    questions.hear(registry);
    read_all();
    EXPECT_THAT(*ask(of_move), HasSubstr("no agent reports from the VM's node"));

    ASSERT_TRUE(registry.introduce({.node = "east", .host_identity = "e", .agent_version = ""},
                                   clock.steady()));
    EXPECT_THAT(*ask(of_move), HasSubstr("reports no running migration"));

    ASSERT_TRUE(registry.report_moves("east", {job_of("other"), job_of("web")}, clock.steady()));
    const auto told = json::parse(*ask(of_move));
    EXPECT_EQ(told.at("vmi"), "shop/web");
    EXPECT_EQ(told.at("job").at("migrationUid"), "m");
    EXPECT_EQ(told.at("job").at("totalBytes"), "800");
    EXPECT_EQ(told.at("job").at("remainingBytes"), "300");
    EXPECT_EQ(told.at("job").at("copiedBytesPerSecond"), "20");
    EXPECT_EQ(told.at("job").at("dirtiedBytesPerSecond"), "10");

    ASSERT_TRUE(registry.report_moves("east", {}, clock.steady()));
    EXPECT_THAT(*ask(of_move), HasSubstr("reports no running migration"));
    leads = false;
    EXPECT_THAT(*ask(of_move), HasSubstr("another aggregator replica"));
}

TEST_F(ClusterOutlookQuestionsTest, AnAgentTellsOfTheVmsOfItsOwnNodeAlone) {
    Registry registry({}, clock);
    questions.hear(registry);
    read_all();
    ASSERT_TRUE(registry.introduce({.node = "west", .host_identity = "w", .agent_version = ""},
                                   clock.steady()));
    ASSERT_TRUE(registry.report_moves("west", {job_of("web")}, clock.steady()));

    EXPECT_THAT(*ask(of_move), AllOf(HasSubstr("no agent reports from the VM's node"),
                                     Not(HasSubstr("remainingBytes")), Not(HasSubstr("east"))));
    auto missing = of_move;
    missing.name = "nobody";
    EXPECT_EQ(ask(missing).error().code, Errc::not_found);
}

TEST_F(ClusterOutlookQuestionsTest, WhatNoAgentConfirmsIsNotTold) {
    Registry registry({}, clock);
    ASSERT_TRUE(registry.introduce({.node = "east", .host_identity = "e", .agent_version = ""},
                                   clock.steady()));
    const auto then = clock.steady();
    ASSERT_TRUE(registry.report_moves("east", {job_of("web")}, then));
    kube::Vmi vmi;
    vmi.meta.name = "web";
    vmi.meta.uid = "uid-of-web";
    vmi.node = kube::SharedText("east");

    EXPECT_EQ(move_of(vmi, &registry, then + 14s).age, 14s);
    EXPECT_TRUE(move_of(vmi, &registry, then + 14s).job);
    EXPECT_FALSE(move_of(vmi, &registry, then + 15s).job);
    registry.tick(then + 36s);
    EXPECT_THAT(move_of(vmi, &registry, then + 36s).why, HasSubstr("has stopped reporting"));
}

KeptEnd end_of_db(WallTime now) {
    return {.space = "shop",
            .vmi_name = "db",
            .pod = "virt-launcher-db-abcde",
            .pod_uid = "p",
            .node = "east",
            .phase = "Failed",
            .ended = now,
            .answer = {.cause = migration::Cause::node_pressure,
                       .resource = "memory",
                       .evidence = {"node east has MemoryPressure"},
                       .certain = true,
                       .ended = true}};
}

KeptMove move_of_db(WallTime now) {
    KeptMove kept{.space = "shop", .vmi_name = "db", .uid = "m", .move = {}};
    kept.move.name = "kubevirt-evacuation-x";
    kept.move.phase = "Succeeded";
    kept.move.mode = "PreCopy";
    kept.move.source = "west";
    kept.move.target = "east";
    kept.move.created = now;
    kept.move.request = {.requester = migration::Requester::drain, .user = {}, .why = "evicted"};
    return kept;
}

TEST_F(ClusterOutlookQuestionsTest, TellsWhatBecameOfAVmAfterItIsGone) {
    const auto early = ask({.query = query_named("vmi_why"), .space = "shop", .name = "db"});
    EXPECT_EQ(early.error().code, Errc::unavailable);
    read_all();
    const WallTime now = std::chrono::floor<std::chrono::milliseconds>(clock.wall());
    history.put(end_of_db(now), clock.wall());
    history.put(move_of_db(now), clock.wall());

    const auto of_vm = ask(
        {.query = query_named("vmi_why"), .space = "shop", .name = "db", .may_see_nodes = true});
    ASSERT_TRUE(of_vm) << of_vm.error().message;
    FakeServer api(saying(*of_vm));
    const auto story = reader_of(api, clock)->why("shop/db");
    ASSERT_TRUE(story) << story.error().message;
    EXPECT_EQ(story->vmi, "shop/db");
    EXPECT_EQ(story->vmi_phase, "");
    EXPECT_EQ(story->pod, "virt-launcher-db-abcde");
    EXPECT_EQ(story->pod_phase, "");
    EXPECT_EQ(story->node, "east");
    EXPECT_EQ(story->ended, now);
    EXPECT_EQ(story->answer.cause, migration::Cause::node_pressure);
    EXPECT_EQ(story->answer.resource, "memory");
    EXPECT_THAT(story->answer.evidence, ElementsAre("node east has MemoryPressure"));
    EXPECT_TRUE(story->answer.certain);
    ASSERT_THAT(story->moves, SizeIs(1));
    EXPECT_EQ(story->moves.front().request.requester, migration::Requester::drain);
    EXPECT_EQ(story->moves.front().mode, "PreCopy");
    EXPECT_EQ(story->moves.front().created, now);

    const auto of_pod = ask({.query = query_named("pod_why"),
                             .space = "shop",
                             .name = "virt-launcher-db-abcde",
                             .may_see_nodes = true});
    EXPECT_EQ(of_pod.value(), of_vm.value());
    const auto hidden = ask({.query = query_named("vmi_why"), .space = "shop", .name = "db"});
    ASSERT_TRUE(hidden) << hidden.error().message;
    EXPECT_THAT(*hidden, AllOf(Not(HasSubstr("east")), Not(HasSubstr("west"))));
    EXPECT_THAT(*hidden, HasSubstr("node (a node) has MemoryPressure"));
}

TEST_F(ClusterOutlookQuestionsTest,
       OfAVmThatRunsNothingIsToldToHaveEndedItAndOfNoneThatItIsNotKnown) {
    read_all();
    const auto runs = ask({.query = query_named("vmi_why"), .space = "shop", .name = "web"});
    ASSERT_TRUE(runs) << runs.error().message;
    FakeServer api(saying(*runs));
    const auto story = reader_of(api, clock)->why("shop/web");
    ASSERT_TRUE(story) << story.error().message;
    EXPECT_EQ(story->vmi_phase, "Running");
    EXPECT_EQ(story->answer.cause, std::nullopt);
    EXPECT_FALSE(story->answer.ended);

    for (const auto* query : {"vmi_why", "pod_why"}) {
        const auto nobody = ask({.query = query_named(query), .space = "shop", .name = "wbe"});
        ASSERT_FALSE(nobody);
        EXPECT_EQ(nobody.error().code, Errc::not_found);
        EXPECT_THAT(nobody.error().message, HasSubstr("not in the history of the last 1d"));
    }
    EXPECT_TRUE(reader_of(api, clock)->why("web"));
    EXPECT_THAT(api.requests().back().target, HasSubstr("/namespaces/default/"));
}

TEST_F(ClusterOutlookQuestionsTest, GuestsHaveTheLiveCpuThatTheirNodesAgentReports) {
    Registry registry({}, clock);
    questions.hear(registry);
    read_all();
    const auto report = [this, &registry](const std::string& node) {
        migration::GuestCpu cpu;
        cpu.model = "Live-on-" + node;
        ASSERT_TRUE(registry.introduce({.node = node, .host_identity = node, .agent_version = ""},
                                       clock.steady()));
        ASSERT_TRUE(registry.change_guests(
            node, {{.uuid = "u", .name = "shop/web", .cpu = registry.share(cpu)}}, {}));
    };
    const Question guests{.query = query_named("vmis"), .space = "shop", .may_see_nodes = true};
    report("west");
    EXPECT_THAT(*ask(guests),
                AllOf(HasSubstr("no agent reports this VM"), Not(HasSubstr("Live-on"))));
    report("east");
    EXPECT_THAT(*ask(guests),
                AllOf(HasSubstr("Live-on-east"), Not(HasSubstr("cluster's objects"))));
    EXPECT_THAT(*ask({.query = query_named("node"),
                      .name = "east",
                      .may_see_nodes = true,
                      .may_see_vmis = true}),
                HasSubstr("Live-on-east"));
    leads = false;
    EXPECT_THAT(*ask(guests), HasSubstr("another aggregator replica"));
}

}  // namespace
}  // namespace scout::aggregator::cluster_outlook_questions_test
