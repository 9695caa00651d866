// SPDX-License-Identifier: Apache-2.0
#include "drain/run/node_upgrader.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "drain/gates.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "rehearsal/procedure.h"

namespace scout::drain {
namespace {

void restart_return_timeout(RunState& run) {
    run.restart_timeout();
    run.deadline = std::max(run.deadline, run.now + run.task.settings.min_return_timeout);
}

}  // namespace

void NodeUpgrader::note_exit(const std::string& node, int code) {
    auto& record = run_->record(node);
    running_.erase(node);
    record.command.reset();
    if (auto& attempt = record.attempt) {
        attempt->exit_code = code;
    }
    run_->synced.clear();
    restart_return_timeout(*run_);
    if (code == 0) {
        record.phase = Phase::upgraded;
        return;
    }
    failed_[node] = code;
    run_->emit(
        {.event = "failed",
         .node = node,
         .text = fmt::format("the command for node {} has ended with {}; the node stays cordoned",
                             node, code),
         .more = {{"exitCode", code}}});
}

void NodeUpgrader::cancel_start() {
    if (!starting_.empty()) {
        auto& record = run_->record(std::exchange(starting_, {}));
        record.command.reset();
        record.attempt.reset();
    }
}

Next NodeUpgrader::await_orphan(const std::string& node) {
    auto& record = run_->record(node);
    const auto command = record.command;
    if (!command || running_.contains(node) || starting_ == node) {
        return std::nullopt;
    }
    const bool is_local =
        !command->machine.empty() && command->machine == run_->host.holder.machine;
    if (!is_local && !run_->task.settings.command_ended) {
        run_->end(Ending::stopped,
                  fmt::format("the command for node {} was started on another machine, and may "
                              "still restart the node; when it has ended, add --command-ended",
                              node));
        return Decision{};
    }
    // A record of 0.8.0 has no attempt.
    if (const auto* object = find_named(run_->objects().nodes, node);
        object != nullptr && !record.attempt && record.is_open()) {
        record.attempt = {.uid = object->meta.uid, .boot_id = object->boot_id.str()};
    }
    if (is_local && run_->host.is_alive(command->pid)) {
        run_->waiting({.node = node,
                       .text = fmt::format(
                           "waiting for process {}, the command of an earlier run for node {}",
                           command->pid, node)});
        return Decision{};
    }
    record.command.reset();
    record.disrupted = true;
    run_->synced.clear();
    restart_return_timeout(*run_);
    return std::nullopt;
}

Next NodeUpgrader::handle_failure() {
    if (failed_.empty()) {
        return std::nullopt;
    }
    cancel_start();
    const auto& [node, code] = *failed_.begin();
    const auto objection = repeat_objection(drainer_->query(Point::command, node));
    if (objection.effect == Effect::waits && code == connection_lost) {
        run_->waiting({.node = node, .text = "waiting, because " + objection.text});
        return Decision{};
    }
    if (auto sync = run_->sync()) {
        return sync;
    }
    run_->end(
        Ending::stopped,
        objection.effect == Effect::blocks
            ? objection.text
            : fmt::format("the command for node {} has failed; run the same command to repeat it",
                          node));
    return Decision{};
}

/// Takes the node to Phase::upgraded if it must not get the command again, or is gone.
void NodeUpgrader::skip_finished_command(const std::string& node) {
    auto& record = run_->record(node);
    const auto* object = find_named(run_->objects().nodes, node);
    const auto& settings = run_->task.settings;
    const auto attempt = record.attempt;
    if (!attempt && object == nullptr) {
        run_->note(node,
                   fmt::format("node {} was deleted before its command, and is skipped", node));
        record.returned = true;
    } else if (settings.upgraded.contains(node)) {
        run_->note(node, fmt::format("node {} counts as upgraded, as --upgraded says", node));
    } else if (attempt && !attempt->exit_code && !settings.waived.contains(repeat_gate) &&
               (object == nullptr || has_rebooted(*object, *attempt))) {
        run_->note(node,
                   fmt::format("node {} has rebooted since an earlier run started its command. The "
                               "exit code is unknown, and the command is not repeated",
                               node));
    } else {
        return;
    }
    record.phase = Phase::upgraded;
}

Next NodeUpgrader::next(const std::string& node) {
    auto& record = run_->record(node);
    if (running_.contains(node)) {
        return Decision{};
    }
    const bool is_gone = find_named(run_->objects().nodes, node) == nullptr;
    if (starting_ == node && is_gone) {
        cancel_start();
    }
    if (record.phase < Phase::upgraded && starting_ != node) {
        skip_finished_command(node);
    }
    if (record.phase == Phase::upgraded) {
        return return_to_service(node);
    }
    return record.phase == Phase::drained || is_gone ? run_command(node) : Next{};
}

/// The gates are asked again after the command is recorded, so that two runs see each other.
Next NodeUpgrader::run_command(const std::string& node) {
    auto query = drainer_->query(Point::command, node);
    query.is_starting = starting_ == node;
    const auto repeat = repeat_objection(query);
    const auto* object = query.object();
    if (repeat.effect == Effect::blocks || object == nullptr) {
        run_->end(Ending::stopped,
                  repeat.text.empty() ? fmt::format("node {} is gone", node) : repeat.text);
    }
    if (run_->ending || drainer_->is_moving_disks() || !(starting_.empty() || query.is_starting)) {
        return Decision{};
    }
    auto decision = drainer_->evict_pods(node);
    if (decision = decision ? decision : drainer_->pass(query); decision) {
        if (!std::holds_alternative<op::Sync>(decision->operation)) {
            cancel_start();
        }
        return decision;
    }
    auto& record = run_->record(node);
    record.command = {.machine = run_->host.holder.machine};
    record.attempt = {.uid = object->meta.uid, .boot_id = object->boot_id.str()};
    if (std::exchange(starting_, node) != node && rehearsal::is_control_plane(*object)) {
        run_->synced.clear();
        return run_->sync();
    }
    return start(node);
}

Decision NodeUpgrader::start(const std::string& node) {
    return {.operation = op::RunCommand{.node = node},
            .then = [this, node](const Outcome& outcome) {
                if (!outcome.is_ok()) {
                    run_->end(Ending::error, outcome.message);
                    return;
                }
                running_.insert(std::exchange(starting_, {}));
                auto& record = run_->record(node);
                record.command = {.machine = run_->host.holder.machine, .pid = outcome.pid};
                record.disrupted = true;
            }};
}

void NodeUpgrader::report_return(const GateQuery& query) {
    const auto* object = query.object();
    const auto& attempt = query.record().attempt;
    std::string_view reason = "ready";
    std::string text = "is ready";
    if (object == nullptr) {
        const auto* added = replacement_of(query);
        reason = "replaced";
        text = added == nullptr ? "is gone" : "was replaced by node " + added->meta.name;
        if (added != nullptr) {
            run_->record(added->meta.name) = {.phase = Phase::done,
                                              .upgrade = run_->task.upgrade,
                                              .baseline = query.record().baseline};
        }
    } else if (attempt && has_rebooted(*object, *attempt)) {
        reason = "rebooted";
        text = "has rebooted, and is ready";
    } else if (query.is_settled && run_->task.settings.reboot != Reboot::never) {
        reason = "settled";
        text = fmt::format("has stayed ready for {} without a new boot ID",
                           age_text(run_->task.settings.settle));
    }
    run_->emit({.event = "ready",
                .node = query.node,
                .text = fmt::format("node {} {}", query.node, text),
                .more = {{"reason", reason}}});
    if (object != nullptr && !query.record().cordoned) {
        run_->note(
            query.node,
            fmt::format("node {} stays cordoned, because somebody else cordoned it", query.node));
    }
}

Next NodeUpgrader::return_to_service(const std::string& node) {
    auto& record = run_->record(node);
    if (!record.returned) {
        const auto query = drainer_->query(Point::uncordon, node);
        if (auto decision = drainer_->pass(query)) {
            // The VMs of a deleted node need not wait for its replacement.
            const bool is_replaced = query.object() == nullptr && query.is_settled;
            auto start = is_replaced && std::holds_alternative<op::Wait>(decision->operation)
                             ? starter_->next(node)
                             : Next{};
            return start ? start : decision;
        }
        report_return(query);
        record.returned = true;
        restart_return_timeout(*run_);
    }
    if (auto decision = starter_->next(node)) {
        return decision;
    }
    if (!record.stopped.empty()) {
        run_->end(Ending::stopped, "a VM could not be started; run the same command to continue");
        return Decision{};
    }
    record.phase = Phase::done;
    restart_return_timeout(*run_);
    return std::nullopt;
}

}  // namespace scout::drain
