// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "simulation/api/request.h"
#include "simulation/api/store.h"
#include "simulation/model/context.h"

// Reads and writes the fields that several parts of the model use.

namespace scout::simulation {

inline constexpr std::string_view evacuation_annotation = "kubevirt.io/evacuationMigration";
inline constexpr std::string_view migration_uid_label = "kubevirt.io/migrationJobUID";

[[nodiscard]] std::string_view phase_of(const ApiObject& object);
[[nodiscard]] bool is_final(const ApiObject& object);
[[nodiscard]] std::string_view pod_node(const ApiObject& pod);
[[nodiscard]] std::string_view vmi_node(const ApiObject& vmi);
[[nodiscard]] std::string_view evacuation_mark(const ApiObject& vmi);
/// It is marked, or its node has the drain taint.
[[nodiscard]] bool must_leave(const ModelContext& context, const ApiObject& vmi);
[[nodiscard]] bool is_evacuation(const ApiObject& migration);

/// A VMI's status.migrationState; empty if it has none.
[[nodiscard]] const boost::json::object& migration_state(const ApiObject& vmi);
/// The VMI shows the start of a migration, but not its end.
[[nodiscard]] bool is_migrating(const ApiObject& vmi);

[[nodiscard]] std::size_t active_pods(const VmModel& vm);
/// These two return null if there is none.
[[nodiscard]] ApiObjectPtr unfinished_migration(const VmModel& vm);
[[nodiscard]] ApiObjectPtr target_pod(const VmModel& vm, const ApiObject& migration);

[[nodiscard]] const boost::json::object* condition_of(const ApiObject& object,
                                                      std::string_view type);
/// Replaces the condition of that type. Without `fields`, removes it.
void set_condition(boost::json::object& object, std::string_view type, boost::json::object fields);
void set_phase(boost::json::object& object, std::string_view phase, WallTime now);

/// A request about this very object, and not a later one of its name.
[[nodiscard]] ApiRequest request_for(ApiVerb verb, ApiKind kind, const ApiObject& object);

}  // namespace scout::simulation
