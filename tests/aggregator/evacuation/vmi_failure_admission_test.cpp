// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/vmi_failure_admission.h"

#include <chrono>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <gmock/gmock.h>

#include "daemon/server/http_server.h"
#include "tests/aggregator/admission_reviews.h"
#include "tests/aggregator/mover_fixture.h"
#include "tests/support/run_to_end.h"

namespace scout::aggregator::vmi_failure_admission_test {
namespace {

namespace json = boost::json;
using std::chrono::seconds;
using testing::SizeIs;

/// The VMI shop/web was handed off for a migration from n1 to n2, and virt-handler now fails it.
class VmiFailureAdmissionTest : public MoverFixture {
protected:
    VmiFailureAdmissionTest() { put_pod("virt-launcher-web-b", "web", "n2", "move m"); }

    static json::object& state_of(json::value& vmi) {
        return vmi.at_pointer("/status/migrationState").as_object();
    }
    [[nodiscard]] json::value failed() const {
        auto vmi = running;
        vmi.at_pointer("/status/phase") = "Failed";
        return vmi;
    }
    /// virt-controller's write, when the only pod that remains is on that node.
    [[nodiscard]] json::value failed_with_pod_on(const char* node) const {
        auto vmi = failed();
        auto& status = vmi.at("status").as_object();
        status["activePods"].emplace_object()["p"] = node;
        status["conditions"].emplace_array().emplace_back(
            json::object{{"type", "Ready"}, {"status", "False"}, {"reason", "PodNotExists"}});
        return vmi;
    }
    json::object ask(const json::value& after, const char* operation = "UPDATE") {
        daemon::HttpRequest request;
        request.body = test::review({.group = "kubevirt.io",
                                     .kind = "VirtualMachineInstance",
                                     .object = after.as_object(),
                                     .operation = operation,
                                     .old_object = running});
        return test::response_of(
            scout::test::run_until_done(loop, admission.serve(std::move(request))));
    }
    bool is_delayed(const json::value& after) {
        api.put("virtualmachineinstances", running.as_object());
        if (!scope) {
            start();
        }
        settle();
        return !ask(after).at("allowed").as_bool();
    }

    json::value running{
        {"metadata",
         {{"name", "web"}, {"namespace", "shop"}, {"uid", "u1"}, {"resourceVersion", "5"}}},
        {"status",
         {{"phase", "Running"},
          {"nodeName", "n1"},
          {"migrationState",
           {{"migrationUid", "move m"},
            {"sourceNode", "n1"},
            {"targetNode", "n2"},
            {"targetPod", "virt-launcher-web-b"}}}}}};
    VmiFailureAdmission admission{objects, settings, clock};
};

TEST_F(VmiFailureAdmissionTest, DelaysEachMigrationOnce) {
    EXPECT_TRUE(is_delayed(failed()));
    clock.advance(seconds{55});
    EXPECT_FALSE(ask(failed()).at("allowed").as_bool());
    clock.advance(seconds{5});
    EXPECT_TRUE(ask(failed()).at("allowed").as_bool());
    clock.advance(seconds{1000});
    EXPECT_TRUE(ask(failed()).at("allowed").as_bool());

    state_of(running)["migrationUid"] = "move n";
    EXPECT_FALSE(ask(failed()).at("allowed").as_bool());
    EXPECT_EQ(admission.counters().denied, 3U);
}

TEST_F(VmiFailureAdmissionTest, DelaysTheFailureForAMissingSourcePod) {
    state_of(running)["startTimestamp"] = "2026-01-01T00:00:00Z";
    EXPECT_FALSE(is_delayed(failed_with_pod_on("n3")));
    EXPECT_TRUE(is_delayed(failed_with_pod_on("n2")));
    clock.advance(vmi_failure_delay);
    EXPECT_TRUE(ask(failed_with_pod_on("n2")).at("allowed").as_bool());
}

TEST_F(VmiFailureAdmissionTest, RefusesOnlyAnOutdatedFailureAfterTheMigration) {
    state_of(running)["completed"] = true;
    running.at_pointer("/status/nodeName") = "n2";
    EXPECT_TRUE(is_delayed(failed_with_pod_on("n2")));
    EXPECT_FALSE(is_delayed(failed_with_pod_on("n1")));
}

TEST_F(VmiFailureAdmissionTest, AllowsEveryOtherUpdate) {
    EXPECT_FALSE(is_delayed(running));
    auto with_migration = failed();
    state_of(with_migration)["failed"] = true;
    EXPECT_FALSE(is_delayed(with_migration));

    const auto handed_off = running;
    for (const auto& [key, value] :
         {std::pair<const char*, json::value>{"startTimestamp", "2026-01-01T00:00:00Z"},
          {"completed", true},
          {"sourceNode", "n3"}}) {
        running = handed_off;
        state_of(running)[key] = value;
        EXPECT_FALSE(is_delayed(failed())) << key;
    }
    running = handed_off;
    running.at("metadata").as_object()["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    EXPECT_FALSE(is_delayed(failed()));
}

TEST_F(VmiFailureAdmissionTest, DelaysNothingWhenTheTargetPodHasEnded) {
    api.put("pods", {{"metadata", {{"name", "virt-launcher-web-b"}, {"namespace", "shop"}}},
                     {"status", {{"phase", "Failed"}}}});
    EXPECT_FALSE(is_delayed(failed()));
}

TEST_F(VmiFailureAdmissionTest, DoesNotTrustAWatchThatHasMissedTheMigration) {
    ASSERT_TRUE(is_delayed(failed()));
    state_of(running)["migrationUid"] = "move n";
    state_of(running)["targetPod"] = "virt-launcher-web-c";
    EXPECT_FALSE(ask(failed()).at("allowed").as_bool());
}

TEST_F(VmiFailureAdmissionTest, DoesNotTrustAWatchThatHasMissedTheTargetPod) {
    state_of(running)["targetPod"] = "virt-launcher-web-unseen";
    EXPECT_TRUE(is_delayed(failed()));
}

TEST_F(VmiFailureAdmissionTest, DelaysNothingInModeObserve) {
    put_config({{"mode", "observe"}});
    EXPECT_FALSE(is_delayed(failed()));
}

TEST_F(VmiFailureAdmissionTest, AllowsWithAWarningWhatItCannotJudge) {
    const auto expect_warning = [](const json::object& response) {
        EXPECT_TRUE(response.at("allowed").as_bool());
        EXPECT_THAT(test::warnings_of(response), SizeIs(1));
    };
    expect_warning(ask(failed()));  // before the settings are read
    ASSERT_TRUE(is_delayed(failed()));
    expect_warning(ask(failed(), "DELETE"));
    expect_warning(ask({{"status", "text"}}));
}

}  // namespace
}  // namespace scout::aggregator::vmi_failure_admission_test
