// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/server.h"

#include <chrono>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/json/parse.hpp>
#include <gtest/gtest.h>

#include "base/async/task_scope.h"
#include "cluster/model/told_events.h"
#include "kube/auth/admission_review.h"
#include "kube/client/client.h"
#include "kube/objects/labelled.h"
#include "kube/watch/informer.h"
#include "simulation/api/transport.h"

namespace scout::simulation::api_server_test {

namespace json = boost::json;
using namespace std::chrono_literals;

constexpr const char* launcher = R"({"metadata":{"labels":{"kubevirt.io":"virt-launcher"}},
    "spec":{"nodeName":"n","terminationGracePeriodSeconds":60}})";

/// The product's client and informer on the simulated server.
struct SimulatedApi : testing::Test {
    void SetUp() override {
        scope.spawn("pods", [this] { return pods.run(); });
        scheduler.run_for(2s);
    }

    void TearDown() override {
        bool closed = false;
        process.kill();
        asio::co_spawn(process.loop(), scope.close(), [&closed](const auto&) { closed = true; });
        process.unwind([&closed] { return closed; });
    }

    template <class T>
    T run(Task<T> task) {
        std::vector<T> results;
        asio::co_spawn(process.loop(), std::move(task), [&results](const auto& thrown, T result) {
            EXPECT_FALSE(thrown);
            results.push_back(std::move(result));
        });
        while (results.empty()) {
            scheduler.run_for(10ms);
        }
        return std::move(results.front());
    }

    template <class T>
    unsigned status(Task<T> task) {
        const auto result = run(std::move(task));
        return result ? 200 : result.error().status;
    }

    unsigned call(ApiRequest request) {
        std::vector<unsigned> statuses;
        api.call(std::move(request),
                 [&statuses](const auto& reply) { statuses.push_back(reply.status); });
        scheduler.run_for(15s);
        EXPECT_EQ(statuses.size(), 1U);
        return statuses.at(0);
    }

    ApiObjectPtr put(ApiKind kind, const char* name, const char* text = "{}") {
        auto object = json::parse(text).as_object();
        object_at(object, {"metadata"})["namespace"] = "ns";
        object_at(object, {"metadata"})["name"] = name;
        return store.create(kind, std::move(object));
    }

    static kube::Target target(ApiKind kind, const char* name = "") {
        return {.resource = resource_of(kind),
                .object = {.space = resource_of(kind).namespaced ? "ns" : "", .name = name}};
    }

    static void set_failed(json::object& object) {
        object_at(object, {"status"})["phase"] = "Failed";
    }

    void respond_to_webhooks(const kube::AdmissionAnswer& response) {
        transport.serve_webhooks(
            [this, response](std::string path, std::string body, WebhookReply reply) {
                reviews.push_back(
                    path + " " +
                    kube::decode_admission_review(kube::PaddedText::of(body)).value().operation);
                reply(200, kube::admission_json(response));
            });
    }

    std::size_t cached_after(Duration time) {
        scheduler.run_for(time);
        return pods.size();
    }

    Scheduler scheduler{1};
    ApiServer api{scheduler, 1};
    ApiStore& store = api.store();
    Process process{scheduler, "replica"};
    ApiTransport transport{api, process};
    kube::Client client{transport, scheduler, {.attempts = 1}};
    kube::Informer<kube::LabelledObject> pods{
        transport,
        scheduler,
        {.resource = kube::resources::pods(),
         .selection = {.labels = "kubevirt.io in (other,virt-launcher)"}},
        &kube::decode_labelled};
    TaskScope scope{process.loop()};
    std::vector<std::string> reviews;
};

TEST_F(SimulatedApi, WatchesBySelectorWithoutListingAgain) {
    put(ApiKind::pods, "a", launcher);
    put(ApiKind::pods, "b");
    EXPECT_EQ(cached_after(15min), 1U);
    store.update(ApiKind::pods, "ns", "a",
                 [](auto& pod) { object_at(pod, {"metadata"}).erase("labels"); });
    EXPECT_EQ(cached_after(1s), 0U);
    EXPECT_EQ(pods.reflector().counters().lists, 1U);
    EXPECT_EQ(pods.reflector().counters().errors, 0U);
    EXPECT_GT(pods.reflector().counters().watches, 1U);
    EXPECT_THROW(ApiSelector("", "a!=b", ""), std::logic_error);
}

TEST_F(SimulatedApi, StallsAWatchWhileReadsStayFresh) {
    api.stall_watches("replica", ApiKind::pods, 10s);
    put(ApiKind::pods, "a", launcher);
    EXPECT_EQ(status(client.get(target(ApiKind::pods, "a"))), 200U);
    EXPECT_EQ(cached_after(9s), 0U);
    EXPECT_EQ(cached_after(2s), 1U);
}

