// SPDX-License-Identifier: Apache-2.0
#include "kube/kubevirt/vmi.h"

#include <algorithm>

#include "kube/kubevirt/new_pod.h"
#include "kube/kubevirt/read_migration_settings.h"
#include "kube/kubevirt/read_vmi.h"
#include "kube/objects/read_meta.h"

namespace scout::kube {

[[nodiscard]] static Status read_json(JsonValue value, CpuFeature& target) {
    return read_members(value, Field{"name", target.name}, Field{"policy", target.policy});
}

[[nodiscard]] static Status read_json(JsonValue value, MigrationSettings& target) {
    return read_migration_settings(value, target,
                                   Field{"progressTimeout", target.progress_seconds});
}

[[nodiscard]] static Status read_json(JsonValue value, MigrationState& target) {
    return read_migration_state(value, target, Field{"migrationConfiguration", target.settings});
}

Status read_json(JsonValue value, ActivePods& target) {
    target.target.clear();
    return read_map(value, [&target](std::string_view key, JsonValue item) -> Status {
        auto& pod = target.target.emplace_back();
        pod.uid = key;
        return read_json(item, pod.node);
    });
}

namespace {

struct OwnerReference {
    bool controller = false;
    SharedText kind;
};

}  // namespace

[[nodiscard]] static Status read_json(JsonValue value, OwnerReference& target) {
    return read_members(value, Field{"controller", target.controller}, Field{"kind", target.kind});
}

Status read_json(JsonValue value, Controlled& target) {
    std::vector<OwnerReference> owners;
    auto status = read_json(value, owners);
    const auto controller = std::ranges::find_if(owners, &OwnerReference::controller);
    target.target = controller != owners.end();
    target.by_vm = target.target && controller->kind == "VirtualMachine";
    return status;
}

/// When a final phase was reached, of all that are told.
struct EndTime {
    std::optional<WallTime>& target;
};

[[nodiscard]] static Status read_json(JsonValue value, EndTime& target) {
    std::vector<PhaseTime> phases;
    auto status = read_json(value, phases);
    target.target = final_time(phases);
    return status;
}

/// A member that only matters for being there.
struct Present {
    bool& target;
};

[[nodiscard]] static Status read_json(JsonValue /*value*/, Present& target) {
    target.target = true;
    return {};
}

/// One entry of spec.domain.devices.disks.
struct DiskEntry {
    SharedText name;
    bool is_cdrom = false;
    bool reservation = false;
};

[[nodiscard]] static Status read_json(JsonValue value, DiskEntry& target) {
    Present cdrom{target.is_cdrom};
    return read_members(value, Field{"name", target.name}, Field{"cdrom", cdrom},
                        Nested{"lun", Field{"reservation", target.reservation}});
}

/// One entry of spec.domain.devices.interfaces.
struct InterfaceEntry {
    SharedText name;
    SharedText model;
    bool is_sriov = false;
    bool is_bridge = false;
};

[[nodiscard]] static Status read_json(JsonValue value, InterfaceEntry& target) {
    Present sriov{target.is_sriov};
    Present bridge{target.is_bridge};
    return read_members(value, Field{"name", target.name}, Field{"sriov", sriov},
                        Field{"bridge", bridge}, Field{"model", target.model});
}

/// One entry of spec.networks, of gpus or of hostDevices.
struct NamedEntry {
    SharedText name;
    bool is_pod_network = false;
};

[[nodiscard]] static Status read_json(JsonValue value, NamedEntry& target) {
    Present pod{target.is_pod_network};
    return read_members(value, Field{"name", target.name}, Field{"pod", pod});
}

/// spec.domain.devices.
struct Devices {
    std::vector<DiskEntry> disks;
    std::vector<InterfaceEntry> interfaces;
    bool filesystems = false;
    std::vector<NamedEntry> gpus;
    std::vector<NamedEntry> host_devices;
    bool tpm_enabled = true;
    bool tpm_persistent = false;

