// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/evacuation_types.h"

#include <string_view>

namespace scout::migration {

std::string_view to_string(EvacuationState state) noexcept {
    switch (state) {
        case EvacuationState::idle:
            return "idle";
        case EvacuationState::suspected:
            return "suspected";
        case EvacuationState::held:
            return "held";
        case EvacuationState::moving:
            return "moving";
        case EvacuationState::moved:
            return "moved";
        case EvacuationState::given_up:
            return "given-up";
        case EvacuationState::released:
            break;
    }
    return "released";
}

std::string_view to_string(EvacuationWhy why) noexcept {
    switch (why) {
        case EvacuationWhy::moved:
            return "moved";
        case EvacuationWhy::deleted:
            return "deleted";
        case EvacuationWhy::stopped:
            return "stopped";
        case EvacuationWhy::unwanted:
            return "unwanted";
        case EvacuationWhy::too_late:
            return "too-late";
        case EvacuationWhy::too_many:
            return "too-many";
        case EvacuationWhy::leaderless:
            return "leaderless";
        case EvacuationWhy::failed:
            return "failed";
        case EvacuationWhy::slow_abort:
            return "slow-abort";
        case EvacuationWhy::going_on:
            break;
    }
    return "going-on";
}

std::string_view to_string(MoveObstacle obstacle) noexcept {
    switch (obstacle) {
        case MoveObstacle::unschedulable:
            return "unschedulable";
        case MoveObstacle::quota:
            return "quota";
        case MoveObstacle::zero_limit:
            return "zero-limit";
        case MoveObstacle::none:
            break;
    }
    return "";
}

std::string_view to_string(EvacuationStep step) noexcept {
    switch (step) {
        case EvacuationStep::read_vmi:
            return "read-vmi";
        case EvacuationStep::list_moves:
            return "list-moves";
        case EvacuationStep::stamp:
            return "stamp";
        case EvacuationStep::dry_run:
            return "dry-run";
        case EvacuationStep::evict:
            return "evict";
        case EvacuationStep::create_move:
            return "create-move";
        case EvacuationStep::cancel_mark:
            return "cancel-mark";
        case EvacuationStep::delete_move:
            return "delete-move";
        case EvacuationStep::delete_target:
            return "delete-target";
        case EvacuationStep::escalate:
            return "escalate";
        case EvacuationStep::touch:
            break;
    }
    return "touch";
}

}  // namespace scout::migration
