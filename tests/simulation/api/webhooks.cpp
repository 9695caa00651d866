// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/webhooks.h"

#include <algorithm>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <spdlog/fmt/fmt.h>

#include "base/crypto/base64.h"

namespace scout::simulation {
namespace {

namespace json = boost::json;

bool has_launcher_label(const json::object& pod) {
    return string_at(pod, {"metadata", "labels", "kubevirt.io"}) == "virt-launcher";
}

bool has_final_phase(const json::object& object) {
    const auto phase = string_at(object, {"status", "phase"});
    return phase == "Succeeded" || phase == "Failed";
}

bool matches_grace_webhook(const ApiStore& store, const ApiReview& review) {
    constexpr std::string_view key = "virt-scout.io/launcher-grace-seconds";
    const auto ns = store.get(ApiKind::namespaces, "", review.request.ns);
    return value_at(review.object, {"metadata", "annotations", key}) != nullptr ||
           (ns && value_at(ns->json, {"metadata", "labels", key}) != nullptr);
}

bool matches_source_webhook(const json::object& pod) {
    const auto* grace = value_at(pod, {"metadata", "deletionGracePeriodSeconds"});
    return has_launcher_label(pod) && has_final_phase(pod) && (grace == nullptr || *grace != 0);
}

/// Only a webhook that fails closed has an effect without a replica.
bool is_scout_installed(const ApiStore& store) {
    return store.get(ApiKind::cluster_roles, "", "virt-scout-aggregator") != nullptr;
}

bool has_condition_reason(const json::object& vmi, std::string_view reason) {
    const auto* conditions = value_at(vmi, {"status", "conditions"});
    return conditions != nullptr &&
           std::ranges::any_of(conditions->as_array(), [reason](const auto& each) {
               return string_at(each.as_object(), {"reason"}) == reason;
           });
}

bool lists_pod_on_target(const json::object& vmi) {
    const auto* pods = value_at(vmi, {"status", "activePods"});
    const auto target = string_at(vmi, {"status", "migrationState", "targetNode"});
    return pods != nullptr && std::ranges::any_of(pods->as_object(), [target](const auto& pod) {
               return std::string_view{pod.value().as_string()} == target;
           });
}

bool is_being_evacuated(const ApiReview& review) {
    const auto until =
        string_at(review.old->json, {"metadata", "annotations", "virt-scout.io/evacuating-until"});
    const auto has_later = [&review, until](std::string_view list, std::string_view time) {
        const auto* entries = value_at(review.object, {"status", list});
        return entries != nullptr &&
               std::ranges::any_of(entries->as_array(), [time, until](const auto& each) {
                   return string_at(each.as_object(), {time}) > until;
               });
    };
    return !until.empty() && !has_later("conditions", "lastTransitionTime") &&
           !has_later("phaseTransitionTimestamps", "phaseTransitionTimestamp");
}

/// Omits the condition pod-stopped-recently, because no simulated stop lasts ten minutes.
bool matches_failure_webhook(const ApiReview& review) {
    const auto& old = review.old->json;
    if (string_at(review.object, {"status", "phase"}) != "Failed" || !is_being_evacuated(review) ||
        string_at(old, {"status", "phase"}) != "Running" || review.old->deleting ||
        string_at(old, {"status", "migrationState", "targetNodeAddress"}).empty() ||
        value_at(review.object, {"status", "migrationState", "failed"}) != nullptr) {
        return false;
    }
    if (review.request.user == ApiUser::virt_handler) {
        return string_at(old, {"status", "migrationState", "startTimestamp"}).empty();
    }
    return has_condition_reason(old, "PodTerminating") &&
           has_condition_reason(review.object, "PodNotExists") &&
           lists_pod_on_target(review.object);
}

bool is_unused_target_pod(const json::object& pod) {
    const auto vmi_node = string_at(pod, {"metadata", "labels", "kubevirt.io/nodeName"});
    return has_launcher_label(pod) &&
           !string_at(pod, {"metadata", "labels", "kubevirt.io/migrationJobUID"}).empty() &&
           value_at(pod, {"metadata", "annotations",
                          "kubevirt.io/migration-target-ready-timestamp"}) == nullptr &&
           (vmi_node.empty() || vmi_node != string_at(pod, {"spec", "nodeName"}));
}

/// The part of RFC 6902 that the webhooks use: replace a value, or add a member.
void apply_webhook_patch(json::object& object, const json::array& patch) {
    json::value root = std::move(object);
    for (const auto& operation : patch) {
        const auto path = string_at(operation.as_object(), {"path"});
        if (operation.at("op") == "replace") {
            root.at_pointer(path) = operation.at("value");
        } else {
            const auto slash = path.rfind('/');
            root.at_pointer(path.substr(0, slash)).as_object()[path.substr(slash + 1)] =
                operation.at("value");
        }
    }
    object = std::move(root.as_object());
}

}  // namespace

std::vector<ApiWebhook> matching_webhooks(const ApiStore& store, const ApiReview& review) {
    using std::chrono::seconds;
    const auto verb = review.request.verb;
    const auto kind = review.request.kind;
    std::vector<ApiWebhook> webhooks;
    if (kind == ApiKind::pods && verb == ApiVerb::create && has_launcher_label(review.object)) {
        if (matches_grace_webhook(store, review)) {
            webhooks.push_back({.path = "/grace", .timeout = seconds{5}});
        }
        webhooks.push_back({.path = "/prestop", .timeout = seconds{5}});
    } else if (kind == ApiKind::pods && verb == ApiVerb::remove &&
               matches_source_webhook(review.old->json)) {
        webhooks.push_back({.path = "/source", .timeout = seconds{3}});
    } else if (kind == ApiKind::vmis && verb == ApiVerb::update &&
               matches_failure_webhook(review) && is_scout_installed(store)) {
        webhooks.push_back({.path = "/failure", .timeout = seconds{3}, .fails_closed = true});
    }
    return webhooks;
}

std::string_view fence_violation(const ApiReview& review) {
    const auto& request = review.request;
    if (request.user != ApiUser::aggregator || !review.old) {
        return {};
    }
    const auto& old = review.old->json;
    if (request.verb == ApiVerb::remove && request.kind == ApiKind::migrations &&
        has_final_phase(old)) {
        return "virt-scout may not delete a migration that has ended";
    }
    if (request.verb == ApiVerb::remove && request.kind == ApiKind::pods &&
        !is_unused_target_pod(old)) {
        return "virt-scout may delete only a target pod in which no VM runs";
    }
    if (request.verb == ApiVerb::update && request.kind == ApiKind::vmis) {
        const auto mark = string_at(review.object, {"status", "evacuationNodeName"});
        if (mark != string_at(old, {"status", "evacuationNodeName"}) &&
            mark != string_at(old, {"status", "nodeName"})) {
            return "virt-scout may mark a VMI for evacuation only from its current node";
        }
    }
    return {};
}

std::string encode_admission_review(const ApiReview& review) {
    const auto& request = review.request;
    const auto& resource = resource_of(request.kind);
    const bool removes = request.verb == ApiVerb::remove;
    const auto* write = review.old ? "UPDATE" : "CREATE";
    return fmt::format(
        R"({{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{{"uid":"1",)"
        R"("kind":{{"group":"{}","kind":"{}"}},"namespace":"{}","name":"{}","operation":"{}",)"
        R"("dryRun":{},"object":{},"oldObject":{}}}}})",
        resource.group, resource.kind, request.ns, request.name, removes ? "DELETE" : write,
        request.dry_run, removes ? "null" : json::serialize(review.object),
        review.old ? review.old->text() : "null");
}

ApiReply apply_admission_response(std::string_view body, ApiReview& review) {
    const auto document = json::parse(body);
    const auto& response = document.at("response").as_object();
    if (!response.at("allowed").as_bool()) {
        return {.status = response.at("status").at("code").to_number<unsigned>(),
                .message = std::string{string_at(response, {"status", "message"})}};
    }
    if (const auto patch = string_at(response, {"patch"}); !patch.empty()) {
        apply_webhook_patch(review.object, json::parse(base64_decode(patch).value()).as_array());
    }
    return {};
}

}  // namespace scout::simulation
