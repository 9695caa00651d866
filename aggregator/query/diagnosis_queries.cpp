// SPDX-License-Identifier: Apache-2.0
// Queries about what happened to a VM, and about virt-scout itself.
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "aggregator/query/cause_stories.h"
#include "aggregator/query/move_answers.h"
#include "aggregator/query/query.h"
#include "aggregator/query/query_inputs.h"
#include "base/version.h"
#include "fleet/status.h"

namespace scout::aggregator {
namespace {

CauseStories stories_of(const QueryContext& context) {
    return CauseStories({.nodes = context.objects.nodes,
                         .vmis = context.objects.vmis,
                         .launchers = context.objects.launchers,
                         .history = context.history,
                         .client = context.client});
}

Task<Result<std::string>> handle_vmi_why(QueryContext* context, Question question) {
    const auto stories = stories_of(*context);
    auto story = co_await stories.of_vmi(std::move(question));
    co_return protobuf_json(std::move(story));
}

/// Why the VMI's last launcher pod ended, and who requested its migrations.
Query vmi_why_query() {
    return {.name = "vmi_why",
            .paths = {"namespaces/{namespace}/virtualmachineinstances/{name}/why"},
            .discovery = DiscoveryEntry{"virtualmachineinstances/why", "", true, "Why", {"get"}},
            .rights = Rights::read_vmis,
            .redaction = Redaction::omit_nodes,
            .informers = {Cached::vmis, Cached::launchers},
            .handler = &handle_vmi_why};
}

Task<Result<std::string>> handle_pod_why(QueryContext* context, Question question) {
    const auto stories = stories_of(*context);
    auto story = co_await stories.of_pod(std::move(question));
    co_return protobuf_json(std::move(story));
}

Query pod_why_query() {
    return {.name = "pod_why",
            .paths = {"namespaces/{namespace}/pods/{name}/why"},
            .discovery = DiscoveryEntry{"pods/why", "", true, "Why", {"get"}},
            .rights = Rights::read_pods,
            .redaction = Redaction::omit_nodes,
            .informers = {Cached::vmis, Cached::launchers},
            .handler = &handle_pod_why};
}

Task<Result<std::string>> handle_vmi_migration(QueryContext* context, Question question) {
    const auto vmi = context->objects.vmis.find(question.space, question.name);
    if (!vmi) {
        co_return fail(vmi_not_found(question));
    }
    co_return wire::to_json(
        wire::to_wire(move_of(*vmi, context->agent_reports(), context->clock.steady())));
}

/// The progress of the VMI's running migration.
Query vmi_migration_query() {
    return {.name = "vmi_migration",
            .paths = {"namespaces/{namespace}/virtualmachineinstances/{name}/migration"},
            .discovery =
                DiscoveryEntry{
                    "virtualmachineinstances/migration", "", true, "MigrationProgress", {"get"}},
            .rights = Rights::read_vmis,
            .redaction = Redaction::omit_nodes,
            .informers = common_informers(),
            .needs_agents = true,
            .handler = &handle_vmi_migration};
}

std::optional<std::string> null_if_empty(const std::string& text) {
    return text.empty() ? std::nullopt : std::optional{text};
}

std::vector<fleet::SignalStatus> measured_signals(const migration::PressureReport& report) {
    std::vector<fleet::SignalStatus> measured;
    for (const auto signal : migration::memory_and_disk_signals) {
        fleet::SignalStatus status{.signal = std::string{to_string(signal)}};
        auto room = report.without_threshold.contains(signal) ? report.without_threshold.at(signal)
                                                              : migration::SignalRoom{};
        for (const auto& line : report.lines) {
            if (line.signal == signal && line.room) {
                room = *line.room;
                status.minimum_reclaim = line.minimum_reclaim;
                status.hard_threshold = line.soft_grace ? status.hard_threshold : line.at;
            }
        }
        if (room.capacity > 0) {
            status.available = room.available;
            status.capacity = room.capacity;
            measured.push_back(std::move(status));
        }
    }
    return measured;
}

fleet::KubeletStatus kubelet_status(const migration::KubeletGraces& graces,
                                    const migration::PressureReport& report) {
    fleet::KubeletStatus out{.handler_stops_with_vms = graces.handler_stops,
                             .signals = measured_signals(report)};
    if (const auto& delay = report.shutdown_delay) {
        out.shutdown_delay = {.kubelet_seconds = delay->kubelet.count(),
                              .logind_seconds = delay->logind.count(),
                              .has_lock = delay->has_lock};
    }
    if (graces.soft) {
        out.eviction_max_pod_grace_seconds = graces.soft->count();
    }
    if (graces.shutdown) {
        out.shutdown_grace_seconds = graces.shutdown->count();
    }
    for (const auto& threshold : report.lines) {
        auto& signals = threshold.soft_grace ? out.soft_thresholds : out.hard_thresholds;
        signals.emplace_back(to_string(threshold.signal));
    }
    for (const auto signal : graces.hard_alone) {
        out.hard_only_thresholds.emplace_back(to_string(signal));
    }
    return out;
}

fleet::AgentStatus agent_status(const Node& node, SteadyTime now) {
    fleet::AgentStatus out{
        .node = node.name,
        .version = null_if_empty(node.agent_version),
        .fresh = node.freshness == Freshness::fresh,
        .age_seconds = std::chrono::floor<std::chrono::seconds>(age(node, now)).count(),
        .probe_error = null_if_empty(node.host.probe_error),
        .guests_error = null_if_empty(node.host.guests_error),
        .listener = node.listener};
    if (const auto& report = node.pressure.report) {
        out.kubelet_config_read = report->graces.has_value();
        out.kubelet_error = null_if_empty(report->trouble);
        // Without the kubelet's configuration, the reported thresholds are only assumed defaults.
        if (const auto& graces = report->graces) {
            out.kubelet = kubelet_status(*graces, *report);
        }
    }
    return out;
}

Task<Result<std::string>> handle_status(QueryContext* context, Question /*question*/) {
    fleet::AggregatorStatus status{.version = std::string{version}};
    if (const auto* registry = context->agent_reports()) {
        status.hears_agents = true;
        const auto now = context->clock.steady();
        for (const auto& [name, node] : registry->nodes()) {
            if (node.kind == NodeKind::agent) {
                status.agents.push_back(agent_status(node, now));
            }
        }
    }
    return respond_in_pool(context,
                           [status = std::move(status)] { return fleet::to_json(status); });
}

/// Needs no informer, so that it also works in a broken installation.
Query status_query() {
    return {.name = "status",
            .paths = {"status"},
            .discovery = DiscoveryEntry{"status", "status", false, "AggregatorStatus", {"list"}},
            .rights = Rights::list_nodes,
            .redaction = Redaction::none,
            .needs_agents = true,
            .handler = &handle_status};
}

}  // namespace

std::vector<Query> diagnosis_queries() {
    return {vmi_why_query(), pod_why_query(), vmi_migration_query(), status_query()};
}

}  // namespace scout::aggregator
