// SPDX-License-Identifier: Apache-2.0
// The Plugin object by which virt-handler asks agents, and what the status tells of it.
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

#include "tests/aggregator/mover_fixture.h"
#include "tests/support/scripted_transport.h"

namespace scout::aggregator::hook_keeper_test {
namespace {

namespace json = boost::json;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using namespace std::chrono_literals;

constexpr const char* running =
    R"(vmi.status.phase == "Running" && !has(vmi.metadata.deletionTimestamp))";

class HookKeeperTest : public MoverFixture {
protected:
    HookKeeperTest() {
        put_node("n1");
        put_node("n2");
        put_kubevirt({{"developerConfiguration", {{"featureGates", {"Plugins"}}}}});
        // What the server does with what it is sent.
        api.answer = [this](const kube::HttpRequest& request) { return serve(request); };
    }

    kube::HttpResponse serve(const kube::HttpRequest& request) {
        kube::HttpResponse response;
        response.head.status = 200;
        response.body = "{}";
        if (request.target.find("/clusterroles/") != std::string::npos) {
            response.body = R"({"metadata":{"name":"virt-scout-aggregator","uid":")" + role +
                            R"(","resourceVersion":"3"}})";
        } else if (request.target.ends_with("/virt-scout-grace")) {
            response.head.status = webhook_status;
            response.body = webhook_status == 200
                                ? R"({"webhooks":[{"name":")" + webhook + R"("}]})"
                                : scout::test::status_json(webhook_status, "Failure");
        } else if (request.target.find("/plugins/") != std::string::npos) {
            if (refusal != 0) {
                response.head.status = refusal;
                response.body = scout::test::status_json(refusal, "Invalid");
            } else if (const auto code = validate(request); code != 0) {
                response.head.status = code;
                response.body = scout::test::status_json(code, "Invalid");
            } else if (request.target.find("dryRun=All") != std::string::npos) {
                ++dry_runs;
            } else if (request.method == "PATCH") {
                ++applied;
                api.put("plugins", json::parse(request.body).as_object());
                if (answers_are_lost) {
                    response.head.status = 504;
                    response.body = scout::test::status_json(504, "Timeout");
                }
            } else if (request.method == "DELETE") {
                ++removed;
                api.remove("plugins", "virt-scout");
            }
        }
        return response;
    }
    /// The CRD checks the hook point, and then virt-api compiles the condition.
    [[nodiscard]] unsigned validate(const kube::HttpRequest& request) const {
        const auto has = [&request](const char* text) {
            return request.body.find(text) != std::string::npos;
        };
        if (request.method != "PATCH") {
            return 0;
        }
        if (!has(accepted.point)) {
            return 422;
        }
        return has("vmi.Status") == accepted.go_names ? 0 : 400;
    }
    [[nodiscard]] const cluster::HookForm* form() const {
        return cluster::hook_form_of(objects.plugins.find({}, "virt-scout").get());
    }
    void connect(SessionId session, const std::string& node, bool answers_on_vm_stop) {
        v1::Evacuations message;
        message.set_hook_served(true);
        message.set_answers_on_vm_stop(answers_on_vm_stop);
        desk->open(session, node, sink);
        ASSERT_TRUE(desk->take(session, message));
    }
    [[nodiscard]] std::string condition() const {
        const auto plugin = objects.plugins.find({}, "virt-scout");
        return plugin && !plugin->hooks.empty() ? plugin->hooks.front().condition : "none";
    }
    /// Leads for long enough to have heard of every agent that there is.
    void lead() {
        start();
        settle();
        clock.advance(25s);
    }
    /// It does so every second, by a timer of the loop.
    void let_it_look() {
        loop.restart();
        loop.run_for(1100ms);
    }
    /// Time passes while these agents are heard of.
    void pass(std::chrono::seconds time, const std::vector<SessionId>& agents) {
        for (; time > 0s; time -= 5s) {
            clock.advance(5s);
            for (const auto id : agents) {
                desk->heard(id);
            }
        }
    }
    [[nodiscard]] std::string told() const {
        std::string reason = "nothing";
        for (const auto& request : api.calls()) {
            if (request.target.find("/scoutconfigs/default/status") != std::string::npos) {
                const auto body = json::parse(request.body);
                reason =
                    std::string(body.at("status").at("conditions").at(1).at("reason").as_string());
            }
        }
        return reason;
    }
    [[nodiscard]] std::vector<std::string> touched() const {
        std::vector<std::string> out;
        for (const auto& request : api.calls()) {
            if (request.body.find("virt-scout.io/released") != std::string::npos) {
                out.push_back(request.target.substr(request.target.rfind('/') + 1));
            }
        }
        return out;
    }

    std::string role = "role-uid";
    std::string webhook = "prestop.virt-scout.io";
    unsigned webhook_status = 200;
    unsigned refusal = 0;           ///< HTTP code
    bool answers_are_lost = false;  ///< of what was done
    cluster::HookForm accepted;
    int dry_runs = 0;
    int applied = 0;
    int removed = 0;
};

