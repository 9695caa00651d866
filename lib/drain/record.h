// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include "base/result.h"
#include "kube/objects/node.h"

/// The record of a drain, which is stored in an annotation of its Node. Released versions must be
/// able to read it. Member names, in camelCase, are the stored keys.
namespace scout::drain {

inline constexpr std::string_view record_annotation = "virt-scout.io/drain";
/// On each migration that a drain creates. The value is the drained node.
inline constexpr std::string_view migration_annotation = "virt-scout.io/drained-node";

enum class Phase : std::uint8_t {
    waiting,  ///< the node is only claimed
    draining,
    drained,
    // Of a rolling upgrade only.
    upgraded,  ///< its command has succeeded
    done,      ///< it is undrained
    finished,  ///< all nodes are done, and their records are being removed
};
BOOST_DESCRIBE_ENUM(Phase, waiting, draining, drained, upgraded, done, finished)
[[nodiscard]] std::string_view to_string(Phase phase) noexcept;

/// The process that drives the node.
struct Holder {
    std::string id;
    std::string host;
    std::string machine;  ///< a digest; process IDs are comparable if it is equal
    std::int64_t pid = 0;
    std::int64_t renewals = 0;  ///< it counts up while the process lives

    bool operator==(const Holder&) const = default;
};
BOOST_DESCRIBE_STRUCT(Holder, (), (id, host, machine, pid, renewals))

/// The user's command, while it runs.
struct Command {
    std::string machine;
    std::int64_t pid = 0;

    bool operator==(const Command&) const = default;
};
BOOST_DESCRIBE_STRUCT(Command, (), (machine, pid))

struct StoppedVm {
    std::string vm;  ///< NAMESPACE/NAME
    std::string uid;

    bool operator==(const StoppedVm&) const = default;
};
BOOST_DESCRIBE_STRUCT(StoppedVm, (), (vm, uid))

/// A VMI whose loss stops the run.
struct WatchedVm {
    std::string vm;
    std::string uid;         ///< of the VMI
    bool restarted = false;  ///< the run started it
    bool paused = false;     ///< it was paused on an error before the run touched it

    bool operator==(const WatchedVm&) const = default;
};
BOOST_DESCRIBE_STRUCT(WatchedVm, (), (vm, uid, restarted, paused))

struct Device {
    std::string name;
    std::int64_t count = 0;

    bool operator==(const Device&) const = default;
};
BOOST_DESCRIBE_STRUCT(Device, (), (name, count))

/// What a node had before its upgrade, and must have again.
struct Baseline {
    bool control_plane = false;
    bool handler = false;      ///< a virt-handler pod
    bool schedulable = false;  ///< the label kubevirt.io/schedulable
    std::vector<Device> devices = {};

    bool operator==(const Baseline&) const = default;
};
BOOST_DESCRIBE_STRUCT(Baseline, (), (control_plane, handler, schedulable, devices))

/// The latest start of the user's command, with the Node's identity at that time.
struct Attempt {
    std::string uid;
    std::string boot_id;
    std::optional<std::int64_t> exit_code = std::nullopt;

    bool operator==(const Attempt&) const = default;
};
BOOST_DESCRIBE_STRUCT(Attempt, (), (uid, boot_id, exit_code))

/// Each change to the cluster is recorded before it is made.
struct Record {
    std::int64_t version = 1;
    Phase phase = Phase::waiting;
    std::string upgrade = {};  ///< identifies the rolling upgrade; empty for a single drain
    bool cordoned = false;     ///< by the drain, and not before it
    std::vector<StoppedVm> stopped = {};
    std::vector<std::string> moved = {};
    /// The VMs that --stop-unmovable stood for in the plan that the user accepted.
    std::optional<std::vector<std::string>> may_stop = std::nullopt;
    std::optional<Holder> holder = std::nullopt;
    std::optional<Command> command = std::nullopt;
    // 0.8.0 neither writes nor reads the rest.
    std::optional<Baseline> baseline = std::nullopt;
    std::optional<Attempt> attempt = std::nullopt;
    bool disrupted = false;  ///< its pods may have been evicted
    bool returned = false;   ///< it has passed the gates after its command
    std::vector<WatchedVm> watched = {};
    std::vector<std::string> ended = {};  ///< UIDs of watched VMIs that ended without a failure
    std::vector<std::string> lost = {};   ///< UIDs of those whose loss has ended a run
    std::vector<std::string> disk_moves =
        {};  ///< the VMs whose disks the drain may have begun to move

    bool operator==(const Record&) const = default;

    /// Whether the node is between its cordon and the start of its stopped VMs.
    [[nodiscard]] bool is_open() const { return phase > Phase::waiting && phase < Phase::done; }

    /// Whether removing it would lose nothing.
    [[nodiscard]] bool is_blank() const {
        return phase == Phase::waiting && !cordoned && stopped.empty() && !may_stop && !command &&
               ended.empty() && lost.empty() && disk_moves.empty();
    }
};
BOOST_DESCRIBE_STRUCT(Record, (),
                      (version, phase, upgrade, cordoned, stopped, moved, may_stop, holder, command,
                       baseline, attempt, disrupted, returned, watched, ended, lost, disk_moves))

/// Errors: invalid, also for another version.
[[nodiscard]] Result<Record> parse_record(std::string_view text);
[[nodiscard]] std::string record_text(const Record& record);
/// None if the node has no record. Errors: invalid.
[[nodiscard]] Result<std::optional<Record>> record_of(const kube::Node& node);

}  // namespace scout::drain
