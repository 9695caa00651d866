// SPDX-License-Identifier: Apache-2.0
#include "cluster/migrate/target_term.h"

#include <cstddef>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

#include "base/crypto/digest.h"
#include "cluster/migrate/affinity_patch.h"
#include "cluster/migrate/term_json.h"
#include "cluster/model/node_state.h"
#include "kube/json/json_lookup.h"

namespace scout::cluster {
namespace {

namespace json = boost::json;
using kube::object_at;
using kube::text_at;
using migration::NodeRequirement;

static_assert(migration::sentinel_key == kube::target_term_key);

constexpr std::size_t sentinel_digits = 40;  // of 63 that a label's value may have
constexpr const char* added_path = "/spec/addedNodeSelector";
/// By RFC 6901.
constexpr const char* sentinel_step = "/virt-scout.io~1target-term";

/// Of a migration with the largest term there may be.
constexpr std::size_t most_object_bytes = 512 * std::size_t{1024};

Result<json::object> parse_object(std::string_view text) {
    if (text.size() > most_object_bytes) {
        return fail(Errc::invalid, "expected a migration of at most " +
                                       std::to_string(most_object_bytes) + " bytes, found " +
                                       std::to_string(text.size()));
    }
    boost::system::error_code error;
    auto document = json::parse(text, error);
    if (error || !document.is_object()) {
        return fail(Errc::invalid, "expected a JSON object, found " +
                                       (error ? error.message() : std::string{"another value"}));
    }
    return std::move(document.as_object());
}

migration::Labels texts_of(const json::object* object) {
    migration::Labels out;
    if (object != nullptr) {
        for (const auto& each : *object) {
            out.insert_or_assign(std::string{each.key()}, kube::text_in(each.value()));
        }
    }
    return out;
}

TermCarriers carriers_of(const json::object* metadata, const json::object* spec) {
    TermCarriers carriers;
    if (spec != nullptr) {
        const auto* field = spec->if_contains("addedNodeSelectorTerm");
        carriers.field = field == nullptr || field->is_null() ? nullptr : field;
    }
    const auto* annotations = object_at(metadata, "annotations");
    const auto* given =
        annotations == nullptr ? nullptr : annotations->if_contains(term_annotation);
    if (given != nullptr && given->is_string()) {
        carriers.annotation = kube::text_in(*given);
    }
    return carriers;
}

void carry(migration::MoveRequest& request, const TermCarriers& carriers) {
    migration::MoveReasons faults;
    auto carried = read_carriers(carriers, faults);
    request.wish.term = std::move(carried.term);
    request.term_path = carried.path;
    request.faults = std::move(faults).take();
}

CarriedMove carried_by(const json::object& object) {
    const auto* metadata = object_at(&object, "metadata");
    const auto* spec = object_at(&object, "spec");
    CarriedMove move;
    auto& request = move.request;
    if (metadata != nullptr) {
        move.uid = text_at(*metadata, "uid");
        request.space = text_at(*metadata, "namespace");
        request.name = text_at(*metadata, "name");
    }
    if (spec != nullptr) {
        request.vmi = text_at(*spec, "vmiName");
    }
    request.wish.added = texts_of(object_at(spec, "addedNodeSelector"));
    carry(request, carriers_of(metadata, spec));
    return move;
}

json::array canonical(const std::vector<NodeRequirement>& requirements) {
    json::array out;
    for (const auto& each : requirements) {
        out.push_back(json::array{each.key, each.op, json::value_from(each.values)});
    }
    return out;
}

}  // namespace

std::string CarriedMove::sentinel() const {
    const auto& added = request.wish.added;
    const auto found = added.find(migration::sentinel_key);
    return found == added.end() ? std::string{} : found->second;
}

Result<CarriedMove> read_carried_move(std::string_view object) {
    return parse_object(object).map(&carried_by);
}

CarriedMove carried_move(const kube::Migration& migration) {
    CarriedMove move{.uid = migration.meta.uid, .request = {}};
    auto& request = move.request;
    request.space = migration.meta.space.view();
    request.name = migration.meta.name;
    request.vmi = migration.vmi_name.view();
    request.wish.added = plain_labels(migration.added_node_selector);
    TermCarriers carriers;
    if (const auto term = migration.annotations.find(term_annotation)) {
        carriers.annotation = std::string{*term};
    }
    carry(request, carriers);
    return move;
}

std::string sentinel_of(const migration::NodeSelectorTerm& term) {
    const json::array whole{canonical(term.expressions), canonical(term.fields)};
    return sha256_hex(json::serialize(whole)).substr(0, sentinel_digits);
}

SentinelPlan plan_sentinel(const CarriedMove& move) {
    SentinelPlan plan{.faults = migration::request_faults(move.request), .patch = {}};
    const auto& wish = move.request.wish;
    if (!plan.faults.empty() || !wish.term) {
        return plan;
    }
    const auto value = sentinel_of(*wish.term);
    if (move.sentinel() == value) {
        return plan;
    }
    json::array patch;
    if (wish.added.empty()) {
        patch.push_back({{"op", "add"}, {"path", added_path}, {"value", json::object{}}});
    }
    patch.push_back(
        {{"op", "add"}, {"path", std::string{added_path} + sentinel_step}, {"value", value}});
    plan.patch = json::serialize(patch);
    return plan;
}

migration::MoveWish asked_of_nodes(const CarriedMove& move) {
    auto wish = move.request.wish;
    wish.added.erase(std::string{migration::sentinel_key});
    return wish;
}

std::string lacking(const CarriedMove& move, const kube::Node& node) {
    const auto wish = asked_of_nodes(move);
    return migration::lacking(wish, node.labels, node.meta.name);
}

bool is_asked_for(const migration::MoveWish& asked, const kube::Node& node) {
    return migration::meets(asked, node.labels, node.meta.name);
}

Result<std::string> aim_pod(const kube::NewPod& pod, const CarriedMove& move) {
    const auto& request = move.request;
    if (move.uid.empty() || pod.migration_uid != move.uid) {
        return fail(Errc::invalid, "the pod does not belong to the current migration " +
                                       request.name + ": it stays pending until it is abandoned");
    }
    if (const auto faults = migration::request_faults(request); !faults.empty()) {
        return fail(Errc::invalid, "migration " + request.name + ": " + faults.front().text);
    }
    if (!request.wish.term || sentinel_of(*request.wish.term) != pod.target_term) {
        return fail(Errc::invalid,
                    "the term of migration " + request.name +
                        " was changed after the migration was created: its target pod is not "
                        "scheduled and will be abandoned; create a new migration");
    }
    const auto additions = affinity_patch(pod.affinity, {.required = *request.wish.term});
    if (!additions) {
        return fail(additions.error());
    }
    auto patch = additions->empty() ? json::array{} : json::parse(*additions).as_array();
    patch.push_back(
        {{"op", "remove"}, {"path", std::string{"/spec/nodeSelector"} + sentinel_step}});
    return json::serialize(patch);
}

}  // namespace scout::cluster
