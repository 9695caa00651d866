// SPDX-License-Identifier: Apache-2.0
// A new leader cancels the migration of an evacuation whose agent never reconnects.
#include "aggregator/evacuation/inherited_deadlines.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

#include "tests/aggregator/mover_fixture.h"

namespace scout::aggregator::inherited_deadlines_test {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

class InheritedDeadlinesTest : public MoverFixture {
protected:
    void put_web() {
        json::object state{{"migrationUid", "m1"}, {"completed", has_ended}};
        if (has_started) {
            state["startTimestamp"] = rfc3339(clock.wall());
        }
        put_vmi("web", "n1",
                {{"activePods", json::object{{"pod of web", "n1"}}}, {"migrationState", state}});
    }

    /// The VM is migrating when this replica takes over.
    void take_over(std::string_view pod = "virt-launcher-web-a") {
        note = "the VM is being migrated" + deadline_note(pod, times);
        put_web();
        put_move("m1", "web", "Running");
        api.answer = [this](const kube::HttpRequest& request) { return respond(request.target); };
        start();
        pass(0s);
    }

    /// Lets the coordinator poll, which a change of the settings triggers.
    void pass(std::chrono::seconds time) {
        clock.advance(time);
        for (int i = 0; i < 3; ++i) {
            put_config({{"mode", "act"}, {"patienceSeconds", 60 + (++polls % 2)}});
            settle();
        }
    }

    [[nodiscard]] auto count_calls(std::string_view part) const {
        return std::ranges::count_if(
            calls(), [part](const auto& call) { return call.find(part) != std::string::npos; });
    }
    [[nodiscard]] bool is_cancelled() const { return count_calls("DELETE ") > 0; }

    [[nodiscard]] json::object event() const {
        return {{"metadata", {{"name", "e1"}, {"namespace", "shop"}, {"uid", "e1"}}},
                {"regarding",
                 {{"kind", "VirtualMachineInstance"},
                  {"namespace", "shop"},
                  {"name", "web"},
                  {"uid", "vmi web"}}},
                {"reason", "EvacuationBegan"},
                {"reportingController", "virt-scout.io/aggregator"},
                {"eventTime", "2024-12-18T00:00:00.000000Z"},
                {"note", note}};
    }

    [[nodiscard]] kube::HttpResponse respond(std::string_view target) const {
        const json::object move{
            {"metadata", {{"name", "m1"}, {"namespace", "shop"}, {"uid", "m1"}}},
            {"spec", json::object{{"vmiName", "web"}}},
            {"status", json::object{{"phase", "Running"}}}};
        json::object body{
            {"metadata", {{"name", "web"}, {"namespace", "shop"}, {"uid", "vmi web"}}},
            {"status", {{"phase", "Running"}, {"nodeName", "n1"}}}};
        kube::HttpResponse response;
        response.head.status = 200;
        const bool lists_events = target.find("/events") != std::string_view::npos;
        if (lists_events || target.find("instancemigrations") != std::string_view::npos) {
            body = {{"metadata", json::object{{"resourceVersion", "1"}}}};
            body["items"].emplace_array().push_back(lists_events ? event() : move);
            response.head.status = lists_events ? events_status : 200;
        }
        response.body = json::serialize(body);
        return response;
    }

