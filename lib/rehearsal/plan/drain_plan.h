// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/evacuation/in_drain.h"
#include "cluster/model/objects.h"
#include "migration/core/verdict.h"
#include "migration/cpu/cpu_map.h"
#include "migration/placement/notes.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

/// One VM of the drained node.
struct DrainStep {
    std::string vmi;  ///< "NAMESPACE/NAME"
    migration::Verdict verdict = migration::Verdict::cannot;
    std::string target = {};     ///< empty: the plan has none
    std::size_t candidates = 0;  ///< nodes that it could go to if it went first
    std::optional<std::chrono::seconds> begins = std::nullopt;  ///< from the start of the drain
    /// None: it is not known, or the migration would not finish.
    std::optional<std::chrono::seconds> takes = std::nullopt;
    cluster::InDrain in_drain = cluster::InDrain::moved;
    std::string why = {};  ///< why it does not leave, or may not; empty if it does
};

struct TargetedMove {
    std::string vmi;
    std::string target;
};

/// The rehearsal of one node's drain, VM by VM.
struct DrainPlan {
    std::string node;
    Rehearsal rehearsal;           ///< as rehearse() gives it for this node
    std::vector<DrainStep> steps;  ///< in the order of the plan; VMs that stay come last
    /// If the drain leaves VMs without a target: migrations that, in this order, move all the VMs
    /// that the drain waits for. Empty if none were found.
    std::vector<TargetedMove> targeted;
    unsigned at_once = 0;           ///< by KubeVirt's limits and the migrations from other nodes
    std::string none_begins;        ///< why KubeVirt starts no migration; empty if it does
    std::chrono::seconds takes{0};  ///< until the last migration with a known duration ends
    std::vector<std::string> notes;
    migration::NoteKinds note_kinds{};
};

/// VMs that the drain does not migrate get targets too, from the capacity that is left. `missing`
/// and errors are as for rehearse(). `map` may be null. Pure.
[[nodiscard]] Result<DrainPlan> drain_plan(const cluster::Objects& objects, std::string_view node,
                                           const migration::CpuMap* map,
                                           const std::vector<std::string>& missing = {},
                                           const migration::PrintedCommands& commands = {},
                                           const Choices& choices = {});

/// "a drain migrates 2 of 4 VMs, in about 2m with 2 in parallel; 1 cannot migrate"
[[nodiscard]] std::string summary(const DrainPlan& plan);

}  // namespace scout::rehearsal
