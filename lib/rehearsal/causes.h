// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "migration/core/verdict.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/remedy.h"

/// Why a VM or a pod does not leave its node. docs/guide/blockers.md lists the causes.
namespace scout::rehearsal {

using remedy::Cause;
using remedy::cause_of_obstacle;
using remedy::cause_of_refusal;

/// A key that is not listed gets a general summary, and no fix.
[[nodiscard]] Cause cause_of(std::string_view key);
/// The fix for a blocker with this cause, without names.
[[nodiscard]] std::string general_fix(std::string_view key, bool evicts_vms = true);
/// The cause's fix for one VM, without commands. A `text` replaces the table's.
[[nodiscard]] remedy::Remedy general_remedy(std::string_view key, const std::string& vm,
                                            const std::string& text = {});

/// Completes a lasting fix for a VM that blocks a drain because it cannot migrate.
inline constexpr std::string_view shutdown_advice =
    "; otherwise set its evictionStrategy to LiveMigrateIfPossible and restart it, so that a drain "
    "shuts it down";
/// The same where the upgrade evicts no launcher.
inline constexpr std::string_view stop_advice = "; otherwise stop the VM before the upgrade";

/// "has a host device", or "have a host device" unless the count is 1.
[[nodiscard]] std::string predicate(std::string_view key, std::size_t count);

struct CauseCount {
    std::string_view key;
    std::size_t count = 0;
};
/// "39 have a ReadWriteOnce disk, 1 is pinned to a node"
[[nodiscard]] std::string counts_text(std::span<const CauseCount> counts);
/// "1 VM blocks", "2 VMs and 1 pod block"
[[nodiscard]] std::string blockers_text(std::size_t vms, std::size_t pods);

}  // namespace scout::rehearsal
