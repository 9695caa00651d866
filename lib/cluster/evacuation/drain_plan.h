// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/model/objects.h"
#include "migration/core/verdict.h"
#include "migration/cpu/cpu_map.h"
#include "migration/placement/notes.h"

namespace scout::cluster {

/// What a drain does with a VM, by its eviction strategy (dossier §4.1). Of the first kind only are
/// those that it has KubeVirt move.
enum class InDrain : std::uint8_t {
    moved,
    unknown,    ///< the VM has no strategy of its own, and the cluster's one is not known
    awaited,    ///< it waits for somebody else to move it: strategy External
    shut_down,  ///< it deletes the launcher
};
[[nodiscard]] std::string_view to_string(InDrain in_drain) noexcept;  // "moved", "shut-down", …

struct VmProtection;
[[nodiscard]] InDrain in_drain(const kube::Vmi& vmi, const VmProtection& protection,
                               bool kubevirt_known);

/// One VM of a node that is to be emptied.
struct DrainStep {
    std::string vmi;  ///< "NAMESPACE/NAME"
    /// can: the plan has a place for it. unknown: some node may be one.
    migration::Verdict verdict = migration::Verdict::cannot;
    std::string target;                          ///< its place in the plan; empty: none
    std::size_t candidates = 0;                  ///< nodes that it could go to if it went first
    std::optional<std::chrono::seconds> begins;  ///< from the beginning of the plan
    std::optional<std::chrono::seconds> takes;   ///< expected; none: not known, or it would not end
    InDrain in_drain = InDrain::moved;
    std::string why;  ///< it cannot leave, or is not to be expected to; empty: nothing
};

/// How the VMs of a node can leave it by live migration. One of the ways that work: where each goes
/// in the end is kube-scheduler's choice.
struct DrainPlan {
    std::string node;
    std::vector<DrainStep> steps;   ///< in the order of the plan; those that stay come last
    unsigned at_once = 0;           ///< by KubeVirt's limits, and what runs out of other nodes
    std::string none_begins;        ///< why KubeVirt begins none at all; empty: it does
    std::chrono::seconds takes{0};  ///< until the last that has a time has moved
    std::vector<std::string> notes;
    migration::NoteKinds note_kinds{};
};

/// VMs that a drain moves go first, of them those with the fewest candidates, and each to the node
/// that has the most memory left; they alone have times. What has left is on its target for all
/// that follow. Times are forecasts of the numbers that each migration will run by
/// (migration/policy/convergence.h). `map` may be null. Pure. Errors: not_found, with the node's
/// name that is nearest; invalid, without what the scheduler goes by.
[[nodiscard]] Result<DrainPlan> drain_plan(const Objects& objects, std::string_view node,
                                           const migration::CpuMap* map);

/// "a drain moves 2 of 4 VMs, in about 2m with 2 at once; 1 would be shut down by a
/// drain; 1 stays"
[[nodiscard]] std::string summary(const DrainPlan& plan);

}  // namespace scout::cluster