TEST_F(HookKeeperTest, ComesWithTheFirstAgentAndGoesWithTheMode) {
    lead();
    settle();
    EXPECT_EQ(condition(), "none");
    EXPECT_TRUE(run_until([this] { return told() == "NoAgent"; })) << told();

    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    EXPECT_TRUE(run_until([this] { return told() == "NodeHook"; })) << told();
    const auto plugin = objects.plugins.find({}, "virt-scout");
    EXPECT_EQ(plugin->owners, std::vector{kube::SharedText{"role-uid"}});
    EXPECT_EQ(plugin->hooks.front().failure_strategy, "Fail");

    put_config({{"mode", "observe"}});
    EXPECT_TRUE(run_until([this] { return condition() == "none"; }));
    EXPECT_TRUE(run_until([this] { return told() == "NotActing"; })) << told();
    EXPECT_EQ(removed, 1);
}

TEST_F(HookKeeperTest, TheSettingAndTheWebhookDecideWhetherItExists) {
    webhook_status = 403;
    put_config({{"mode", "act"}, {"plugin", "auto"}});
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return told() == "PreStopHook"; })) << told();
    settle();
    EXPECT_EQ(applied, 0) << "it is unknown whether the webhook exists";

    const auto becomes = [this](const char* setting, unsigned status, bool exists) {
        webhook_status = status;
        put_config({{"mode", "act"}, {"plugin", setting}});
        settle();
        return run_until([this, exists] {
            return (condition() != "none") == exists && rules(1).back().no_plugin() != exists &&
                   told() == (exists ? "NodeHook" : "PreStopHook");
        });
    };
    EXPECT_TRUE(becomes("always", 200, true));
    EXPECT_TRUE(becomes("auto", 403, true));
    EXPECT_TRUE(becomes("auto", 200, false));
    EXPECT_TRUE(becomes("auto", 403, false));
    EXPECT_TRUE(becomes("auto", 404, true));
    EXPECT_TRUE(becomes("never", 404, false));
    webhook = "vm.grace.virt-scout.io";
    EXPECT_TRUE(becomes("auto", 200, true));
    EXPECT_EQ(removed, 2);
}

TEST_F(HookKeeperTest, TheFormFollowsKubeVirtsUpgrades) {
    lead();
    connect(1, "n1", true);
    connect(2, "n2", true);
    ASSERT_TRUE(run_until([this] { return form() == &cluster::hook_forms.front(); }));
    pass(60s, {1, 2});
    ASSERT_TRUE(run_until([this] { return dry_runs == 1; }));
    settle();
    EXPECT_EQ(removed, 0);

    for (const auto index : {2U, 1U, 0U}) {
        accepted = cluster::hook_forms.at(index);
        pass(60s, {1, 2});
        ASSERT_TRUE(run_until([this] { return form() == nullptr; })) << index;
        settle();
        pass(5s, {1, 2});
        ASSERT_TRUE(run_until([this, index] { return form() == &cluster::hook_forms.at(index); }));
        settle();
    }
    EXPECT_EQ(applied, 4);
}

TEST_F(HookKeeperTest, AnOutageDoesNotRemoveThePlugin) {
    lead();
    connect(1, "n1", true);
    ASSERT_TRUE(run_until([this] { return form() != nullptr; }));
    refusal = 500;
    pass(60s, {1});
    let_it_look();
    for (const auto& request : api.calls()) {
        EXPECT_NE(request.method, "DELETE");
    }
}

