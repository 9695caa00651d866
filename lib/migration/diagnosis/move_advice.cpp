// SPDX-License-Identifier: Apache-2.0
// The names of migration causes, and the next step for each.
#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "base/text/shell_word.h"
#include "migration/diagnosis/move_diagnosis.h"

namespace scout::migration {
namespace {

struct MoveCauseText {
    MoveCause cause;
    std::string_view name;
    std::string_view step;  ///< next_step_for() may append a command
};

constexpr auto move_cause_texts = std::to_array<MoveCauseText>({
    {MoveCause::unknown, "unknown",
     "read the logs of both launcher pods and of virt-handler on both nodes; Events last one hour"},
    {MoveCause::no_node_fits, "no-node-fits",
     "free capacity on a node, or remove what excludes it; for the reasons by node"},
    {MoveCause::quota, "quota", "raise the quota, because a migration needs a second launcher pod"},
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
     "have; to compare the nodes"},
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
    {MoveCause::vm_stopped, "vm-stopped", "find out why the VM stopped"},
    {MoveCause::another_migration, "another-migration",
     "wait for the other migration to end, then migrate again"},
    {MoveCause::waiting, "waiting", "wait"},
    {MoveCause::cancelled_by_scout, "cancelled-by-virt-scout", ""},
});

const MoveCauseText& text_of_cause(MoveCause cause) noexcept {
    const auto* found = std::ranges::find(move_cause_texts, cause, &MoveCauseText::cause);
    return found == move_cause_texts.end() ? move_cause_texts.front() : *found;
}

/// Names only the settings that would change something.
std::string timeout_step(const MoveInputs& move, const PrintedCommands& commands) {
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
    return step +
           "; for the settings in force: " + commands.query("policy " + shell_word(move.vmi));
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

std::string next_step_for(MoveCause cause, const MoveInputs& move,
                          const PrintedCommands& commands) {
    std::string step{text_of_cause(cause).step};
    if (cause == MoveCause::timeout) {
        return timeout_step(move, commands);
    }
    if (cause == MoveCause::cancelled_by_scout) {
        return own_cancellation_step(move, commands);
    }
    if (cause == MoveCause::volume && move.failure.find("Unsafe migration") != std::string::npos) {
        return "libvirt does not regard the disk as safely shared; use a Block volume, or a shared "
               "filesystem that libvirt knows, such as NFS";
    }
    if (cause == MoveCause::cpu_refused &&
        move.failure.find("extra features") != std::string::npos) {
        return "if other nodes reject it too, restart the VM; an extra feature usually comes from "
               "the launcher version, not from the node";
    }
    if (cause == MoveCause::quota) {
        const auto ns = shell_word(move.vmi.substr(0, move.vmi.find('/')));
        return step + ": " + commands.kubectl("describe resourcequota -n " + ns);
    }
    if (cause == MoveCause::no_node_fits || cause == MoveCause::cpu_refused) {
        return step + ": " + commands.query("where " + shell_word(move.vmi));
    }
    if (cause == MoveCause::vm_stopped) {
        return step + ": " + commands.query("why " + shell_word(move.vmi));
    }
    return step;
}

}  // namespace scout::migration