TEST_F(SimulatedApi, PartitionsSilentlyAndResumesAfterAReset) {
    api.set_partitioned("replica", true);
    put(ApiKind::pods, "a", launcher);
    EXPECT_EQ(run(client.remove(target(ApiKind::pods, "a"), {})).error().error.code,
              Errc::timed_out);
    EXPECT_EQ(pods.size(), 0U);
    EXPECT_EQ(pods.reflector().state(), kube::ReflectorState::watching);
    api.on_reply = [](const auto&, const auto&) { ADD_FAILURE() << "the request survived"; };
    api.reset_connections("replica");
    EXPECT_EQ(cached_after(5s), 1U);
    EXPECT_EQ(pods.reflector().counters().errors, 1U);
    EXPECT_EQ(pods.reflector().counters().lists, 1U);
}

TEST_F(SimulatedApi, ForgetsOldVersionsInAnOutage) {
    put(ApiKind::pods, "a", launcher);
    api.set_health(ApiHealth::down);
    EXPECT_EQ(call({.verb = ApiVerb::remove, .kind = ApiKind::pods, .ns = "ns", .name = "a"}), 0U);
    EXPECT_EQ(run(client.get(target(ApiKind::pods, "a"))).error().error.code, Errc::unavailable);
    api.set_health(ApiHealth::up);
    EXPECT_EQ(cached_after(1min), 1U);
    EXPECT_EQ(pods.reflector().counters().expired, 1U);
    api.expire_watches();
    EXPECT_EQ(cached_after(1min), 1U);
    EXPECT_EQ(pods.reflector().counters().lists, 3U);
}

TEST_F(SimulatedApi, WritesLateAfterAPause) {
    put(ApiKind::vmis, "a");
    api.set_health(ApiHealth::paused);
    scheduler.after(5s, [this] {
        EXPECT_TRUE(store.get(ApiKind::vmis, "ns", "a"));
        api.set_health(ApiHealth::up);
    });
    EXPECT_EQ(status(client.remove(target(ApiKind::vmis, "a"), {})), 200U);
    EXPECT_TRUE(api.reachable());
    EXPECT_FALSE(store.get(ApiKind::vmis, "ns", "a"));
}

TEST_F(SimulatedApi, StoresAWriteWhoseReplyIsLost) {
    const auto create = [this] {
        return status(
            client.create(target(ApiKind::migrations), R"({"metadata":{"generateName":"m-"}})"));
    };
    EXPECT_EQ(create(), 200U);
    api.faults = {.lost_reply_percent = 100};
    EXPECT_EQ(create(), 0U);
    api.faults = {.error_percent = 100};
    EXPECT_EQ(create(), 500U);
    EXPECT_EQ(store.all(ApiKind::migrations).size(), 2U);
}

TEST_F(SimulatedApi, ChecksPreconditions) {
    const auto body = R"({"spec":{},"metadata":{"namespace":"ns","name":"a","resourceVersion":")" +
                      std::to_string(put(ApiKind::leases, "a")->version) + R"("}})";
    const auto lease = target(ApiKind::leases, "a");
    EXPECT_EQ(status(client.update(lease, body)), 200U);
    EXPECT_EQ(status(client.update(lease, body)), 409U);
    EXPECT_EQ(status(client.create(target(ApiKind::leases), R"({"metadata":{"name":"a"}})")), 409U);
    EXPECT_EQ(status(client.remove(lease, {.uid = "other"})), 409U);
    EXPECT_EQ(status(client.merge_patch(target(ApiKind::leases, "b"), "{}")), 404U);
}

TEST_F(SimulatedApi, AppliesAndMerges) {
    const auto plugin = target(ApiKind::plugins, "a");
    const auto apply = [this, &plugin](const std::string& spec, bool dry_run) {
        EXPECT_TRUE(run(client.apply(plugin, R"({"metadata":{"name":"a"},"spec":)" + spec + "}", {},
                                     {.dry_run = dry_run})));
    };
    apply(R"({"a":1})", false);
    apply(R"({"b":1,"c":1})", false);
    apply(R"({"b":1,"c":1})", false);
    apply(R"({"d":1})", true);
    EXPECT_EQ(store.history().size(), 2U);
    const auto patched = run(client.merge_patch(plugin, R"({"spec":{"b":null,"e":1}})"));
    EXPECT_EQ(json::parse(patched.value()).at("spec"), json::parse(R"({"c":1,"e":1})"));
}

TEST_F(SimulatedApi, KeepsADeletedObjectForItsGracePeriodAndFinalizers) {
    put(ApiKind::pods, "a", launcher);
    const auto began = scheduler.wall();
    const auto end = [this](std::optional<std::int64_t> grace) {
        scheduler.run_for(1s);
        return std::string{string_at(store.remove(ApiKind::pods, "ns", "a", grace)->json,
                                     {"metadata", "deletionTimestamp"})};
    };
    EXPECT_EQ(end({}), rfc3339(began + 61s));
    EXPECT_EQ(end(90), rfc3339(began + 61s));
    EXPECT_EQ(end(10), rfc3339(began + 11s));
    end(0);
    EXPECT_EQ(cached_after(1s), 0U);
    EXPECT_EQ(pods.reflector().counters().events, 5U);

    put(ApiKind::migrations, "m", R"({"metadata":{"finalizers":["f"]}})");
    store.remove(ApiKind::migrations, "ns", "m");
    EXPECT_TRUE(store.update(ApiKind::migrations, "ns", "m", [](auto& object) {
        object_at(object, {"metadata"}).erase("finalizers");
    }));
    EXPECT_TRUE(store.all(ApiKind::migrations).empty());
}