    [[nodiscard]] bool are_of_host() const {
        return !gpus.empty() || !host_devices.empty() ||
               std::any_of(interfaces.begin(), interfaces.end(),
                           [](const auto& each) { return each.is_sriov; });
    }
};

[[nodiscard]] static Status read_json(JsonValue value, Devices& target) {
    Present filesystems{target.filesystems};
    return read_members(value, Field{"disks", target.disks}, Field{"interfaces", target.interfaces},
                        Field{"filesystems", filesystems}, Field{"gpus", target.gpus},
                        Field{"hostDevices", target.host_devices},
                        Nested{"tpm", Field{"enabled", target.tpm_enabled},
                               Field{"persistent", target.tpm_persistent}});
}

struct HostDiskSource {
    bool shared = false;
};

[[nodiscard]] static Status read_json(JsonValue value, HostDiskSource& target) {
    return read_members(value, Field{"shared", target.shared});
}

/// One entry of spec.volumes.
struct Volume {
    SharedText name;
    SharedText capacity;    ///< of an emptyDisk
    bool in_pod = false;    ///< emptyDisk, containerDisk or ephemeral
    bool is_claim = false;  ///< or lies on the host
    bool hotpluggable = false;
    std::optional<HostDiskSource> host_disk;
};

/// The persistentVolumeClaim or dataVolume of a volume.
struct ClaimSource {
    Volume& volume;
};

[[nodiscard]] static Status read_json(JsonValue value, ClaimSource& source) {
    source.volume.is_claim = true;
    return read_members(value, Field{"hotpluggable", source.volume.hotpluggable});
}

[[nodiscard]] static Status read_json(JsonValue value, Volume& target) {
    QuantityText capacity{target.capacity};
    Present in_pod{target.in_pod};
    ClaimSource claim{target};
    auto status = read_members(value, Field{"name", target.name},
                               Nested{"emptyDisk", Field{"capacity", capacity}},
                               Field{"containerDisk", in_pod}, Field{"ephemeral", in_pod},
                               Field{"persistentVolumeClaim", claim}, Field{"dataVolume", claim},
                               Field{"hostDisk", target.host_disk});
    target.is_claim = target.is_claim || target.host_disk.has_value();
    target.in_pod = target.in_pod || !target.capacity.empty();
    return status;
}

/// One entry of status.migratedVolumes.
struct MigratedVolume {
    SharedText name;
    SharedText asked;  ///< of its claim, which holds no less; KubeVirt counts the lesser of both
    SharedText capacity;
};

[[nodiscard]] static Status read_json(JsonValue value, MigratedVolume& target) {
    QuantityText asked{target.asked};
    QuantityText capacity{target.capacity};
    return read_members(value, Field{"volumeName", target.name},
                        Nested{"sourcePVCInfo", Nested{"requests", Field{"storage", asked}},
                               Nested{"capacity", Field{"storage", capacity}}});
}

/// One entry of status.volumeStatus.
struct VolumeStatusEntry {
    SharedText name;
    SharedText claim;
    std::vector<SharedText> access_modes;
    bool hotplugged = false;
};

[[nodiscard]] static Status read_json(JsonValue value, VolumeStatusEntry& target) {
    Present hotplugged{target.hotplugged};
    return read_members(value, Field{"name", target.name}, Field{"hotplugVolume", hotplugged},
                        Nested{"persistentVolumeClaimInfo", Field{"claimName", target.claim},
                               Field{"accessModes", target.access_modes}});
}

[[nodiscard]] static Status read_json(JsonValue value, UtilityVolume& target) {
    return read_members(value, Field{"name", target.name}, Field{"type", target.type});
}

namespace {

/// Members of the specification that only matter for being there.
struct Demands {
    std::vector<SharedText> node_affinity;
    std::vector<SharedText> pod_affinity;
    std::vector<SharedText> pod_anti_affinity;
    std::vector<SharedText> launch_security;
    std::vector<SharedText> liveness_probe;
    Devices devices;
    std::optional<bool> dedicated_cpus;
    std::int64_t cores = 1;
    std::int64_t threads = 1;

