// SPDX-License-Identifier: Apache-2.0
// Queries about nodes, their CPUs and the VMIs on them.
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "aggregator/query/query.h"
#include "aggregator/query/query_inputs.h"
#include "cluster/model/find_vmi.h"

namespace scout::aggregator {
namespace {

/// The matrix lists every pair of nodes.
constexpr std::size_t max_matrix_nodes = 300;

/// Trusts only the agent on a VMI's own node, and only while its reports are fresh. An empty
/// `only_node` means all nodes.
void collect_reported_guests(const QueryContext& context, std::string_view only_node,
                             QueryInputs& inputs) {
    const auto* registry = context.agent_reports();
    if (registry == nullptr) {
        return;
    }
    auto& out = inputs.guests.emplace();
    for (const auto& vmi : inputs.vmis) {
        const bool listed = only_node.empty() || vmi->node.view() == only_node;
        const auto* node = listed ? registry->find(vmi->node.view()) : nullptr;
        if (node == nullptr || node->freshness != Freshness::fresh) {
            continue;
        }
        const auto name = cluster::full_name(vmi->meta);
        for (const auto& [uuid, guest] : node->guests) {
            if (guest.name == name) {
                out.emplace(name, guest);
            }
        }
    }
}

/// Adds what only agents know of a guest: its live CPU, UUID and memory.
template <class WithGuests>
void add_reported(const QueryInputs& inputs, WithGuests& answer) {
    answer.hears_agents = inputs.guests.has_value();
    for (auto& line : answer.guests) {
        if (!inputs.guests || !inputs.guests->contains(line.name)) {
            line.cpu_error = inputs.guests ? "no agent reports this VM"
                                           : "agents report to another aggregator replica";
            continue;
        }
        const auto& guest = inputs.guests->at(line.name);
        line.uuid = guest.uuid;
        line.memory_kib = guest.memory_kib;
        if (guest.cpu != nullptr) {
            line.cpu = *guest.cpu;
            line.cpu_error.clear();
        } else {
            line.cpu_error =
                guest.cpu_error.empty() ? "the agent has not read the CPU yet" : guest.cpu_error;
        }
    }
}

QueryInputs inputs_with_visible_vmis(const QueryContext& context, Question question) {
    auto inputs = common_inputs(context, std::move(question));
    if (inputs.question.may_see_vmis) {
        inputs.vmis = cached_objects(context.objects.vmis);
        inputs.launchers = cached_objects(context.objects.launchers);
    }
    return inputs;
}

Result<std::string> respond_nodes(const QueryInputs& inputs) {
    fleet::GuestCounts guests;
    for (const auto& vmi : inputs.counted_vmis) {
        guests.add(*vmi);
    }
    auto fleet = fleet_of(inputs);
    auto answer = fleet.nodes();
    if (answer) {
        for (auto& line : answer->nodes) {
            line.guests = guests.on(line.name);
        }
    }
    return protobuf_json(std::move(answer));
}

Task<Result<std::string>> handle_nodes(QueryContext* context, Question question) {
    auto inputs = common_inputs(*context, std::move(question));
    inputs.counted_vmis = cached_objects(context->objects.vmis);
    return respond_in_pool(context, std::move(inputs), respond_nodes);
}

Query nodes_query() {
    return {.name = "nodes",
            .paths = {"nodes"},
            .discovery = DiscoveryEntry{"nodes", "node", false, "FleetNode", {"get", "list"}},
            .rights = Rights::list_nodes,
            .redaction = Redaction::none,
            .informers = common_informers(),
            .handler = &handle_nodes};
}

Result<std::string> respond_node(const QueryInputs& inputs) {
    auto fleet = fleet_of(inputs);
    auto answer = fleet.node(inputs.question.name);
    if (answer) {
        add_reported(inputs, *answer);
    }
    if (answer && !inputs.question.may_see_vmis) {
        answer->line.notices.emplace_back(vmis_omitted);
    }
    return protobuf_json(std::move(answer));
}

Task<Result<std::string>> handle_node(QueryContext* context, Question question) {
    auto inputs = inputs_with_visible_vmis(*context, std::move(question));
    collect_reported_guests(*context, inputs.question.name, inputs);
    return respond_in_pool(context, std::move(inputs), respond_node);
}

/// Discovery lists it as the `get` verb of nodes_query().
Query node_query() {
    return {.name = "node",
            .paths = {"nodes/{name}"},
            .rights = Rights::list_nodes,
            .redaction = Redaction::omit_vmis,
            .informers = common_informers(),
            .handler = &handle_node};
}

Result<std::string> respond_upgrade_impact(const QueryInputs& inputs) {
    auto fleet = fleet_of(inputs);
    auto answer = fleet.upgrade_impact(inputs.question.name);
    if (answer && !inputs.question.may_see_vmis) {
        answer->notes.emplace_back(vmis_omitted);
    }
    return protobuf_json(std::move(answer));
}

Task<Result<std::string>> handle_upgrade_impact(QueryContext* context, Question question) {
    return respond_in_pool(context, inputs_with_visible_vmis(*context, std::move(question)),
                           respond_upgrade_impact);
}

Query upgrade_impact_query() {
    return {.name = "upgrade_impact",
            .paths = {"nodes/{name}/upgradeimpact"},
            .discovery = DiscoveryEntry{"nodes/upgradeimpact", "", false, "UpgradeImpact", {"get"}},
            .rights = Rights::list_nodes,
            .redaction = Redaction::omit_vmis,
            .informers = common_informers({Cached::migrations, Cached::launchers}),
            .handler = &handle_upgrade_impact};
}

Result<std::string> respond_vmis(const QueryInputs& inputs) {
    if (auto fits = check_vmi_count(inputs); !fits) {
        return fail(std::move(fits.error()));
    }
    auto fleet = fleet_of(inputs);
    auto answer = fleet.guests(inputs.question.option("node"));
    if (answer) {
        add_reported(inputs, *answer);
    }
    return protobuf_json(std::move(answer));
}

Task<Result<std::string>> handle_vmis(QueryContext* context, Question question) {
    auto inputs = common_inputs(*context, std::move(question));
    const auto& space = inputs.question.space;
    const auto node = inputs.question.option("node");
    inputs.vmis = cached_objects(context->objects.vmis, [&space, &node](const auto& vmi) {
        return (space.empty() || vmi.meta.space == space) && (node.empty() || vmi.node == node);
    });
    collect_reported_guests(*context, {}, inputs);
    return respond_in_pool(context, std::move(inputs), respond_vmis);
}

Query vmis_query() {
    return {
        .name = "vmis",
        .paths = {"virtualmachineinstances", "namespaces/{namespace}/virtualmachineinstances"},
        .discovery =
            DiscoveryEntry{
                "virtualmachineinstances", "virtualmachineinstance", true, "FleetGuest", {"list"}},
        .parameters = {{"node"}},
        .rights = Rights::read_vmis,
        .redaction = Redaction::number_nodes,
        .informers = common_informers(),
        .handler = &handle_vmis};
}

Result<std::string> respond_matrix(const QueryInputs& inputs) {
    if (inputs.nodes.size() > max_matrix_nodes) {
        return fail(Errc::invalid,
                    fmt::format("the cluster has {} nodes, but this API returns a matrix for at "
                                "most {}: run 'scoutctl nodes' for their levels, or 'scoutctl "
                                "matrix --live' to compute the matrix locally",
                                inputs.nodes.size(), max_matrix_nodes));
    }
    auto fleet = fleet_of(inputs);
    auto matrix = fleet.matrix();
    if (!matrix) {
        return fail(std::move(matrix.error()));
    }
    return wire::to_json(wire::to_wire(std::get<fleet::LevelsAnswer>(*matrix)));
}

Task<Result<std::string>> handle_matrix(QueryContext* context, Question question) {
    return respond_in_pool(context, common_inputs(*context, std::move(question)), respond_matrix);
}

Query matrix_query() {
    return {.name = "matrix",
            .paths = {"matrix"},
            .discovery = DiscoveryEntry{"matrix", "matrix", false, "Matrix", {"list"}},
            .rights = Rights::list_nodes,
            .redaction = Redaction::none,
            .informers = common_informers(),
            .handler = &handle_matrix};
}

Result<std::string> respond_baseline(const QueryInputs& inputs) {
    return protobuf_json(fleet_of(inputs).baseline(inputs.question.option_values("node")));
}

Task<Result<std::string>> handle_baseline(QueryContext* context, Question question) {
    return respond_in_pool(context, common_inputs(*context, std::move(question)), respond_baseline);
}

Query baseline_query() {
    return {.name = "baseline",
            .paths = {"baseline"},
            .discovery = DiscoveryEntry{"baseline", "baseline", false, "Baseline", {"list"}},
            .parameters = {{"node", QueryParameter::Type::repeated}},
            .rights = Rights::list_nodes,
            .redaction = Redaction::none,
            .informers = common_informers(),
            .handler = &handle_baseline};
}

}  // namespace

std::vector<Query> cpu_queries() {
    return {nodes_query(), node_query(),   upgrade_impact_query(),
            vmis_query(),  matrix_query(), baseline_query()};
}

}  // namespace scout::aggregator
