// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace scout::assess {

/// The most serious comes first.
enum class Severity : std::uint8_t {
    error,    ///< a VM is down or about to be stopped, a drain hangs, or a migration fails
    unknown,  ///< something could not be checked
    warning,  ///< VMs are at risk
    info,
};

[[nodiscard]] constexpr std::string_view to_string(Severity severity) {
    constexpr std::array names{"error", "unknown", "warning", "info"};
    return names.at(static_cast<std::size_t>(severity));
}

/// The most harmful comes first. docs/reference/check.md describes each.
enum class Code : std::uint8_t {
    node_lost,
    kubevirt_unhealthy,
    vm_runs_twice,
    vm_down,
    wrong_disk,
    vm_stuck,
    node_under_pressure,
    scout_down,
    migration_stuck,
    drain_held,
    drain_blocked,
    platform_stops_vm,
    migration_may_fail,
    migration_failing,
    will_not_converge,
    upgrade_unsupported,
    upgrade_stops_vm,
    upgrade_strands_vm,
    missing_input,
    not_checked,
    node_unhealthy,
    kubevirt_degraded,
    vm_unhealthy,
    node_near_eviction,
    launcher_near_limit,
    kubelet_restart_stops_vm,
    drain_shuts_down,
    vm_cannot_migrate,
    drain_may_block,
    no_failover,
    protection_off,
    vm_unprotected,
    vm_partly_protected,
    migration_waiting,
    vm_needs_restart,
    vm_outdated,
    upgrade_restarts_vm,
    upgrade_skips_vm,
    node_labels,
    policy_ineffective,
    drain_deletes_pod,
    drain_waits,
    old_claim,
    policy_unused,
};

struct CodeInfo {
    std::string_view name;
    Severity severity = Severity::error;
};

/// In the order of Code.
inline constexpr auto code_infos = std::to_array<CodeInfo>({
    {.name = "node-lost", .severity = Severity::error},
    {.name = "kubevirt-unhealthy", .severity = Severity::error},
    {.name = "vm-runs-twice", .severity = Severity::error},
    {.name = "vm-down", .severity = Severity::error},
    {.name = "wrong-disk", .severity = Severity::error},
    {.name = "vm-stuck", .severity = Severity::error},
    {.name = "node-under-pressure", .severity = Severity::error},
    {.name = "scout-down", .severity = Severity::error},
    {.name = "migration-stuck", .severity = Severity::error},
    {.name = "drain-held", .severity = Severity::error},
    {.name = "drain-blocked", .severity = Severity::error},
    {.name = "platform-stops-vm", .severity = Severity::error},
    {.name = "migration-may-fail", .severity = Severity::error},
    {.name = "migration-failing", .severity = Severity::error},
    {.name = "will-not-converge", .severity = Severity::error},
    {.name = "upgrade-unsupported", .severity = Severity::error},
    {.name = "upgrade-stops-vm", .severity = Severity::error},
    {.name = "upgrade-strands-vm", .severity = Severity::error},
    {.name = "missing-input", .severity = Severity::unknown},
    {.name = "not-checked", .severity = Severity::unknown},
    {.name = "node-unhealthy", .severity = Severity::warning},
    {.name = "kubevirt-degraded", .severity = Severity::warning},
    {.name = "vm-unhealthy", .severity = Severity::warning},
    {.name = "node-near-eviction", .severity = Severity::warning},
    {.name = "launcher-near-limit", .severity = Severity::warning},
    {.name = "kubelet-restart-stops-vm", .severity = Severity::warning},
    {.name = "drain-shuts-down", .severity = Severity::warning},
    {.name = "vm-cannot-migrate", .severity = Severity::warning},
    {.name = "drain-may-block", .severity = Severity::warning},
    {.name = "no-failover", .severity = Severity::warning},
    {.name = "protection-off", .severity = Severity::warning},
    {.name = "vm-unprotected", .severity = Severity::warning},
    {.name = "vm-partly-protected", .severity = Severity::warning},
    {.name = "migration-waiting", .severity = Severity::warning},
    {.name = "vm-needs-restart", .severity = Severity::warning},
    {.name = "vm-outdated", .severity = Severity::warning},
    {.name = "upgrade-restarts-vm", .severity = Severity::warning},
    {.name = "upgrade-skips-vm", .severity = Severity::warning},
    {.name = "node-labels", .severity = Severity::warning},
    {.name = "policy-ineffective", .severity = Severity::warning},
    {.name = "drain-deletes-pod", .severity = Severity::info},
    {.name = "drain-waits", .severity = Severity::info},
    {.name = "old-claim", .severity = Severity::info},
    {.name = "policy-unused", .severity = Severity::info},
});
static_assert(code_infos.size() == static_cast<std::size_t>(Code::policy_unused) + 1);

[[nodiscard]] constexpr CodeInfo info_of(Code code) {
    return code_infos.at(static_cast<std::size_t>(code));
}

}  // namespace scout::assess
