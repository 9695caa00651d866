// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/text/shell_word.h"
#include "migration/diagnosis/action_commands.h"
#include "migration/diagnosis/stuck.h"

/// Private to the stuck*.cpp files.
namespace scout::migration {

[[nodiscard]] inline std::optional<WallTime> known(WallTime time) {
    return time == WallTime{} ? std::nullopt : std::optional{time};
}

/// Pending, or not seen by KubeVirt yet.
[[nodiscard]] bool is_waiting(const StuckMoveFacts& move);

/// The youngest VMIM that has not ended; admission lets there be one. Or null.
[[nodiscard]] const StuckMoveFacts* unfinished(const std::vector<StuckMoveFacts>& moves);

/// One VM, and the answer as it grows.
class StuckJudge {
public:
    StuckJudge(const StuckVmFacts& vm, const StuckSurroundings& around,
               const StuckPatience& patience)
        : vm_(vm), around_(around), patience_(patience), move_(unfinished(vm.moves)) {
        answer_.vmi = vm.vmi;
        answer_.node = vm.node;
        answer_.mark = vm.mark;
        answer_.cancel = cancel();
        answer_.cancel.command = cancel_command();
        if (move_ != nullptr) {
            answer_.move = move_->name;
            answer_.phase = move_->phase;
        }
    }

    [[nodiscard]] std::optional<StuckAnswer> judge();

private:
    [[nodiscard]] CancelOutlook cancel() const;
    [[nodiscard]] std::string cancel_command() const;
    [[nodiscard]] bool is_stopping() const {
        return !vm_.launcher_stop.empty() && vm_.mark == vm_.node;
    }
    [[nodiscard]] bool is_drained() const {
        return vm_.mark == vm_.node && (around_.cordoned || !around_.own_drain_taint.empty());
    }
    [[nodiscard]] bool judge_sender();
    [[nodiscard]] bool judge_receiver();
    [[nodiscard]] bool judge_deletion();
    [[nodiscard]] bool judge_synchronizing();
    [[nodiscard]] bool judge_waiting();
    [[nodiscard]] bool judge_target();
    [[nodiscard]] bool judge_queue();
    [[nodiscard]] bool judge_waiting_here();
    [[nodiscard]] bool judge_pod();
    [[nodiscard]] bool judge_handed_off();
    [[nodiscard]] bool judge_starting();
    [[nodiscard]] bool judge_running();
    [[nodiscard]] bool judge_drain();
    [[nodiscard]] bool judge_tainted(const std::string& node);
    bool set_diagnosed(StuckState state, const std::string& waiting_for, const std::string& advice);
    [[nodiscard]] std::string handler_waited_for(bool preparing) const;
    void judge_mark();
    void judge_moveless_mark();
    void judge_stale_mark();
    [[nodiscard]] bool lasts(WallTime since, std::chrono::seconds limit) const {
        return since == WallTime{} || around_.now >= since + limit;
    }
    [[nodiscard]] WallTime waits_since() const {
        return move_->since == WallTime{} ? move_->created : move_->since;
    }
    bool set(StuckState state, std::string waiting_for, std::string advice) {
        answer_.state = state;
        answer_.waiting_for = std::move(waiting_for);
        answer_.remedy = {.text = advice};
        answer_.advice = std::move(advice);
        return true;
    }
    bool set_remedy(StuckState state, std::string waiting_for, remedy::Remedy fix) {
        set(state, std::move(waiting_for), fix.text);
        for (const auto& each : fix.alternatives) {
            answer_.advice += each.text;
        }
        for (const auto& each : fix.actions) {
            answer_.advice += ": " + remedy::command_of(each, around_.commands);
        }
        answer_.remedy = std::move(fix);
        return true;
    }
    [[nodiscard]] remedy::Delete delete_migration() const {
        return {.object = {.kind = "VirtualMachineInstanceMigration",
                           .ns = vm_.vmi.substr(0, vm_.vmi.find('/')),
                           .name = move_->name}};
    }
    [[nodiscard]] std::string advice_for_moved() const {
        return answer_.cancel.possible ? "cancel the mark: if it returns to " + vm_.mark +
                                             " the VM would be evacuated again"
                                       : "while the VM is on another node, KubeVirt responds to "
                                         "every eviction as if it were evacuating the VM, but "
                                         "starts no migration; migrate it manually when needed";
    }
    [[nodiscard]] std::string advice_to_cancel(const std::string& otherwise) const {
        if (!answer_.cancel.possible) {
            return otherwise;
        }
        return is_drained() ? "to keep the VM on its node, end the drain and cancel the mark"
                            : "to keep the VM on its node, cancel the mark";
    }
    [[nodiscard]] std::string advice_for_tries() const {
        return (answer_.cancel.possible ? advice_to_cancel({}) + "; " : std::string{}) +
               "see why the migrations fail: " +
               around_.commands.query("why " + shell_word(vm_.vmi));
    }
    [[nodiscard]] std::string advice_for_left() const {
        return "delete the launcher pod left over from an earlier migration; never delete the one "
               "on node " +
               vm_.node +
               ", or one whose kubevirt.io/migrationJobUID label is the UID of an unfinished VMIM";
    }

    const StuckVmFacts& vm_;
    const StuckSurroundings& around_;
    const StuckPatience& patience_;
    const StuckMoveFacts* move_;
    BackOff tries_;
    StuckAnswer answer_;
};

}  // namespace scout::migration
