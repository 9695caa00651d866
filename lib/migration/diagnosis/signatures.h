// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/evidence.h"
#include "migration/diagnosis/move_diagnosis.h"

/// When a report counts, and for which cause. In each table the first match decides. A message
/// whose meaning depends on neither its object nor its time is in remedy/messages.h.
namespace scout::migration {

/// When a report counts for the end of a launcher.
enum class Weighing : std::uint8_t {
    stated,        ///< The component that acted says so. An Event must precede the guest's end.
    removal,       ///< Likewise for a condition, because ended pods are removed too.
    possible,      ///< It may be the cause.
    near_stop,     ///< A node's report may be the cause, if it came shortly before the stop.
    pressure,      ///< Likewise, unless the kubelet did not evict this pod.
    oom,           ///< Likewise, unless it names another process.
    probe,         ///< A failed probe may be the cause, if the kill followed at once.
    guest_failed,  ///< It counts if the guest failed, and nothing else is stated.
    start,         ///< It counts if the guest never ran, and nothing else is stated.
    withdrawn,     ///< It takes back earlier hints at its cause.
    mentioned,     ///< It is shown, and decides nothing.
    ignored,
};

struct EndSignature {
    EvidencePattern pattern;
    Cause cause = Cause::unknown;
    Weighing weighing = Weighing::stated;
    /// Reads the resource that ran short from what follows the phrase. May be null.
    std::string (*resource)(std::string_view rest) = nullptr;

    [[nodiscard]] std::string resource_in(const Evidence& evidence) const;
};

[[nodiscard]] std::span<const EndSignature> end_signatures();
/// The first row that matches and, if `weighing` is given, has it. Null if there is none.
[[nodiscard]] const EndSignature* find_signature(const Evidence& evidence,
                                                 std::optional<Weighing> weighing = {});
/// The resource of the node condition that the text names; empty if it names none.
[[nodiscard]] std::string pressure_resource(std::string_view text);

/// What a report about a VM's neighbour means; nothing if it has no row.
[[nodiscard]] std::optional<Happening> happening_of(const Evidence& evidence);

/// The step of a migration's diagnosis that uses a row. The first seven are tried in this order.
enum class MoveRole : std::uint8_t {
    stated,        ///< a failureReason that names its cause
    cancellation,  ///< the migration was deleted
    interruption,  ///< an end from outside, which also explains a broken connection or an abort
    obstacle,      ///< keeps the transfer from starting
    lost_target,   ///< KubeVirt saw the target pod end first
    aborted,       ///< a timeout, unless somebody requested it or it came too early
    connection,    ///< unless the message is about QEMU's monitor
    retried,       ///< KubeVirt retries without end, so it explains a hang but not a failure
    first_start,   ///< not about a migration: keeps a VM's first pod from running
};

struct MoveSignature {
    MoveRole role{};
    EvidencePattern pattern;
    MoveCause cause = MoveCause::unknown;
    std::string_view summary;
    MoveStage until = MoveStage::transferring;  ///< it does not count after this stage
};

[[nodiscard]] std::span<const MoveSignature> move_signatures();

}  // namespace scout::migration
