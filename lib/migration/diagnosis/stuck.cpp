// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <utility>

#include "base/text/shell_word.h"
#include "migration/diagnosis/causes.h"
#include "migration/diagnosis/stuck_judge.h"

namespace scout::migration {
namespace {

using namespace std::chrono_literals;

bool is_synchronizing(const StuckMoveFacts& move) {
    return move.phase == "Synchronizing" || move.phase == "WaitingForSync";
}

/// The virt-handlers have it: its deletion is not delivered before it starts (dossier §16).
bool is_handed_off(const StuckMoveFacts& move) {
    return move.phase == "PreparingTarget" || move.phase == "TargetReady";
}

/// Whether the cause is known, and its fix changes nothing that the guard would have to review.
bool has_plain_fix(const MoveDiagnosis& found) {
    if (found.cause == MoveCause::unknown || found.next_step.empty()) {
        return false;
    }
    const auto* row = row_of(found).cause;
    return !row->restarts && !row->is_own;
}

}  // namespace

bool is_waiting(const StuckMoveFacts& move) {
    return move.phase.empty() || move.phase == "Pending";
}

const StuckMoveFacts* unfinished(const std::vector<StuckMoveFacts>& moves) {
    const StuckMoveFacts* found = nullptr;
    for (const auto& move : moves) {
        if (!move.is_final() && (found == nullptr || found->created <= move.created)) {
            found = &move;
        }
    }
    return found;
}

bool StuckJudge::judge_deletion() {
    if (move_ == nullptr || !move_->deleting || !lasts(move_->deleting_since, patience_.deleting)) {
        return false;
    }
    answer_.since = known(move_->deleting_since);
    if (move_->crosses) {
        return set(StuckState::deleting,
                   "the deletion of VMIM " + move_->name + " (" + move_->phase +
                       "), which has to reach the other cluster",
                   "check the VMIM in the other cluster; if it is gone, remove the finalizer "
                   "kubevirt.io/migrationJobFinalize from this one");
    }
    const bool handed_off = is_handed_off(*move_);
    return set(StuckState::deleting,
               "the deletion of VMIM " + move_->name + " (" + move_->phase + ")" +
                   (handed_off ? ", which takes effect only after the migration starts" : ""),
               handed_off ? "to end the migration, make sure that the guest is not being copied to "
                            "the target pod and does not run there, then delete that pod"
                          : "see virt-handler's log on node " + vm_.node);
}

bool StuckJudge::judge_synchronizing() {
    if (move_ == nullptr || !move_->crosses) {
        return false;
    }
    answer_.since = known(move_->since);
    if (move_->phase == "Scheduling" && !move_->receives &&
        lasts(move_->since, patience_.far_pod)) {
        return set(
            StuckState::synchronizing,
            "the target pod in the other cluster, whose failure is never reported to this cluster",
            "check the VMIM in the other cluster; if it has failed, delete this one, and remove "
            "its finalizer if the deletion hangs");
    }
    if (!is_synchronizing(*move_) || !lasts(move_->since, patience_.synchronizing)) {
        return false;
    }
    auto waits = move_->missing.empty() ? std::string{"the other cluster"}
                                        : "migrationState." + move_->missing + ", which is empty";
    if (!move_->blocked.empty()) {
        waits += "; " + move_->blocked;
    }
    if (move_->blocked.find("broken pipe") != std::string::npos) {
        return set(StuckState::synchronizing,
                   waits + ": the target cluster does not trust this cluster",
                   "add this cluster's kubevirt-ca to the ConfigMap kubevirt-external-ca in the "
                   "target cluster");
    }
    if (!around_.handler_trouble.empty() && !move_->receives) {
        return set(StuckState::synchronizing, waits + "; " + around_.handler_trouble,
                   "fix virt-handler on node " + vm_.node + ": it reports the source's state");
    }
    return set(StuckState::synchronizing, std::move(waits),
               move_->blocked.empty()
                   ? "neither side reports a reason; check that the target can connect to the "
                     "source's synchronization controller (status.synchronizationAddresses)"
                   : "check the status of both VMIMs; KubeVirt has no timeout in this phase");
}

bool StuckJudge::judge_waiting() {
    if (move_ == nullptr || !is_waiting(*move_)) {
        return false;
    }
    answer_.since = known(waits_since());
    if (!move_->target_pod.empty()) {
        return judge_target();
    }
    if (!around_.node_there && around_.nodes_known && !vm_.node.empty()) {
        return set(
            StuckState::node_gone,
            "the Node object " + vm_.node + ", which is gone, so VMIM " + move_->name +
                " stays Pending indefinitely",
            "delete the VMIM; evacuating and cancelling both fail until the Node exists again");
    }
    if (move_->backs_off && answer_.next_try && around_.now < *answer_.next_try) {
        return set(vm_.mark.empty() ? StuckState::backing_off : StuckState::stale_mark,
                   "KubeVirt's back-off of VMIM " + move_->name + " after " + tries_text(tries_),
                   advice_for_tries());
    }
    return judge_waiting_here();
}

/// A VMIM stays Pending for a moment after its target pod is made, and with hotplugged volumes
/// until the pod that attaches them is ready. Nothing that keeps a target from being made holds
/// then.
bool StuckJudge::judge_target() {
    if (judge_pod()) {
        return true;
    }
    if (!move_->blocked.empty()) {
        return set(StuckState::blocked, move_->blocked,
                   "resolve the problem that the condition reports");
    }
    if (!lasts(waits_since(), patience_.pending)) {
        return false;
    }
    return set_diagnosed(
        StuckState::pending,
        "its target pod " + move_->target_pod + " and the hotplug attachment pod to be ready",
        "check the Events of both pods; KubeVirt gives up on an unready target pod after 900 s, "
        "and waits for the attachment pod without a timeout");
}

bool StuckJudge::judge_queue() {
    const bool in_cluster = around_.in_cluster >= around_.cluster_limit;
    if (!in_cluster && around_.outbound < around_.outbound_limit) {
        return false;
    }
    const auto count = [](unsigned running, unsigned limit) {
        return "a migration slot: " + std::to_string(running) + " of " + std::to_string(limit);
    };
    auto waits = in_cluster ? count(around_.in_cluster, around_.cluster_limit) +
                                  " migrations are running in the cluster"
                            : count(around_.outbound, around_.outbound_limit) +
                                  " migrations are leaving node " + vm_.node;
    const std::string raise =
        std::string{"wait, or raise "} +
        (in_cluster ? "parallelMigrationsPerCluster" : "parallelOutboundMigrationsPerNode");
    if (around_.standing == 0) {
        return set(StuckState::queued, std::move(waits), raise);
    }
    return set(
        StuckState::queued,
        waits + "; in the cluster, " + std::to_string(around_.standing) + " made no progress",
        "first end the migrations in the state handed-off, which hold slots; otherwise " + raise);
}

bool StuckJudge::judge_waiting_here() {
    if (!move_->blocked.empty()) {
        return set_diagnosed(StuckState::blocked, move_->blocked,
                             "resolve the problem that the condition reports");
    }
    if (move_->diagnosis.cause != MoveCause::unknown && lasts(waits_since(), patience_.pending)) {
        return set_diagnosed(StuckState::blocked, "its target pod", {});
    }
    if (vm_.active_pods.size() > 1 && !vm_.moving_to.empty()) {
        return set(StuckState::two_active_pods,
                   "the migration to " + vm_.moving_to + ", which is in progress, to end", "wait");
    }
    if (vm_.active_pods.size() > 1) {
        return set(
            StuckState::two_active_pods,
            "one of " + std::to_string(vm_.active_pods.size()) + " launchers of the VM to end",
            advice_for_left());
    }
    if (judge_queue()) {
        return true;
    }
    if (!vm_.selinux_context) {
        return set(StuckState::no_selinux,
                   "status.selinuxContext of the VMI, which virt-handler has not set",
                   "see virt-handler's log on node " + vm_.node);
    }
    if (!vm_.mark.empty() && answer_.failed > 0 && move_->backs_off) {
        judge_stale_mark();
        return true;
    }
    if (!lasts(waits_since(), patience_.pending)) {
        return false;
    }
    return set(StuckState::pending,
               "virt-controller to start VMIM " + move_->name +
                   "; the objects show no reason for the delay",
               "check virt-controller's log and the Events of VMIM " + move_->name);
}

bool StuckJudge::judge_pod() {
    if (move_ == nullptr || !move_->pod_unschedulable) {
        return false;
    }
    answer_.since = known(move_->since);
    return set(
        StuckState::unschedulable,
        "a node for its target pod" +
            (move_->scheduler.empty() ? std::string{} : ": " + move_->scheduler),
        "KubeVirt gives up on the pod after 300 s (or the timeout in the VMIM's annotation); " +
            (move_->diagnosis.cause == MoveCause::no_node_fits && has_plain_fix(move_->diagnosis)
                 ? move_->diagnosis.next_step
                 : "see " + around_.commands.query("where " + shell_word(vm_.vmi))));
}

bool StuckJudge::judge_handed_off() {
    if (move_ != nullptr && move_->phase == "TargetReady" && !move_->receives &&
        !around_.handler_trouble.empty()) {
        answer_.since = known(move_->since);
        return set(StuckState::handed_off,
                   handler_waited_for(false) + " to start VMIM " + move_->name + "; " +
                       around_.handler_trouble,
                   "get virt-handler running on node " + vm_.node + "; see " +
                       around_.commands.query("doctor"));
    }
    if (move_ == nullptr || !stands_still(*move_, around_.now, patience_)) {
        return false;
    }
    answer_.since = known(move_->since);
    const bool preparing = move_->phase == "PreparingTarget";
    const auto whose = handler_waited_for(preparing);
    const bool sends = move_->crosses && !move_->receives;
    auto advice =
        (has_plain_fix(move_->diagnosis) ? move_->diagnosis.next_step : "see the log of " + whose) +
        "; KubeVirt has no timeout in this phase. To end the migration, make sure that the guest "
        "is not being copied and has not left, then delete its target pod" +
        (move_->target_pod.empty() ? "" : " " + move_->target_pod) +
        (sends ? ", which is in the other cluster" : "");
    if (move_->crosses) {
        advice += "; also check what the VMIM in that cluster is waiting for";
    }
    const auto& evidence = move_->diagnosis.evidence;
    return set(StuckState::handed_off,
               whose + (preparing ? " to prepare the target of VMIM " : " to start VMIM ") +
                   move_->name + (evidence.empty() ? "" : "; " + evidence.front()),
               std::move(advice));
}

/// Of a move between clusters the VMI knows the nodes of both, and has its own only once it runs.
std::string StuckJudge::handler_waited_for(bool preparing) const {
    const bool far = move_->crosses && preparing != move_->receives;
    const auto node = preparing ? vm_.moving_to : far ? std::string{} : vm_.node;
    const std::string unknown = preparing ? "the target node" : "the source node";
    return "virt-handler on " + (node.empty() ? unknown : "node " + node) +
           (far ? " in the other cluster" : "");
}

std::optional<StuckAnswer> StuckJudge::judge() {
    if (judge_sender() || judge_receiver()) {
        return std::move(answer_);
    }
    if (vm_.deleting || vm_.phase == "Succeeded" || vm_.phase == "Failed") {
        return std::nullopt;
    }
    tries_ = back_off(vm_.moves);
    answer_.failed = tries_.failed;
    answer_.failure = tries_.failure;
    answer_.next_try = tries_.next_try;
    const bool found = judge_deletion() || judge_synchronizing() || judge_waiting() ||
                       judge_pod() || judge_starting() || judge_handed_off() || judge_running();
    if (!found && !vm_.mark.empty()) {
        judge_mark();
    } else if (!found && !judge_drain()) {
        return std::nullopt;
    }
    const bool tries_again =
        answer_.state == StuckState::stale_mark || answer_.state == StuckState::backing_off;
    if (!tries_again) {
        answer_.next_try = std::nullopt;
    }
    if (answer_.state == StuckState::stale_mark && is_stopping()) {
        static_cast<void>(
            set(StuckState::stopping,
                answer_.waiting_for + "; its launcher is being stopped: " + vm_.launcher_stop,
                "keep the mark: the VM shuts down unless it migrates in time; see " +
                    around_.commands.query("where " + shell_word(vm_.vmi))));
    }
    // The mark is not stale while a drain still wants the VM to move.
    if (answer_.state == StuckState::stale_mark && is_drained()) {
        answer_.state = tries_.failed > 0 ? StuckState::retrying : StuckState::no_migration;
    }
    if (!vm_.mark.empty() && vm_.mark_since != WallTime{}) {
        answer_.since = vm_.mark_since;
    }
    return std::move(answer_);
}

bool stands_still(const StuckMoveFacts& move, WallTime now, const StuckPatience& patience) {
    return is_handed_off(move) && move.since != WallTime{} &&
           now >= move.since + patience.handed_off;
}

std::optional<StuckAnswer> find_stuck(const StuckVmFacts& vm, const StuckSurroundings& around,
                                      const StuckPatience& patience) {
    return StuckJudge(vm, around, patience).judge();
}

}  // namespace scout::migration
