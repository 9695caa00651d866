// SPDX-License-Identifier: Apache-2.0
// The reasons to give up, with their messages.
#include <algorithm>

#include "migration/evacuation/evacuation.h"

namespace scout::migration {
namespace {

constexpr const char* no_node =
    "its Node object no longer exists, so KubeVirt migrates no VMs from that node";
constexpr const char* handler_missing =
    "no virt-handler runs on its node, so no migration can start";
constexpr const char* handler_stopping =
    "its node is shutting down, and virt-handler is presumably stopping too, so no migration can "
    "start; to keep virt-handler running, give it its own step in the kubelet's "
    "shutdownGracePeriodByPodPriority (the kubelet must delay the shutdown, and the agent must be "
    "able to read the kubelet's configuration)";

/// The inputs of the first decision arrive within this time. A later one is due to waiting.
constexpr std::chrono::seconds first_decision_time{5};

/// A rollout replaces a node's virt-handler pod within this time.
constexpr std::chrono::seconds handler_restart_timeout{10};

/// How long an obstacle may take to clear by itself.
std::chrono::seconds obstacle_timeout(MoveObstacle obstacle) {
    switch (obstacle) {
        case MoveObstacle::unschedulable:
            return std::chrono::seconds{5};  // the source pod of another migration may be ending
        case MoveObstacle::quota:
            return std::chrono::seconds{15};  // Harvester raises the quota for each migration
        case MoveObstacle::zero_limit:
        case MoveObstacle::none:
            break;
    }
    return {};
}

std::string describe_wait(const MoveFacts& migration) {
    const auto target = "the target pod of migration " + migration.name;
    switch (migration.obstacle) {
        case MoveObstacle::unschedulable:
            return target + " was unschedulable" +
                   (migration.obstacle_detail.empty() ? ""
                                                      : " (" + migration.obstacle_detail + ")");
        case MoveObstacle::quota:
            return "a ResourceQuota rejected " + target;
        case MoveObstacle::zero_limit:
            return "KubeVirt's limit on parallel migrations is 0";
        case MoveObstacle::none:
            break;
    }
    if (migration.phase == MovePhase::pending) {
        return "migration " + migration.name + " was still pending";
    }
    return migration.phase == MovePhase::scheduling
               ? target + " was not ready"
               : "virt-handler had not started the copy of migration " + migration.name;
}

}  // namespace

std::string Evacuation::in_seconds(std::chrono::nanoseconds time) {
    const auto tenths = std::max<std::int64_t>(0, time / std::chrono::milliseconds{100});
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::optional<Evacuation::Reason> Evacuation::why_give_up(SteadyTime now) const {
    if (auto late = why_late(now)) {
        return blame_failures(*late);
    }
    if (in_.forecast.unheld && !in_.is_copying()) {
        return Reason{Why::stopped, "its launcher got SIGTERM, and nothing delays the shutdown"};
    }
    // The kubelet evicts no other pod while it waits for this one.
    if (in_.forecast.out_of_memory && !in_.launcher.post_copy) {
        return Reason{Why::too_late, "its node has crossed a hard memory threshold"};
    }
    if (auto blocked = why_blocked(now); blocked || is<Migrating>()) {
        return blocked;
    }
    if (auto ineligible = why_ineligible()) {
        return ineligible;
    }
    if (now >= in_.leader_deadline()) {
        return Reason{Why::leaderless, no_leader};
    }
    if (in_.is_fresh() && !request_.is_accepted() && !in_.is_marked() &&
        !in_.forecast.defers_request(now) && !due_request({}, now)) {
        return Reason{Why::failed,
                      "KubeVirt does not mark the VM for evacuation, so no controller migrates it"};
    }
    return std::nullopt;
}

/// Why no migration should be requested, however much time is left.
std::optional<Evacuation::Reason> Evacuation::why_ineligible() const {
    const auto& vmi = in_.vmi;
    if (!in_.settings.act) {
        return Reason{Why::unwanted, "the VM is only observed: evacuation.mode is not act"};
    }
    if (in_.launcher.shutting_down) {
        return Reason{Why::stopped, "its guest was already asked to shut down"};
    }
    if (in_.forecast.liveness_kill) {
        return Reason{Why::unwanted,
                      "its liveness probe failed, and a migration would not fix the guest"};
    }
    if (in_.forecast.handler_stops || in_.source_is(SourceNode::gone)) {
        return Reason{Why::unwanted, in_.forecast.handler_stops ? handler_stopping : no_node};
    }
    if (vmi && vmi->strategy == EvictionStrategy::none) {
        return Reason{Why::unwanted, "its eviction strategy is None"};
    }
    if (vmi && wanted_move(vmi->strategy, vmi->migratable) == WantedMove::none) {
        const auto detail = vmi->not_migratable.empty() ? "" : ": " + vmi->not_migratable;
        return Reason{Why::unwanted, "it cannot be migrated" + detail};
    }
    // A terminating virt-handler finishes the migrations that are running.
    if (in_.source_is(SourceNode::no_handler) && !in_.launcher.migrating) {
        return Reason{Why::failed, handler_missing};
    }
    return std::nullopt;
}

/// Why the migration will not start to copy.
std::optional<Evacuation::Reason> Evacuation::why_blocked(SteadyTime now) const {
    const auto* migration = in_.active();
    const auto blocked_for = [this, now](std::chrono::seconds timeout) {
        return blocked_since_ && now >= *blocked_since_ + timeout &&
               now >= in_.stop_began + in_.forecast.extra_grace;
    };
    if (in_.source_is(SourceNode::handler_restarting) && in_.is_migratable() && !in_.is_copying() &&
        blocked_for(handler_restart_timeout)) {
        return Reason{Why::failed, handler_missing};
    }
    if (migration != nullptr && !has_slot() && in_.source_is(SourceNode::gone)) {
        return Reason{Why::unwanted, no_node};
    }
    if (migration == nullptr || in_.is_copying()) {
        return std::nullopt;
    }
    if (in_.forecast.handler_stops) {
        return Reason{Why::unwanted, handler_stopping};
    }
    if (in_.source_is(SourceNode::no_handler)) {
        return Reason{Why::failed, handler_missing};
    }
    if (migration->obstacle != MoveObstacle::none &&
        blocked_for(obstacle_timeout(migration->obstacle))) {
        return Reason{Why::failed, describe_wait(*migration)};
    }
    return std::nullopt;
}

std::optional<Evacuation::Reason> Evacuation::why_late(SteadyTime now) const {
    if (in_.launcher.post_copy && in_.active() != nullptr) {
        return std::nullopt;
    }
    if (now >= cancel_at()) {
        return out_of_time(now);
    }
    if (in_.vmi && wanted_move(in_.vmi->strategy, in_.vmi->migratable) == WantedMove::announce) {
        return std::nullopt;  // The forecast does not apply to an external controller.
    }
    const auto duration = escalation_.duration(in_, now);
    if (!duration) {
        return Reason{Why::too_late, "its migration would not converge"};
    }
    if (now + *duration <= cancel_at()) {
        return why_queue_is_late(now);
    }
    if (now - in_.stop_began >= first_decision_time && !in_.is_copying() &&
        in_.stop_began + *duration <= cancel_at()) {
        return out_of_time(now);
    }
    return Reason{Why::too_late, "its migration needs " + in_seconds(*duration) +
                                     " at best, but the time left is " +
                                     in_seconds(cancel_at() - now)};
}

/// The migration itself would fit, but KubeVirt's back-off or its slots do not allow it.
std::optional<Evacuation::Reason> Evacuation::why_queue_is_late(SteadyTime now) const {
    if (has_replacement_failed(now) && is_back_off_too_long(now)) {
        return Reason{Why::too_late,
                      "KubeVirt starts its next evacuation too late, and virt-scout cannot replace "
                      "it with its own migration"};
    }
    if (!is<Replacing>() && in_.is_backing_off() && is_back_off_too_long(now)) {
        return Reason{Why::too_late,
                      "after failed evacuations, KubeVirt starts the next one in " +
                          in_seconds(in_.forecast.next_evacuation.value_or(now) - now) +
                          ", but the time left is " + in_seconds(cancel_at() - now)};
    }
    if (in_.forecast.turn == QueueTurn::displaced) {
        return Reason{
            Why::too_late,
            "its migration is too slow to finish in time, and another VM waits to migrate"};
    }
    if (in_.forecast.turn == QueueTurn::too_late && in_.active() == nullptr) {
        return Reason{Why::too_many, "too many VMs on this node are waiting to migrate"};
    }
    return std::nullopt;
}

std::string Evacuation::waited_for() const {
    if (in_.is_copying()) {
        return "its migration was still copying";
    }
    if (!in_.leader_connected) {
        return "no aggregator leader was reachable";
    }
    if (const auto* migration = in_.active()) {
        return describe_wait(*migration);
    }
    if (!in_.is_fresh()) {
        return "the leader could not read the VMI or its migrations";
    }
    if (!request_.is_accepted() && !in_.is_marked()) {
        return "the API server or virt-api had not accepted the request to migrate it";
    }
    return in_.is_migratable() ? "virt-controller had created no migration"
                               : "no external controller had migrated it";
}

Evacuation::Reason Evacuation::out_of_time(SteadyTime now) const {
    const auto waited = now - in_.stop_began;
    if (waited < first_decision_time && cancel_at() <= in_.stop_began + first_decision_time) {
        return {Why::too_late, "there is no time left to migrate it in a grace period of " +
                                   in_seconds(in_.forecast.budget.ends)};
    }
    return {Why::too_late, "time ran out after " + in_seconds(waited) + " because " + waited_for()};
}

/// Retries go on until the time is up, so the failures are the cause. Only a retry that is copying
/// shows that more time might have helped.
Evacuation::Reason Evacuation::blame_failures(Reason late) const {
    if (attempts_.last_failed.empty()) {
        return late;
    }
    auto failed = "migration " + attempts_.last_failed + " failed";
    if (attempts_.failed > 1) {
        failed += " (" + std::to_string(attempts_.failed) + " failures in a row)";
    }
    if (in_.active() != nullptr && in_.is_copying()) {
        return {late.why, failed + ", and during the retry " + late.text};
    }
    const auto wait = in_.active() != nullptr || !in_.leader_connected ? "; " + waited_for() : "";
    return {Why::failed, failed + ", and no retry succeeded" + wait};
}

Evacuation::Reason Evacuation::final_reason(SteadyTime now) const {
    const auto took = abort_took();
    if (why() != Why::slow_abort || !took) {
        return reason_;
    }
    return {why(), "aborting its migration took " + in_seconds(*took) + " (" +
                       in_seconds(in_.forecast.abort_time) + " planned): its guest has " +
                       in_seconds(in_.killed_at() - now) + " left to shut down"};
}

}  // namespace scout::migration
