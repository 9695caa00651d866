// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/collection.h"

#include <algorithm>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cluster/source/dump_format.h"
#include "kube/json/json.h"
#include "kube/json/timestamps.h"

namespace scout::cluster {

[[nodiscard]] static Status read_json(kube::JsonValue value, CollectedKind& target) {
    using kube::Field;
    return kube::read_members(value, Field{"kind", target.kind}, Field{"resource", target.resource},
                              Field{"objects", target.objects}, Field{"served", target.served},
                              Field{"error", target.error}, Field{"forbidden", target.forbidden});
}

std::vector<LeftOut> Collection::losses() const {
    std::vector<LeftOut> out;
    for (const auto& each : kinds) {
        const auto group = each.resource.substr(each.resource.find('.') + 1);
        if (!each.error.empty()) {
            // 0.7.0 did not write `forbidden`.
            const bool forbidden =
                each.forbidden || each.error.find(": HTTP 403") != std::string::npos;
            out.push_back({.place = each.resource,
                           .reason = each.error,
                           .kind = each.kind,
                           .forbidden = forbidden});
        } else if (!each.served && group == "kubevirt.io") {
            // Other groups are optional, so their absence is not worth a line.
            out.push_back({.place = each.resource,
                           .reason = "the cluster has no such kind",
                           .kind = each.kind,
                           .loss = Loss::missing});
        }
    }
    return out;
}

bool has_all_pods(const Dump& dump) {
    const bool one_namespace = dump.files == 0 && dump.partial_pods;
    return has_whole_lists(dump) && !one_namespace &&
           std::ranges::none_of(dump.left_out, [](const LeftOut& each) {
               return each.loss != Loss::none && (each.kind.empty() || each.kind == "Pod");
           });
}

std::string encode_collection(const Collection& collection) {
    boost::json::array kinds;
    for (const auto& each : collection.kinds) {
        boost::json::object entry{{"kind", each.kind},
                                  {"resource", each.resource},
                                  {"objects", each.objects},
                                  {"served", each.served}};
        if (!each.error.empty()) {
            entry["error"] = each.error;
            entry["forbidden"] = each.forbidden;
        }
        kinds.push_back(std::move(entry));
    }
    return boost::json::serialize(
        boost::json::object{{"apiVersion", "virt-scout.io/v1alpha1"},
                            {"kind", collection_kind},
                            {"metadata", boost::json::object{{"name", "collection"}}},
                            {"format", dump_format},
                            {"time", kube::micro_time(collection.time)},
                            {"kinds", std::move(kinds)}});
}

Result<Collection> decode_collection(kube::JsonObject& object) {
    Collection out;
    auto read = object.read(kube::Field{"time", out.time}, kube::Field{"kinds", out.kinds});
    if (!read) {
        return fail(std::move(read.error()));
    }
    if (out.kinds.empty()) {
        return fail(Errc::invalid, "expected the collected kinds, found none");
    }
    return out;
}

}  // namespace scout::cluster
