// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/container_hash/hash.hpp>

#include "base/clock.h"
#include "cluster/model/objects.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"
#include "migration/evacuation/vm_protection.h"
#include "migration/events/migration_stats.h"

namespace scout::cluster {

/// libvirt on the source says so, for example if it does not know a file system as shared.
inline constexpr std::string_view unsafe_migration = "Unsafe migration";

/// Whether the migration failed in a way that a retry would repeat.
[[nodiscard]] bool is_lasting_failure(const kube::MigrationState& state);

/// A migration that has ended.
struct Attempt {
    enum class Outcome : std::uint8_t { succeeded, failed, timed_out, cancelled };

    const kube::MigrationState* state = nullptr;  ///< empty, but not null, if none was recorded
    const kube::Migration* object = nullptr;      ///< null if only the VMI's status has it
    const kube::Vmi* vmi = nullptr;               ///< with the migration's vmiName; may be null
    bool restarted = false;                       ///< the VMI was created after the migration
    WallTime ended;                               ///< the epoch if it is not known
    Outcome outcome = Outcome::succeeded;
    bool broken_network = false;  ///< it lost its connection, or hung beyond its timeout

    /// From the start of the transfer to its end. Zero if that is not known.
    [[nodiscard]] std::chrono::seconds transfer() const;
    /// What libvirt measured of a success, if that fits KubeVirt's times.
    [[nodiscard]] std::optional<migration::MigrationStats> stats() const;
};

/// A VMI's failures and timeouts within a day, and since its last success.
struct RecentFailures {
    std::size_t count = 0;
    const Attempt* last = nullptr;
    /// The VM's devices or disks caused the last one, and no rule for lasting failures covers it.
    bool by_the_vm = false;

    [[nodiscard]] bool will_recur() const { return count > 1 || by_the_vm; }
};

/// The ended migrations of a cluster, each once, from the migration objects and the VMIs' statuses.
/// Refers to those. Pure.
class MigrationHistory {
public:
    /// `vmis` and `migrations` replace those of the objects.
    MigrationHistory(const Objects& objects, const std::vector<const kube::Vmi*>& vmis,
                     const std::vector<const kube::Migration*>& migrations);
    explicit MigrationHistory(const Objects& objects);
    explicit MigrationHistory(const Objects&& objects) = delete;

    /// The oldest first.
    [[nodiscard]] const std::vector<Attempt>& all() const { return all_; }
    /// The VMI's attempts since its start, without cancelled ones. The oldest first.
    [[nodiscard]] std::span<const Attempt> of(const kube::ObjectMeta& vmi) const;
    [[nodiscard]] RecentFailures failures(const kube::ObjectMeta& vmi) const;
    /// Whether it ended within a day, or at an unknown time.
    [[nodiscard]] bool is_recent(const Attempt& attempt) const;
    [[nodiscard]] const migration::MigrationOverhead& overhead() const { return overhead_; }

private:
    using Name = std::pair<std::string_view, std::string_view>;
    template <class Value>
    using ByName = std::unordered_map<Name, Value, boost::hash<Name>>;

    WallTime now_;
    migration::MigrationOverhead overhead_;
    std::vector<Attempt> all_;
    ByName<std::vector<Attempt>> by_vmi_;
};

/// Whether the VMI's running migration has outlasted its timeout, as it does on a broken network.
[[nodiscard]] bool hangs_beyond_timeout(const Objects& objects, const kube::Vmi& vmi);

}  // namespace scout::cluster
