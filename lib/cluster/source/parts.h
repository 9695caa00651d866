// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>

namespace scout::cluster {

/// A part of a Dump. The table in kinds.cpp says which kinds each part is decoded from.
enum class Part : std::uint8_t {
    objects,     ///< the members of Objects that every answer uses
    policies,    ///< MigrationPolicies, and the namespaces that they select
    components,  ///< KubeVirt's own pods
    plugins,
    pods,        ///< Objects::scheduling with its pods
    scheduling,  ///< the rest of Objects::scheduling, without budgets
    budgets,
    drains,  ///< run strategies and Longhorn's objects, in Objects::scheduling
    pools,   ///< SchedulingObjects::pools
    webhooks,
    records,
    health,    ///< the members of Records that only the assessment needs
    refusals,  ///< Objects::refusals
    idle_vms,  ///< Objects::idle_vms
    guard,     ///< Objects::guard
    disks,     ///< SchedulingObjects::storage
};

class Parts {
public:
    constexpr Parts() = default;
    constexpr Parts(std::initializer_list<Part> parts) {
        for (const auto part : parts) {
            add(part);
        }
    }

    constexpr void add(Part part) { bits_ |= bit(part); }
    [[nodiscard]] constexpr bool has(Part part) const { return (bits_ & bit(part)) != 0; }
    [[nodiscard]] constexpr Parts with(Parts more) const {
        more.bits_ |= bits_;
        return more;
    }
    constexpr bool operator==(const Parts&) const = default;

private:
    [[nodiscard]] static constexpr unsigned bit(Part part) {
        return 1U << static_cast<unsigned>(part);
    }

    unsigned bits_ = 0;
};

inline constexpr Parts placement_parts{Part::objects, Part::policies,   Part::components,
                                       Part::pods,    Part::scheduling, Part::refusals};
/// The least that the assessment needs.
inline constexpr Parts health_parts{Part::records, Part::health};
/// What Guard reads.
inline constexpr Parts guard_parts = placement_parts.with({Part::budgets, Part::guard});
/// What DiskPlanner reads.
inline constexpr Parts disk_parts = guard_parts.with({Part::disks});
/// Everything in Objects but `idle_vms` and `guard`.
inline constexpr Parts object_parts = placement_parts.with({Part::plugins, Part::budgets});

}  // namespace scout::cluster
