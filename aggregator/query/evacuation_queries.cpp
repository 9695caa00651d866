// SPDX-License-Identifier: Apache-2.0
// Queries about VM protection and node pressure.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "aggregator/query/query.h"
#include "aggregator/query/query_inputs.h"
#include "aggregator/runtime/cached_forecasts.h"
#include "fleet/protection.h"

namespace scout::aggregator {
namespace {

std::vector<Cached> protection_informers() {
    return common_informers({Cached::launchers, Cached::policies, Cached::namespaces,
                             Cached::configs, Cached::plugins});
}

/// An empty namespace or node matches all.
void collect_protection(const ClusterObjects& objects, const std::string& space,
                        const std::string& node, QueryInputs& inputs) {
    const auto matches = [&space, &node](const auto& object) {
        return (space.empty() || object.meta.space == space) &&
               (node.empty() || object.node == node);
    };
    inputs.vmis = cached_objects(objects.vmis, matches);
    inputs.launchers = cached_objects(objects.launchers, matches);
    inputs.policies = cached_objects(objects.policies);
    inputs.namespaces = cached_objects(objects.namespaces);
    inputs.plugins = cached_objects(objects.plugins);
    inputs.configs = cached_objects(objects.configs);
    if (objects.components.readable()) {
        inputs.components = cached_objects(objects.components);
    }
    // Forecasts learn from the migrations of all VMs.
    inputs.counted_vmis = cached_objects(objects.vmis);
    inputs.counted_migrations = cached_objects(objects.migrations);
}

/// Protection depends on the real node names, so they are omitted afterwards and not numbered.
Result<fleet::ProtectionListing> redacted_protection(const QueryInputs& inputs,
                                                     const fleet::ProtectionQuestion& wanted) {
    const auto dump = fleet_of(inputs).take_dump();
    const auto forecasts =
        cached_forecasts(dump.objects, inputs.counted_vmis, inputs.counted_migrations);
    auto answer = fleet::protection_of(dump, wanted, inputs.pressures, &forecasts);
    if (answer && !inputs.question.may_see_nodes) {
        for (auto& vm : answer->vms) {
            vm.node.clear();
        }
    }
    return answer;
}

Result<std::string> respond_vmi_protection(const QueryInputs& inputs) {
    return protobuf_json(
        redacted_protection(inputs, {.vms = {inputs.question.full_name()}, .node = {}}));
}

Task<Result<std::string>> handle_vmi_protection(QueryContext* context, Question question) {
    const auto vmi = context->objects.vmis.find(question.space, question.name);
    if (!vmi) {
        co_return fail(vmi_not_found(question));
    }
    auto inputs = common_inputs(*context, std::move(question));
    if (vmi->node.empty()) {
        inputs.vmis.push_back(vmi);
    } else {
        // The node's other VMs matter, because KubeVirt migrates only a few at a time.
        collect_protection(context->objects, {}, vmi->node.str(), inputs);
    }
    auto response = co_await respond_in_pool(context, std::move(inputs), respond_vmi_protection);
    co_return response;
}

Query vmi_protection_query() {
    return {
        .name = "vmi_protection",
        .paths = {"namespaces/{namespace}/virtualmachineinstances/{name}/protection"},
        .discovery =
            DiscoveryEntry{"virtualmachineinstances/protection", "", true, "Protection", {"get"}},
        .rights = Rights::read_vmis,
        .redaction = Redaction::omit_nodes,
        .informers = protection_informers(),
        .handler = &handle_vmi_protection};
}

Result<std::string> respond_protections(const QueryInputs& inputs) {
    if (auto fits = check_vmi_count(inputs); !fits) {
        return fail(std::move(fits.error()));
    }
    auto answer = redacted_protection(inputs, {.vms = {}, .node = inputs.question.option("node")});
    // VMs of other namespaces share these nodes, and were not counted.
    if (answer && !inputs.question.space.empty()) {
        for (auto& vm : answer->vms) {
            vm.with_others.reset();
        }
    }
    return protobuf_json(std::move(answer));
}

Task<Result<std::string>> handle_protections(QueryContext* context, Question question) {
    auto inputs = common_inputs(*context, std::move(question));
    collect_protection(context->objects, inputs.question.space, inputs.question.option("node"),
                       inputs);
    return respond_in_pool(context, std::move(inputs), respond_protections);
}

Query protections_query() {
    return {.name = "protections",
            .paths = {"protection", "namespaces/{namespace}/protection"},
            .discovery = DiscoveryEntry{"protection", "protection", true, "Protection", {"list"}},
            .parameters = {{"node"}},
            .rights = Rights::read_vmis,
            .redaction = Redaction::omit_nodes,
            .informers = protection_informers(),
            .handler = &handle_protections};
}

/// What was told without the launchers that it names.
void leave_out_launchers(fleet::PressureListing& listing) {
    for (auto& node : listing.nodes) {
        if (node.told) {
            auto report = *node.told->report;
            report.order.clear();
            node.told->report =
                std::make_shared<const migration::PressureReport>(std::move(report));
        }
    }
}

Result<std::string> respond_pressure(const QueryInputs& inputs) {
    auto answer = fleet_of(inputs).pressure(inputs.question.option_values("node"));
    if (answer && !inputs.question.may_see_vmis) {
        leave_out_launchers(*answer);
        answer->notes.emplace_back(vmis_omitted);
    }
    return protobuf_json(std::move(answer));
}

Task<Result<std::string>> handle_pressure(QueryContext* context, Question question) {
    return respond_in_pool(context, common_inputs(*context, std::move(question)), respond_pressure);
}

Query pressure_query() {
    return {.name = "pressure",
            .paths = {"pressure"},
            .discovery = DiscoveryEntry{"pressure", "pressure", false, "NodePressure", {"list"}},
            .parameters = {{"node", QueryParameter::Type::repeated}},
            .rights = Rights::list_nodes,
            .redaction = Redaction::omit_vmis,
            .informers = common_informers(),
            .needs_agents = true,
            .handler = &handle_pressure};
}

}  // namespace

std::vector<Query> evacuation_queries() {
    return {vmi_protection_query(), protections_query(), pressure_query()};
}

}  // namespace scout::aggregator
