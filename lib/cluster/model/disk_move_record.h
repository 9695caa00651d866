// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include "base/clock.h"
#include "base/result.h"

/// The record of an open disk move, which is stored in an annotation of its VirtualMachine.
/// Later versions must be able to read it: docs/design/disk-moves.md has the format.
namespace scout::cluster::disk_move {

inline constexpr std::string_view record_annotation = "virt-scout.io/disk-move";

/// A label of claims. A claim loses it when a move ends with the guest on that claim.
inline constexpr std::string_view role_label = "virt-scout.io/disk";
inline constexpr std::string_view role_new = "new";        ///< the target of an open move
inline constexpr std::string_view role_old = "old";        ///< the guest may have used it
inline constexpr std::string_view role_unused = "unused";  ///< blank or partly copied

// Annotations of those claims.
inline constexpr std::string_view vm_annotation = "virt-scout.io/disk-of";  ///< the VM's name
inline constexpr std::string_view volume_annotation = "virt-scout.io/disk-volume";
inline constexpr std::string_view id_annotation = "virt-scout.io/disk-move-id";
inline constexpr std::string_view drained_annotation = "virt-scout.io/drained-node";

/// Begins the name of a migration that fits no node. It keeps other migrations out while a move is
/// reverted.
inline constexpr std::string_view fence_prefix = "scoutctl-fence-";

enum class Phase : std::uint8_t {
    holding,     ///< the run strategy is Manual, and the VM still names the old claims
    copying,     ///< the VM names the new claims
    cancelling,  ///< it still does, and its migrations are being ended
    reverting,   ///< it names the old claims again, and KubeVirt has yet to follow
    finishing,   ///< it names the good claims; the labels and the run strategy remain to be set
    undecided,   ///< the guest has ended, and the user must choose the claims
};
BOOST_DESCRIBE_ENUM(Phase, holding, copying, cancelling, reverting, finishing, undecided)
[[nodiscard]] std::string_view to_string(Phase phase) noexcept;

enum class Side : std::uint8_t { unknown, old_claims, new_claims };
BOOST_DESCRIBE_ENUM(Side, unknown, old_claims, new_claims)
/// "unknown", "old" or "new".
[[nodiscard]] std::string_view to_string(Side side) noexcept;

struct Disk {
    std::string volume;
    std::string old_claim;
    std::string new_claim;
    /// The new PersistentVolumeClaim, as JSON. Empty once it exists, or to reuse an unused claim.
    std::string manifest = {};
    std::string old_volume = {};    ///< the VM's entry in `volumes`, as JSON
    std::string old_template = {};  ///< its entry in `dataVolumeTemplates`, if any

    bool operator==(const Disk&) const = default;
};
BOOST_DESCRIBE_STRUCT(Disk, (), (volume, old_claim, new_claim, manifest, old_volume, old_template))

/// The process that drives the move.
struct Holder {
    std::string id;
    std::string host;
    std::string machine;  ///< a digest; process IDs are comparable if it is equal
    std::int64_t pid = 0;
    std::string renewed = {};  ///< RFC 3339, by its own clock

    bool operator==(const Holder&) const = default;
};
BOOST_DESCRIBE_STRUCT(Holder, (), (id, host, machine, pid, renewed))

struct Record {
    std::int64_t version = 1;
    Phase phase = Phase::holding;
    std::string id = {};
    std::string vm_uid = {};  ///< a clone or a restored backup may carry another VM's record
    std::string vmi_uid = {};
    std::string source = {};    ///< the node
    std::string target = {};    ///< the node; empty for any
    std::string hostname = {};  ///< the target's label kubernetes.io/hostname
    std::string drained = {};   ///< the node whose drain began the move
    std::string arrived = {};   ///< when the VMI's previous migration ended
    std::vector<Disk> disks = {};
    std::string run_strategy = {};     ///< to restore
    bool uses_running = false;         ///< the VM has spec.running instead
    std::string update_strategy = {};  ///< the earlier spec.updateVolumesStrategy
    bool accepted = false;             ///< the VM has had VolumesChange=True
    bool start = false;                ///< the owner has asked for a start after a stop
    bool halted = false;      ///< the move has set Halted, to end a start on the wrong claims
    std::string reason = {};  ///< a code; if it is set, the move is to go back
    std::string detail = {};
    Side good = Side::unknown;  ///< the claims with the guest's data; final in `finishing`
    bool chosen = false;        ///< the user chose them
    std::optional<Holder> holder = std::nullopt;

    bool operator==(const Record&) const = default;
};
BOOST_DESCRIBE_STRUCT(Record, (),
                      (version, phase, id, vm_uid, vmi_uid, source, target, hostname, drained,
                       arrived, disks, run_strategy, uses_running, update_strategy, accepted, start,
                       halted, reason, detail, good, chosen, holder))

/// Errors: invalid, also for another version.
[[nodiscard]] Result<Record> parse_record(std::string_view text);
[[nodiscard]] std::string record_text(const Record& record);

/// Whether a holder has renewed the record in the minute before `now`.
[[nodiscard]] bool is_driven(const Record& record, WallTime now);

/// Empty for Side::unknown.
[[nodiscard]] std::vector<std::string> claims_of(const Record& record, Side side);

}  // namespace scout::cluster::disk_move
