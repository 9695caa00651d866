// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/source_pod_admission.h"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <gmock/gmock.h>

#include "base/clock.h"
#include "daemon/server/http_server.h"
#include "kube/http/transport.h"
#include "tests/aggregator/admission_reviews.h"
#include "tests/aggregator/mover_fixture.h"
#include "tests/support/run_to_end.h"

namespace scout::aggregator::source_pod_admission_test {
namespace {

namespace json = boost::json;
using std::chrono::seconds;
using testing::SizeIs;

constexpr const char* vmis = "virtualmachineinstances";
constexpr const char* migrations = "virtualmachineinstancemigrations";

/// The VMI shop/web is migrating from n1 to n2, and its source pod has just ended.
class SourcePodAdmissionTest : public MoverFixture {
protected:
    SourcePodAdmissionTest() {
        put_pod("virt-launcher-web-b", "web", "n2", "move m");
        put_move("m", "web", "Running");
        end_pod_at(clock.wall());
        api.answer = [this](const kube::HttpRequest& request) {
            const bool reads_vmi = request.target.ends_with("/virtualmachineinstances/web");
            kube::HttpResponse response;
            response.head.status = reads_vmi ? read_status : 200;
            response.body = reads_vmi ? json::serialize(vmi) : "{}";
            return response;
        };
    }

    void TearDown() override {
        api.answer = nullptr;
        MoverFixture::TearDown();
    }

    void end_pod_at(WallTime time) {
        const json::object compute{
            {"name", "compute"},
            {"state", {{"terminated", {{"exitCode", 0}, {"finishedAt", rfc3339(time)}}}}}};
        pod["status"] = {{"phase", "Succeeded"}, {"containerStatuses", json::array{compute}}};
    }
    void set(std::string_view pointer, json::value value) {
        const auto slash = pointer.rfind('/');
        vmi.at_pointer(pointer.substr(0, slash)).as_object()[pointer.substr(slash + 1)] =
            std::move(value);
    }
    void set_ready_reason(const char* reason) {
        const json::object ready{{"type", "Ready"}, {"status", "False"}, {"reason", reason}};
        set("/status/conditions", json::array{ready});
    }

    daemon::HttpAnswer post(std::string body) {
        daemon::HttpRequest request;
        request.body = std::move(body);
        return scout::test::run_until_done(loop, admission.serve(std::move(request)));
    }
    json::object ask(const char* operation = "DELETE") {
        return test::response_of(post(test::review(
            {.kind = "Pod", .object = {}, .operation = operation, .old_object = pod})));
    }
    bool is_held() {
        api.put(vmis, vmi.as_object());
        if (!scope) {
            start();
        }
        settle();
        return !ask().at("allowed").as_bool();
    }

