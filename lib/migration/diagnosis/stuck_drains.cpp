// SPDX-License-Identifier: Apache-2.0
// VMs without an evacuation mark that hold up the drain of their node.
#include <string>

#include "migration/diagnosis/stuck_judge.h"

namespace scout::migration {

/// KubeVirt evacuates a node with its drain taint without marking the VMIs (evacuation.go,
/// vmisToMigrate). It refuses to evict a LiveMigrate VMI that cannot migrate, and that refusal
/// leaves no trace in any object, so a cordon is the only sign of such a drain.
bool StuckJudge::judge_drain() {
    const bool tainted = !around_.own_drain_taint.empty();
    if (vm_.phase != "Running" || !(tainted || around_.cordoned)) {
        return false;
    }
    answer_.since = known(around_.drained_since);
    const auto node = "node " + vm_.node +
                      (tainted ? " has the taint " + around_.own_drain_taint : " is cordoned");
    if (vm_.strategy == EvictionStrategy::live_migrate && !vm_.migratable) {
        return move_ == nullptr && (tainted || !vm_.not_migratable.empty()) &&
               set_remedy(StuckState::not_migratable,
                          "a change to the VM, because " + node + " and the VM cannot be migrated" +
                              (vm_.not_migratable.empty() ? "" : ": " + vm_.not_migratable),
                          {.text = "to drain the node, remove what prevents the migration",
                           .alternatives = {remedy::or_stop(vm_.vmi)}});
    }
    const bool evacuated = vm_.strategy != EvictionStrategy::none &&
                           vm_.strategy != EvictionStrategy::external && vm_.migratable;
    return tainted && evacuated && judge_tainted(node);
}

bool StuckJudge::judge_tainted(const std::string& node) {
    if (move_ != nullptr) {
        return tries_.failed > 0 && move_->backs_off &&
               set(StuckState::being_moved, "VMIM " + move_->name + " after " + tries_text(tries_),
                   advice_for_tries());
    }
    if (!vm_.moving_to.empty() || !lasts(around_.drained_since, patience_.pending)) {
        return false;
    }
    if (vm_.active_pods.size() > 1) {
        return set(StuckState::two_active_pods,
                   "one of " + std::to_string(vm_.active_pods.size()) +
                       " launchers of the VM to end; " + node,
                   advice_for_left());
    }
    if (judge_queue()) {
        return true;
    }
    if (tries_.failed > 0) {
        return set(StuckState::no_migration,
                   "KubeVirt's next attempt after " + tries_text(tries_) + "; " + node,
                   advice_for_tries());
    }
    return set_remedy(StuckState::no_migration,
                      "a migration that has not been created, although " + node +
                          (around_.moves_known ? "" : "; the input contains no migrations"),
                      {.text = "read virt-controller's log and the VMI's Events, or migrate it",
                       .actions = {remedy::Migrate{.vm = vm_.vmi}},
                       .if_refused = "read virt-controller's log and the VMI's Events"});
}

}  // namespace scout::migration
