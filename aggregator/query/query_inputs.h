// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "aggregator/query/query.h"
#include "aggregator/query/query_context.h"
#include "aggregator/registry/node.h"
#include "base/clock.h"
#include "base/result.h"
#include "cluster/levels/levels.h"
#include "cluster/model/cpu_profile.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "fleet/answers.h"
#include "fleet/dump_fleet.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/migration_policy.h"
#include "kube/kubevirt/plugin.h"
#include "kube/kubevirt/scout_config.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/labelled.h"
#include "kube/objects/node.h"
#include "migration/cpu/cpu_map.h"
#include "wire/messages/convert.h"
#include "wire/messages/fleet_messages.h"
#include "wire/messages/json.h"

// For handlers that answer from cluster objects: they collect the objects on the loop thread and
// compute the response in the pool.

namespace scout::aggregator {

/// A question with the objects that its answer rests on, as they are now.
struct QueryInputs {
    Question question;
    cluster::LevelOptions levels;
    std::shared_ptr<const migration::CpuMap> map;
    WallTime moment;
    std::vector<std::shared_ptr<const kube::Node>> nodes;
    std::vector<kube::KubeVirt> kubevirts;
    std::vector<std::shared_ptr<const kube::Vmi>> vmis;
    std::vector<std::shared_ptr<const kube::Vmi>> counted_vmis;  ///< not passed to fleet_of()
    std::vector<std::shared_ptr<const kube::Migration>> migrations;
    std::vector<std::shared_ptr<const kube::Migration>> counted_migrations;  ///< nor are these
    std::vector<std::shared_ptr<const kube::LauncherPod>> launchers;
    std::vector<std::shared_ptr<const kube::ComponentPod>> components;
    std::vector<std::shared_ptr<const cluster::CpuProfile>> profiles;
    std::vector<std::shared_ptr<const kube::MigrationPolicy>> policies;
    std::vector<std::shared_ptr<const kube::LabelledObject>> namespaces;
    std::vector<std::shared_ptr<const kube::Plugin>> plugins;
    std::vector<std::shared_ptr<const kube::ScoutConfig>> configs;
    /// Of the VMI whose places are asked for; null: not read.
    std::shared_ptr<const cluster::SchedulingObjects> scheduling;
    std::optional<fleet::ToldPressures> pressures;  ///< none: agents report to another replica
    /// What agents report of the VMIs that are listed, by NAMESPACE/NAME; none: as above.
    std::optional<std::map<std::string, Guest>> guests;
};

inline constexpr const char* vmis_omitted =
    "VMIs are omitted because you may not list VMIs in all namespaces";

/// The informers that a query needs for common_inputs(), followed by `more`.
[[nodiscard]] std::vector<Cached> common_informers(const std::vector<Cached>& more = {});

/// Nodes, their CPU profiles, KubeVirt's configuration and the agents' pressure reports.
[[nodiscard]] QueryInputs common_inputs(const QueryContext& context, Question question);

template <class T, class Filter>
[[nodiscard]] std::vector<std::shared_ptr<const T>> cached_objects(
    const kube::Informer<T>& informer, Filter filter) {
    std::vector<std::shared_ptr<const T>> out;
    informer.each([&out, &filter](const auto& object) {
        if (filter(*object)) {
            out.push_back(object);
        }
    });
    return out;
}

template <class T>
[[nodiscard]] std::vector<std::shared_ptr<const T>> cached_objects(
    const kube::Informer<T>& informer) {
    return cached_objects(informer, [](const T& /*object*/) { return true; });
}

/// Applies Redaction::number_nodes. `inputs` must outlive the result.
[[nodiscard]] fleet::DumpFleet fleet_of(const QueryInputs& inputs);

/// Errors: invalid if there are too many VMIs for one response.
[[nodiscard]] Status check_vmi_count(const QueryInputs& inputs);
[[nodiscard]] Error vmi_not_found(const Question& question);

/// Errors: those of `work`; unavailable if the pool is full; timed_out.
[[nodiscard]] Task<Result<std::string>> respond_in_pool(QueryContext* context,
                                                        std::function<Result<std::string>()> work);
[[nodiscard]] Task<Result<std::string>> respond_in_pool(
    QueryContext* context, QueryInputs inputs, Result<std::string> (*respond)(const QueryInputs&));

/// The JSON of the answer's protobuf message. New queries use base/text/described_json.h instead.
template <class Answer>
[[nodiscard]] Result<std::string> protobuf_json(Result<Answer> answer) {
    if (!answer) {
        return fail(std::move(answer.error()));
    }
    return wire::to_json(wire::to_wire(*answer));
}

}  // namespace scout::aggregator
