// SPDX-License-Identifier: Apache-2.0
// What users of a cluster are told of its objects, up to what scoutctl makes of it.
#include "aggregator/query/cluster_questions.h"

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
#include "aggregator/runtime/cluster_objects.h"
#include "base/async/task_scope.h"
#include "cli/backend/api_client.h"
#include "cluster/evacuation/hook_plugin.h"
#include "kube/client/client.h"
#include "kube/lease/leader_elector.h"
#include "kube/lease/lease_client.h"
#include "tests/aggregator/query/cluster_questions_fixture.h"

namespace scout::aggregator::cluster_questions_test {
namespace {

using fleet::SubjectKind;
using migration::Verdict;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;
using namespace std::chrono_literals;

class ClusterQuestionsTest : public ClusterQuestionsFixture {};

TEST_F(ClusterQuestionsTest, SaysNothingBeforeItHasReadWhatTheAnswerRestsOn) {
    const auto answer = ask({.query = query_named("nodes"), .may_see_nodes = true});

    ASSERT_FALSE(answer);
    EXPECT_EQ(answer.error().code, Errc::unavailable);
    EXPECT_THAT(answer.error().message, HasSubstr("not been read yet"));
}

TEST_F(ClusterQuestionsTest, SaysNothingByWhatMayNotBeReadAnyMore) {
    shop.take_away("virtualmachineinstances");
    objects.follow_vms();
    objects.start(scope);
    turn_until([this] { return objects.vmis.reflector().grows_stale() && settings.synced(); });
    ASSERT_TRUE(objects.vmis.synced());

    const auto answer = ask({.query = query_named("nodes"), .may_see_nodes = true});

    ASSERT_FALSE(answer) << *answer;
    EXPECT_EQ(answer.error().code, Errc::unavailable);
    EXPECT_THAT(answer.error().message, HasSubstr("virtualmachineinstances"));
}

TEST_F(ClusterQuestionsTest, TellsTheNodesWithTheirLevelsAndGuests) {
    read_all();
    const auto text = ask({.query = query_named("nodes"), .may_see_nodes = true});
    ASSERT_TRUE(text) << text.error().message;

    FakeServer api(saying(*text));
    const auto answer = reader_of(api, clock)->nodes();

    ASSERT_TRUE(answer) << answer.error().message;
    ASSERT_THAT(answer->nodes, SizeIs(3));
    const auto& east = answer->nodes[0];
    EXPECT_EQ(east.name, "east");
    EXPECT_EQ(east.level, 50U);
    EXPECT_EQ(east.destinations, 1U);
    EXPECT_EQ(east.guests, 1U) << "one that has ended is not there";
    EXPECT_EQ(east.freshness, "");
    EXPECT_EQ(east.schedulable, true);
    EXPECT_EQ(answer->nodes[2].level, 0U);
    EXPECT_EQ(api.requests().at(0).target, "/apis/query.virt-scout.io/v1alpha1/nodes");
}

TEST_F(ClusterQuestionsTest, TellsWhereAVmiCanGo) {
    read_all();
    const auto text = ask({.query = query_named("vmi_where"),
                           .space = "shop",
                           .name = "web",
                           .options = {},
                           .may_see_nodes = true});
    ASSERT_TRUE(text) << text.error().message;

    FakeServer api(saying(*text));
    fleet::FleetSubject web{.subject = {.kind = SubjectKind::guest, .name = "shop/web", .node = {}},
                            .text = "shop/web",
                            .described = {}};
    const auto answer = reader_of(api, clock)->where(web, {});

    ASSERT_TRUE(answer) << answer.error().message;
    EXPECT_EQ(answer->subject, "shop/web");
    EXPECT_EQ(answer->source, "east");
    ASSERT_THAT(answer->nodes, SizeIs(2));
    EXPECT_EQ(answer->nodes[0].node, "north");
    EXPECT_EQ(answer->nodes[0].comparison.gate, Verdict::can);
    EXPECT_EQ(answer->nodes[1].node, "west");
    EXPECT_EQ(answer->nodes[1].comparison.verdict, Verdict::cannot);
    EXPECT_EQ(api.requests().at(0).target,
              "/apis/query.virt-scout.io/v1alpha1/namespaces/shop/virtualmachineinstances/web/"
              "where?grouped=true");
}

TEST_F(ClusterQuestionsTest, TheRefusalOfAnotherVmCountsWithoutItsName) {
    shop.store("virtualmachineinstancemigrations", {json::serialize(json::parse(R"({
        "metadata":{"name":"secret","namespace":"bank","uid":"m","resourceVersion":"5"},
        "spec":{"vmiName":"vault"},
        "status":{"phase":"Failed","migrationState":{
            "migrationUid":"m","sourceNode":"east","targetNode":"north","failed":true,
            "failureReason":"guest CPU doesn't match specification: missing features: hle"}}})"))});
    read_all();
    for (const bool may_see_nodes : {true, false}) {
        const auto text = ask({.query = query_named("vmi_where"),
                               .space = "shop",
                               .name = "web",
                               .options = {},
                               .may_see_nodes = may_see_nodes});
        ASSERT_TRUE(text) << text.error().message;
        EXPECT_THAT(*text, testing::HasSubstr("the target lacks the CPU feature hle"));
        EXPECT_THAT(*text, testing::Not(testing::ContainsRegex("secret|vault")));
    }
}

TEST_F(ClusterQuestionsTest, TellsEqualAnswersOnceToWhoAsksForGroups) {
    shop.store("nodes", {node("east", "x"), node("a", "x"), node("b", "y"), node("c", "x")});
    read_all();
    const auto text = ask({.query = query_named("vmi_where"),
                           .space = "shop",
                           .name = "web",
                           .options = {{"grouped", "true"}},
                           .may_see_nodes = true});
    ASSERT_TRUE(text) << text.error().message;
    EXPECT_THAT(json::parse(*text).at("nodes").as_array(), SizeIs(2));

    FakeServer api(saying(*text));
    const auto answer = reader_of(api, clock)->where({.subject = {.name = "shop/web"}}, {});

    ASSERT_TRUE(answer) << answer.error().message;
    ASSERT_THAT(answer->nodes, SizeIs(3));
    EXPECT_EQ(answer->nodes[1].comparison.gate, Verdict::cannot);
    EXPECT_EQ(answer->nodes[2].node, "c");
    EXPECT_EQ(answer->nodes[2].comparison.gate, Verdict::can);
}

/// Node north has a taint. What is kept of every VM says nothing of tolerations.
class GuestWishesTest : public ClusterQuestionsFixture {
protected:
    GuestWishesTest() {
        shop.store(
            "nodes",
            {node("east", "x"),
             object_text(
                 {{"name", "north"}, {"labels", node_labels("amd64", "x")}},
                 {{"spec",
                   {{"taints",
                     {{{"key", "dedicated"}, {"value", "gpu"}, {"effect", "NoSchedule"}}}}}}})});
        const auto launcher = json::serialize(json::parse(launcher_text));  // one line
        shop.store("pods", {launcher});
        shop.serve("/api/v1/namespaces/shop/pods/virt-launcher-web", launcher);
    }
    /// With these members of its specification.
    void serve_vmi(json::object spec, const std::string& uid = "uid-of-web") {
        auto object = json::parse(vmi("web", "east", "Running")).as_object();
        for (auto& [key, value] : spec) {
            object["spec"].as_object()[key] = value;
        }
        object["metadata"].as_object()["uid"] = uid;
        shop.serve("/namespaces/shop/virtualmachineinstances/web", json::serialize(object));
    }
    json::value where(bool may_see_nodes = true) {
        read_all();
        const auto text = ask({.query = query_named("vmi_where"),
                               .space = "shop",
                               .name = "web",
                               .options = {},
                               .may_see_nodes = may_see_nodes});
        EXPECT_TRUE(text) << text.error().message;
        return text ? json::parse(*text) : json::value{};
    }
    static std::string verdict(const json::value& answer) {
        return std::string(answer.at("nodes").at(0).at("comparison").at("gate").as_string());
    }

    static constexpr const char* launcher_text =
        R"({"metadata":{"name":"virt-launcher-web","namespace":"shop","uid":"pod of web",
        "resourceVersion":"5","labels":{"kubevirt.io":"virt-launcher",
        "kubevirt.io/created-by":"uid-of-web"},"annotations":{"kubevirt.io/domain":"web"}},
        "spec":{"nodeName":"east","containers":[{"name":"compute",
        "resources":{"requests":{"memory":"1Gi"}}}]},"status":{"phase":"Running"}})";
};

TEST_F(GuestWishesTest, ATaintThatTheVmDoesNotTolerateKeepsItAway) {
    serve_vmi({});
    const auto answer = where();
    EXPECT_EQ(verdict(answer), "CANNOT");
    EXPECT_THAT(json::serialize(answer),
                AllOf(HasSubstr("dedicated=gpu:NoSchedule"), HasSubstr("no other pods are known")));
}

TEST_F(GuestWishesTest, AVmThatToleratesItMayGoThere) {
    serve_vmi({{"tolerations", {{{"key", "dedicated"}, {"operator", "Exists"}}}}});
    const auto answer = where();
    EXPECT_EQ(verdict(answer), "CAN") << answer;
}

TEST_F(GuestWishesTest, ItsOwnAffinityIsObeyed) {
    const json::object elsewhere{{"key", "zone"}, {"operator", "In"}, {"values", {"b"}}};
    serve_vmi({{"tolerations", {{{"operator", "Exists"}}}},
               {"affinity",
                {{"nodeAffinity",
                  {{"requiredDuringSchedulingIgnoredDuringExecution",
                    {{"nodeSelectorTerms", {{{"matchExpressions", {elsewhere}}}}}}}}}}}});
    EXPECT_EQ(verdict(where()), "CANNOT");
}

TEST_F(GuestWishesTest, WhatCannotBeReadIsNotJudgedAndThatIsSaid) {
    const auto answer = where();
    EXPECT_EQ(verdict(answer), "CAN");
    EXPECT_THAT(json::serialize(answer.at("notes")), HasSubstr("taints (except cordons)"));
}

TEST_F(GuestWishesTest, AVmOfTheNameThatWasMadeAnewIsAnotherOne) {
    serve_vmi({}, "another");
    EXPECT_THAT(json::serialize(where().at("notes")), HasSubstr("taints (except cordons)"));
}

/// Affinity may go by names of nodes, which are numbers there.
TEST_F(GuestWishesTest, ToWhoMayNotListNodesItIsNotJudged) {
    serve_vmi({});
    const auto answer = where(false);
    EXPECT_EQ(verdict(answer), "CAN");
    EXPECT_THAT(json::serialize(answer), Not(HasSubstr("dedicated")));
}

TEST_F(ClusterQuestionsTest, NamesNoNodeToWhoMayNotListThem) {
    read_all();
    const auto text =
        ask({.query = query_named("vmi_where"), .space = "shop", .name = "web", .options = {}});
    ASSERT_TRUE(text) << text.error().message;

    for (const auto* name : {"east", "north", "west"}) {
        EXPECT_THAT(*text, Not(HasSubstr(name)));
    }
    const auto answer = json::parse(*text);
    EXPECT_THAT(answer.at("nodes").as_array(), SizeIs(2));
    EXPECT_THAT(*text, HasSubstr("you may not list nodes"));

    const auto aimed = ask({.query = query_named("vmi_where"),
                            .space = "shop",
                            .name = "web",
                            .options = {{"target", "north"}}});
    ASSERT_FALSE(aimed);
    EXPECT_EQ(aimed.error().code, Errc::refused);
}

TEST_F(ClusterQuestionsTest, TellsTheMatrixWithWhatIsRefused) {
    read_all();
    const auto text = ask({.query = query_named("matrix"), .may_see_nodes = true});
    ASSERT_TRUE(text) << text.error().message;

    FakeServer api(saying(*text));
    const auto answer = reader_of(api, clock)->matrix();

    ASSERT_TRUE(answer) << answer.error().message;
    const auto* told = std::get_if<fleet::LevelsAnswer>(&*answer);
    ASSERT_NE(told, nullptr);
    ASSERT_THAT(told->levels.nodes, SizeIs(3));
    EXPECT_EQ(told->levels.nodes[0].name, "east");
    EXPECT_THAT(told->levels.out(0), ElementsAre("north"));
    EXPECT_THAT(told->levels.refused(0), Not(IsEmpty()));
    for (const auto& refusal : told->levels.refused(0)) {
        EXPECT_EQ(told->levels.nodes[refusal.to].name, "west");
        EXPECT_THAT(*refusal.reasons, Not(IsEmpty()));
    }
}

TEST_F(ClusterQuestionsTest, TellsVmisOfANamespaceOrANode) {
    read_all();
    const auto of_shop =
        ask({.query = query_named("vmis"), .space = "shop", .may_see_nodes = true});
    ASSERT_TRUE(of_shop) << of_shop.error().message;
    FakeServer api(saying(*of_shop));
    const auto guests = reader_of(api, clock)->guests({});
    ASSERT_TRUE(guests) << guests.error().message;
    ASSERT_THAT(guests->guests, SizeIs(2));
    EXPECT_EQ(guests->guests[1].name, "shop/web");
    EXPECT_EQ(guests->guests[1].node, "east");
    EXPECT_EQ(guests->guests[1].found_by, "");

    const auto of_north =
        ask({.query = query_named("vmis"), .options = {{"node", "north"}}, .may_see_nodes = true});
    ASSERT_TRUE(of_north) << of_north.error().message;
    EXPECT_THAT(json::parse(*of_north).at("guests").as_array(), IsEmpty());
}

TEST_F(ClusterQuestionsTest, NamesTheVmisOfANodeToWhoMayListThem) {
    read_all();
    const auto guests_told = [this](bool may_see_vmis) {
        const auto text = ask({.query = query_named("node"),
                               .name = "east",
                               .may_see_nodes = true,
                               .may_see_vmis = may_see_vmis});
        return text ? json::parse(*text) : json::value{text.error().message};
    };

    const auto told = guests_told(true);
    EXPECT_THAT(told.at("guests").as_array(), SizeIs(1));
    FakeServer api(saying(json::serialize(told)));
    const auto east = reader_of(api, clock)->node("east");
    ASSERT_TRUE(east) << east.error().message;
    EXPECT_THAT(east->guests, SizeIs(1));
    const auto hidden = guests_told(false);
    EXPECT_THAT(hidden.at("guests").as_array(), IsEmpty());
    EXPECT_THAT(json::serialize(hidden.at("summary").at("notices")), HasSubstr("VMIs are omitted"));
}

TEST_F(ClusterQuestionsTest, TellsWhatIsWrongWithAQuestion) {
    read_all();
    const auto unknown =
        ask({.query = query_named("node"), .name = "easst", .may_see_nodes = true});
    EXPECT_EQ(unknown.error().code, Errc::not_found);
    EXPECT_THAT(unknown.error().message, HasSubstr("east"));

    const auto odd = ask(
        {.query = query_named("baseline"), .options = {{"nodes", "east"}}, .may_see_nodes = true});
    EXPECT_EQ(odd.error().code, Errc::invalid);
    EXPECT_THAT(odd.error().message, HasSubstr("expected node"));

    const auto twice = ask({.query = query_named("vmis"),
                            .options = {{"node", "east"}, {"node", "west"}},
                            .may_see_nodes = true});
    EXPECT_EQ(twice.error().code, Errc::invalid);

    const auto nobody = ask({.query = query_named("vmi_where"),
                             .space = "shop",
                             .name = "wbe",
                             .options = {},
                             .may_see_nodes = true});
    EXPECT_EQ(nobody.error().code, Errc::not_found);
    EXPECT_THAT(nobody.error().message, HasSubstr("VMI shop/wbe not found"))
        << "and no word of rights, which the user has";
}

TEST_F(ClusterQuestionsTest, PreflightQueriesReachTheirHandlersOnlyWhenInstalled) {
    const Question check{.query = query_named("preflight"), .options = {{"timeout", "9s"}}};
    EXPECT_EQ(ask(check).error().code, Errc::not_found);

    questions.use_preflight(
        {.check = [](Question) -> Task<Result<std::string>> { co_return std::string{"check"}; },
         .probe = [](Question) -> Task<Result<std::string>> { co_return std::string{"probe"}; }});
    EXPECT_EQ(ask(check).value(), "check");
    EXPECT_EQ(ask({.query = query_named("probe"), .options = {{"to", "a"}, {"to", "b"}}}).value(),
              "probe");
    EXPECT_EQ(ask({.query = query_named("probe"), .options = {{"from", "a"}}}).error().code,
              Errc::invalid);
}

TEST_F(ClusterQuestionsTest, ScoutctlSaysWhatIsMissing) {
    FakeServer empty([](Peer& peer, const SeenRequest& /*request*/) {
        peer.say(scout::test::answer(404, "404 page not found\n"));
        return true;
    });
    const auto nothing = reader_of(empty, clock)->nodes();
    ASSERT_FALSE(nothing);
    EXPECT_THAT(nothing.error().message, HasSubstr("query API is not installed"));

    FakeServer strict([](Peer& peer, const SeenRequest& /*request*/) {
        peer.say(scout::test::answer(403, scout::test::status_json(403, "Forbidden")));
        return true;
    });
    const auto refused = reader_of(strict, clock)->nodes();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Errc::refused);

    fleet::FleetSubject bare{.subject = {.kind = SubjectKind::guest, .name = "web", .node = {}},
                             .text = "web",
                             .described = {}};
    const auto where = reader_of(strict, clock)->where(bare, {});
    ASSERT_FALSE(where);
    EXPECT_THAT(where.error().message,
                HasSubstr("/namespaces/default/virtualmachineinstances/web/"));
}

}  // namespace
}  // namespace scout::aggregator::cluster_questions_test