TEST_F(SimulatedApi, AdmitsAnEvictionBeforeItsPreconditions) {
    put(ApiKind::pods, "a", launcher);
    const auto evict = [this] {
        return status(client.evict({.space = "ns", .name = "a"}, {.resource_version = "1"}));
    };
    EXPECT_EQ(evict(), 409U);
    api.virt_api = [](ApiReview&) { return ApiReply{.status = 429}; };
    EXPECT_EQ(evict(), 429U);
    api.set_virt_api_health(ApiHealth::paused);
    EXPECT_EQ(evict(), 500U);
    EXPECT_EQ(status(client.remove(target(ApiKind::pods, "a"), {})), 403U);
    EXPECT_FALSE(store.get(ApiKind::pods, "ns", "a")->deleting);
}

TEST_F(SimulatedApi, RepeatsAPatchIfTheObjectChangesDuringAdmission) {
    put(ApiKind::vmis, "a");
    api.set_virt_api_health(ApiHealth::paused);
    scheduler.after(2s, [this] {
        store.update(ApiKind::vmis, "ns", "a", set_failed);
        api.set_virt_api_health(ApiHealth::up);
    });
    const auto patched =
        run(client.merge_patch(target(ApiKind::vmis, "a"), R"({"status":{"a":1}})"));
    EXPECT_EQ(json::parse(patched.value()).at("status"),
              json::parse(R"({"a":1,"phase":"Failed"})"));
}

TEST_F(SimulatedApi, CallsThePodWebhooksAndIgnoresTheirTimeout) {
    respond_to_webhooks({.patch = R"([{"op":"add","path":"/metadata/name","value":"a"}])"});
    EXPECT_EQ(call({.verb = ApiVerb::create,
                    .kind = ApiKind::pods,
                    .ns = "ns",
                    .body = json::parse(launcher).as_object()}),
              201U);
    respond_to_webhooks({.refusal = "no"});
    ApiRequest remove{.verb = ApiVerb::remove, .kind = ApiKind::pods, .ns = "ns", .name = "a"};
    EXPECT_EQ(call(remove), 200U);
    store.update(ApiKind::pods, "ns", "a", set_failed);
    remove.grace_seconds = 0;
    EXPECT_EQ(call(remove), 422U);
    EXPECT_EQ(reviews, (std::vector<std::string>{"/prestop CREATE", "/source DELETE"}));
    transport.serve_webhooks([](const auto&...) {});
    api.call(remove, {});
    EXPECT_EQ(cached_after(2900ms), 1U);
    EXPECT_EQ(cached_after(200ms), 0U);
}

TEST_F(SimulatedApi, TheFailureWebhookFailsClosedForTheWritesThatItMatches) {
    store.create(ApiKind::cluster_roles,
                 json::parse(R"({"metadata":{"name":"virt-scout-aggregator"}})").as_object());
    put(ApiKind::vmis, "a",
        R"({"status":{"phase":"Running","migrationState":{"targetNodeAddress":"t"},)"
        R"("conditions":[{"lastTransitionTime":"2026-01-01T00:10:00Z"}]}})");
    const auto annotate = [this](const char* until) {
        store.update(ApiKind::vmis, "ns", "a", [until](json::object& vmi) {
            object_at(vmi, {"metadata", "annotations"})["virt-scout.io/evacuating-until"] = until;
            object_at(vmi, {"status"})["phase"] = "Running";
        });
    };
    ApiRequest write{.verb = ApiVerb::update,
                     .kind = ApiKind::vmis,
                     .user = ApiUser::virt_handler,
                     .ns = "ns",
                     .name = "a",
                     .edit = set_failed};
    EXPECT_EQ(call(write), 200U);
    annotate("2026-01-01T00:09:59Z");
    EXPECT_EQ(call(write), 200U);
    annotate("2026-01-01T00:10:00Z");
    EXPECT_EQ(call(write), 500U);
    respond_to_webhooks({.refusal = "no"});
    EXPECT_EQ(call(write), 422U);
    write.user = ApiUser::virt_controller;
    EXPECT_EQ(call(write), 200U);
    EXPECT_EQ(reviews, std::vector<std::string>{"/failure UPDATE"});
}

TEST_F(SimulatedApi, ListsTheEventsOfOneObject) {
    put(ApiKind::events, "1",
        R"({"involvedObject":{"kind":"Pod","name":"virt-launcher-a"},"reason":"Killing","message":"a"})");
    put(ApiKind::events, "2",
        R"({"involvedObject":{"kind":"Pod","name":"virt-launcher-b"},"reason":"Killing"})");
    cluster::ToldEvents reader{client};
    const auto events =
        run(reader.about({.kind = "Pod", .space = "ns", .name = "virt-launcher-a"}, 1s));
    ASSERT_EQ(events.value().size(), 1U);
    EXPECT_EQ(events->front().message, "a");
}

}  // namespace scout::simulation::api_server_test
