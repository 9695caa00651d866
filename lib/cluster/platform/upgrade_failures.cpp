// SPDX-License-Identifier: Apache-2.0
#include "cluster/platform/upgrade_failures.h"

#include <chrono>
#include <optional>
#include <set>
#include <string>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text/shell_word.h"
#include "cluster/model/find_vmi.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {
namespace {

/// A Job replaces a failed pod within six minutes.
constexpr std::chrono::minutes job_retry{10};
/// The previous node's step also leaves replicas without a node for a while.
constexpr std::chrono::hours previous_step{2};

const ScheduledPod* latest_upgrade_job(const Objects& objects) {
    const ScheduledPod* latest = nullptr;
    for (const auto& each : objects.scheduling->pods) {
        if (!upgrade_step_of(each).empty() &&
            (latest == nullptr || each.creation > latest->creation)) {
            latest = &each;
        }
    }
    return latest;
}

/// Failed pods outlive their upgrade, and a later cordon is somebody else's. The only node of a
/// cluster is not cordoned.
bool is_still_in_step(const Objects& objects, const kube::Node& node, WallTime began) {
    const bool is_recent = objects.moment - began < std::chrono::days{1};
    if (objects.nodes.size() == 1) {
        return is_recent;
    }
    if (!node.unschedulable) {
        return false;
    }
    for (const auto& each : node.taints) {
        if (each.key == "node.kubernetes.io/unschedulable" && each.added) {
            return each.added <= began + job_retry;
        }
    }
    return is_recent || is_upgrade_under_way(objects);
}

}  // namespace

std::optional<UpgradeHold> failed_upgrade_job(const Objects& objects) {
    const auto* job = objects.scheduling ? latest_upgrade_job(objects) : nullptr;
    if (job == nullptr || !job->failed) {
        return std::nullopt;
    }
    const auto began = job->creation.value_or(objects.moment);
    const auto node = find_node(objects, job->pod.node);
    if (objects.moment - began <= job_retry || !node || !is_still_in_step(objects, **node, began)) {
        return std::nullopt;
    }
    const auto name = full_name(job->meta);
    UpgradeHold hold{
        .cause = "upgrade-job",
        .object = "pod/" + name,
        .text = fmt::format("the {} job's pod {}, which has failed", upgrade_step_of(*job), name),
        .actions = {
            remedy::kubectl(fmt::format("logs --tail=20 {} -n {}", shell_word(job->meta.name),
                                        shell_word(job->meta.space.view())))}};
    hold.node = job->pod.node;
    return hold;
}

UpgradeHolds unschedulable_volume_waits(const Objects& objects) {
    const auto* job = latest_upgrade_job(objects);
    if (job == nullptr) {
        return {};
    }
    const auto limit = job->creation.value_or(WallTime{}) - previous_step;
    std::set<std::string> unschedulable;
    for (const auto& volume : objects.scheduling->longhorn_volumes) {
        const auto* scheduled = kube::find_condition(volume.conditions, "Scheduled");
        if (scheduled != nullptr && scheduled->status == "False" &&
            scheduled->since != WallTime{} && scheduled->since < limit) {
            unschedulable.insert(volume_hold(degraded_volume_cause, volume, "").object);
        }
    }
    auto holds = upgrade_waits(objects);
    std::erase_if(holds, [&unschedulable](const UpgradeHold& each) {
        return each.may_pass || !unschedulable.contains(each.object);
    });
    return holds;
}

}  // namespace scout::cluster
