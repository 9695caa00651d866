// SPDX-License-Identifier: Apache-2.0
#include "aggregator/query/query_paths.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "aggregator/query/query.h"
#include "base/logging.h"
#include "base/text/percent.h"
#include "kube/client/resource.h"
#include "migration/core/label_syntax.h"

namespace scout::aggregator {
namespace {

namespace json = boost::json;

/// Nodes of a baseline are named one by one.
constexpr std::size_t most_options = 256;
constexpr std::size_t longest_option = 512;
constexpr std::size_t longest_space = 63;

constexpr std::string_view namespace_segment = "{namespace}";
constexpr std::string_view name_segment = "{name}";

using Segments = std::vector<std::string_view>;

std::string group_version() {
    return std::string{query_group} + "/" + std::string{query_version};
}

json::object api_group() {
    const json::object served{{"groupVersion", group_version()},
                              {"version", std::string{query_version}}};
    return {{"kind", "APIGroup"},
            {"apiVersion", "v1"},
            {"name", std::string{query_group}},
            {"versions", json::array{served}},
            {"preferredVersion", served}};
}

json::object api_resources() {
    json::array listed;
    for (const auto& query : all_queries()) {
        if (!query.discovery) {
            continue;
        }
        const auto& one = *query.discovery;
        json::array verbs(one.verbs.begin(), one.verbs.end());
        listed.push_back(json::object{{"name", one.name},
                                      {"singularName", one.singular},
                                      {"namespaced", one.namespaced},
                                      {"kind", one.kind},
                                      {"verbs", std::move(verbs)}});
    }
    return {{"kind", "APIResourceList"},
            {"apiVersion", "v1"},
            {"groupVersion", group_version()},
            {"resources", std::move(listed)}};
}

std::vector<std::string_view> split(std::string_view text, char at) {
    std::vector<std::string_view> parts;
    for (;;) {
        const auto end = std::min(text.find(at), text.size());
        parts.push_back(text.substr(0, end));
        if (end == text.size()) {
            return parts;
        }
        text.remove_prefix(end + 1);
    }
}

bool segment_matches(std::string_view pattern, std::string_view segment) {
    return pattern == namespace_segment || pattern == name_segment || pattern == segment;
}

struct Route {
    const Query* query;
    Segments pattern;
};

std::optional<Route> find_route(const Segments& words) {
    for (const auto& query : all_queries()) {
        for (const auto path : query.paths) {
            auto pattern = split(path, '/');
            if (std::ranges::equal(pattern, words, segment_matches)) {
                return Route{&query, std::move(pattern)};
            }
        }
    }
    return std::nullopt;
}

Status take_names(const Segments& pattern, const Segments& words, Question& question) {
    for (std::size_t i = 0; i < words.size(); ++i) {
        const bool is_space = pattern.at(i) == namespace_segment;
        if (!is_space && pattern.at(i) != name_segment) {
            continue;
        }
        auto name = percent_decode(words[i]);
        const bool right_space = name.size() <= longest_space && name.find('.') == name.npos;
        if (!migration::is_dns_subdomain(name) || (is_space && !right_space)) {
            return fail(Errc::invalid,
                        "expected a name in lower-case letters, digits, '-' and '.', found " +
                            log_value(name));
        }
        (is_space ? question.space : question.name) = std::move(name);
    }
    return {};
}

Status take_options(std::string_view query, Question& question) {
    if (query.empty()) {
        return {};
    }
    const auto parts = split(query, '&');
    if (parts.size() > most_options) {
        return fail(Errc::invalid, "expected at most " + std::to_string(most_options) +
                                       " parameters, found " + std::to_string(parts.size()));
    }
    for (const auto part : parts) {
        if (part.size() > longest_option) {
            return fail(Errc::invalid, "expected parameters of at most " +
                                           std::to_string(longest_option) +
                                           " bytes, found one of " + std::to_string(part.size()));
        }
        std::string plain{part};
        std::replace(plain.begin(), plain.end(), '+', ' ');
        const auto equals = std::min(plain.find('='), plain.size());
        if (equals > 0) {
            question.options.emplace(
                percent_decode(plain.substr(0, equals)),
                percent_decode(plain.substr(std::min(equals + 1, plain.size()))));
        }
    }
    return {};
}

}  // namespace

std::optional<std::string> discovery_document(std::string_view path) {
    if (path == query_root) {
        return json::serialize(api_group());
    }
    if (path == std::string{query_root} + "/" + std::string{query_version}) {
        return json::serialize(api_resources());
    }
    return std::nullopt;
}

Result<Question> parse_question(std::string_view path, std::string_view query) {
    const auto base = "/apis/" + group_version() + "/";
    const auto words = path.starts_with(base) ? split(path.substr(base.size()), '/') : Segments{};
    const auto route = find_route(words);
    if (!route) {
        return fail(Errc::not_found, fmt::format("the server could not find the requested resource "
                                                 "{}; GET /apis/{} lists the resources",
                                                 log_value(path), group_version()));
    }
    Question question;
    question.query = route->query;
    if (auto named = take_names(route->pattern, words, question); !named) {
        return fail(std::move(named.error()));
    }
    if (auto taken = take_options(query, question); !taken) {
        return fail(std::move(taken.error()));
    }
    return question;
}

kube::AccessQuestion listing_nodes() {
    return {.verb = "list", .resource = kube::resources::nodes()};
}

kube::AccessQuestion listing_vmis() {
    return {.verb = "list", .resource = kube::resources::virtual_machine_instances()};
}

std::vector<kube::AccessQuestion> needed_rights(const Question& question) {
    std::vector<kube::AccessQuestion> rights;
    if (const auto required = question.query->rights.value; required != Rights::list_nodes) {
        rights.push_back({.verb = question.name.empty() ? "list" : "get",
                          .resource = required == Rights::read_pods
                                          ? kube::resources::pods()
                                          : kube::resources::virtual_machine_instances(),
                          .object = {.space = question.space, .name = question.name}});
    }
    if (needs_node_rights(question)) {
        rights.push_back(listing_nodes());
    }
    return rights;
}

/// Filtering VMs by node reveals where they run.
bool needs_node_rights(const Question& question) {
    const auto required = question.query->rights.value;
    return required == Rights::list_nodes || required == Rights::read_vmis_and_list_nodes ||
           question.options.contains("node");
}

}  // namespace scout::aggregator
