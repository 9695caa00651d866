// SPDX-License-Identifier: Apache-2.0
#include "drain/task.h"

#include <utility>

#include "drain/lookup.h"
#include "drain/node_status.h"

namespace scout::drain {

Result<Progress> resume(Task& task, const cluster::Objects& objects) {
    auto progress = read_progress(objects, task.upgrade, task.nodes);
    if (!progress) {
        return progress;
    }
    auto& request = task.request;
    task.records_stops = request.stop_unmovable;
    if (const auto& accepted = progress->may_stop; accepted && request.stop_unmovable) {
        request.accepted_stops.insert(accepted->begin(), accepted->end());
        request.stop_unmovable = false;
    }
    if (task.mode != Mode::upgrade) {
        request.nodes = task.nodes;
        return progress;
    }
    if (task.settings.window && !task.settings.node_time && progress->timings.empty()) {
        return fail(Errc::invalid,
                    "--window needs --node-time until an upgrade with the same --exec and -l has "
                    "measured a node");
    }
    task.is_continued = progress->has_begun();
    task.nodes.clear();
    for (const auto& [name, record] : progress->records) {
        task.nodes.push_back(name);
    }
    set_remaining_nodes(*progress, objects, request);
    return progress;
}

void set_remaining_nodes(const Progress& progress, const cluster::Objects& objects,
                         Request& request) {
    // The order of the last plan is tried first.
    auto order = std::exchange(request.later, {});
    const Names ordered(order.begin(), order.end());
    for (const auto& [name, record] : progress.records) {
        if (!ordered.contains(name)) {
            order.push_back(name);
        }
    }
    request.nodes.clear();
    request.our_cordons.clear();
    auto open = progress.open_nodes().size();
    for (const auto& name : order) {
        const auto found = progress.records.find(name);
        if (found == progress.records.end() || find_named(objects.nodes, name) == nullptr) {
            continue;
        }
        const auto& record = found->second;
        if (record.cordoned) {
            request.our_cordons.insert(name);
        }
        if (record.phase < Phase::upgraded) {
            // A node that another drain has left cordoned is unavailable already.
            const bool is_next =
                record.is_open() || (record.cordoned && open++ < request.later_at_once);
            (is_next ? request.nodes : request.later).push_back(name);
        }
    }
}

void accept(Task& task, const Plan& plan) {
    auto& request = task.request;
    request.later.clear();
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (vm.action == Action::stop && !request.stop.contains(vm.vmi)) {
                request.accepted_stops.insert(vm.vmi);
            }
        }
        if (task.mode == Mode::upgrade) {
            request.later.insert(request.later.end(), step.nodes.begin(), step.nodes.end());
        }
    }
    request.stop_unmovable = false;
    request.missing.clear();
}

}  // namespace scout::drain