TEST_F(HookKeeperTest, TheNewNameIsRegisteredOnlyWhileEveryAgentKnowsIt) {
    accepted = cluster::hook_forms.at(1);
    lead();
    connect(1, "n1", true);
    connect(2, "n2", false);
    ASSERT_TRUE(run_until([this] { return told() == "NotWritten"; })) << told();
    EXPECT_EQ(applied, 0);

    desk->close(2);
    connect(3, "n2", true);
    pass(30s, {1, 3});
    ASSERT_TRUE(run_until([this] { return told() == "NodeHook"; })) << told();

    desk->close(3);
    connect(4, "n2", false);
    pass(5s, {1, 4});
    EXPECT_TRUE(run_until([this] { return condition() == "none"; }));
}

TEST_F(HookKeeperTest, AnAgentThatCannotAnswerVirtHandlerCountsAsNone) {
    lead();
    open(1, "n1", false);
    settle();
    EXPECT_EQ(condition(), "none");
    EXPECT_TRUE(run_until([this] { return told() == "NoAgent"; })) << told();

    open(2, "n2");
    EXPECT_TRUE(run_until([this] { return condition() != "none"; }));
    EXPECT_THAT(condition(), HasSubstr(R"(!(vmi.status.nodeName in ["n1"]))"));
}

TEST_F(HookKeeperTest, ANodeWhoseAgentIsSilentIsLeftOutWithinThirtySeconds) {
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));

    pass(25s, {1});
    ASSERT_TRUE(run_until([this] { return condition() != running; }));
    EXPECT_THAT(condition(), HasSubstr(R"(!(vmi.status.nodeName in ["n2"]))"));
    EXPECT_EQ(applied, 2);

    pass(30s, {1, 2});
    settle();
    EXPECT_EQ(applied, 2) << "one that comes and goes changes nothing";
    pass(35s, {1, 2});
    EXPECT_TRUE(run_until([this] { return condition() == running; }));
}

/// And a second time if it is stopped by the hook still: its virt-handler was behind.
TEST_F(HookKeeperTest, WhatIsHeldOnANodeWithoutAgentIsLetGoOnce) {
    put_vmi("web", "n1");
    put_vmi("db", "n2",
            {{"conditions",
              {{{"type", "Synchronized"},
                {"status", "False"},
                {"message", "node hook OnVMStop from plugin virt-scout failed: dialing"}}}}});
    put_vmi("idle", "n1");
    lead();
    open(1, "n1");
    open(2, "n2");
    open(3, "n3");
    name(1, "held");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    desk->close(1);
    pass(25s, {3});
    ASSERT_TRUE(run_until([this] { return condition() != running; }));
    EXPECT_THAT(touched(), IsEmpty()) << "virt-handler would ask once more";

    pass(5s, {3});
    ASSERT_TRUE(run_until([this] { return touched().size() == 2; }));
    EXPECT_THAT(touched(), testing::UnorderedElementsAre(HasSubstr("web"), HasSubstr("db")));
    pass(5s, {3});
    let_it_look();
    EXPECT_THAT(touched(), SizeIs(2));
    pass(5s, {3});
    ASSERT_TRUE(run_until([this] { return touched().size() == 3; }));
    EXPECT_THAT(touched().back(), HasSubstr("db"));
    pass(60s, {3});
    let_it_look();
    EXPECT_THAT(touched(), SizeIs(3));
    EXPECT_EQ(hook->counters().released, 2U) << "VMs";
}

/// A server that is slow answers the first one when a second one would be due.
TEST_F(HookKeeperTest, WhatIsBeingLetGoIsNotLetGoBeside) {
    put_vmi("db", "n2",
            {{"conditions",
              {{{"type", "Synchronized"},
                {"status", "False"},
                {"message", "node hook PreVMStop from plugin virt-scout failed: dialing"}}}}});
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    desk->close(2);
    pass(25s, {1});
    ASSERT_TRUE(run_until([this] { return condition() != running; }));
    api.hold([](const kube::HttpRequest& request) {
        return request.body.find("virt-scout.io/released") != std::string::npos;
    });
    pass(5s, {1});
    ASSERT_TRUE(run_until([this] { return api.waiting() == 1; }));

    pass(15s, {1});
    let_it_look();
    EXPECT_THAT(touched(), SizeIs(1));
    api.release();
    ASSERT_TRUE(run_until([this] { return hook->counters().released == 1; }));
    let_it_look();
    EXPECT_THAT(touched(), SizeIs(1));
    pass(10s, {1});
    EXPECT_TRUE(run_until([this] { return touched().size() == 2; }));
}

