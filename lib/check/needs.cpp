// SPDX-License-Identifier: Apache-2.0
#include "check/needs.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "assess/codes.h"

namespace scout::check {
namespace {

struct PredictionNeeds {
    std::vector<assess::Code> codes;
    std::vector<std::string_view> causes;  ///< empty: all
    cluster::Inputs inputs;
};

const std::vector<PredictionNeeds>& prediction_needs() {
    using enum assess::Code;
    using cluster::Input;
    static const std::vector<PredictionNeeds> rows{
        // An absent node could take the VM.
        {.codes = {drain_blocked, drain_shuts_down, platform_stops_vm, vm_cannot_migrate,
                   upgrade_strands_vm},
         .causes = {"cpu", "stale-selector", "platform", "selector", "node-selector",
                    "pod-affinity", "volume", "taint", "capacity", "device", "cordoned",
                    "unavailable", "no-other-node", "same-step", "kubevirt-down"},
         .inputs = {Input::nodes}},
        // An absent pod could satisfy the affinity, or be another replica.
        {.codes = {drain_blocked, platform_stops_vm, vm_cannot_migrate, no_failover},
         .causes = {"pod-affinity", "kubevirt-down"},
         .inputs = {Input::pods}},
        // Volumes decide where the earlier steps have put the VM.
        {.codes = {drain_blocked},
         .causes = {"kubevirt-down"},
         .inputs = {Input::claims, Input::volumes}},
        // KubeVirt's settings decide what a new launcher pod requests.
        {.codes = {no_failover}, .causes = {}, .inputs = {Input::nodes, Input::kubevirt}},
        {.codes = {drain_may_block},
         .causes = {"other-choice"},
         .inputs = {Input::nodes, Input::pods}},
        {.codes = {vm_unprotected}, .causes = {"no-target"}, .inputs = {Input::nodes}},
        {.codes = {drain_shuts_down, platform_stops_vm},
         .causes = {"no-strategy"},
         .inputs = {Input::kubevirt}},
    };
    return rows;
}

}  // namespace

cluster::Inputs needs_of(const assess::Problem& problem) {
    auto needs = problem.needs;
    for (const auto& row : prediction_needs()) {
        if (std::ranges::count(row.codes, problem.code) > 0 &&
            (row.causes.empty() || std::ranges::count(row.causes, problem.cause) > 0)) {
            needs.insert(needs.end(), row.inputs.begin(), row.inputs.end());
        }
    }
    return needs;
}

}  // namespace scout::check
