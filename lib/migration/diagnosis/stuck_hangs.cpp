// SPDX-License-Identifier: Apache-2.0
// Migrations that hang in the phases Scheduling, Scheduled and Running.
#include <string>
#include <utility>

#include "base/text/duration.h"
#include "migration/diagnosis/stuck_judge.h"

namespace scout::migration {

/// Uses what the migration's Events show, if they show a cause.
bool StuckJudge::set_diagnosed(StuckState state, const std::string& waiting_for,
                               const std::string& advice) {
    const auto& found = move_->diagnosis;
    if (found.cause != MoveCause::unknown) {
        return set(state, waiting_for + ": " + found.text(), found.next_step);
    }
    return set(state, waiting_for + (found.evidence.empty() ? "" : "; " + found.evidence.front()),
               advice);
}

bool StuckJudge::judge_starting() {
    if (move_ == nullptr || !known(waits_since())) {
        return false;
    }
    if (move_->phase == "Scheduled" && lasts(waits_since(), patience_.handed_off)) {
        answer_.since = waits_since();
        return set_diagnosed(StuckState::not_handed_over,
                             "the hand-over of VMIM " + move_->name + ", which is Scheduled",
                             "read virt-controller's log; KubeVirt has no timeout in this phase");
    }
    const auto cause = move_->diagnosis.cause;
    const auto limit = cause == MoveCause::unknown ? patience_.target_pod : patience_.pending;
    const bool pod_elsewhere = move_->crosses && !move_->receives;
    if (move_->phase != "Scheduling" || pod_elsewhere || !lasts(waits_since(), limit)) {
        return false;
    }
    answer_.since = waits_since();
    return set_diagnosed(
        cause == MoveCause::no_node_fits ? StuckState::unschedulable : StuckState::target_not_ready,
        "the target pod " + (move_->target_pod.empty() ? "" : move_->target_pod + " ") +
            "of VMIM " + move_->name + " to be ready",
        "read the target pod's Events; KubeVirt gives up a Pending pod after 900 s, and waits for "
        "a running one without a timeout");
}

bool StuckJudge::judge_running() {
    if (move_ == nullptr || move_->phase != "Running" || !known(waits_since())) {
        return false;
    }
    const auto& transfer = move_->transfer;
    if (transfer.ended) {
        answer_.since = transfer.ended;
        return lasts(*transfer.ended, patience_.overdue) &&
               set(StuckState::overdue,
                   "virt-controller to finish VMIM " + move_->name + ", whose transfer has ended",
                   "delete neither pod, because the guest may run on the target; read the logs of "
                   "virt-controller and both virt-handlers, compare their versions, and look at "
                   "the VMI's hotplug conditions");
    }
    const auto began = transfer.began.value_or(waits_since());
    if (!transfer.expected || !lasts(began, *transfer.expected + patience_.overdue)) {
        return false;
    }
    answer_.since = began;
    auto waits = "VMIM " + move_->name + ", which has been Running for " +
                 age_text(around_.now - began) + "; " + transfer.limit;
    const std::string logs =
        "check the migration network and the firewalls between both nodes, and read the logs of "
        "the launcher and virt-handler on node " +
        vm_.node;
    if (transfer.post_copy) {
        return set(StuckState::overdue, std::move(waits),
                   logs + "; delete neither pod: in post-copy that loses the VM");
    }
    return set_remedy(StuckState::overdue, std::move(waits),
                      {.text = logs + ", or cancel the migration",
                       .actions = {delete_migration()},
                       .if_refused = logs});
}

}  // namespace scout::migration
