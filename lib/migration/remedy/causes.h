// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "migration/core/verdict.h"
#include "migration/remedy/remedy.h"

/// The table of causes, from which every command takes its summaries and fixes.
namespace scout::migration::remedy {

enum class Situation : std::uint8_t {
    start,      ///< A VM, a disk or a migration's target pod does not come up, or reports an error.
    migration,  ///< A migration failed or hangs.
    end,        ///< A VM ended.
    drain,      ///< A VM or a pod cannot leave its node.
};

/// The command that follows a fix.
enum class Query : std::uint8_t {
    none,
    protection,
    policy,
    where,
    why,
    describe_node,
    get_nodes,
    describe_quota
};

/// What other objects can add to a fix.
enum class Lookup : std::uint8_t {
    none,
    storage,      ///< the storage system's own reason
    volume_kind,  ///< the kind of volume that works with the claim's driver
    disk_users,
    device_users,
};

struct Cause {
    /// "volume", or "volume/missing-secret" for a variant with a more exact summary and fix.
    std::string_view key;
    /// A noun phrase for a start or a drain, and otherwise a clause. See fill() for its fields.
    std::string_view summary = {};
    std::string_view fix = {};  ///< empty if it depends on the objects
    Query query = Query::none;
    Lookup lookup = Lookup::none;
    bool is_general = false;  ///< `fix` can only point at the message
    /// The VM's own specification or disks are the cause, so no other node would help.
    bool is_own = false;
    bool is_not_migratable = false;         ///< KubeVirt reports it in the condition LiveMigratable
    std::string_view state = {};            ///< what the VM is, if that reads better than `summary`
    std::string_view kubevirt_reason = {};  ///< of that condition
    bool restarts = false;                  ///< `fix` includes a restart
    std::string_view without_restart = {};  ///< what is left of `fix` then

    /// The key as output shows it, without the variant.
    [[nodiscard]] constexpr std::string_view name() const { return key.substr(0, key.find('/')); }
};

// The table's parts, one for each situation.
[[nodiscard]] std::span<const Cause> start_causes();
[[nodiscard]] std::span<const Cause> migration_causes();
[[nodiscard]] std::span<const Cause> end_causes();
[[nodiscard]] std::span<const Cause> drain_causes();

/// Null if the key has no row for that situation.
[[nodiscard]] const Cause* cause_row(Situation situation, std::string_view key);
/// Every name in the table, and the disk_cause() of each cause of a start. Sorted.
[[nodiscard]] std::vector<std::string> cause_keys();
/// The name of a cause that keeps a disk from becoming ready: "disk-image-pull".
[[nodiscard]] std::string disk_cause(std::string_view name);

/// The key of a drain for an Obstacle's key, or for its code if it has no key.
[[nodiscard]] std::string_view cause_of_obstacle(std::string_view name);
/// The key of a drain for a node that refuses a VM with this code.
[[nodiscard]] std::string_view cause_of_refusal(ReasonCode code);

struct Names {
    std::string_view name = {};  ///< what the message is about, such as a Secret or a resource
    std::string_view node = {};
    std::string_view ns = {};
};

/// Replaces {name}, {node} and {ns}. Each stands in brackets: "[on {node}|there]" gives its first
/// part if the value is known, and otherwise the second, which may be left out.
[[nodiscard]] std::string fill(std::string_view text, const Names& names);

/// `text` with the actions that the cause's fix implies for the VM.
[[nodiscard]] Remedy remedy_of(const Cause& cause, const std::string& vm, std::string text);

}  // namespace scout::migration::remedy
