// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/target_warnings.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/name_list.h"
#include "cluster/placement/target_conditions.h"
#include "rehearsal/model/model.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {
namespace {

struct PoorTargets {
    std::set<std::string> vms;
    std::set<std::pair<std::string_view, std::string>> conditions;  ///< with their nodes

    void add(const Model& model, const Migration& move, bool target_was_drained) {
        const auto& nodes = model.objects().nodes;
        const auto target = model.node_index(move.target);
        if (target >= nodes.size()) {
            return;
        }
        for (const auto type : cluster::adverse_conditions(nodes[target])) {
            if (!target_was_drained || !cluster::is_maintenance_condition(type)) {
                vms.insert(move.vmi);
                conditions.emplace(type, move.target);
            }
        }
    }
};

}  // namespace

void warn_of_target_conditions(const Model& model, Rehearsal& result) {
    PoorTargets found;
    std::set<std::string_view> drained;
    for (const auto& step : result.steps) {
        for (const auto& move : step.migrations) {
            found.add(model, move, drained.contains(move.target));
        }
        drained.insert(step.nodes.begin(), step.nodes.end());
    }
    if (found.vms.empty()) {
        return;
    }
    cluster::NodesByCondition nodes;
    for (const auto& [type, node] : found.conditions) {
        nodes[type].push_back(node);
    }
    std::vector<std::string> subjects(found.vms.begin(), found.vms.end());
    auto text =
        fmt::format("these VMs migrate to a node with a problem or maintenance condition ({}): {}",
                    cluster::conditions_text(nodes), cluster::first_names(subjects, 3));
    result.warnings.push_back({.code = std::string{cluster::node_condition_code},
                               .subjects = std::move(subjects),
                               .text = std::move(text)});
}

}  // namespace scout::rehearsal