    CancelTimes times{.with_agent = clock.wall() + 45s, .without_agent = clock.wall() + 30s};
    bool has_started = true;
    bool has_ended = false;
    std::string note;
    unsigned events_status = 200;
    int polls = 0;
};

TEST_F(InheritedDeadlinesTest, TheEventRecordsBothDeadlines) {
    start();
    open(1, "n1");
    name(1, "moving", {"web"}, "", {.cancel_in = 46s, .cancel_after_loss = 32s});
    ASSERT_TRUE(run_until([this] { return !recorded.records.empty(); }));
    EXPECT_THAT(
        recorded.records.back().note.note,
        testing::EndsWith("; its deadline is " +
                          rfc3339(std::chrono::ceil<std::chrono::seconds>(clock.wall() + 46s)) +
                          "; if the agent is lost, the migration from pod "
                          "virt-launcher-web-a is cancelled at " +
                          rfc3339(clock.wall() + 32s)));
}

TEST_F(InheritedDeadlinesTest, CancelsAtTheDeadlineAndNotBefore) {
    take_over();
    pass(12s);
    ASSERT_TRUE(run_until([this] { return count_calls("/events") == 1; }));
    pass(17s);
    EXPECT_FALSE(is_cancelled());
    pass(1s);
    EXPECT_TRUE(run_until([this] { return is_cancelled(); }));
    EXPECT_EQ(count_calls("/events"), 1);
}

TEST_F(InheritedDeadlinesTest, WaitsForAnAgentOnlyUntilTheFinalDeadline) {
    times = {.with_agent = clock.wall() + 5s, .without_agent = clock.wall() - 10s};
    take_over();
    ASSERT_TRUE(run_until([this] { return count_calls("/events") == 1; }));
    pass(4s);
    EXPECT_FALSE(is_cancelled());
    pass(2s);
    EXPECT_TRUE(run_until([this] { return is_cancelled(); }));
}

TEST_F(InheritedDeadlinesTest, WaitsForAnAgentIfTheStartIsNotReported) {
    times = {.with_agent = clock.wall() - 1s, .without_agent = clock.wall() - 10s};
    has_started = false;
    take_over();
    ASSERT_TRUE(run_until([this] { return count_calls("/events") == 1; }));
    pass(11s);
    EXPECT_THAT(calls(), testing::SizeIs(1));
    pass(1s);
    EXPECT_TRUE(run_until([this] { return is_cancelled(); }));
}

TEST_F(InheritedDeadlinesTest, WaitsForAnAgentThatHasAbortedTheMigration) {
    times = {.with_agent = clock.wall() + 5s, .without_agent = clock.wall()};
    take_over();
    ASSERT_TRUE(run_until([this] { return count_calls("/events") == 1; }));
    has_ended = true;
    put_web();
    settle();
    pass(11s);
    EXPECT_THAT(calls(), testing::SizeIs(1));
}

TEST_F(InheritedDeadlinesTest, ReadsTheEventOfAWaitingMigrationOnlyIfNoAgentConnects) {
    has_ended = true;  // the VMI's previous migration
    take_over();
    pass(11s);
    EXPECT_THAT(calls(), testing::IsEmpty());
    pass(1s);
    EXPECT_TRUE(run_until([this] { return count_calls("/events") == 1; }));
}

TEST_F(InheritedDeadlinesTest, ReadsTheEventOfAnOlderLeader) {
    times = {.with_agent = std::nullopt, .without_agent = clock.wall()};
    take_over();
    pass(11s);
    EXPECT_FALSE(is_cancelled());
    pass(1s);
    EXPECT_TRUE(run_until([this] { return is_cancelled(); }));
}

TEST_F(InheritedDeadlinesTest, RetriesAFailedRead) {
    events_status = 403;
    take_over();
    pass(12s);
    ASSERT_TRUE(run_until([this] { return count_calls("/events") > 0; }));
    settle();
    events_status = 200;
    pass(20s);
    EXPECT_TRUE(run_until([this] { return is_cancelled(); }));
}

TEST_F(InheritedDeadlinesTest, LeavesTheDeadlineToAnAgentThatReconnects) {
    take_over();
    pass(11s);
    open(1, "n1");
    name(1, "moving");
    pass(30s);
    EXPECT_THAT(calls(), testing::Each(testing::HasSubstr("/events")));
}

TEST_F(InheritedDeadlinesTest, TakesOverFromAnAgentThatIsSilentAtItsDeadline) {
    take_over();
    std::string overdue;
    desk->on_overdue([&overdue](const std::string& node) { overdue = node; });
    open(1, "n1");
    name(1, "moving", {"web"}, "", {.cancel_in = 5s});
    pass(3s);
    pass(1s);
    EXPECT_FALSE(is_cancelled());
    EXPECT_EQ(overdue, "");
    pass(1s);
    EXPECT_TRUE(run_until([this] { return is_cancelled(); }));
    EXPECT_EQ(overdue, "n1");
    desk->on_overdue({});
}

TEST_F(InheritedDeadlinesTest, CancelsForASilentAgentBeforeItExcludesTheNode) {
    take_over();
    std::string overdue;
    desk->on_overdue([&overdue](const std::string& node) { overdue = node; });
    open(1, "n1");
    name(1, "moving", {"web"}, "", {.cancel_in = 1s});
    pass(1s);
    EXPECT_FALSE(is_cancelled());
    pass(1s);
    EXPECT_TRUE(run_until([this] { return is_cancelled(); }));
    EXPECT_EQ(overdue, "");
    pass(1s);
    EXPECT_EQ(overdue, "n1");
    desk->on_overdue({});
}

TEST_F(InheritedDeadlinesTest, IgnoresTheEventOfAnEarlierLauncherPod) {
    take_over("virt-launcher-web-earlier");
    pass(12s);
    ASSERT_TRUE(run_until([this] { return count_calls("/events") == 1; }));
    pass(30s);
    EXPECT_FALSE(is_cancelled());
}

}  // namespace
}  // namespace scout::aggregator::inherited_deadlines_test
