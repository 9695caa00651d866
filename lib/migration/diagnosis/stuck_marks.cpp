// SPDX-License-Identifier: Apache-2.0
// Marks to be evacuated: what becomes of them, and whether they can be taken back.
#include <string>
#include <string_view>
#include <utility>

#include "migration/diagnosis/stuck_judge.h"

namespace scout::migration {

CancelOutlook StuckJudge::cancel() const {
    if (vm_.mark.empty()) {
        return {.possible = false, .reason = "there is no evacuation mark to cancel"};
    }
    if (is_stopping()) {
        return {
            .possible = false,
            .reason = "its launcher is being stopped, and only a migration keeps the VM running"};
    }
    if (!around_.cancel_served) {
        return {.possible = false, .reason = "evacuate/cancel requires KubeVirt 1.7 or later"};
    }
    if (!around_.nodes_known) {
        return {.possible = true,
                .reason = "no Node objects were read, so it is not known whether node " + vm_.mark +
                          " exists and is free of KubeVirt's drain taint"};
    }
    if (!around_.mark_node_there) {
        return {.possible = false,
                .reason = "the Node object " + vm_.mark + " is gone: KubeVirt returns HTTP 500"};
    }
    if (!around_.drain_taint.empty()) {
        return {.possible = false,
                .reason = "node " + vm_.mark + " has the taint " + around_.drain_taint +
                          ": KubeVirt returns HTTP 400; remove the taint first"};
    }
    return {.possible = true, .reason = {}};
}

/// virtctl evacuate-cancel of 1.7 to 1.9 omits the node's name, so KubeVirt answers 500.
std::string StuckJudge::cancel_command() const {
    // These names go into a URL and into JSON, where a shell's quotes do not protect them.
    const auto is_plain = [](std::string_view name) {
        return !name.empty() && !name.starts_with('.') &&
               name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == name.npos;
    };
    const auto slash = vm_.vmi.find('/');
    if (!answer_.cancel.possible || slash == std::string::npos) {
        return {};
    }
    const auto ns = vm_.vmi.substr(0, slash);
    const auto name = vm_.vmi.substr(slash + 1);
    if (!is_plain(ns) || !is_plain(name) || !is_plain(vm_.mark)) {
        return {};
    }
    return R"(echo '{"evacuationNodeName":")" + vm_.mark + R"("}' | )" +
           around_.commands.kubectl("replace --raw /apis/subresources.kubevirt.io/v1/namespaces/" +
                                    ns + "/virtualmachineinstances/" + name +
                                    "/evacuate/cancel -f -");
}

/// A mark with nothing said yet of a migration that hangs.
void StuckJudge::judge_mark() {
    answer_.since = known(vm_.mark_since);
    if (vm_.mark != vm_.node) {
        static_cast<void>(set(StuckState::already_moved,
                              "the removal of its mark, because the VM is on node " + vm_.node +
                                  ", but the mark names " + vm_.mark,
                              advice_for_moved()));
    } else if (move_ != nullptr && !is_waiting(*move_)) {
        static_cast<void>(set(StuckState::being_moved,
                              "VMIM " + move_->name + ", which is " + move_->phase, "wait"));
    } else if (move_ != nullptr) {
        static_cast<void>(set(StuckState::being_moved,
                              "VMIM " + move_->name + ", which was just created", "wait"));
    } else {
        judge_moveless_mark();
    }
}

void StuckJudge::judge_moveless_mark() {
    if (!vm_.moving_to.empty()) {
        static_cast<void>(
            set(StuckState::being_moved,
                "its migration to " + vm_.moving_to + ", whose VMIM is not in the input",
                "wait, and include the VMIMs in the input"));
    } else if (around_.nodes_known && !around_.node_there) {
        static_cast<void>(set(StuckState::node_gone,
                              "the Node object " + vm_.node + ", which is gone",
                              "evacuating and cancelling both fail until the Node exists again"));
    } else if (vm_.strategy == EvictionStrategy::external) {
        static_cast<void>(set(StuckState::external,
                              "an external controller, because KubeVirt does not migrate VMs with "
                              "eviction strategy External",
                              advice_to_cancel("let that controller act, or migrate it")));
    } else if (vm_.strategy == EvictionStrategy::none) {
        static_cast<void>(set(
            StuckState::unwanted,
            "a manual migration, because KubeVirt does not migrate VMs with eviction strategy None",
            advice_to_cancel("migrate it manually")));
    } else if (!vm_.migratable) {
        remedy::Remedy fix{.text = advice_to_cancel("remove what prevents the migration")};
        if (!answer_.cancel.possible) {
            fix.alternatives = {remedy::or_stop(vm_.vmi)};
        }
        set_remedy(StuckState::not_migratable,
                   "a change to the VM, because it cannot be migrated" +
                       (vm_.not_migratable.empty() ? std::string{} : ": " + vm_.not_migratable),
                   std::move(fix));
    } else if (vm_.active_pods.size() > 1) {
        static_cast<void>(
            set(StuckState::two_active_pods,
                "one of " + std::to_string(vm_.active_pods.size()) +
                    " launchers of the VM to end: KubeVirt creates no VMIM until then",
                advice_for_left()));
    } else if (tries_.failed > 0 || is_stopping() || !judge_queue()) {
        judge_stale_mark();
    }
}

void StuckJudge::judge_stale_mark() {
    if (tries_.failed == 0) {
        static_cast<void>(around_.moves_known
                              ? set(StuckState::stale_mark, "KubeVirt to create the first VMIM",
                                    advice_to_cancel("see virt-controller's log"))
                              : set(StuckState::stale_mark,
                                    "a migration, but the input contains no migrations",
                                    "use a dump that includes vmims (scoutctl collect -o FILE); " +
                                        advice_to_cancel("a migration may be in progress")));
        return;
    }
    const bool overdue = tries_.next_try && *tries_.next_try <= around_.now;
    static_cast<void>(set(StuckState::stale_mark,
                          (overdue ? "KubeVirt's next attempt, which is overdue, after "
                                   : "KubeVirt's next attempt after ") +
                              tries_text(tries_),
                          advice_for_tries()));
}

}  // namespace scout::migration
