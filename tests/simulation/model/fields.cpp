// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/fields.h"

#include <algorithm>
#include <utility>

namespace scout::simulation {

namespace {

boost::json::array& status_list(boost::json::object& object, std::string_view key) {
    auto& list = object_at(object, {"status"})[key];
    return list.is_array() ? list.get_array() : list.emplace_array();
}

}  // namespace

std::string_view phase_of(const ApiObject& object) {
    return string_at(object.json, {"status", "phase"});
}

bool is_final(const ApiObject& object) {
    const auto phase = phase_of(object);
    return phase == "Succeeded" || phase == "Failed";
}

std::string_view pod_node(const ApiObject& pod) {
    return string_at(pod.json, {"spec", "nodeName"});
}

std::string_view vmi_node(const ApiObject& vmi) {
    return string_at(vmi.json, {"status", "nodeName"});
}

std::string_view evacuation_mark(const ApiObject& vmi) {
    return string_at(vmi.json, {"status", "evacuationNodeName"});
}

bool must_leave(const ModelContext& context, const ApiObject& vmi) {
    return evacuation_mark(vmi) == vmi_node(vmi) || context.tainted_nodes.contains(vmi_node(vmi));
}

bool is_evacuation(const ApiObject& migration) {
    return value_at(migration.json, {"metadata", "annotations", evacuation_annotation}) != nullptr;
}

const boost::json::object& migration_state(const ApiObject& vmi) {
    static const boost::json::object none;
    const auto* const state = value_at(vmi.json, {"status", "migrationState"});
    return state != nullptr ? state->as_object() : none;
}

bool is_migrating(const ApiObject& vmi) {
    const auto& state = migration_state(vmi);
    return state.contains("startTimestamp") && !state.contains("endTimestamp");
}

std::size_t active_pods(const VmModel& vm) {
    return static_cast<std::size_t>(
        std::ranges::count_if(vm.pods, [](const auto& pod) { return !is_final(*pod); }));
}

ApiObjectPtr unfinished_migration(const VmModel& vm) {
    for (const auto& migration : vm.migrations) {
        if (!is_final(*migration)) {
            return migration;
        }
    }
    return nullptr;
}

ApiObjectPtr target_pod(const VmModel& vm, const ApiObject& migration) {
    for (const auto& pod : vm.pods) {
        if (string_at(pod->json, {"metadata", "labels", migration_uid_label}) == migration.uid) {
            return pod;
        }
    }
    return nullptr;
}

const boost::json::object* condition_of(const ApiObject& object, std::string_view type) {
    if (const auto* const conditions = value_at(object.json, {"status", "conditions"})) {
        for (const auto& condition : conditions->as_array()) {
            if (string_at(condition.as_object(), {"type"}) == type) {
                return &condition.as_object();
            }
        }
    }
    return nullptr;
}

void set_condition(boost::json::object& object, std::string_view type, boost::json::object fields) {
    auto& conditions = status_list(object, "conditions");
    const auto has_type = [type](const boost::json::value& condition) {
        return string_at(condition.as_object(), {"type"}) == type;
    };
    conditions.erase(std::remove_if(conditions.begin(), conditions.end(), has_type),
                     conditions.end());
    if (!fields.empty()) {
        fields["type"] = type;
        conditions.emplace_back(std::move(fields));
    }
}

void set_phase(boost::json::object& object, std::string_view phase, WallTime now) {
    object_at(object, {"status"})["phase"] = phase;
    status_list(object, "phaseTransitionTimestamps")
        .emplace_back(
            boost::json::object{{"phase", phase}, {"phaseTransitionTimestamp", rfc3339(now)}});
}

ApiRequest request_for(ApiVerb verb, ApiKind kind, const ApiObject& object) {
    return {.verb = verb, .kind = kind, .ns = object.ns, .name = object.name, .uid = object.uid};
}

}  // namespace scout::simulation
