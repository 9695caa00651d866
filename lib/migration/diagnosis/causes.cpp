// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/causes.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/text/shell_word.h"
#include "migration/policy/migration_settings.h"

namespace scout::migration {
namespace {

/// The command that follows a cause's advice.
enum class AdviceCommand : std::uint8_t {
    none,
    protection,
    policy,
    where,
    why,
    describe_node,
    get_nodes,
    describe_quota
};

struct EndCauseText {
    Cause cause;
    std::string_view name;
    std::string_view reason;  ///< may contain {node}, {resource} and { on resource}
    std::string_view step;
    AdviceCommand command = AdviceCommand::none;
};

constexpr std::string_view audit_advice =
    "if that was not intended, find the request in the API server's audit log";

constexpr auto end_cause_texts = std::to_array<EndCauseText>({
    {Cause::node_pressure, "node-pressure", "{node} was low on {resource}",
     "reduce the load on the node, and check whether the VM would migrate in time",
     AdviceCommand::protection},
    {Cause::own_limit, "own-limit", "its pod exceeded its own limit{ on resource}",
     "raise that limit, or reduce what the VM uses"},
    {Cause::api_eviction, "api-eviction", "a drain or another client evicted its pod",
     "check that the VM can migrate, and that its evictionStrategy is LiveMigrate",
     AdviceCommand::protection},
    {Cause::preemption, "preemption", "a pod of higher priority preempted its pod",
     "give the VM a higher priorityClassName, or add capacity", AdviceCommand::protection},
    {Cause::taint, "taint", "{node} had a NoExecute taint",
     "drain a node before you taint it, or give the VM a toleration", AdviceCommand::describe_node},
    {Cause::liveness, "liveness", "its liveness probe failed",
     "check the guest and the VM's livenessProbe"},
    {Cause::node_shutdown, "node-shutdown", "{node} shut down",
     "drain a node before you shut it down", AdviceCommand::protection},
    {Cause::kubelet_readmission, "kubelet-readmission", "a restarted kubelet rejected its pod",
     "check that the node's labels and resources still fit its VMs before you restart a kubelet",
     AdviceCommand::describe_node},
    {Cause::garbage_collection, "garbage-collection", "the pod garbage collector deleted its pod",
     "check whether the node was deleted, not ready or out of service", AdviceCommand::get_nodes},
    {Cause::node_removed, "node-removed", "{node} was deleted",
     "drain a node before you delete it"},
    {Cause::owner_delete, "owner-delete", "the VM was stopped, restarted or deleted", audit_advice},
    {Cause::guest_shutdown, "guest-shutdown", "the guest OS powered off",
     "if that was not intended, read the guest's logs"},
    {Cause::pod_delete, "pod-delete", "its launcher pod was deleted", audit_advice},
    {Cause::guest_crash, "guest-crash", "the guest OS or QEMU crashed",
     "read the guest's logs, and the launcher pod's log if the pod still exists"},
    {Cause::io_error, "io-error", "a disk reported an I/O error",
     "check the volume's storage and free space, then unpause the VM"},
    {Cause::start_failure, "start-failure", "the guest could not be launched",
     "fix the error that the evidence shows"},
    {Cause::node_unresponsive, "node-unresponsive", "{node} stopped reporting or was not ready",
     "if the node is still down, bring it back, or make sure that it is off and then taint it "
     "node.kubernetes.io/out-of-service; while the node runs, that taint can run the VM twice",
     AdviceCommand::describe_node},
    {Cause::migration_failure, "migration-failure", "a failed migration left no running guest",
     "if the guest reached its target, check the load on virt-handler and virt-api; "
     "otherwise check the migration network, and whether the VM's policy allows post-copy",
     AdviceCommand::policy},
    {Cause::unknown, "unknown", "", ""},
});
static_assert(end_cause_texts.size() == static_cast<std::size_t>(Cause::unknown) + 1);

struct MoveCauseText {
    MoveCause cause;
    std::string_view name;
    std::string_view step;  ///< empty: it depends on the migration
    AdviceCommand command = AdviceCommand::none;
};

constexpr auto move_cause_texts = std::to_array<MoveCauseText>({
    {MoveCause::unknown, "unknown",
     "read the logs of both launcher pods and of virt-handler on both nodes; Events last one hour"},
    {MoveCause::no_node_fits, "no-node-fits",
     "free capacity on a node, or remove what excludes it; for the reasons by node",
     AdviceCommand::where},
    {MoveCause::quota, "quota", "raise the quota, because a migration needs a second launcher pod",
     AdviceCommand::describe_quota},
    {MoveCause::target_pod_rejected, "target-pod-rejected",
     "change the admission policy or webhook that the message names, so that it admits the pod"},
    {MoveCause::volume, "volume",
     "check that the volume is ReadWriteMany and that its storage driver works on the target node"},
    {MoveCause::target_pod_not_started, "target-pod-not-started",
     "check the image registry, the container runtime and the kubelet of the target node"},
    {MoveCause::hand_over, "hand-over",
     "read virt-controller's log, and look for a webhook that rejects updates of the VMI; "
     "KubeVirt retries without a timeout"},
    {MoveCause::cpu_refused, "cpu-refused",
     "migrate to a node with the source's CPU, or restart the VM with a CPU model that all nodes "
     "have; to compare the nodes",
     AdviceCommand::where},
    {MoveCause::device_refused, "device-refused",
     "compare the launcher images, kernels and devices of both nodes; if no node matches the "
     "source, only a restart moves the VM"},
    {MoveCause::network, "network",
     "check the migration network, firewalls and virt-handler's certificates in virt-handler's "
     "log on both nodes; the target pod's log shows whether QEMU crashed instead"},
    {MoveCause::timeout, "timeout", ""},
    {MoveCause::target_pod_died, "target-pod-died",
     "read the target pod's log and check its node, then migrate again"},
    {MoveCause::cancelled, "cancelled",
     "migrate again if still needed; the API server's audit log shows who deleted the migration"},
    {MoveCause::vm_stopped, "vm-stopped", "find out why the VM stopped", AdviceCommand::why},
    {MoveCause::another_migration, "another-migration",
     "wait for the other migration to end, then migrate again"},
    {MoveCause::waiting, "waiting", "wait"},
    {MoveCause::cancelled_by_scout, "cancelled-by-virt-scout", ""},
    {MoveCause::post_copy_failed, "post-copy-failed",
     "repair the migration network, or turn allowPostCopy off; restart the VM if it is down or "
     "paused"},
    {MoveCause::post_copy_unsupported, "post-copy-unsupported",
     "let the launcher use userfaultfd on the target (the sysctl vm.unprivileged_userfaultfd and "
     "the seccomp profile), or turn allowPostCopy off"},
    {MoveCause::device_not_released, "device-not-released",
     "check that the guest runs and supports PCI hot-unplug, and that its driver releases the "
     "device; then migrate again"},
    {MoveCause::same_host, "same-host",
     "give each node its own system UUID in its firmware or hypervisor; compare "
     "status.nodeInfo.systemUUID of the nodes"},
});

const EndCauseText& text_of_cause(Cause cause) noexcept {
    const auto* found = std::ranges::find(end_cause_texts, cause, &EndCauseText::cause);
    return found == end_cause_texts.end() ? end_cause_texts.back() : *found;
}

const MoveCauseText& text_of_cause(MoveCause cause) noexcept {
    const auto* found = std::ranges::find(move_cause_texts, cause, &MoveCauseText::cause);
    return found == move_cause_texts.end() ? move_cause_texts.front() : *found;
}

/// Empty if the command cannot work for this subject.
std::string advice_command(AdviceCommand command, const CauseSubject& subject,
                           const PrintedCommands& commands) {
    const auto vmi = shell_word(subject.vmi);
    switch (command) {
        case AdviceCommand::protection:
            return subject.vmi_phase == "Running" ? commands.query("protection " + vmi) : "";
        case AdviceCommand::policy:
            return subject.vmi_phase.empty() ? "" : commands.query("policy " + vmi);
        case AdviceCommand::where:
            return commands.query("where " + vmi);
        case AdviceCommand::why:
            return commands.query("why " + vmi);
        case AdviceCommand::describe_node:
            return subject.node.empty()
                       ? ""
                       : commands.kubectl("describe node " + shell_word(subject.node));
        case AdviceCommand::get_nodes:
            return commands.kubectl("get nodes");
        case AdviceCommand::describe_quota:
            return commands.kubectl("describe resourcequota -n " +
                                    shell_word(subject.vmi.substr(0, subject.vmi.find('/'))));
        case AdviceCommand::none:
            break;
    }
    return {};
}

std::string fill_reason(std::string_view text, std::string_view node, const std::string& resource) {
    std::string out;
    for (auto open = text.find('{'); open != std::string_view::npos; open = text.find('{')) {
        const auto field = text.substr(open, text.find('}', open) + 1 - open);
        out += text.substr(0, open);
        if (field == "{node}") {
            out += node.empty() ? "its node" : "node " + std::string{node};
        } else if (field == "{resource}") {
            out += resource.empty() ? "a resource" : resource;
        } else if (!resource.empty()) {
            out += " on " + resource;
        }
        text.remove_prefix(open + field.size());
    }
    return out + std::string{text};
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
    if (move.failure.find("migration stuck for") != std::string::npos) {
        step = "check the migration network, or raise " + progress;
    } else if (move.failure.find("is not completed after") == std::string::npos) {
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
    return text_of_cause(cause).name;
}

MoveCause move_cause_named(std::string_view name) noexcept {
    const auto* found = std::ranges::find(move_cause_texts, name, &MoveCauseText::name);
    return found == move_cause_texts.end() ? MoveCause::unknown : found->cause;
}

std::string_view to_string(Cause cause) noexcept {
    return text_of_cause(cause).name;
}

std::optional<Cause> cause_named(std::string_view word) noexcept {
    const auto* found = std::ranges::find(end_cause_texts, word, &EndCauseText::name);
    return found == end_cause_texts.end() ? std::nullopt : std::optional{found->cause};
}

CauseText describe_cause(const CauseAnswer& answer, const CauseSubject& subject,
                         const PrintedCommands& commands) {
    const auto& row = text_of_cause(answer.cause.value_or(Cause::unknown));
    const bool exact = !answer.advice.empty();
    if (!exact && answer.cause == Cause::unknown && answer.ended) {
        return {.next_step = "read the logs of the kubelet and of virt-handler on the VM's node"};
    }
    return {.reason = fill_reason(row.reason, subject.node, answer.resource),
            .next_step = exact ? answer.advice : std::string{row.step},
            .command = exact ? "" : advice_command(row.command, subject, commands)};
}

void set_next_step(MoveDiagnosis& diagnosis, const MoveInputs& move,
                   const PrintedCommands& commands) {
    const auto& row = text_of_cause(diagnosis.cause);
    auto& step = diagnosis.next_step;
    if (diagnosis.cause == MoveCause::timeout) {
        step = timeout_step(move);
        diagnosis.vmi_command_at = step.size();
        step += "; for the settings in force: " + commands.query("policy " + shell_word(move.vmi));
    } else if (diagnosis.cause == MoveCause::cancelled_by_scout) {
        step = own_cancellation_step(move, commands);
    } else {
        const auto command = advice_command(row.command, {.vmi = move.vmi}, commands);
        step = std::string{row.step} + (command.empty() ? "" : ": " + command);
        diagnosis.vmi_command_at =
            row.command == AdviceCommand::where ? row.step.size() : std::string::npos;
    }
}

}  // namespace scout::migration
