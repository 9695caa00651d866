// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/causes.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/text/shell_word.h"
#include "migration/policy/migration_settings.h"

namespace scout::migration {
namespace {

using remedy::Situation;

template <class Value>
using KeyOf = std::pair<Value, std::string_view>;

constexpr auto end_keys = std::to_array<KeyOf<Cause>>({
    {Cause::node_pressure, "node-pressure"},
    {Cause::own_limit, "own-limit"},
    {Cause::api_eviction, "api-eviction"},
    {Cause::preemption, "preemption"},
    {Cause::taint, "taint"},
    {Cause::liveness, "liveness"},
    {Cause::node_shutdown, "node-shutdown"},
    {Cause::kubelet_readmission, "kubelet-readmission"},
    {Cause::garbage_collection, "garbage-collection"},
    {Cause::node_removed, "node-removed"},
    {Cause::owner_delete, "owner-delete"},
    {Cause::guest_shutdown, "guest-shutdown"},
    {Cause::pod_delete, "pod-delete"},
    {Cause::guest_crash, "guest-crash"},
    {Cause::io_error, "io-error"},
    {Cause::start_failure, "start-failure"},
    {Cause::node_unresponsive, "node-unresponsive"},
    {Cause::migration_failure, "migration-failure"},
    {Cause::launcher_crash, "launcher-crash"},
    {Cause::handler_restart, "handler-restart"},
    {Cause::volume_failure, "volume-failure"},
    {Cause::unknown, "unknown"},
});
static_assert(end_keys.size() == static_cast<std::size_t>(Cause::unknown) + 1);

constexpr auto move_keys = std::to_array<KeyOf<MoveCause>>({
    {MoveCause::unknown, "unknown"},
    {MoveCause::no_node_fits, "no-node-fits"},
    {MoveCause::quota, "quota"},
    {MoveCause::target_pod_rejected, "target-pod-rejected"},
    {MoveCause::volume, "volume"},
    {MoveCause::target_pod_not_started, "target-pod-not-started"},
    {MoveCause::hand_over, "hand-over"},
    {MoveCause::cpu_refused, "cpu-refused"},
    {MoveCause::device_refused, "device-refused"},
    {MoveCause::network, "network"},
    {MoveCause::timeout, "timeout"},
    {MoveCause::target_pod_died, "target-pod-died"},
    {MoveCause::cancelled, "cancelled"},
    {MoveCause::vm_stopped, "vm-stopped"},
    {MoveCause::another_migration, "another-migration"},
    {MoveCause::waiting, "waiting"},
    {MoveCause::cancelled_by_scout, "cancelled-by-virt-scout"},
    {MoveCause::post_copy_failed, "post-copy-failed"},
    {MoveCause::post_copy_unsupported, "post-copy-unsupported"},
    {MoveCause::device_not_released, "device-not-released"},
    {MoveCause::same_host, "same-host"},
});

/// Empty if the command cannot work for this subject.
std::string advice_command(remedy::Query command, const CauseSubject& subject,
                           const PrintedCommands& commands) {
    const auto vmi = shell_word(subject.vmi);
    switch (command) {
        case remedy::Query::protection:
            return subject.vmi_phase == "Running" ? commands.query("protection " + vmi) : "";
        case remedy::Query::policy:
            return subject.vmi_phase.empty() ? "" : commands.query("policy " + vmi);
        case remedy::Query::where:
            return commands.query("where " + vmi);
        case remedy::Query::why:
            return commands.query("why " + vmi);
        case remedy::Query::describe_node:
            return subject.node.empty()
                       ? ""
                       : commands.kubectl("describe node " + shell_word(subject.node));
        case remedy::Query::get_nodes:
            return commands.kubectl("get nodes");
        case remedy::Query::describe_quota:
            return commands.kubectl("describe resourcequota -n " +
                                    shell_word(subject.vmi.substr(0, subject.vmi.find('/'))));
        case remedy::Query::none:
            break;
    }
    return {};
}

/// Shows the pod or claim at fault.
std::string object_command(const CauseAnswer& answer, std::string_view ns,
                           const PrintedCommands& commands) {
    const std::string_view object = answer.object;
    const auto slash = object.find('/');
    const auto words = shell_word(object.substr(slash + 1)) + " -n " +
                       shell_word(slash == std::string_view::npos ? ns : object.substr(0, slash));
    if (answer.cause == Cause::launcher_crash || answer.cause == Cause::handler_restart) {
        return commands.kubectl(
            "logs " + words +
            (answer.cause == Cause::launcher_crash ? " -c compute" : " -c virt-handler"));
    }
    return answer.cause == Cause::volume_failure ? commands.kubectl("describe pvc " + words) : "";
}

/// The row of the end's cause, or the variant that its evidence or its resource selects.
remedy::Match end_row(const CauseAnswer& answer) {
    const std::string name{to_string(answer.cause.value_or(Cause::unknown))};
    if (const auto* row = remedy::cause_row(Situation::end, name + "/" + answer.guest_end)) {
        return {.cause = row};
    }
    const bool never_ran = answer.cause == Cause::start_failure;
    const auto match =
        remedy::match_messages(never_ran ? Situation::start : Situation::end, answer.evidence);
    if (match && (never_ran || match->cause->name() == name)) {
        return *match;
    }
    const auto* variant = remedy::cause_row(Situation::end, name + "/" + answer.resource);
    return {.cause = variant == nullptr ? remedy::cause_row(Situation::end, name) : variant};
}

/// Whether the cause is one of the target pod, which starts like any launcher pod.
bool is_about_target_start(MoveCause cause) {
    using enum MoveCause;
    constexpr std::array causes{unknown, target_pod_rejected, volume,   target_pod_not_started,
                                network, target_pod_died,     hand_over};
    return std::ranges::count(causes, cause) > 0;
}

/// Names only the settings that would change something.
std::string timeout_step(const MoveInputs& move) {
    const auto now = [&move](std::chrono::seconds MigrationSettings::* member) {
        return move.settings
                   ? " (it was " + std::to_string(((*move.settings).*member).count()) + ")"
                   : std::string{};
    };
    const auto settings = move.settings.value_or(MigrationSettings{});
    const auto progress = "progressTimeout" + now(&MigrationSettings::progress);
    std::string step =
        "raise completionTimeoutPerGiB" + now(&MigrationSettings::completion_per_gib);
    if (transfer_end(move.transfer()) == TransferEnd::stalled) {
        return "check the migration network, its firewalls and the target node; if they only pause "
               "at times, raise " +
               progress;
    }
    if (!move.ran && move.failure.find("is not completed after") == std::string::npos) {
        step += " or " + progress;
    }
    if (move.stall_detection && !settings.allow_workload_disruption) {
        const auto downtime =
            "raise maxDowntimeMs" +
            (move.settings ? " (it was " + std::to_string(settings.max_downtime.count()) + ")"
                           : "");
        step = move.ended_before_timeouts() ? downtime : step + ", or " + downtime;
    }
    if (!settings.bandwidth.is_zero()) {
        step += ", or raise bandwidthPerMigration";
    }
    if (!settings.allow_auto_converge) {
        step += ", or set allowAutoConverge to slow the guest down";
    }
    if (!settings.allow_post_copy || !settings.allow_workload_disruption) {
        step +=
            ", or set allowPostCopy and allowWorkloadDisruption (a network failure during "
            "post-copy loses the VM)";
    }
    return step;
}

std::string own_cancellation_step(const MoveInputs& move, const PrintedCommands& commands) {
    if (move.stage == MoveStage::transferring) {
        return "give the VM more time or a faster migration: " +
               commands.query("protection " + shell_word(move.vmi));
    }
    if (move.stage == MoveStage::handed_over) {
        return "check that virt-handler keeps running on a node that stops its VMs: " +
               commands.query("doctor");
    }
    return "check virt-controller's log and KubeVirt's limits on parallel migrations, or give the "
           "VM more time: " +
           commands.query("protection " + shell_word(move.vmi));
}

}  // namespace

std::string_view to_string(MoveCause cause) noexcept {
    const auto* found = std::ranges::find(move_keys, cause, &KeyOf<MoveCause>::first);
    return found == move_keys.end() ? "unknown" : found->second;
}

MoveCause move_cause_named(std::string_view name) noexcept {
    const auto* found = std::ranges::find(move_keys, name, &KeyOf<MoveCause>::second);
    return found == move_keys.end() ? MoveCause::unknown : found->first;
}

std::string_view to_string(Cause cause) noexcept {
    const auto* found = std::ranges::find(end_keys, cause, &KeyOf<Cause>::first);
    return found == end_keys.end() ? "unknown" : found->second;
}

std::optional<Cause> cause_named(std::string_view word) noexcept {
    const auto* found = std::ranges::find(end_keys, word, &KeyOf<Cause>::second);
    return found == end_keys.end() ? std::nullopt : std::optional{found->first};
}

CauseText describe_cause(const CauseAnswer& answer, const CauseSubject& subject,
                         const PrintedCommands& commands) {
    const bool exact = !answer.advice.empty();
    if (!exact && answer.cause == Cause::unknown && answer.ended) {
        return {.next_step = "read the logs of the kubelet and of virt-handler on the VM's node"};
    }
    const auto* general =
        remedy::cause_row(Situation::end, to_string(answer.cause.value_or(Cause::unknown)));
    const auto row = end_row(answer);
    const remedy::Names names{.name = answer.object.empty() ? row.name : answer.object,
                              .node = subject.node,
                              .ns = subject.vmi.substr(0, subject.vmi.find('/'))};
    const auto query = exact ? "" : advice_command(row.cause->query, subject, commands);
    return {
        .reason = remedy::fill(
            (answer.guest_end.empty() || row.cause->summary.empty() ? general : row.cause)->summary,
            {.name = answer.resource, .node = subject.node}),
        .next_step = exact ? answer.advice : remedy::fill(row.cause->fix, names),
        .command = answer.object.empty() ? query : object_command(answer, names.ns, commands)};
}

std::string variant_fix(Cause cause, std::string_view variant, std::string_view name) {
    const auto* row = remedy::cause_row(Situation::end,
                                        std::string{to_string(cause)} + "/" + std::string{variant});
    return row == nullptr ? std::string{} : remedy::fill(row->fix, {.name = name});
}

std::optional<MoveDiagnosis> diagnose_message(const Evidence& report) {
    std::vector evidence{cite_without_time(report)};
    const auto match = remedy::match_messages(Situation::migration, evidence);
    if (!match || match->cause->summary.empty()) {
        return std::nullopt;
    }
    return MoveDiagnosis{.cause = move_cause_named(match->cause->name()),
                         .summary = std::string{match->cause->summary},
                         .evidence = std::move(evidence)};
}

remedy::Match row_of(const MoveDiagnosis& diagnosis) {
    const auto name = to_string(diagnosis.cause);
    std::span evidence{diagnosis.evidence};
    if (diagnosis.cause != MoveCause::unknown && !evidence.empty()) {
        evidence = evidence.first(1);
    }
    if (const auto own = remedy::match_messages(Situation::migration, evidence);
        own && own->cause->name() == name) {
        return *own;
    }
    const auto start = remedy::match_messages(Situation::start, evidence);
    if (start && !start->cause->is_general && is_about_target_start(diagnosis.cause)) {
        return *start;
    }
    return {.cause = remedy::cause_row(Situation::migration, name)};
}

void set_next_step(MoveDiagnosis& diagnosis, const MoveInputs& move,
                   const PrintedCommands& commands) {
    auto& step = diagnosis.next_step;
    if (diagnosis.cause == MoveCause::timeout) {
        step = timeout_step(move);
        diagnosis.vmi_command_at = step.size();
        step += "; for the settings in force: " + commands.query("policy " + shell_word(move.vmi));
    } else if (diagnosis.cause == MoveCause::cancelled_by_scout) {
        step = own_cancellation_step(move, commands);
    } else {
        const auto row = row_of(diagnosis);
        const auto ns = move.vmi.substr(0, move.vmi.find('/'));
        // The history shows a failed migration's next step to users who may not read nodes.
        const auto node = move.failed ? std::string_view{} : move.target;
        step = remedy::fill(row.cause->fix, {.name = row.name, .node = node, .ns = ns});
        diagnosis.vmi_command_at =
            row.cause->query == remedy::Query::where ? step.size() : std::string::npos;
        const auto command = advice_command(row.cause->query, {.vmi = move.vmi}, commands);
        step += command.empty() ? "" : ": " + command;
    }
}

}  // namespace scout::migration