/// Of a server that takes seconds for each of them, as under load.
TEST_F(HookKeeperTest, WhatIsLetGoWaitsForNoOtherNorDoTheNodes) {
    lead();
    const auto vmis = put_two_hundred();
    settle();
    open(1, "n1");
    open(2, "n2");
    open(3, "n3");
    name(1, "held", vmis);
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    desk->close(1);
    pass(25s, {2, 3});
    ASSERT_TRUE(run_until([this] { return condition() != running; }));
    api.hold([](const kube::HttpRequest& request) {
        return request.body.find("virt-scout.io/released") != std::string::npos;
    });
    pass(5s, {3});
    ASSERT_TRUE(run_until([this] { return api.waiting() == 16; }));
    EXPECT_THAT(touched(), SizeIs(16));

    desk->close(2);
    pass(20s, {3});
    ASSERT_TRUE(run_until([this] { return condition().find("n2") != std::string::npos; }))
        << "the next node is left out";
    api.release();
    pass(5s, {3});
    EXPECT_TRUE(run_until([this] { return hook->counters().released == 200; }));
    EXPECT_THAT(touched(), SizeIs(200));
}

/// Each second counts of a node whose agent is gone.
TEST_F(HookKeeperTest, WhatMayPassIsTriedAgainSoon) {
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    refusal = 503;
    pass(25s, {1});
    ASSERT_TRUE(run_until([this] { return hook->counters().failed == 1; }));
    refusal = 0;
    clock.advance(3s);
    EXPECT_TRUE(run_until([this] { return condition() != running; }));
}

/// The server did it, and nobody was told: who waits there is let go all the same.
TEST_F(HookKeeperTest, AWriteWhoseAnswerIsLostCountsOnceItIsSeen) {
    put_vmi("web", "n1");
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    pass(150s, {1, 2});  // all that was held before the last change has been tried again
    name(1, "held");
    settle();
    ASSERT_THAT(desk->held_on("n1"), SizeIs(1));
    desk->close(1);
    answers_are_lost = true;
    pass(25s, {2});
    ASSERT_TRUE(run_until([this] { return condition() != running; }));
    ASSERT_TRUE(run_until([this] { return hook->counters().failed == 1; }));
    settle();
    pass(5s, {2});
    ASSERT_TRUE(run_until([this] { return touched().size() == 1; }));
    EXPECT_THAT(touched().front(), HasSubstr("web"));
}

TEST_F(HookKeeperTest, ASuccessorBelievesWhatWasWrittenUntilItHasHeard) {
    api.put("plugins", json::parse(R"json({"metadata":{"name":"virt-scout","ownerReferences":[
        {"uid":"role-uid"}]},"spec":{"nodeHooks":[{
        "socket":"/var/run/kubevirt/plugins/virt-scout.sock","permittedHooks":["PreVMStop"],
        "condition":"vmi.status.phase == \"Running\" && !has(vmi.metadata.deletionTimestamp) && !(vmi.status.nodeName in [\"n2\"])",
        "failureStrategy":"Fail","timeout":"5s"}]
}
})json")
                           .as_object());
    start();
    open(1, "n1");
    pass(20s, {1});
    settle();
    EXPECT_EQ(applied, 0);
    EXPECT_EQ(removed, 0);
    EXPECT_EQ(hook->counters().left_out, 1U);
}

TEST_F(HookKeeperTest, BeyondTwoHundredNodesItIsTakenAway) {
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    for (int i = 0; i < 201; ++i) {
        put_node("bare" + std::to_string(i));
    }
    settle();
    pass(5s, {1, 2});
    EXPECT_TRUE(run_until([this] { return told() == "TooFewAgents"; })) << told();
    EXPECT_TRUE(run_until([this] { return condition() == "none"; }));
}

