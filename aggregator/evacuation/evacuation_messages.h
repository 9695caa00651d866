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
#include "cluster/evacuation/evacuation_acts.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/settings_in_force.h"
#include "kube/kubevirt/launcher_pod.h"
#include "migration/evacuation/evacuation_types.h"
#include "virt_scout/v1/evacuation.pb.h"

/// What agents and the leader say of evacuations, from and to the messages of the wire
/// (proto/virt_scout/v1/evacuation.proto). What comes in is bounded.
namespace scout::aggregator {

namespace v1 = virt_scout::v1;

inline constexpr std::size_t evacuations_limit = 1000;  ///< of one node
inline constexpr std::size_t reason_limit = 1024;       ///< bytes

/// A launcher that an agent names.
struct NamedEvacuation {
    std::string space;
    std::string vmi;
    std::string vmi_uid;
    std::string pod_uid;
    std::optional<migration::EvacuationState> state;  ///< none: one that we do not know
    std::string reason;
    std::int64_t stop_by_unix_ms = 0;  ///< 0: not known
    /// Unset by agents that expect no takeover; see evacuation.proto.
    std::optional<std::chrono::milliseconds> cancel_in = {};
    std::chrono::milliseconds cancel_after_loss{0};
};

/// One that does not say of which launcher it is, or of a VMI that was named before it, is left
/// out. Errc::invalid names what is wrong: more than the limit, or a text that is too long.
[[nodiscard]] Result<std::vector<NamedEvacuation>> evacuations_from_wire(
    const v1::Evacuations& message);

/// None: not one of migration's.
[[nodiscard]] std::optional<migration::EvacuationStep> evacuation_step(std::string_view word);

[[nodiscard]] v1::EvacuationRules to_wire(const cluster::EvacuationRules& rules, bool stamp,
                                          std::string_view strategy);
[[nodiscard]] v1::VmiFacts to_wire(const migration::VmiFacts& facts, std::chrono::seconds grace);
void set_source(v1::VmiFacts& vmi, migration::SourceNode source);
[[nodiscard]] v1::MoveFacts to_wire(const migration::MoveFacts& facts);
[[nodiscard]] v1::PodFacts to_wire(const kube::LauncherPod& pod);
/// For an agent that does not answer the pod's preStop hook. It counts the pod's grace periods from
/// SIGTERM, when the hook has already used a part of them.
void deduct_unanswered_hook(v1::PodFacts& pod);
[[nodiscard]] v1::MigrationNumbers to_wire(const cluster::MigrationNumbers& numbers);
[[nodiscard]] v1::EvacuationResult::Outcome to_wire(migration::StepOutcome outcome);
[[nodiscard]] v1::EvacuationResult::KubeletStop to_wire(migration::KubeletStop stop);
/// "done", "would-evict", …
[[nodiscard]] std::string_view outcome_word(migration::StepOutcome outcome) noexcept;

}  // namespace scout::aggregator
