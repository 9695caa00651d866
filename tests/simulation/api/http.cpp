// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/http.h"

#include <array>
#include <stdexcept>
#include <string_view>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "base/text/number.h"
#include "base/text/percent.h"

namespace scout::simulation {
namespace {

namespace json = boost::json;

/// The keys of an Event in core/v1 and in events.k8s.io/v1.
constexpr std::array<std::pair<const char*, const char*>, 7> api_event_keys{
    {{"involvedObject", "regarding"},
     {"message", "note"},
     {"reportingComponent", "reportingController"},
     {"source", "deprecatedSource"},
     {"count", "deprecatedCount"},
     {"firstTimestamp", "deprecatedFirstTimestamp"},
     {"lastTimestamp", "deprecatedLastTimestamp"}}};

json::object convert_api_event(json::object event, bool to_core) {
    for (const auto& [core, served] : api_event_keys) {
        if (auto* found = event.find(to_core ? served : core); found != event.end()) {
            auto value = std::move(found->value());
            event.erase(found);
            event[to_core ? core : served] = std::move(value);
        }
    }
    return event;
}

[[noreturn]] void not_simulated(const kube::HttpRequest& http) {
    throw std::logic_error("this request is not simulated: " + http.method + " " + http.target);
}

struct ApiUrl {
    ApiKind kind = ApiKind::nodes;
    std::string ns;
    std::string name;
    std::string_view subresource;
    std::string_view query;

    [[nodiscard]] std::string parameter(std::string_view key) const {
        for (auto rest = query; !rest.empty();) {
            if (auto value = take_until(rest, '&'); take_until(value, '=') == key) {
                return percent_decode(value);
            }
        }
        return {};
    }
};

ApiUrl parse_api_url(const kube::HttpRequest& http) {
    ApiUrl url{.query = http.target};
    auto path = take_until(url.query, '?').substr(1);
    if (take_until(path, '/') == "apis") {
        take_until(path, '/');  // the group
    }
    take_until(path, '/');  // the version
    auto plural = take_until(path, '/');
    if (plural == "namespaces" && path.find('/') != std::string_view::npos) {
        url.ns = take_until(path, '/');
        plural = take_until(path, '/');
    }
    url.name = take_until(path, '/');
    url.subresource = path;
    for (std::size_t i = 0; i < api_kind_count; ++i) {
        url.kind = static_cast<ApiKind>(i);
        if (resource_of(url.kind).plural == plural) {
            return url;
        }
    }
    not_simulated(http);
}

/// RFC 7386.
void apply_merge_patch(json::object& object, const json::object& patch) {
    for (const auto& member : patch) {
        if (member.value().is_null()) {
            object.erase(member.key());
        } else if (const auto* inner = member.value().if_object()) {
            apply_merge_patch(object_at(object, {member.key()}), *inner);
        } else {
            object[member.key()] = member.value();
        }
    }
}

void read_preconditions(const json::value* from, ApiRequest& request) {
    if (from != nullptr) {
        request.uid = string_at(from->as_object(), {"uid"});
        request.version =
            whole_number(string_at(from->as_object(), {"resourceVersion"})).value_or(0);
    }
}

void read_api_update(const kube::HttpRequest& http, const ApiUrl& url, json::object body,
                     ApiRequest& request) {
    request.verb = ApiVerb::update;
    read_preconditions(body.if_contains("metadata"), request);
    if (http.method == "PUT" && url.subresource.empty()) {
        request.edit = [body = std::move(body)](json::object& object) { object = body; };
    } else if (http.content_type == "application/merge-patch+json") {
        request.edit = [body = std::move(body)](json::object& object) {
            apply_merge_patch(object, body);
        };
    } else if (http.content_type == "application/apply-patch+yaml") {
        // The aggregator is the only manager of the part that it applies.
        const auto* part = url.subresource.empty() ? "spec" : "status";
        if (url.subresource.empty()) {
            request.body = body;
        }
        request.edit = [body = std::move(body), part](json::object& object) {
            object.erase(part);
            apply_merge_patch(object, body);
        };
    } else {
        not_simulated(http);
    }
}

}  // namespace

std::optional<ApiQuery> decode_api_query(const kube::HttpRequest& http) {
    if (http.method != "GET") {
        return std::nullopt;
    }
    const auto url = parse_api_url(http);
    if (!url.name.empty()) {
        return std::nullopt;
    }
    return ApiQuery{
        .kind = url.kind,
        .selector = {url.ns, url.parameter("labelSelector"), url.parameter("fieldSelector")},
        .version = whole_number(url.parameter("resourceVersion")),
        .timeout =
            std::chrono::seconds{go_integer(url.parameter("timeoutSeconds")).value_or(1800)}};
}

ApiRequest decode_api_request(const kube::HttpRequest& http) {
    const auto url = parse_api_url(http);
    ApiRequest request{
        .kind = url.kind, .user = ApiUser::aggregator, .ns = url.ns, .name = url.name};
    if (http.method == "GET") {
        return request;
    }
    auto document = json::parse(http.body);
    auto& body = document.as_object();
    request.dry_run = !url.parameter("dryRun").empty() || body.contains("dryRun");
    if (url.subresource == "eviction") {
        request.verb = ApiVerb::evict;
        read_preconditions(value_at(body, {"deleteOptions", "preconditions"}), request);
    } else if (url.subresource == "evacuate/cancel") {
        request.verb = ApiVerb::cancel_evacuation;
        request.body = std::move(body);
    } else if (http.method == "POST") {
        request.verb = ApiVerb::create;
        request.body = url.kind == ApiKind::events ? convert_api_event(std::move(body), true)
                                                   : std::move(body);
    } else if (http.method == "DELETE") {
        request.verb = ApiVerb::remove;
        read_preconditions(body.if_contains("preconditions"), request);
    } else {
        read_api_update(http, url, std::move(body), request);
    }
    return request;
}

std::string encode_api_reply(const ApiReply& reply) {
    if (reply.ok() && reply.object) {
        return reply.object->text();
    }
    return json::serialize(json::object{{"kind", "Status"},
                                        {"apiVersion", "v1"},
                                        {"status", reply.ok() ? "Success" : "Failure"},
                                        {"message", reply.message},
                                        {"code", reply.status}});
}

std::string encode_api_list(const ApiStore& store, const ApiQuery& query) {
    auto list = R"({"kind":")" + resource_of(query.kind).kind +
                R"(List","metadata":{"resourceVersion":")" + std::to_string(store.version()) +
                R"("},"items":[)";
    const char* separator = "";
    for (const auto& [key, object] : store.all(query.kind)) {
        if (query.selector.matches(*object)) {
            list += std::exchange(separator, ",");
            list += query.kind == ApiKind::events
                        ? json::serialize(convert_api_event(object->json, false))
                        : object->text();
        }
    }
    return list + "]}";
}

}  // namespace scout::simulation