/// The server keeps it until somebody's finalizer is gone.
TEST_F(HookKeeperTest, OneThatIsBeingDeletedIsNotDeletedAgain) {
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    auto plugin = json::parse(R"({"metadata":{"name":"virt-scout","uid":"p",
        "deletionTimestamp":"2026-03-01T10:00:00Z","finalizers":["example.org/x"]},
        "spec":{"nodeHooks":[]}})");
    api.put("plugins", plugin.as_object());
    for (int i = 0; i < 201; ++i) {
        put_node("bare" + std::to_string(i));
    }
    settle();
    pass(20s, {1, 2});
    ASSERT_TRUE(run_until([this] { return told() == "TooFewAgents"; })) << told();
    EXPECT_EQ(removed, 0);
}

TEST_F(HookKeeperTest, WhatWasRemovedByHandComesBackWithItsOwnerOfNow) {
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    role = "another-role";
    api.remove("plugins", "virt-scout");
    settle();
    pass(5s, {1, 2});
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    EXPECT_EQ(objects.plugins.find({}, "virt-scout")->owners.front(), "another-role");
}

TEST_F(HookKeeperTest, ARefusalIsToldAndTriedAgainSlowly) {
    refusal = 422;
    lead();
    open(1, "n1");
    EXPECT_TRUE(run_until([this] { return told() == "NotWritten"; })) << told();
    const auto tried = hook->counters().failed;
    settle();
    EXPECT_EQ(hook->counters().failed, tried);
    refusal = 0;
    clock.advance(25s);
    settle();
    EXPECT_EQ(condition(), "none");
    pass(5s, {1});
    EXPECT_TRUE(run_until([this] { return condition() != "none"; }));
}

TEST_F(HookKeeperTest, WithoutNodeHooksTheStatusSaysSo) {
    api.leave_out("plugins");
    lead();
    open(1, "n1");
    EXPECT_TRUE(run_until([this] { return told() == "PreStopHook"; })) << told();
    EXPECT_EQ(applied, 0);
    EXPECT_THAT(api.calls().back().body, HasSubstr(R"("nodesWithoutAgent":["n2"])"));
}

TEST_F(HookKeeperTest, AgentsThatAreTooOldForThePreStopHookAreListed) {
    api.leave_out("plugins");
    lead();
    v1::Evacuations served;
    served.set_hook_served(true);
    desk->open(1, "n1", sink, false);
    ASSERT_TRUE(desk->take(1, served));
    EXPECT_TRUE(run_until([this] { return told() == "OldAgents"; })) << told();

    open(2, "n2");
    EXPECT_TRUE(run_until([this] { return told() == "PreStopHook"; })) << told();
    EXPECT_THAT(api.calls().back().body, HasSubstr(R"("oldAgents":1,"nodesWithOldAgent":["n1"])"));

    desk->close(1);
    open(3, "n1");
    EXPECT_TRUE(run_until(
        [this] { return api.calls().back().body.find("oldAgents") == std::string::npos; }));
}

/// KubeVirt is upgraded while we lead.
TEST_F(HookKeeperTest, NodeHooksThatComeLaterAreUsed) {
    api.leave_out("plugins");
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return told() == "PreStopHook"; })) << told();
    pass(60s, {1, 2});

    api.bring_back("plugins");

    EXPECT_TRUE(run_until([this] { return condition() == running; }));
    EXPECT_TRUE(run_until([this] { return told() == "NodeHook"; })) << told();
    EXPECT_EQ(applied, 1);
}

/// The object stays: whether the gate is listed is no more than what one object says.
TEST_F(HookKeeperTest, AGateThatIsTakenOffAndListedAgainIsTold) {
    const auto list_gates = [this](json::array gates) {
        put_kubevirt({{"developerConfiguration", {{"featureGates", std::move(gates)}}}});
    };
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return told() == "NodeHook"; })) << told();

    list_gates({"Snapshot"});
    EXPECT_TRUE(run_until([this] { return told() == "PreStopHook"; })) << told();
    EXPECT_EQ(condition(), running);
    list_gates({"Snapshot", "Plugins"});
    EXPECT_TRUE(run_until([this] { return told() == "NodeHook"; })) << told();
    EXPECT_EQ(applied, 1);
    EXPECT_EQ(removed, 0);
}

/// As of a replica that lags, or a proxy's own answer: after two of them the object is not there.
TEST_F(HookKeeperTest, OneAnswerThatThereAreNoHooksTakesNoneAway) {
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    api.leave_out("plugins");
    ASSERT_TRUE(run_until(
        [this] { return objects.plugins.reflector().state() == kube::ReflectorState::absent; }));
    settle();
    pass(5s, {1, 2});
    EXPECT_EQ(removed, 0);
    EXPECT_EQ(condition(), running);
}