    void tell(Vmi& vmi) const {
        vmi.liveness_probe = !liveness_probe.empty();
        vmi.shares_files = devices.filesystems;
        vmi.holds_devices = devices.are_of_host();
        vmi.other_demands = names();
        vmi.traits.multicore = cores > 1 || threads > 1;
        vmi.traits.virtio_nic = std::ranges::any_of(devices.interfaces, [](const auto& each) {
            return !each.is_sriov && (each.model.empty() || each.model == "virtio");
        });
    }

private:
    static bool has(const std::vector<SharedText>& keys, std::string_view key) {
        return std::find(keys.begin(), keys.end(), key) != keys.end();
    }

    [[nodiscard]] std::vector<std::string> names() const {
        constexpr std::string_view required = "requiredDuringSchedulingIgnoredDuringExecution";
        std::vector<std::string> out;
        const auto add = [&out](bool there, const char* name) {
            if (there) {
                out.emplace_back(name);
            }
        };
        add(dedicated_cpus.value_or(false), "dedicatedCpuPlacement");
        add(!devices.gpus.empty(), "gpus");
        add(!devices.host_devices.empty(), "hostDevices");
        add(!launch_security.empty(), "launchSecurity");
        add(has(node_affinity, required), "nodeAffinity");
        add(has(pod_affinity, required), "podAffinity");
        add(has(pod_anti_affinity, required), "podAntiAffinity");
        return out;
    }
};

/// Where the memory of a guest is told.
struct MemoryTexts {
    SharedText now;    ///< status.memory.guestCurrent
    SharedText given;  ///< spec.domain.memory.guest
    SharedText asked;  ///< spec.domain.resources.requests.memory: the guest has as much then

    [[nodiscard]] SharedText best() const {
        return !now.empty() ? now : given.empty() ? asked : given;
    }
};

/// Where the disks are told that a migration copies along.
struct DiskTexts {
    std::vector<Volume> volumes;           ///< spec.volumes
    std::vector<MigratedVolume> migrated;  ///< status.migratedVolumes
    SharedText method;                     ///< status.migrationMethod

    /// As KubeVirt chooses them (getDiskTargetsForMigration): no CD-ROM is copied, and of claims
    /// those alone that are migrated. It says BlockMigration also for volumes without a disk, as a
    /// memory dump, and where it could not tell and lets nothing move (checkVolumesForMigration).
    void tell(Vmi& vmi, const std::vector<DiskEntry>& disks) const {
        bool named = !migrated.empty();
        for (const auto& volume : volumes) {
            const auto disk = std::find_if(disks.begin(), disks.end(), [&volume](const auto& each) {
                return each.name == volume.name;
            });
            const bool has_disk = disk != disks.end();
            if (volume.is_claim || (has_disk && disk->is_cdrom)) {
                continue;
            }
            named = true;
            if (has_disk && volume.in_pod) {
                vmi.copied_disks.push_back({.name = volume.name, .size = volume.capacity});
            }
        }
        for (const auto& volume : migrated) {
            vmi.copied_disks.push_back({.name = volume.name,
                                        .size = volume.asked,
                                        .claimed = true,
                                        .capacity = volume.capacity});
        }
        const auto* const migratable = find_condition(vmi.conditions, "LiveMigratable");
        const bool may_move = migratable == nullptr || migratable->status != "False";
        vmi.copies_unnamed = method == "BlockMigration" && !named && may_move;
    }
};

/// The fields from which MigrationTraits are derived, besides devices and volumes.
struct TraitFields {
    std::vector<NamedEntry> networks;
    std::vector<VolumeStatusEntry> volumes;
    std::optional<SharedText> bridge_allowed;
    std::optional<std::int64_t> runtime_user;
    SharedText selinux_context;
    SharedText tracking_state;
    SharedText backup;
    bool backup_completed = false;
    bool efi_persistent = false;