    json::object pod{{"metadata",
                      {{"name", "virt-launcher-web-a"},
                       {"namespace", "shop"},
                       {"uid", "p1"},
                       {"resourceVersion", "5"},
                       {"labels", {{"kubevirt.io/created-by", "u1"}}},
                       {"annotations", {{"kubevirt.io/domain", "web"}}}}},
                     {"spec", {{"nodeName", "n1"}}}};
    json::value vmi{
        {"metadata",
         {{"name", "web"}, {"namespace", "shop"}, {"uid", "u1"}, {"resourceVersion", "5"}}},
        {"status",
         {{"phase", "Running"},
          {"nodeName", "n1"},
          {"migrationState",
           {{"migrationUid", "move m"},
            {"sourceNode", "n1"},
            {"sourcePod", "virt-launcher-web-a"},
            {"targetNode", "n2"},
            {"targetPod", "virt-launcher-web-b"}}}}}};
    unsigned read_status = 200;
    SourcePodAdmission admission{objects, settings, client, clock};
};

TEST_F(SourcePodAdmissionTest, HoldsUntilTheControllerHasSeenTheNewNode) {
    EXPECT_TRUE(is_held());
    set("/status/nodeName", "n2");
    EXPECT_TRUE(is_held());
    EXPECT_THAT(calls(), testing::Each(testing::HasSubstr("/events")))
        << "only the new leader reads the migration's deadline";
    put_move("m", "web", "Succeeded");
    EXPECT_FALSE(is_held());

    EXPECT_EQ(admission.counters().denied, 2U);
}

TEST_F(SourcePodAdmissionTest, DoesNotTrustAWatchThatHasMissedTheMigration) {
    const auto migrating = vmi;
    set("/status/migrationState", nullptr);
    api.remove("pods", "virt-launcher-web-b");
    ASSERT_FALSE(is_held());
    vmi = migrating;
    EXPECT_FALSE(ask().at("allowed").as_bool());
    read_status = 503;
    EXPECT_FALSE(ask().at("allowed").as_bool());
    end_pod_at(clock.wall() - seconds{121});
    EXPECT_TRUE(ask().at("allowed").as_bool());
}

TEST_F(SourcePodAdmissionTest, DoesNotTrustAWatchThatHasMissedTheTargetPod) {
    set("/status/migrationState/targetPod", "virt-launcher-web-unseen");
    EXPECT_TRUE(is_held());
    set("/status/migrationState/failed", true);
    EXPECT_FALSE(is_held());
}

TEST_F(SourcePodAdmissionTest, ReleasesThePodOfAnEndedVmiWithoutARead) {
    read_status = 503;
    set("/status/phase", "Succeeded");
    EXPECT_FALSE(is_held());
}

TEST_F(SourcePodAdmissionTest, ReleasesThePodOfADeletedVmiWithoutARead) {
    read_status = 503;
    set("/metadata/deletionTimestamp", "2026-01-01T00:00:00Z");
    EXPECT_FALSE(is_held());
}

TEST_F(SourcePodAdmissionTest, HoldsAfterACancellationThatCameTooLate) {
    api.remove(migrations, "m");
    set("/status/migrationState/abortRequested", true);
    set_ready_reason("PodTerminating");
    EXPECT_TRUE(is_held());
    set("/status/nodeName", "n2");
    EXPECT_TRUE(is_held());
    set_ready_reason("ReadinessGatesNotReady");
    EXPECT_FALSE(is_held());
}

TEST_F(SourcePodAdmissionTest, ReleasesAPodThatTheVmiDoesNotNeed) {
    const auto migrating = vmi;
    for (const auto& [pointer, value] :
         {std::pair<const char*, json::value>{"/status/phase", "Failed"},
          {"/status/phase", "Succeeded"},
          {"/metadata/deletionTimestamp", "2026-01-01T00:00:00Z"},
          {"/metadata/uid", "of a later VMI"},
          {"/status/migrationState", nullptr},
          {"/status/migrationState/failed", true},
          {"/status/migrationState/sourceNode", "n3"},
          {"/status/migrationState/sourcePod", "virt-launcher-web-c"}}) {
        vmi = migrating;
        ASSERT_TRUE(is_held()) << pointer;
        set(pointer, value);
        EXPECT_FALSE(is_held()) << pointer;
    }
    api.remove(vmis, "web");
    read_status = 404;
    settle();
    EXPECT_TRUE(ask().at("allowed").as_bool());
}

TEST_F(SourcePodAdmissionTest, ReleasesWhenTheTargetPodHasEnded) {
    api.put("pods", {{"metadata", {{"name", "virt-launcher-web-b"}, {"namespace", "shop"}}},
                     {"status", {{"phase", "Failed"}}}});
    EXPECT_FALSE(is_held());
}

TEST_F(SourcePodAdmissionTest, HoldsOnlyWithinTheLimit) {
    for (const auto& [offset, held] :
         {std::pair{-115, true}, {-121, false}, {115, true}, {3600, false}}) {
        end_pod_at(clock.wall() + seconds{offset});
        EXPECT_EQ(is_held(), held) << offset;
    }
}

TEST_F(SourcePodAdmissionTest, ReleasesARunningPodAndThatOfALostNode) {
    pod["status"].as_object()["phase"] = "Running";
    EXPECT_FALSE(is_held());
    pod["status"] = {{"phase", "Failed"}};
    EXPECT_FALSE(is_held());
}

TEST_F(SourcePodAdmissionTest, HoldsNothingInModeObserve) {
    put_config({{"mode", "observe"}});
    EXPECT_FALSE(is_held());
}

TEST_F(SourcePodAdmissionTest, AStandbyHoldsToo) {
    ASSERT_TRUE(is_held());
    lose_leadership();
    end_pod_at(clock.wall());
    EXPECT_TRUE(is_held());
}

TEST_F(SourcePodAdmissionTest, ReadsTheVmiWhileItHasNoWatch) {
    start();
    api.leave_out(vmis, 403);
    settle();
    EXPECT_FALSE(ask().at("allowed").as_bool());
    read_status = 404;
    EXPECT_TRUE(ask().at("allowed").as_bool());
}

TEST_F(SourcePodAdmissionTest, AllowsWithAWarningWhatItCannotJudge) {
    const auto expect_warning = [](const json::object& response) {
        EXPECT_TRUE(response.at("allowed").as_bool());
        EXPECT_THAT(test::warnings_of(response), SizeIs(1));
    };
    expect_warning(ask());  // before the settings are read
    ASSERT_TRUE(is_held());
    expect_warning(ask("UPDATE"));
    pod["status"] = "text";
    expect_warning(ask());
    expect_warning(test::response_of(
        post(test::review({.kind = "Pod", .object = {}, .operation = "DELETE"}))));
    EXPECT_EQ(post("{}").status, 400U);
}

}  // namespace
}  // namespace scout::aggregator::source_pod_admission_test
