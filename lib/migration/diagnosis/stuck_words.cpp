// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/stuck.h"

namespace scout::migration {

std::string_view to_string(StuckState state) noexcept {
    switch (state) {
        case StuckState::stale_mark:
            return "stale-mark";
        case StuckState::already_moved:
            return "already-moved";
        case StuckState::being_moved:
            return "being-moved";
        case StuckState::external:
            return "external";
        case StuckState::unwanted:
            return "not-wanted";
        case StuckState::not_migratable:
            return "not-migratable";
        case StuckState::node_gone:
            return "node-gone";
        case StuckState::two_active_pods:
            return "two-active-pods";
        case StuckState::synchronizing:
            return "synchronizing";
        case StuckState::queued:
            return "queued";
        case StuckState::backing_off:
            return "backing-off";
        case StuckState::blocked:
            return "blocked";
        case StuckState::no_selinux:
            return "no-selinux-context";
        case StuckState::unschedulable:
            return "unschedulable";
        case StuckState::handed_off:
            return "handed-off";
        case StuckState::pending:
            return "pending";
        case StuckState::deleting:
            return "deleting";
        case StuckState::may_run_twice:
            return "may-run-twice";
        case StuckState::stopping:
            return "stopping";
        case StuckState::target_not_ready:
            return "target-not-ready";
        case StuckState::not_handed_over:
            return "not-handed-over";
        case StuckState::overdue:
            return "overdue";
        case StuckState::no_migration:
            return "no-migration";
        case StuckState::retrying:
            return "retrying";
        case StuckState::node_lost:
            return "node-lost";
        case StuckState::drain_held:
            return "drain-held";
        case StuckState::not_starting:
            return "not-starting";
        case StuckState::vm_stuck:
            return "vm-stuck";
    }
    return "pending";
}

}  // namespace scout::migration