    void tell(MigrationTraits& traits, const Demands& demands, const DiskTexts& disks) const {
        const auto& devices = demands.devices;
        traits.backup = backup_completed ? SharedText{} : backup;
        traits.gpus = devices.gpus.size();
        traits.host_devices = !devices.host_devices.empty();
        traits.reservation = std::ranges::any_of(devices.disks, &DiskEntry::reservation);
        for (const auto& kind : demands.launch_security) {
            traits.sev = traits.sev || kind == "sev" || kind == "snp";
            traits.tdx = traits.tdx || kind == "tdx";
        }
        const auto pod = std::ranges::find_if(networks, &NamedEntry::is_pod_network);
        traits.pod_bridge = !bridge_allowed && pod != networks.end() &&
                            std::ranges::any_of(devices.interfaces, [&pod](const auto& each) {
                                return each.is_bridge && each.name == pod->name;
                            });
        // KubeVirt always writes runtimeUser, so a status without it was trimmed.
        traits.lacks_selinux_context = runtime_user.has_value() && selinux_context.empty();
        const bool persistent = (devices.tpm_enabled && devices.tpm_persistent) || efi_persistent ||
                                tracking_state == "Enabled" || tracking_state == "Initializing";
        traits.hotplugged = std::ranges::any_of(volumes, &VolumeStatusEntry::hotplugged) ||
                            std::ranges::any_of(disks.volumes, &Volume::hotpluggable);
        traits.lacks_state_volume =
            persistent && !volumes.empty() && std::ranges::none_of(volumes, [](const auto& each) {
                return each.name.view().find("persistent-state-for") != std::string_view::npos;
            });
        tell_unshared(traits, disks);
    }

private:
    /// As checkVolumesForMigration() in virt-handler.
    void tell_unshared(MigrationTraits& traits, const DiskTexts& disks) const {
        for (const auto& volume : disks.volumes) {
            const auto named = [&volume](const auto& each) { return each.name == volume.name; };
            if (!volume.is_claim || std::ranges::any_of(disks.migrated, named)) {
                continue;
            }
            const auto status = std::ranges::find_if(volumes, named);
            if (status == volumes.end() || status->access_modes.empty()) {
                traits.unshared_host_disk =
                    traits.unshared_host_disk || (volume.host_disk && !volume.host_disk->shared);
            } else if (std::ranges::none_of(status->access_modes, [](const auto& mode) {
                           return mode == "ReadWriteMany";
                       })) {
                traits.unshared_claims.push_back(status->claim.empty() ? volume.name
                                                                       : status->claim);
            }
        }
    }
};

auto firmware_into(TraitFields& fields) {
    return Nested{"firmware",
                  Nested{"bootloader", Nested{"efi", Field{"persistent", fields.efi_persistent}}}};
}

auto features_into(MigrationTraits& traits) {
    return Nested{"features",
                  Nested{"hypervPassthrough", Field{"enabled", traits.hyperv_passthrough}}};
}

/// What is told of how it is, read into what is given.
auto status_into(Vmi& vmi, ActivePods& active_pods, QuantityText& memory, DiskTexts& disks,
                 EndTime& ended, TraitFields& fields) {
    return Nested{"status",
                  Field{"phase", vmi.phase},
                  Field{"reason", vmi.reason},
                  Field{"nodeName", vmi.node},
                  Field{"evacuationNodeName", vmi.evacuation_node},
                  Field{"phaseTransitionTimestamps", ended},
                  Field{"activePods", active_pods},
                  Field{"conditions", vmi.conditions},
                  Field{"migrationState", vmi.migration},
                  Field{"migrationMethod", disks.method},
                  Field{"migratedVolumes", disks.migrated},
                  Field{"volumeStatus", fields.volumes},
                  Field{"launcherContainerImageVersion", vmi.launcher_image},
                  Field{"runtimeUser", fields.runtime_user},
                  Field{"selinuxContext", fields.selinux_context},
                  Nested{"changedBlockTracking", Field{"state", fields.tracking_state},
                         Nested{"backupStatus", Field{"backupName", fields.backup},
                                Field{"completed", fields.backup_completed}}},
                  Nested{"machine", Field{"type", vmi.machine}},
                  Nested{"memory", Field{"guestCurrent", memory}},
                  Nested{"topologyHints", Field{"tscFrequency", vmi.tsc_hz}}};
}

auto metadata_into(Vmi& vmi, Controlled& controlled, TraitFields& fields) {
    return metadata(
        vmi.meta, Field{"labels", vmi.labels}, Field{"deletionTimestamp", vmi.deletion},
        Field{"creationTimestamp", vmi.creation}, Field{"ownerReferences", controlled},
        Nested{
            "annotations", Field{"kubevirt.io/eviction-source", vmi.eviction_source},
            Field{grace_key, vmi.wanted_grace}, Field{reserve_key, vmi.wanted_reserve},
            Field{evacuating_key, vmi.evacuating_until},
            Field{"kubevirt.io/allow-pod-bridge-network-live-migration", fields.bridge_allowed}});
}

auto cpu_into(Vmi& vmi, Demands& demands) {
    return Nested{"cpu",
                  Field{"model", vmi.cpu_model},
                  Field{"features", vmi.cpu_features},
                  Field{"cores", demands.cores},
                  Field{"threads", demands.threads},
                  Field{"dedicatedCpuPlacement", demands.dedicated_cpus}};
}

}  // namespace

Result<Vmi> decode_vmi(JsonObject& object) {
    Vmi vmi;
    Demands demands;
    MemoryTexts memory;
    QuantityText memory_now{memory.now};
    QuantityText memory_given{memory.given};
    QuantityText memory_asked{memory.asked};
    Keys node_affinity{demands.node_affinity};
    Keys pod_affinity{demands.pod_affinity};
    Keys pod_anti_affinity{demands.pod_anti_affinity};
    Keys launch_security{demands.launch_security};
    DiskTexts disks;
    Keys liveness{demands.liveness_probe};
    ActivePods active_pods{vmi.active_pods};
    EndTime ended{vmi.ended};
    Controlled controlled{vmi.controlled, vmi.has_vm};
    TraitFields fields;
    const Nested spec{
        "spec",
        Nested{"domain", cpu_into(vmi, demands), firmware_into(fields), features_into(vmi.traits),
               Nested{"machine", Field{"type", vmi.machine_asked}},
               Nested{"memory", Field{"guest", memory_given}},
               Nested{"resources", Nested{"requests", Field{"memory", memory_asked}}},
               Field{"launchSecurity", launch_security}, Field{"devices", demands.devices}},
        Nested{"affinity", Field{"nodeAffinity", node_affinity}, Field{"podAffinity", pod_affinity},
               Field{"podAntiAffinity", pod_anti_affinity}},
        Field{"architecture", vmi.architecture},
        Field{"evictionStrategy", vmi.eviction_strategy},
        Field{"terminationGracePeriodSeconds", vmi.grace},
        Field{"livenessProbe", liveness},
        Field{"nodeSelector", vmi.node_selector},
        Field{"networks", fields.networks},
        Field{"utilityVolumes", vmi.traits.utility_volumes},
        Field{"volumes", disks.volumes}};
    auto status = object.read(metadata_into(vmi, controlled, fields), spec,
                              status_into(vmi, active_pods, memory_now, disks, ended, fields));
    fields.tell(vmi.traits, demands, disks);
    demands.tell(vmi);
    disks.tell(vmi, demands.devices.disks);
    vmi.memory = memory.best();
    return decoded(std::move(vmi), std::move(status));
}

}  // namespace scout::kube
