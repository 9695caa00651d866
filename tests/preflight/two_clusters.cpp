// SPDX-License-Identifier: Apache-2.0
#include "tests/preflight/two_clusters.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <boost/json.hpp>

#include "base/os/files.h"
#include "cluster/manifest/yaml_json.h"
#include "documents/cpu_map_files.h"
#include "tests/support/test_data.h"

namespace scout::preflight {
namespace {

using namespace std::chrono_literals;
namespace json = boost::json;

void merge(json::value& into, const json::value& patch) {
    if (!patch.is_object() || !into.is_object()) {
        into = patch;
        return;
    }
    for (const auto& each : patch.get_object()) {
        if (each.value().is_null()) {
            into.get_object().erase(each.key());
        } else {
            merge(into.get_object()[each.key()], each.value());
        }
    }
}

}  // namespace

Dump::Dump(const char* file) {
    const auto list = Document::parse(
        read_file(scout::test::source_root() / "tests/preflight/dumps" / file).value());
    for (const auto each : list.root()["items"].items()) {
        objects_[each["kind"].text() + "/" + each.name()] = each.copy();
    }
}

void Dump::set(const std::string& object, const std::string& yaml) {
    const auto slash = object.find('/');
    objects_.try_emplace(
        object,
        json::value{{"kind", object.substr(0, slash)},
                    {"metadata", {{"name", object.substr(slash + 1)}, {"namespace", "shop"}}}});
    merge(objects_[object],
          json::parse(cluster::yaml_to_json("{" + yaml + "}").value().at(0).json));
}

void Dump::copy(const Dump& from, const std::string& object, const std::string& name) {
    const auto made = object.substr(0, object.find('/') + 1) + name;
    objects_[made] = from.objects_.at(object);
    set(made, "metadata: {name: " + name + ", uid: copy-" + name + "}");
}

void Dump::trust(const std::string& bundle) {
    set("ConfigMap/kubevirt-ca", "metadata: {namespace: kubevirt}, data: {ca-bundle: " +
                                     json::serialize(json::value(bundle)) + "}");
}

Snapshot Dump::read() const {
    SnapshotReader reader;
    for (const auto& [name, object] : objects_) {
        reader.read_json(name, json::serialize(object));
    }
    reader.so_far().live = true;
    return reader.take();
}

void TwoClusters::SetUp() {
    static const auto map = documents::find_cpu_map(std::nullopt).value();
    if (!map) {
        GTEST_SKIP() << "libvirt's cpu_map is not installed";
    }
    terms.map = &*map;
    east.trust(east_ca.chain + west_ca.chain);
    west.trust(west_ca.chain + east_ca.chain);
    const auto open = [this](const char* address, const CertifiedKey& by) {
        return probe::SyncPort{
            address, true, {{address, probe::Reach::open, {}, served(by), {"CN=east", "CN=west"}}}};
    };
    observed.from_source.ports = {open("10.83.0.2:9185", west_ca)};
    observed.from_target.ports = {open("10.83.0.1:9185", east_ca)};
    path = {.ports = {{40001, probe::Reach::open}, {40002, probe::Reach::open}},
            .udp = {.sent = 100, .p50_us = 900},
            .mtu = {9000, 9000},
            .mtu_back = {9000, 9000},
            .clock_ahead_ms = 3,
            .throughput = {{false, true, 8, 8'000'000'000}}};
}

Answer TwoClusters::answer() const {
    const auto source = east.read();
    const auto offered =
        open_offer(make_offer(source, choose(source, wish).value(), wish).objects).value();
    return from_json<Answer>(to_json(judge_target(offered, west.read(), inquiry, terms))).value();
}

Report TwoClusters::report(Result<Answer> heard) const {
    const auto source = east.read();
    return make_report(
        source, choose(source, wish).value(),
        {wish.url, std::move(heard), observed, settings_of(source).value().preflight, now});
}

std::string TwoClusters::codes(const VmReport& vm) {
    std::string all;
    for (const auto& check : vm.pre_flight_check_result.checks) {
        for (const auto& [key, mark] : {std::pair{"failures", ":"}, std::pair{"warnings", "?"}}) {
            if (check.details.contains(key)) {
                all.append(all.empty() ? "" : " ")
                    .append(check.category)
                    .append(mark)
                    .append(check.details.at(key));
            }
        }
    }
    return all;
}

Check TwoClusters::check(std::string_view category) const {
    const auto checks = report().vms.at(0).pre_flight_check_result.checks;
    return *std::ranges::find(checks, category, &Check::category);
}

CertifiedKey TwoClusters::authority(const char* name, std::chrono::minutes left) const {
    return make_authority(name, {now - 9h, now + left}).value();
}

std::string TwoClusters::served(const CertifiedKey& by, std::chrono::minutes left) const {
    return issue_certificate(
               by, {.common_name = "kubevirt.io:system:node:virt-synchronization-controller",
                    .names = {"sync"},
                    .validity = {now - 1h, now + left}})
        .value()
        .chain;
}

}  // namespace scout::preflight
