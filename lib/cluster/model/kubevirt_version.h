// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "kube/kubevirt/kubevirt.h"

/// The rules that differ between KubeVirt versions. Pure.
/// placement/launcher_upgrade.h has the rules for a migration between two versions.
namespace scout::cluster {

struct KubeVirtVersion {
    unsigned major = 0;
    unsigned minor = 0;
    unsigned patch = 0;

    auto operator<=>(const KubeVirtVersion&) const = default;
};

/// Reads "v1.9.0", "1.9" and vendors' forms such as "1.6.0-150700.3.5.1". A pre-release counts as
/// its release. Returns nothing for other image tags, such as a digest or "latest".
[[nodiscard]] std::optional<KubeVirtVersion> parse_kubevirt_version(std::string_view text);

/// Nothing if `kubevirt` is null or its status has no readable version.
[[nodiscard]] std::optional<KubeVirtVersion> installed_version(const kube::KubeVirt* kubevirt);

enum class GateDefault : std::uint8_t {
    absent,  ///< the version has no such gate, so listing it does nothing
    off,
    on,  ///< unless disabledFeatureGates lists it
    always,
};

struct KubeVirtRules {
    KubeVirtVersion since;         ///< the first version that the row applies to
    bool vendor_selector = false;  ///< a target pod selects the source node's CPU vendor
    /// The node label that a VM with dedicated CPUs selects. Empty: only its launcher pod shows it.
    std::string_view cpu_manager_label;
    bool evacuate_cancel = false;     ///< virt-api serves the subresource evacuate/cancel
    bool waits_for_backups = false;   ///< a migration waits for backups and for utility volumes
    bool reservation_blocks = false;  ///< a SCSI persistent reservation prevents migration
    /// cpu-model-migration labels list every model that libvirt knows, not only the usable ones.
    bool labels_unusable_models = false;
    int qemu_overhead_mib = 0;  ///< QEMU's share of a launcher pod's memory overhead
    GateDefault decentralized = GateDefault::absent;      ///< DecentralizedLiveMigration
    GateDefault priority_queue = GateDefault::absent;     ///< MigrationPriorityQueue
    GateDefault plugins = GateDefault::absent;            ///< Plugins
    GateDefault stall_detection = GateDefault::absent;    ///< MigrationStallDetection
    GateDefault vgpu_migration = GateDefault::absent;     ///< VGPULiveMigration
    GateDefault downtime_tuning = GateDefault::absent;    ///< MigrationDowntimeTuning
    GateDefault network_injection = GateDefault::absent;  ///< ExternalNetResourceInjection
    GateDefault image_volume = GateDefault::absent;       ///< ImageVolume
};

/// The table, in ascending order.
[[nodiscard]] std::span<const KubeVirtRules> kubevirt_rule_table();

/// The row of the installed version. Versions outside the table get the nearest row. `kubevirt` may
/// be null. An unknown version gets the newest release's rules, and has every gate that it lists.
[[nodiscard]] const KubeVirtRules& kubevirt_rules(const kube::KubeVirt* kubevirt);

/// Whether a feature gate is on. A gate that the table does not have is on if it is listed.
[[nodiscard]] bool gate_enabled(const kube::KubeVirt* kubevirt, std::string_view gate);

/// One sentence if the installed version is outside the table or cannot be read. Otherwise empty.
[[nodiscard]] std::string kubevirt_version_note(const kube::KubeVirt* kubevirt);

}  // namespace scout::cluster
