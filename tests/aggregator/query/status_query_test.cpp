// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <string>

#include <boost/json/parse.hpp>
#include <gmock/gmock.h>

#include "aggregator/query/query_paths.h"
#include "aggregator/registry/registry.h"
#include "base/version.h"
#include "fleet/status.h"
#include "tests/aggregator/query/cluster_questions_fixture.h"

namespace scout::aggregator::status_query_test {
namespace {

using migration::PressureSignal;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using namespace std::chrono_literals;

/// No informer runs: the query must work without them.
class StatusQueryTest : public ClusterQuestionsFixture {
protected:
    StatusQueryTest() { questions.hear(registry); }

    void add_agent(const std::string& name, const std::string& agent_version) {
        ASSERT_TRUE(registry.introduce(
            {.node = name, .host_identity = name, .agent_version = agent_version}, clock.steady()));
    }
    std::string response() { return ask(parse_question(fleet::status_path, "").value()).value(); }
    fleet::AggregatorStatus status() { return fleet::parse_status(response()).value(); }
    /// Without the age, which depends on the clock.
    json::object first_agent() {
        auto agent = json::parse(response()).at("agents").at(0).as_object();
        EXPECT_EQ(agent.erase("ageSeconds"), 1U);
        return agent;
    }

    Registry registry{{}, clock};
};

TEST_F(StatusQueryTest, ReportsTheKubeletSettingsOfEachAgent) {
    add_agent("east", "0.6.0");
    migration::PressureReport report;
    report.lines = {{.signal = PressureSignal::memory_available},
                    {.signal = PressureSignal::memory_available, .soft_grace = 30s},
                    {.signal = PressureSignal::nodefs_available}};
    report.graces = migration::KubeletGraces{.soft = 120s,
                                             .shutdown = 45s,
                                             .handler_stops = true,
                                             .hard_alone = migration::hard_alone(report.lines)};
    ASSERT_TRUE(registry.report_pressure("east", report, clock.steady()));

    EXPECT_EQ(json::value(first_agent()), json::parse(R"({
        "node": "east", "version": "0.6.0", "fresh": true, "kubeletConfigRead": true,
        "kubelet": {"evictionMaxPodGraceSeconds": 120, "softThresholds": ["memory.available"],
                    "hardThresholds": ["memory.available", "nodefs.available"],
                    "hardOnlyThresholds": ["nodefs.available"], "shutdownGraceSeconds": 45,
                    "handlerStopsWithVms": true, "signals": [], "shutdownDelay": null},
        "kubeletError": null, "probeError": null, "guestsError": null, "listener": null})"));
    const auto parsed = status();
    EXPECT_EQ(parsed.version, version);
    EXPECT_TRUE(parsed.hears_agents);
    EXPECT_EQ(parsed.agents.at(0).kubelet.value_or(fleet::KubeletStatus{}).shutdown_grace_seconds,
              45);
}

TEST_F(StatusQueryTest, ReportsMeasuredSignalsAndLogindsLimit) {
    add_agent("east", "0.8.0");
    const migration::SignalRoom disk{.available = 40, .capacity = 100};
    constexpr auto nodefs = PressureSignal::nodefs_available;
    migration::PressureReport report;
    report.lines = {
        {.signal = nodefs, .room = disk, .at = 5, .minimum_reclaim = 10},
        {.signal = nodefs, .soft_grace = 30s, .room = disk, .at = 8, .minimum_reclaim = 10},
        {.signal = PressureSignal::imagefs_available}};
    report.without_threshold[PressureSignal::memory_available] = {.available = 3, .capacity = 4};
    report.graces.emplace();
    report.shutdown_delay = {.kubelet = 330s, .logind = 30s, .has_lock = true};
    ASSERT_TRUE(registry.report_pressure("east", report, clock.steady()));

    const auto kubelet = first_agent().at("kubelet");
    EXPECT_EQ(kubelet.at("signals"), json::parse(R"([
        {"signal": "memory.available", "available": 3, "capacity": 4, "hardThreshold": null,
         "minimumReclaim": null},
        {"signal": "nodefs.available", "available": 40, "capacity": 100, "hardThreshold": 5,
         "minimumReclaim": 10}])"));
    EXPECT_EQ(kubelet.at("shutdownDelay"),
              json::parse(R"({"kubeletSeconds": 330, "logindSeconds": 30, "hasLock": true})"));
}

TEST_F(StatusQueryTest, UnreportedValuesAreNull) {
    add_agent("east", "");

    EXPECT_EQ(json::value(first_agent()), json::parse(R"({
        "node": "east", "version": null, "fresh": true, "kubeletConfigRead": null, "kubelet": null,
        "kubeletError": null, "probeError": null, "guestsError": null, "listener": null})"));
}

TEST_F(StatusQueryTest, AssumedThresholdsAreNotReportedAsSettings) {
    add_agent("east", "0.6.0");
    migration::PressureReport report;
    report.lines.resize(1);
    report.trouble = "permission denied";
    ASSERT_TRUE(registry.report_pressure("east", report, clock.steady()));
    ASSERT_TRUE(
        registry.report_host("east", {.probe_error = "no QEMU", .guests_error = "no libvirt"}));

    const auto agent = status().agents.at(0);
    EXPECT_EQ(agent.kubelet_config_read, false);
    EXPECT_FALSE(agent.kubelet);
    EXPECT_EQ(agent.kubelet_error, "permission denied");
    EXPECT_EQ(agent.probe_error, "no QEMU");
    EXPECT_EQ(agent.guests_error, "no libvirt");
}

TEST_F(StatusQueryTest, ASilentAgentIsNotFreshAndADocumentIsNoAgent) {
    add_agent("east", "0.6.0");
    ASSERT_TRUE(registry.add_document({.name = "file", .path = "/file"}, clock.steady()));
    registry.tick(clock.steady() + 1min);

    const auto agents = status().agents;
    ASSERT_THAT(agents, SizeIs(1));
    EXPECT_FALSE(agents[0].fresh);
}

TEST_F(StatusQueryTest, AStandbyReplicaReportsOnlyItsVersion) {
    add_agent("east", "0.6.0");
    leads = false;

    const auto parsed = status();
    EXPECT_EQ(parsed.version, version);
    EXPECT_FALSE(parsed.hears_agents);
    EXPECT_THAT(parsed.agents, IsEmpty());
}

TEST_F(StatusQueryTest, TakesNoParameters) {
    const auto refused = ask(parse_question(fleet::status_path, "node=east").value());

    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Errc::invalid);
    EXPECT_THAT(refused.error().message, HasSubstr("takes no parameters"));
}

TEST(ParseStatusTest, ReadsALargeCluster) {
    fleet::AggregatorStatus large{.version = "1"};
    large.agents.resize(5000);

    EXPECT_EQ(fleet::parse_status(fleet::to_json(large)).value().agents.size(), 5000U);
}

TEST(ParseStatusTest, IgnoresNewKeysAndRejectsOtherDocuments) {
    EXPECT_TRUE(fleet::parse_status(R"({"version": "9", "later": 1})"));
    for (const auto* text : {"", "[]", "{}", R"({"version": "9", "agents": 1})"}) {
        EXPECT_FALSE(fleet::parse_status(text)) << text;
    }
}

}  // namespace
}  // namespace scout::aggregator::status_query_test
