// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/forecast_results.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "cluster/advice/adviser.h"
#include "cluster/history/forecasts.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/policy/tune_advice.h"
#include "kube/kubevirt/vmi.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/advice.h"
#include "rehearsal/durations.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/vm_stops.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::rehearsal {
namespace {

/// The step's time if all its migrations are at the lower end of their ranges, or at the upper.
TimeRange step_range(const cluster::MoveLimits& limits, const Step& step) {
    Step fast;
    Step slow;
    bool has_end = true;
    for (const auto& each : step.migrations) {
        fast.migrations.emplace_back(each).seconds = each.range.min_seconds;
        slow.migrations.emplace_back(each).seconds = each.range.max_seconds;
        has_end = has_end && each.range.max_seconds.has_value();
    }
    set_times(limits, fast);
    set_times(limits, slow);
    return {.min_seconds = fast.seconds,
            .max_seconds = has_end ? std::optional{slow.seconds} : std::nullopt};
}

std::unordered_set<const Step*> steps_with_guest_nodes(const Rehearsal& result) {
    std::unordered_set<const Step*> out;
    for (const auto& each : result.shutdowns) {
        if (each.cause == guest_node_cause) {
            out.insert(&result.steps.at(each.step));
        }
    }
    return out;
}

void add_ranges(const Model& model, const cluster::MoveLimits& limits, Rehearsal& result) {
    std::unordered_map<std::string_view, const Workload*> vms;
    for (const auto& each : model.workloads()) {
        if (each.vmi != nullptr) {
            vms.emplace(each.name, &each);
        }
    }
    const auto waiting = steps_with_guest_nodes(result);
    std::int64_t least = 0;
    std::int64_t most = 0;
    bool has_end = true;
    for (auto& step : result.steps) {
        for (auto& each : step.migrations) {
            const auto forecast = model.forecast(*vms.at(each.vmi), each.disk_bytes);
            each.seconds = forecast.seconds;
            each.range = forecast.range;
            each.basis = forecast.basis;
        }
        step.range = step_range(limits, step);
        if (auto& longest = step.range.max_seconds; longest && waiting.contains(&step)) {
            longest = std::max(*longest, guest_drain_seconds);
        }
        least += step.range.min_seconds;
        most += step.range.max_seconds.value_or(0);
        has_end = has_end && step.range.max_seconds.has_value();
    }
    result.range = {.min_seconds = least,
                    .max_seconds = has_end ? std::optional{most} : std::nullopt};
}

void add_not_converging(const Model& model, const migration::PrintedCommands& commands,
                        Rehearsal& result) {
    std::unordered_set<std::size_t> drained;
    for (const auto& step : result.steps) {
        for (const auto& node : step.nodes) {
            drained.insert(model.node_index(node));
        }
    }
    const auto* effect =
        model.procedure().stops_vms() ? "; the upgrade stops a VM whose migration fails" : "";
    std::optional<cluster::TuneCommands> tunes;
    const cluster::Adviser adviser(model.objects(), commands);
    for (const auto& vm : model.workloads()) {
        if (vm.converges || !vm.migrates() || !vm.obstacles.empty() || !drained.contains(vm.home) ||
            model.procedure().stop.contains(vm.name) || model.procedure().skip.contains(vm.name)) {
            continue;
        }
        const auto forecast = model.forecast(vm, vm.disks == nullptr ? 0 : vm.disks->bytes());
        const auto& writer = tunes ? *tunes : tunes.emplace(model.objects().vmis);
        result.not_converging.push_back({.vmi = vm.name,
                                         .basis = forecast.basis,
                                         .certain = forecast.certain,
                                         .reason = forecast.evidence + effect});
        remedy::set_advice(result.not_converging.back(),
                           adviser.advise(writer.of(*vm.vmi, forecast.advice)));
    }
}

}  // namespace

void add_forecasts(const Model& model, const cluster::MoveLimits& limits,
                   const migration::PrintedCommands& commands, Rehearsal& result) {
    add_ranges(model, limits, result);
    add_not_converging(model, commands, result);
}

}  // namespace scout::rehearsal
