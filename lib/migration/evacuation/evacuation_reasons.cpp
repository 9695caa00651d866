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
constexpr const char* no_handler =
    "its node is shutting down, and virt-handler is presumably stopping too, so no migration can "
    "start; to keep virt-handler running, give it its own step in the kubelet's "
    "shutdownGracePeriodByPodPriority (the kubelet must delay the shutdown, and the agent must be "
    "able to read the kubelet's configuration)";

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
    if (vmi_->node_gone) {
        return {Why::unwanted, no_node};
    }
    if (wanted_move(vmi_->strategy, vmi_->migratable) != WantedMove::none) {
        return {};
    }
    if (vmi_->strategy == EvictionStrategy::none) {
        return {Why::unwanted, "its eviction strategy is None"};
    }
    return {Why::unwanted,
            "it cannot be migrated" +
                (vmi_->not_migratable.empty() ? std::string{} : ": " + vmi_->not_migratable)};
}

/// Why the one that is under way does not begin.
Evacuation::Reason Evacuation::why_in_vain() const {
    const auto* const move = unfinished();
    if (move == nullptr) {
        return {};
    }
    if (vmi_ && vmi_->node_gone && move->phase == MovePhase::pending) {
        return {Why::unwanted, no_node};
    }
    if (outlook_.handler_stops && move->phase < MovePhase::running && !launcher_.migrating) {
        return {Why::unwanted, no_handler};
    }
    return {};
}

/// Why it cannot be moved in time; empty if it can, or if somebody else decides that.
Evacuation::Reason Evacuation::why_too_late(SteadyTime now) const {
    if (launcher_.post_copy && unfinished() != nullptr) {
        return {};
    }
    if (now >= cancel_at()) {
        return {Why::too_late, "there is no time left to migrate it: its guest will be killed in " +
                                   in_seconds(left_until(ends_at(), now))};
    }
    if (vmi_ && wanted_move(vmi_->strategy, vmi_->migratable) == WantedMove::announce) {
        return {};
    }
    const auto duration = planned(now);
    if (!duration) {
        return {Why::too_late, "its migration would not converge"};
    }
    if (now + *duration > cancel_at()) {
        return {Why::too_late, "its migration needs " + in_seconds(*duration) +
                                   " at best, but the time left is " +
                                   in_seconds(left_until(cancel_at(), now))};
    }
    if (replaced_by_ && (mark_stays() || (now >= *replaced_by_ && !is_requesting()))) {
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
    if (!outlook_.queued_in_time && unfinished() == nullptr) {
        return {Why::too_many, "too many VMs on this node are waiting to migrate"};
    }
    return {};
}

}  // namespace scout::migration
