// SPDX-License-Identifier: Apache-2.0
#include "base/text/shell_word.h"
#include "migration/diagnosis/stuck_judge.h"

namespace scout::migration {

/// A synchronization controller that restarts in the middle of a move leaves the source's VM as it
/// was, though both migrations succeed (dossier §16). One that came back has a later migration.
bool StuckJudge::judge_sender() {
    const StuckMoveFacts* last = nullptr;
    for (const auto& move : vm_.moves) {
        const bool of_namesake = known(move.created) && move.created < vm_.made;
        if (move.crosses && move.phase != "Failed" && !of_namesake &&
            (last == nullptr || last->created <= move.created)) {
            last = &move;
        }
    }
    const bool runs = vm_.kept_running || (vm_.phase == "Running" && !vm_.deleting);
    if (!runs || last == nullptr || last->receives || last->phase != "Succeeded" ||
        !lasts(last->since, patience_.halting)) {
        return false;
    }
    answer_.move = last->name;
    answer_.phase = last->phase;
    answer_.since = known(last->since);
    const auto slash = vm_.vmi.find('/');
    const auto object =
        "-n " + shell_word(vm_.vmi.substr(0, slash)) + " " + shell_word(vm_.vmi.substr(slash + 1));
    // Two guests on one disk do more harm than any stop, so no rule may refuse this one.
    const remedy::Run halt{
        .arguments =
            vm_.kept_running
                ? "patch vm " + object +
                      R"( --type merge -p '{"spec":{"running":null,"runStrategy":"Halted"}}')"
                : "delete vmi " + object,
        .ends_guests = true};
    return set_remedy(
        StuckState::may_run_twice,
        "manual action, because VMIM " + last->name +
            " migrated the VM to another cluster, but it is not halted in this one, so it may run "
            "twice",
        {.text = "confirm that the VM runs in the other cluster, then halt it in this one",
         .actions = {halt}});
}

/// A true receiver does not run before its migration does.
bool StuckJudge::judge_receiver() {
    if (move_ == nullptr || !move_->receives || vm_.phase != "Running") {
        return false;
    }
    const bool ran_before = known(vm_.running_since) && vm_.running_since < move_->created;
    if (!ran_before && (move_->phase == "Running" || move_->phase == "TargetReady")) {
        return false;
    }
    answer_.since = known(move_->created);
    return set_remedy(
        StuckState::may_run_twice,
        "manual action, because VMIM " + move_->name +
            " receives into a running VM, and KubeVirt starts a second launcher, so the VM "
            "may run twice",
        {.text = "delete the sending VMIM in the other cluster, then this one",
         .actions = {delete_migration()}});
}

}  // namespace scout::migration
