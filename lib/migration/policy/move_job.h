// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

/// How far a live migration is that runs, by what its source's libvirt tells. Pure; any thread.
namespace scout::migration {

/// More than KubeVirt runs out of one node in any sane configuration.
inline constexpr std::size_t most_move_jobs = 64;

/// Of all disks that a migration copies, in bytes.
struct DiskProgress {
    std::uint64_t copied = 0;
    std::uint64_t total = 0;

    friend bool operator==(const DiskProgress&, const DiskProgress&) = default;
};

/// Sizes in bytes, rates in bytes per second; none: not told.
struct MoveJob {
    std::string vmi_uid;
    std::string move_uid;         ///< of the VirtualMachineInstanceMigration
    bool source_stopped = false;  ///< the guest is paused, or runs on the target already
    std::optional<std::uint64_t> total;
    std::optional<std::uint64_t> remaining;
    std::optional<std::uint64_t> copy_rate;
    std::optional<std::uint64_t> dirty_rate;  ///< that the guest writes to
    std::optional<DiskProgress> disks = {};

    friend bool operator==(const MoveJob&, const MoveJob&) = default;
};

/// What its rates mean for its end, as long as they stay.
struct MoveOutlook {
    enum class Kind : std::uint8_t {
        unknown,        ///< nothing is being copied, or that is not told
        ends,           ///< `left` from now
        ends_if_quiet,  ///< the same, but what the guest writes is not known to be anything
        never,          ///< the guest writes as fast as is copied, or faster
    };
    Kind kind = Kind::unknown;
    std::chrono::seconds left{0};  ///< at least 1; of those that end

    friend bool operator==(const MoveOutlook&, const MoveOutlook&) = default;
};

/// What the guest has written anew is copied anew, so that the rest shrinks by the difference;
/// while it is paused, or in post-copy, it writes nothing here. libvirt counts what is written from
/// the second pass over the memory on: before, it is 0.
[[nodiscard]] MoveOutlook outlook_of(const MoveJob& job) noexcept;

}  // namespace scout::migration
