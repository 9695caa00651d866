// SPDX-License-Identifier: Apache-2.0
#include "aggregator/query/query_inputs.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string_view>
#include <tuple>

#include <fmt/format.h>

#include "aggregator/registry/messages.h"
#include "aggregator/runtime/kubevirts.h"
#include "base/logging.h"
#include "cluster/placement/failed_migrations.h"

namespace scout::aggregator {
namespace {

constexpr std::chrono::seconds work_limit{20};
constexpr std::size_t most_refusals = 2000;
constexpr std::size_t most_vmis = 5000;

template <class T>
std::vector<T> in_order(std::vector<std::shared_ptr<const T>> objects) {
    std::sort(objects.begin(), objects.end(), [](const auto& a, const auto& b) {
        return std::tie(a->meta.space, a->meta.name) < std::tie(b->meta.space, b->meta.name);
    });
    std::vector<T> out;
    out.reserve(objects.size());
    for (const auto& object : objects) {
        out.push_back(*object);
    }
    return out;
}

cluster::Dump dump_of(const QueryInputs& inputs) {
    cluster::Dump dump;
    dump.objects.moment = dump.moment = inputs.moment;
    dump.objects.nodes = in_order(inputs.nodes);
    dump.objects.kubevirts = inputs.kubevirts;
    dump.objects.vmis = in_order(inputs.vmis);
    dump.objects.migrations = in_order(inputs.migrations);
    dump.objects.launchers = in_order(inputs.launchers);
    dump.objects.components = in_order(inputs.components);
    dump.objects.profiles = in_order(inputs.profiles);
    dump.objects.policies = in_order(inputs.policies);
    dump.objects.namespaces = in_order(inputs.namespaces);
    dump.objects.plugins = in_order(inputs.plugins);
    dump.objects.configs = in_order(inputs.configs);
    dump.objects.scheduling = inputs.scheduling;
    return dump;
}

/// Nodes are called by their number: no text of an answer can name them then.
void hide_names(cluster::Objects& objects) {
    std::map<std::string, std::string, std::less<>> numbers;
    for (auto& node : objects.nodes) {
        auto number = "node-" + std::to_string(numbers.size() + 1);
        numbers.emplace(std::exchange(node.meta.name, number), number);
    }
    const auto hide = [&numbers](kube::SharedText& name) {
        const auto found = numbers.find(name.view());
        name = kube::SharedText(found == numbers.end() ? std::string_view{} : found->second);
    };
    const auto hide_route = [&hide](std::optional<kube::MigrationState>& state) {
        if (state) {
            hide(state->source_node);
            hide(state->target_node);
            // Other failures are quoted, and may name a node.
            state->failure =
                cluster::is_lasting_failure(*state) ? state->failure : kube::SharedText{};
        }
    };
    for (auto& vmi : objects.vmis) {
        hide(vmi.node);
        hide_route(vmi.migration);
    }
    for (auto& move : objects.migrations) {
        hide_route(move.state);
    }
    for (auto& pod : objects.launchers) {
        hide(pod.node);
    }
}

}  // namespace

std::vector<Cached> common_informers(const std::vector<Cached>& more) {
    std::vector all{Cached::nodes, Cached::kubevirts, Cached::vmis, Cached::cpu_profiles};
    std::ranges::copy(more, std::back_inserter(all));
    return all;
}

QueryInputs common_inputs(const QueryContext& context, Question question) {
    QueryInputs inputs;
    inputs.question = std::move(question);
    inputs.levels = cluster::with_settings(context.levels, context.settings.current().levels);
    inputs.map = context.map;
    inputs.moment = context.clock.wall();
    inputs.kubevirts = kubevirts_of(context.objects.kubevirts);
    inputs.nodes = cached_objects(context.objects.nodes);
    inputs.profiles = cached_objects(context.objects.cpu_profiles);
    if (const auto* registry = context.agent_reports()) {
        inputs.pressures = told_pressures(*registry, context.clock.steady());
    }
    return inputs;
}

fleet::DumpFleet fleet_of(const QueryInputs& inputs) {
    auto dump = dump_of(inputs);
    auto pressures = inputs.pressures;
    const auto& question = inputs.question;
    if (!question.may_see_nodes && question.query->redaction.value != Redaction::omit_nodes) {
        hide_names(dump.objects);
        pressures.reset();  // keyed by node name
    }
    return {std::move(dump),
            {.machine_type = inputs.levels.machine_type,
             .map = inputs.map.get(),
             .layer = inputs.levels.layer,
             .counting = inputs.levels.counting,
             .most_refusals = most_refusals,
             .pressures = std::move(pressures)}};
}

Status check_vmi_count(const QueryInputs& inputs) {
    if (inputs.vmis.size() <= most_vmis) {
        return {};
    }
    return fail(Errc::invalid, fmt::format("the query matches {} VMIs, but a response holds at "
                                           "most {}: query one namespace, or one node with ?node=",
                                           inputs.vmis.size(), most_vmis));
}

Error vmi_not_found(const Question& question) {
    return {Errc::not_found, fmt::format("VMI {} not found", log_value(question.full_name()))};
}

Task<Result<std::string>> respond_in_pool(QueryContext* context,
                                          std::function<Result<std::string>()> work) {
    auto response = co_await offload(context->pool, work_limit, std::move(work));
    co_return response;
}

Task<Result<std::string>> respond_in_pool(QueryContext* context, QueryInputs inputs,
                                          Result<std::string> (*respond)(const QueryInputs&)) {
    const auto shared = std::make_shared<const QueryInputs>(std::move(inputs));
    return respond_in_pool(context, [shared, respond] { return respond(*shared); });
}

}  // namespace scout::aggregator
