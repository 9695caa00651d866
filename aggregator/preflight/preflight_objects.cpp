// SPDX-License-Identifier: Apache-2.0
#include "aggregator/preflight/preflight_objects.h"

#include <chrono>
#include <cstddef>

#include <boost/json.hpp>
#include <spdlog/spdlog.h>

#include "base/logging.h"
#include "cluster/model/object_references.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;
namespace json = boost::json;
using preflight::Json;

/// etcd takes objects of 1.5 MiB.
constexpr std::size_t most_status_bytes = std::size_t{1} << 20U;

preflight::Wish spec_of(Json object) {
    const auto spec = object["spec"];
    return {.space = object.space(),
            .names = spec["vmiNames"].texts(),
            .selector = spec["selector"].text(),
            .url = spec["connectionURL"].text(),
            .target_space = spec["targetNamespace"].text(),
            .throughput = spec["throughput"] == "true",
            .same_space_only = true};
}

std::string fitting(preflight::Report report) {
    auto text = preflight::to_json(report);
    for (int step = 0; step < 2 && text.size() > most_status_bytes; ++step) {
        for (auto& vm : report.vms) {
            auto& result = vm.pre_flight_check_result;
            result.checks.clear();
            result = step == 0 ? result
                               : preflight::CheckResult{result.checked_at, result.overall_result};
        }
        text = preflight::to_json(report);
    }
    return text;
}

/// Replaces the whole, and only of the very object that was checked.
std::string status_patch(Json object, const Result<WrittenReport>& checked) {
    return fmt::format(
        R"([{{"op": "test", "path": "/metadata/uid", "value": "{}"}},
        {{"op": "add", "path": "/status", "value": {}}},
        {{"op": "add", "path": "/status/observedGeneration", "value": {}}}])",
        object["metadata.uid"].text(),
        checked ? checked->json : fitting({preflight::Severity::fail, checked.error().message}),
        object["metadata.generation"].text());
}

}  // namespace

WrittenReport write_report(preflight::Report report, bool for_status) {
    auto text = for_status ? fitting(report) : preflight::to_json(report);
    return {std::move(report), std::move(text)};
}

const kube::Resource& migration_preflights() {
    static const kube::Resource resource{"virt-scout.io", "v1alpha1", "migrationpreflights",
                                         "MigrationPreflight"};
    return resource;
}

PreflightObjects::PreflightObjects(const asio::any_io_executor& loop, Sources sources)
    : sources_(std::move(sources)), alarm_(loop) {
    sources_.objects.on_change([this](const auto& change) {
        if (change.now) {
            changed_[{change.now->meta.space.str(), change.now->meta.name}] = 0;
            alarm_.ring();
        } else {
            changed_.erase({change.before->meta.space.str(), change.before->meta.name});
        }
    });
}

Task<> PreflightObjects::run() {
    while (co_await alarm_.wait(10s)) {
        const auto due = std::exchange(changed_, {});
        for (const auto& each : due) {
            kube::ObjectName name{each.first.first, each.first.second};
            const bool done = co_await serve(std::move(name), each.second >= 2);
            if (!done) {
                changed_.emplace(each.first,
                                 sources_.elector.leads() ? std::min(each.second + 1, 2) : 0);
            }
        }
    }
}

Task<bool> PreflightObjects::serve(kube::ObjectName name, bool last_try) {
    if (!sources_.elector.leads()) {
        co_return false;
    }
    kube::Target target{migration_preflights(), name};
    const auto text = co_await sources_.client.get(target);
    const auto document = preflight::Document::parse(text.value_or(""));
    const auto object = document.root();
    if (!text || object["status.observedGeneration"] == object["metadata.generation"].text()) {
        co_return text || !kube::may_pass(text.error());
    }
    auto wish = spec_of(object);
    const auto checked = co_await sources_.check(std::move(wish));
    const bool transient = checked
                               ? !checked->report.vms.front().pre_flight_check_result.error.empty()
                               : checked.error().code == Errc::unavailable;
    if (!sources_.elector.leads() || (transient && !last_try)) {
        co_return false;
    }
    name.name = object["spec.migrationName"].text();
    if (checked && checked->report.vms.size() == 1 && !name.name.empty()) {
        co_await carry(name, checked->report.vms.front());
    }
    target.subresource = "status";
    const auto written = co_await sources_.client.json_patch(target, status_patch(object, checked));
    if (!written) {
        spdlog::warn("failed to write a pre-flight result reason={}",
                     log_value(written.error().error.message));
    }
    co_return written || !kube::may_pass(written.error());
}

Task<> PreflightObjects::carry(kube::ObjectName migration, preflight::VmReport report) {
    kube::Target target{kube::resources::migrations(), migration};
    const auto text = co_await sources_.client.get(target);
    const auto document = preflight::Document::parse(text.value_or(""));
    const auto move = document.root();
    auto& result = report.pre_flight_check_result;
    // A migration that has overtaken its check has nothing to learn from it.
    if (report.vmi != migration.space + "/" + move["spec.vmiName"].text() ||
        move["spec.sendTo.connectURL"] != result.target_connection_url ||
        move["status.phase"] == "Running" || move["status.phase"] == "Succeeded") {
        co_return;
    }
    if (result.overall_result == preflight::Severity::fail) {
        sources_.events.record({.regarding = cluster::move_reference(
                                    migration.space, migration.name, move["metadata.uid"].text()),
                                .warning = true,
                                .reason = "PreflightFailed",
                                .action = "Check",
                                .note = result.message});
    }
    const auto whole = R"([{"op":"add","path":"/status/preFlightCheckResult","value":)" +
                       preflight::to_json(result) + "}]";
    result.checks.clear();
    const auto in_short = json::serialize(json::value{
        {"metadata",
         {{"annotations", {{"virt-scout.io/preflight-result", preflight::to_json(result)}}}}}});
    const auto annotated = co_await sources_.client.merge_patch(target, in_short);
    if (!annotated) {
        spdlog::warn("failed to record a pre-flight result on its migration reason={}",
                     log_value(annotated.error().error.message));
    }
    // Stock KubeVirt has no such field, and the server refuses it.
    target.subresource = "status";
    static_cast<void>(co_await sources_.client.json_patch(target, whole));
}

Task<> PreflightObjects::order(kube::ObjectMeta migration, std::string vmi, bool stuck) {
    const auto name = migration.name + (stuck ? "-stuck" : "");
    if (sources_.objects.find(migration.space.view(), name)) {
        co_return;
    }
    const json::object owner{{"apiVersion", "kubevirt.io/v1"},
                             {"kind", kube::resources::migrations().kind},
                             {"name", migration.name},
                             {"uid", migration.uid}};
    const auto body = json::serialize(
        json::value{{"apiVersion", "virt-scout.io/v1alpha1"},
                    {"kind", migration_preflights().kind},
                    {"metadata", {{"name", name}, {"ownerReferences", json::array{owner}}}},
                    {"spec", {{"vmiNames", json::array{vmi}}, {"migrationName", migration.name}}}});
    const kube::Target target{migration_preflights(), {.space = migration.space.str()}};
    const auto made = co_await sources_.client.create(target, body);
    if (!made && made.error().reason != "AlreadyExists") {
        spdlog::warn("failed to start a pre-flight check for a migration reason={}",
                     log_value(made.error().error.message));
    }
}

}  // namespace scout::aggregator
