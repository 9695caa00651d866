// SPDX-License-Identifier: Apache-2.0
// Queries for cross-cluster pre-flight. PreflightSide does the work.
#include <string>
#include <utility>
#include <vector>

#include "aggregator/query/query.h"
#include "aggregator/query/query_context.h"

namespace scout::aggregator {
namespace {

/// The last value of each counts. `timeout`, which kubectl may add, is ignored.
std::vector<QueryParameter> preflight_parameters() {
    constexpr auto repeated = QueryParameter::Type::repeated;
    return {{"to", repeated},
            {"labelSelector", repeated},
            {"targetNamespace", repeated},
            {"throughput", repeated},
            {"timeout", repeated}};
}

Task<Result<std::string>> handle_preflight(QueryContext* context, Question question) {
    return context->preflight.check(std::move(question));
}

/// Discovery omits the list paths: a client that lists every resource would start a check.
Query preflight_query() {
    return {.name = "preflight",
            .paths = {"preflight", "namespaces/{namespace}/preflight",
                      "namespaces/{namespace}/virtualmachineinstances/{name}/preflight"},
            .discovery =
                DiscoveryEntry{"virtualmachineinstances/preflight", "", true, "Preflight", {"get"}},
            .parameters = preflight_parameters(),
            .rights = Rights::read_vmis_and_list_nodes,
            .redaction = Redaction::none,
            .needs_preflight = true,
            .handler = &handle_preflight};
}

Task<Result<std::string>> handle_probe(QueryContext* context, Question question) {
    return context->preflight.probe(std::move(question));
}

/// Probes the network path from the node.
Query probe_query() {
    return {.name = "probe",
            .paths = {"nodes/{name}/probe"},
            .discovery = DiscoveryEntry{"nodes/probe", "", false, "Probe", {"get"}},
            .parameters = preflight_parameters(),
            .rights = Rights::list_nodes,
            .redaction = Redaction::none,
            .needs_preflight = true,
            .handler = &handle_probe};
}

}  // namespace

std::vector<Query> preflight_queries() {
    return {preflight_query(), probe_query()};
}

}  // namespace scout::aggregator