TEST_F(HookKeeperTest, WhoDoesNotLeadWritesNothing) {
    lead();
    lose_leadership();
    open(1, "n1");
    settle();
    EXPECT_EQ(applied, 0);
}

TEST_F(HookKeeperTest, ANodeIsLeftOutAtOnceWhenAHeldStopReachesItsDeadlineWithoutAnAgent) {
    lead();
    open(1, "n1");
    open(2, "n2");
    ASSERT_TRUE(run_until([this] { return condition() == running; }));
    name(1, "held", {"web"}, "", {.cancel_in = 1s, .cancel_after_loss = 32s});
    desk->close(1);

    clock.advance(1s);
    ASSERT_TRUE(run_until([this] { return condition() != running; }));
    EXPECT_THAT(condition(), HasSubstr("n1"));
    clock.advance(2s);
    EXPECT_TRUE(run_until([this] { return !touched().empty(); }));
}

/// A new leader, a Plugin of the previous one, and a stop on n2 that the hook has refused.
class HookTakeoverTest : public HookKeeperTest {
protected:
    void take_over(json::object status, std::chrono::seconds refused_ago = 0s) {
        const cluster::HookOwner owner{.api_version = "v1", .kind = "K", .name = "n", .uid = role};
        api.put("plugins", json::parse(cluster::hook_plugin_body(owner, running)).as_object());
        const json::object refused{
            {"type", "Synchronized"},
            {"status", "False"},
            {"lastTransitionTime", rfc3339(clock.wall() - refused_ago)},
            {"message", "node hook PreVMStop from plugin virt-scout failed"}};
        status["nodeName"] = "n2";
        status["conditions"] = json::array{refused};
        api.put("virtualmachineinstances",
                {{"metadata", {{"name", "db"}, {"namespace", "shop"}, {"uid", "uid-db"}}},
                 {"spec", {{"terminationGracePeriodSeconds", 12}}},
                 {"status", std::move(status)}});
        start();
        settle();
        open(1, "n1");
    }
};

/// The guest is killed after 12 s + 15 s, and the last 10 s are its reserve.
TEST_F(HookTakeoverTest, AStopThatADeadAgentHeldIsReleasedByItsDeadline) {
    take_over({{"phase", "Running"}});
    clock.advance(12s);
    let_it_look();
    EXPECT_EQ(condition(), running) << "the agent may still connect";
    clock.advance(1s);
    ASSERT_TRUE(run_until([this] { return condition() != running; }));
    EXPECT_THAT(condition(), HasSubstr(R"(!(vmi.status.nodeName in ["n2"]))"));
    settle();
    clock.advance(2s);
    EXPECT_TRUE(run_until([this] { return touched().size() == 1; }));
}

TEST_F(HookTakeoverTest, ALiveAgentHasTimeToReconnectAlthoughAStopIsOverdue) {
    take_over({{"phase", "Running"}}, 20s);
    clock.advance(11s);
    let_it_look();
    EXPECT_EQ(condition(), running);
    clock.advance(1s);
    EXPECT_TRUE(run_until([this] { return condition() != running; }));
}

/// virt-handler does not stop a guest while it migrates, so an exclusion would gain nothing.
TEST_F(HookTakeoverTest, AVmThatIsMigratingExcludesNoNode) {
    const json::object state{{"migrationUid", "m"}, {"startTimestamp", rfc3339(clock.wall())}};
    take_over({{"phase", "Running"}, {"migrationState", state}});
    pass(20s, {1});
    let_it_look();
    EXPECT_EQ(condition(), running);
}

TEST_F(HookTakeoverTest, AnAgentThatHasConnectedKeepsItsNode) {
    take_over({{"phase", "Running"}});
    open(2, "n2");
    pass(20s, {1, 2});
    let_it_look();
    EXPECT_EQ(condition(), running);
}

TEST_F(HookTakeoverTest, TheConditionOfAnEndedVmiExcludesNoNode) {
    take_over({{"phase", "Failed"}});
    pass(20s, {1});
    let_it_look();
    EXPECT_EQ(condition(), running);
}

}  // namespace
}  // namespace scout::aggregator::hook_keeper_test
