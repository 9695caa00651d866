// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "check/report.h"

namespace scout::check {

/// The most harmful comes first. docs/check.md describes each.
enum class Code : std::uint8_t {
    node_under_pressure,
    migration_stuck,
    drain_blocked,
    migration_may_fail,
    migration_failing,
    missing_input,
    not_checked,
    node_near_eviction,
    launcher_near_limit,
    drain_shuts_down,
    vm_cannot_migrate,
    drain_may_block,
    no_failover,
    protection_off,
    vm_unprotected,
    migration_waiting,
    node_labels,
    policy_ineffective,
    drain_deletes_pod,
    policy_unused,
};

struct CodeInfo {
    std::string_view name;
    Severity severity = Severity::error;
};

[[nodiscard]] constexpr CodeInfo info_of(Code code) {
    constexpr auto infos = std::to_array<CodeInfo>({
        {"node-under-pressure", Severity::error},   {"migration-stuck", Severity::error},
        {"drain-blocked", Severity::error},         {"migration-may-fail", Severity::error},
        {"migration-failing", Severity::error},     {"missing-input", Severity::unknown},
        {"not-checked", Severity::unknown},         {"node-near-eviction", Severity::warning},
        {"launcher-near-limit", Severity::warning}, {"drain-shuts-down", Severity::warning},
        {"vm-cannot-migrate", Severity::warning},   {"drain-may-block", Severity::warning},
        {"no-failover", Severity::warning},         {"protection-off", Severity::warning},
        {"vm-unprotected", Severity::warning},      {"migration-waiting", Severity::warning},
        {"node-labels", Severity::warning},         {"policy-ineffective", Severity::warning},
        {"drain-deletes-pod", Severity::info},      {"policy-unused", Severity::info},
    });
    static_assert(infos.size() == static_cast<std::size_t>(Code::policy_unused) + 1);
    return infos.at(static_cast<std::size_t>(code));
}

}  // namespace scout::check
