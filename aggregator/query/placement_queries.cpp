// SPDX-License-Identifier: Apache-2.0
// Queries about where a VM can migrate.
#include "aggregator/query/placement_queries.h"

#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "aggregator/query/guest_wishes.h"
#include "aggregator/query/query.h"
#include "base/logging.h"
#include "cluster/model/find_vmi.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/policy/migration_numbers.h"

namespace scout::aggregator {
namespace {

/// The migrations that were refused, and those that may disprove a refusal.
class Refusals {
public:
    explicit Refusals(const ClusterObjects& objects) {
        objects.migrations.each([this](const auto& move) { see(move->state); });
        objects.vmis.each([this](const auto& vmi) { see(vmi->migration); });
    }

    [[nodiscard]] bool bear_on(const std::optional<kube::MigrationState>& state) const {
        return state && state->completed &&
               (state->failed ? uids_.contains(state->uid)
                              : nodes_.contains(state->target_node.view()) ||
                                    sources_.contains(state->target_node.view()));
    }
    [[nodiscard]] bool has_target(const kube::LauncherPod& pod) const {
        return !pod.migration_uid.empty() && uids_.contains(pod.migration_uid);
    }

private:
    void see(const std::optional<kube::MigrationState>& state) {
        if (state && cluster::is_lasting_failure(*state)) {
            uids_.insert(state->uid);
            nodes_.insert(state->target_node.view());
            sources_.insert(state->source_node.view());
        }
    }

    std::set<std::string_view> uids_;
    std::set<std::string_view> nodes_;
    std::set<std::string_view> sources_;  ///< a guest that came there may have another CPU
};

/// Collects the VMI, and the VMIs whose migrations it may wait for or learn from.
void collect_related(const ClusterObjects& objects, const kube::Vmi& vmi, QueryInputs& inputs) {
    const auto of_vmi = [&question = inputs.question](const auto& object) {
        return object.vmi_name == question.name && object.meta.space == question.space;
    };
    inputs.policies = cached_objects(objects.policies);
    if (auto ns = objects.namespaces.find({}, vmi.meta.space.view())) {
        inputs.namespaces.push_back(std::move(ns));
    }
    const Refusals refusals(objects);
    inputs.migrations = cached_objects(objects.migrations, [&of_vmi, &refusals](const auto& move) {
        return of_vmi(move) || cluster::takes_place(move.phase.view()) ||
               refusals.bear_on(move.state);
    });
    std::set<std::pair<std::string_view, std::string_view>> migrated;
    for (const auto& move : inputs.migrations) {
        migrated.emplace(move->meta.space.view(), move->vmi_name.view());
    }
    inputs.vmis = cached_objects(objects.vmis, [&vmi, &migrated, &refusals](const auto& other) {
        return &other == &vmi || migrated.contains({other.meta.space.view(), other.meta.name}) ||
               refusals.bear_on(other.migration);
    });
    inputs.launchers = cached_objects(objects.launchers, [&of_vmi, &refusals](const auto& pod) {
        return of_vmi(pod) || refusals.has_target(pod);
    });
}

/// Null if the read fails. The response then says what was not checked.
Task<std::shared_ptr<const cluster::SchedulingObjects>> read_scheduling(
    QueryContext* context, std::shared_ptr<const kube::Vmi> vmi,
    std::vector<std::shared_ptr<const kube::LauncherPod>> launchers) {
    std::erase_if(launchers,
                  [&vmi](const auto& launcher) { return !cluster::runs(*launcher, *vmi); });
    auto read = co_await read_wishes(&context->client, vmi, std::move(launchers));
    if (!read) {
        const bool again =
            std::exchange(context->scheduling_error, read.error().code) == read.error().code;
        spdlog::log(
            again ? spdlog::level::debug : spdlog::level::warn,
            "failed to read a VM's affinity and tolerations; answering without them vmi={} why={}",
            log_value(cluster::full_name(vmi->meta)), log_value(read.error().message));
        co_return nullptr;
    }
    context->scheduling_error.reset();
    co_return std::make_shared<const cluster::SchedulingObjects>(std::move(*read));
}

Result<std::string> respond_where(const QueryInputs& inputs, const fleet::FleetSubject& subject) {
    const auto& question = inputs.question;
    auto fleet = fleet_of(inputs);
    auto placement = fleet.where(subject, question.option("target"));
    if (placement && !question.may_see_nodes) {
        placement->notes.emplace_back(
            "node names are replaced with numbers because you may not list nodes");
    }
    if (placement && question.option("grouped") == "true") {
        return wire::to_json(wire::to_wire_grouped(*placement));
    }
    return protobuf_json(std::move(placement));
}

std::vector<QueryParameter> where_parameters() {
    return {{"target", QueryParameter::Type::node_name},
            {"grouped", QueryParameter::Type::boolean}};
}

Result<std::string> respond_node_where(const QueryInputs& inputs) {
    fleet::FleetSubject subject;
    subject.subject = {
        .kind = fleet::SubjectKind::host_model, .name = {}, .node = inputs.question.name};
    return respond_where(inputs, subject);
}

Task<Result<std::string>> handle_node_where(QueryContext* context, Question question) {
    return respond_in_pool(context, common_inputs(*context, std::move(question)),
                           respond_node_where);
}

/// Where a host-model VM that started on the node can migrate.
Query node_where_query() {
    return {.name = "node_where",
            .paths = {"nodes/{name}/where"},
            .discovery = DiscoveryEntry{"nodes/where", "", false, "Where", {"get"}},
            .parameters = where_parameters(),
            .rights = Rights::list_nodes,
            .redaction = Redaction::none,
            .informers = common_informers(),
            .handler = &handle_node_where};
}

Task<Result<std::string>> handle_vmi_where(QueryContext* context, Question question) {
    const auto vmi = context->objects.vmis.find(question.space, question.name);
    if (!vmi) {
        co_return fail(vmi_not_found(question));
    }
    auto inputs = common_inputs(*context, std::move(question));
    collect_related(context->objects, *vmi, inputs);
    // Node affinity can select by name, so it cannot be checked against numbered nodes.
    if (inputs.question.may_see_nodes) {
        inputs.scheduling = co_await read_scheduling(context, vmi, inputs.launchers);
    }
    auto response = co_await respond_in_pool(context, std::move(inputs), respond_vmi_where);
    co_return response;
}

Query vmi_where_query() {
    return {
        .name = "vmi_where",
        .paths = {"namespaces/{namespace}/virtualmachineinstances/{name}/where"},
        .discovery = DiscoveryEntry{"virtualmachineinstances/where", "", true, "Where", {"get"}},
        .parameters = where_parameters(),
        .rights = Rights::read_vmis,
        .redaction = Redaction::number_nodes,
        .informers = common_informers({Cached::migrations, Cached::launchers}),
        .handler = &handle_vmi_where};
}

}  // namespace

Result<std::string> respond_vmi_where(const QueryInputs& inputs) {
    fleet::FleetSubject subject;
    subject.subject.name = inputs.question.full_name();
    return respond_where(inputs, subject);
}

std::vector<Query> placement_queries() {
    return {node_where_query(), vmi_where_query()};
}

}  // namespace scout::aggregator
