// SPDX-License-Identifier: Apache-2.0
// Why a VM is not moved, or not any more.
#include <algorithm>
#include <utility>

#include "migration/evacuation/evacuation.h"
#include "migration/evacuation/evacuation_text.h"

namespace scout::migration {
namespace {

using std::chrono::milliseconds;
using Why = EvacuationWhy;

constexpr const char* no_node =
    "its Node object no longer exists, so KubeVirt migrates no VMs from that node";
constexpr const char* handler_missing =
    "no virt-handler runs on its node, so no migration can start";
constexpr const char* no_handler =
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

std::string describe_wait(const MoveFacts& move) {
    const auto target = "the target pod of migration " + move.name;
    switch (move.obstacle) {
        case MoveObstacle::unschedulable:
            return target + " was unschedulable" +
                   (move.obstacle_detail.empty() ? "" : " (" + move.obstacle_detail + ")");
        case MoveObstacle::quota:
            return "a ResourceQuota rejected " + target;
        case MoveObstacle::zero_limit:
            return "KubeVirt's limit on parallel migrations is 0";
        case MoveObstacle::none:
            break;
    }
    if (move.phase == MovePhase::pending) {
        return "migration " + move.name + " was still pending";
    }
    return move.phase == MovePhase::scheduling
               ? target + " was not ready"
               : "virt-handler had not started the copy of migration " + move.name;
}

}  // namespace

std::string in_seconds(milliseconds time) {
    const auto tenths = std::max<std::int64_t>(0, time.count() / 100);
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

milliseconds left_until(SteadyTime end, SteadyTime now) {
    return std::chrono::floor<milliseconds>(end - now);
}

/// Why nobody shall move it, however much time there is.
Evacuation::Reason Evacuation::why_no_move() const {
    if (!settings_.act) {
        return {Why::unwanted, "the VM is only observed: evacuation.mode is not act"};
    }
    if (launcher_.shutting_down) {
        return {Why::stopped, "its guest was already asked to shut down"};
    }
    if (outlook_.liveness_kill) {
        return {Why::unwanted,
                "its liveness probe failed, and a migration would not fix the guest"};
    }
    if (outlook_.handler_stops) {
        return {Why::unwanted, no_handler};
    }
    if (!vmi_) {
        return {};
    }
    if (vmi_->source == SourceNode::gone) {
        return {Why::unwanted, no_node};
    }
    if (wanted_move(vmi_->strategy, vmi_->migratable) != WantedMove::none) {
        // A terminating virt-handler finishes the migrations that are running.
        const bool stuck = vmi_->source == SourceNode::no_handler && !launcher_.migrating;
        return stuck ? Reason{Why::failed, handler_missing} : Reason{};
    }
    if (vmi_->strategy == EvictionStrategy::none) {
        return {Why::unwanted, "its eviction strategy is None"};
    }
    return {Why::unwanted,
            "it cannot be migrated" +
                (vmi_->not_migratable.empty() ? std::string{} : ": " + vmi_->not_migratable)};
}

/// Why the one that is under way does not begin.
Evacuation::Reason Evacuation::why_in_vain(SteadyTime now) const {
    const auto* const move = unfinished();
    const auto blocked_for = [this, now](std::chrono::seconds timeout) {
        return blocked_since_ && now >= *blocked_since_ + timeout &&
               now >= marked_at_ + outlook_.extra_grace;
    };
    if (vmi_ && vmi_->source == SourceNode::handler_restarting && vmi_->is_to_be_moved() &&
        !is_running() && !launcher_.migrating && blocked_for(handler_restart_timeout)) {
        return {Why::failed, handler_missing};
    }
    if (move == nullptr) {
        return {};
    }
    if (vmi_ && vmi_->source == SourceNode::gone && move->phase == MovePhase::pending) {
        return {Why::unwanted, no_node};
    }
    if (move->phase == MovePhase::running || launcher_.migrating) {
        return {};
    }
    if (outlook_.handler_stops) {
        return {Why::unwanted, no_handler};
    }
    if (vmi_ && vmi_->source == SourceNode::no_handler) {
        return {Why::failed, handler_missing};
    }
    if (move->obstacle != MoveObstacle::none && blocked_for(obstacle_timeout(move->obstacle))) {
        return {Why::failed, describe_wait(*move)};
    }
    return {};
}

/// The step at which the evacuation stands.
std::string Evacuation::waited_for() const {
    const auto* const move = unfinished();
    if (launcher_.migrating || is_running()) {
        return "its migration was still copying";
    }
    if (leader_lost_) {
        return "no aggregator leader was reachable";
    }
    if (move != nullptr) {
        return describe_wait(*move);
    }
    if (!read_live_ || !moves_known_) {
        return "the leader could not read the VMI or its migrations";
    }
    if (!requested_ && !is_marked_by_kubevirt()) {
        return "the API server or virt-api had not accepted the request to migrate it";
    }
    return vmi_ && !vmi_->is_to_be_moved() ? "no external controller had migrated it"
                                           : "virt-controller had created no migration";
}

Evacuation::Reason Evacuation::out_of_time(SteadyTime now) const {
    const auto waited = left_until(now, marked_at_);
    if (waited < first_decision_time && cancel_at() <= marked_at_ + first_decision_time) {
        return {Why::too_late, "there is no time left to migrate it in a grace period of " +
                                   in_seconds(outlook_.budget.ends)};
    }
    return {Why::too_late, "time ran out after " + in_seconds(waited) + " because " + waited_for()};
}

/// Retries go on until the time is up, so the failures are the cause. Only a retry that is copying
/// shows that more time might have helped.
Evacuation::Reason Evacuation::blame_failures(Reason late) const {
    if (last_failed_.empty()) {
        return late;
    }
    const auto failed =
        "migration " + last_failed_ + " failed" +
        (failures_ > 1 ? " (" + std::to_string(failures_) + " failures in a row)" : "");
    if (is_running() || (launcher_.migrating && unfinished() != nullptr)) {
        return {late.why, failed + ", and during the retry " + late.text};
    }
    const bool waiting = unfinished() != nullptr || leader_lost_;
    return {Why::failed,
            failed + ", and no retry succeeded" + (waiting ? "; " + waited_for() : "")};
}

/// Why it cannot be moved in time; empty if it can, or if somebody else decides that.
Evacuation::Reason Evacuation::why_too_late(SteadyTime now) const {
    if (launcher_.post_copy && unfinished() != nullptr) {
        return {};
    }
    if (now >= cancel_at()) {
        return out_of_time(now);
    }
    if (vmi_ && wanted_move(vmi_->strategy, vmi_->migratable) == WantedMove::announce) {
        return {};
    }
    const auto duration = planned(now);
    if (!duration) {
        return {Why::too_late, "its migration would not converge"};
    }
    if (now + *duration > cancel_at()) {
        const bool waited = now - marked_at_ >= first_decision_time && !launcher_.migrating &&
                            !is_running() && marked_at_ + *duration <= cancel_at();
        if (waited) {
            return out_of_time(now);
        }
        return {Why::too_late, "its migration needs " + in_seconds(*duration) +
                                   " at best, but the time left is " +
                                   in_seconds(left_until(cancel_at(), now))};
    }
    if (has_replacing_failed(now) && begins_too_late(now)) {
        return {Why::too_late,
                "KubeVirt starts its next evacuation too late, and virt-scout cannot replace it "
                "with its own migration"};
    }
    if (!is_replacing() && waits_too_long(now)) {
        return {Why::too_late,
                "after failed evacuations, KubeVirt starts the next one in " +
                    in_seconds(left_until(outlook_.next_evacuation.value_or(now), now)) +
                    ", but the time left is " + in_seconds(left_until(cancel_at(), now))};
    }
    if (outlook_.turn == QueueTurn::displaced) {
        return {Why::too_late,
                "its migration is too slow to finish in time, and another VM waits to migrate"};
    }
    if (outlook_.turn == QueueTurn::too_late && unfinished() == nullptr) {
        return {Why::too_many, "too many VMs on this node are waiting to migrate"};
    }
    return {};
}

}  // namespace scout::migration
