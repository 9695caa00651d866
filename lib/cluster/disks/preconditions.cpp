// SPDX-License-Identifier: Apache-2.0
#include "cluster/disks/preconditions.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/evacuation/in_drain.h"
#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_state.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/placement/not_migratable.h"
#include "kube/json/json_pointer.h"

namespace scout::cluster::disks {
namespace {

namespace pointer = kube::pointer;
using guarding::GuestVolume;
using guarding::Subject;
using migration::scheduling::claim_key;

constexpr std::string_view paused_annotation = "virt-scout.io/owner-paused";

void check_kubevirt(const kube::KubeVirt* kubevirt, DiskIssues& out) {
    const auto version = installed_version(kubevirt);
    if (kubevirt == nullptr) {
        out.lack("the KubeVirt object");
    } else if (version && *version < KubeVirtVersion{.major = 1, .minor = 6}) {
        out.refuse("kubevirt-version", "moving disks needs KubeVirt 1.6 or later",
                   "upgrade KubeVirt");
    } else if (!kubevirt->rollout_strategy.empty() && kubevirt->rollout_strategy != "LiveUpdate") {
        out.refuse("rollout-strategy",
                   "KubeVirt's vmRolloutStrategy applies no change to a running VM",
                   "set it to LiveUpdate, which applies the pending changes of other VMs too");
    }
}

/// With the method Evict alone, the workload updater evicts a VM whose volumes change.
void check_update_methods(const kube::Vmi& vmi, const kube::KubeVirt* kubevirt, DiskIssues& out) {
    const auto has = [kubevirt](std::string_view method) {
        return kubevirt != nullptr && std::ranges::count(kubevirt->workload_updates.methods, method,
                                                         &SharedText::view) > 0;
    };
    // LiveMigrateIfPossible is not enough, because the eviction can come before LiveMigratable
    // turns True.
    if (has("Evict") && !has("LiveMigrate") &&
        eviction_strategy(vmi, kubevirt) != migration::EvictionStrategy::live_migrate) {
        out.refuse("update-evicts",
                   "KubeVirt would evict the VM when its claims change, and its eviction strategy "
                   "lets that end the guest",
                   "remove Evict from workloadUpdateMethods");
    }
}

void check_present_disks(const Subject& vm, DiskIssues& out) {
    const auto comparison = compare_disks(vm);
    if (comparison.state != DiskState::settled ||
        !pointer::items(vm.running, "/status/migratedVolumes").empty()) {
        out.refuse("disks-unsettled", "an earlier change of the VM's claims is not settled",
                   "see what `scoutctl why` reports for the VM");
    }
    for (const auto& change : comparison.changes) {
        if (comparison.cause == DiskCause::unverified && vm.claim(change.current) != nullptr) {
            out.note("earlier-copy-unverified",
                     fmt::format("nothing shows that the earlier copy from {0} to {1} finished, "
                                 "and this move erases KubeVirt's record of it, so keep the claim "
                                 "{0} until you have checked the guest's data",
                                 change.current, change.next));
        }
    }
    const auto* paused = kube::find_condition(vm.vmi->conditions, "Paused");
    if (paused != nullptr && paused->status == "True" && paused->reason == "PausedIOError") {
        out.refuse("io-error",
                   "the guest is paused after an I/O error, so a disk may be unreadable",
                   "repair its storage or free space there, and let the guest continue");
    }
}

void check_vm_state(const Subject& vm, DiskIssues& out) {
    if (vm.has_condition("RestartRequired")) {
        out.refuse("restart-required",
                   "the VM has the condition RestartRequired, so KubeVirt would not copy its disks",
                   "undo the edit that raised it, which clears it from KubeVirt 1.8 on");
    }
    const auto strategy = vm.run_strategy();
    if (strategy != "Always" && strategy != "RerunOnFailure" && strategy != "Manual") {
        out.refuse("run-strategy",
                   fmt::format("the run strategy \"{}\" cannot be suspended and restored safely",
                               strategy),
                   "set it to Manual");
    }
}

/// Empty if nothing is in progress.
std::string_view activity_of(const Objects& objects, const Subject& vm) {
    const auto is_open = [&vm](const kube::Migration& each) {
        return each.vmi_name == vm.name && !kube::is_final_phase(each.phase.view());
    };
    for (const auto& [holds, text] : {
             std::pair{vm.vm->is_deleting, "the deletion"},
             {!pointer::text(vm.next, "/status/snapshotInProgress").empty(), "a snapshot"},
             {!pointer::text(vm.next, "/status/restoreInProgress").empty(), "a restore"},
             {!pointer::items(vm.next, "/status/stateChangeRequests").empty(),
              "a change of the power state"},
             {!pointer::items(vm.next, "/status/volumeRequests").empty(), "a volume hotplug"},
             {!vm.vmi->traits.backup.empty() || !vm.vmi->traits.utility_volumes.empty(),
              "a backup or memory dump"},
             {guarding::is_migrating(vm.vmi) ||
                  std::ranges::any_of(guarding::in_namespace(objects.migrations, vm.ns), is_open),
              "a migration"},
         }) {
        if (holds) {
            return text;
        }
    }
    return {};
}

void check_other_blockers(const Subject& vm, const kube::KubeVirt* kubevirt, DiskIssues& out) {
    if (vm.vmi->traits.unshared_host_disk) {
        out.refuse("host-disk", "KubeVirt cannot copy a hostDisk");
    }
    const auto* condition = kube::find_condition(vm.vmi->conditions, "StorageLiveMigratable");
    if (condition != nullptr && condition->status == "False") {
        out.refuse("not-migratable",
                   "KubeVirt reports that the VM cannot migrate even with its disks: " +
                       condition->message.str());
        return;
    }
    for (auto& each : not_migratable_reasons(*vm.vmi, kubevirt)) {
        if (each.reason != "DisksNotLiveMigratable") {
            out.refuse("not-migratable", std::move(each.text));
        }
    }
}

const boost::json::value& entry_named(const boost::json::value& root, std::string_view list,
                                      std::string_view name) {
    static const boost::json::value none;
    for (const auto& each : pointer::items(root, list)) {
        if (pointer::text(each, "/name") == name) {
            return each;
        }
    }
    return none;
}

void check_attached_volumes(const Objects& objects, const Subject& vm, DiskIssues& out) {
    const auto version = installed_version(kubevirt_in_force(objects.kubevirts));
    const bool may_be_older = !version || *version < KubeVirtVersion{.major = 1, .minor = 7};
    for (const auto& volume : vm.running_volumes()) {
        if (may_be_older && volume.is_hotplugged &&
            entry_named(vm.next, "/spec/template/spec/volumes", volume.name).is_null()) {
            out.refuse("hotplug",
                       fmt::format("only the VMI has the volume {}, so KubeVirt 1.6 ignores a "
                                   "change of the VM's volumes",
                                   volume.name),
                       "unplug it for the time of the move");
        }
        const auto dump = pointer::text(entry_named(vm.running, "/spec/volumes", volume.name),
                                        "/memoryDump/claimName");
        const auto* claim = guarding::named(objects.scheduling->claims, vm.ns, dump);
        if (claim != nullptr && !claim->claim.shared) {
            out.refuse("busy", "a memory dump of the VM is in progress", "wait until it has ended");
        }
    }
}

/// The annotation of the VM with which its owner leaves it alone. Only Flux has one of its own.
std::pair<std::string, bool> pause_mark(const Subject& vm, bool is_flux) {
    if (!is_flux) {
        return {fmt::format("{}=true", paused_annotation), false};
    }
    const bool is_kustomized =
        pointer::has(vm.next, "/metadata/labels/kustomize.toolkit.fluxcd.io~1name");
    const auto* group = is_kustomized ? "kustomize.toolkit.fluxcd.io" : "helm.toolkit.fluxcd.io";
    const auto* key = is_kustomized ? "reconcile" : "driftDetection";
    return {fmt::format("{}/{}=disabled", group, key),
            pointer::text(vm.next, fmt::format("/metadata/annotations/{}~1{}", group, key)) ==
                "disabled"};
}

/// These labels do not show whether the tool reverts a change.
void note_possible_owner(const Subject& vm, DiskIssues& out) {
    const auto* labels = pointer::at(vm.next, "/metadata/labels").if_object();
    for (const auto& [label, tool] : {
             std::pair{"objectset.rio.cattle.io/hash", "Rancher Fleet"},
             {"kapp.k14s.io/app", "kapp"},
             {"app.kubernetes.io/instance", "Argo CD or another tool"},
             {"app.kubernetes.io/managed-by", "a deployment tool"},
         }) {
        if (labels != nullptr && labels->contains(label)) {
            out.note("update-source",
                     fmt::format("the label {} suggests that {} manages the VM; if so, pause it "
                                 "until its source has the new claims",
                                 label, tool));
            return;
        }
    }
}

void check_owner(const Subject& vm, DiskIssues& out) {
    const bool is_pool = vm.vm->owner_kind == "VirtualMachinePool";
    const auto& manager = vm.vm->manager;
    if (manager.empty() && vm.vm->owner_kind.empty()) {
        note_possible_owner(vm, out);
        return;
    }
    const auto owner =
        is_pool || manager.empty()
            ? fmt::format("the {} {}", vm.vm->owner_kind.view(), vm.vm->owner_name.view())
            : manager.str();
    const bool is_flux = !is_pool && manager == "Flux";
    const auto [mark, is_marked] = pause_mark(vm, is_flux);
    if (is_marked || vm.vm->annotations.find(paused_annotation) == "true" ||
        !(is_pool || is_flux || manager == "Argo CD")) {
        out.note("update-source",
                 fmt::format("{} manages the VM, and must not write the old claims into it again",
                             owner));
        return;
    }
    const auto annotate = fmt::format("run `kubectl annotate vm {} -n {} {}`", shell_word(vm.name),
                                      shell_word(vm.ns), mark);
    if (is_pool) {
        out.refuse("pool", owner + " would name the old claims again when its template changes",
                   "set spec.paused in the pool, " + annotate +
                       ", and leave the pool's template unchanged while this VM exists");
    } else {
        out.refuse(
            "gitops", owner + " would name the old claims again",
            fmt::format(
                "{}{}, and put the new claims into Git before you undo that",
                is_flux ? "" : "pause the sync with `argocd app set APP --sync-policy none`, ",
                annotate));
    }
}

/// See KubeVirt's ValidateVolumes() and getDiskTargetsForMigration(). The first accepts a read-only
/// disk, and the second skips it, so the guest would get a blank one.
void check_device(const Subject& vm, const GuestVolume& volume, DiskIssues& out) {
    const auto& disk = entry_named(vm.running, "/spec/domain/devices/disks", volume.name);
    const auto& source = entry_named(vm.running, "/spec/volumes", volume.name);
    const auto refuse = [&volume, &out](const char* code, std::string_view what) {
        out.refuse(code, fmt::format("the volume {} is {}, which KubeVirt does not copy",
                                     volume.name, what));
    };
    if (!entry_named(vm.next, "/spec/template/spec/domain/devices/filesystems", volume.name)
             .is_null()) {
        refuse("virtiofs", "a virtiofs share");
    } else if (pointer::has(disk, "/lun")) {
        refuse("lun", "a LUN");
    } else if (pointer::is_true(disk, "/shareable")) {
        refuse("shareable", "a shareable disk");
    } else if (!volume.is_written_claim() ||
               pointer::is_true(source, "/persistentVolumeClaim/readOnly")) {
        refuse("read-only", "a CD-ROM, a read-only disk or the base of an ephemeral one");
    } else if (volume.is_hotplugged) {
        out.refuse("hotplug",
                   fmt::format("the volume {} is hotplugged, so no launcher pod would show which "
                               "claim the guest writes to",
                               volume.name),
                   "unplug it for the time of the move");
    } else if (disk.is_null() && pointer::has(vm.running, "/spec/domain/devices/disks")) {
        refuse("no-disk", "a claim without a disk");
    } else if (entry_named(vm.next, "/spec/template/spec/volumes", volume.name).is_null()) {
        out.refuse("disks-unsettled",
                   fmt::format("the VM no longer has the guest's volume {}", volume.name),
                   "undo that edit");
    }
}

}  // namespace

ClaimUsers find_claim_users(const Objects& objects) {
    ClaimUsers out;
    const auto add = [&out](const Excerpt& vm, std::string_view field) {
        boost::system::error_code error;
        const auto volumes = boost::json::parse(vm.fields.find(field).value_or(""), error);
        for (const auto& volume : pointer::items(volumes, "")) {
            for (const auto* path : {"/persistentVolumeClaim/claimName", "/dataVolume/name",
                                     "/ephemeral/persistentVolumeClaim/claimName"}) {
                if (const auto claim = pointer::text(volume, path); !claim.empty()) {
                    out[claim_key(vm.meta.space.view(), claim)].insert("the VM " + vm.meta.name);
                }
            }
        }
    };
    for (const auto& vm : objects.guard->vms) {
        add(vm, "/spec/template/spec/volumes");
    }
    for (const auto& vmi : objects.guard->vmis) {
        add(vmi, "/spec/volumes");
    }
    for (const auto& each : objects.scheduling->pods) {
        if (!each.final && !each.launcher &&
            each.pod.labels.find("kubevirt.io") != "hotplug-disk") {
            for (const auto& claim : each.pod.claims) {
                out[claim_key(each.pod.space, claim)].insert("the pod " + each.meta.name);
            }
        }
    }
    return out;
}

void check_whole_vm(const Objects& objects, const Subject& vm, DiskIssues& out) {
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    check_present_disks(vm, out);
    check_vm_state(vm, out);
    check_kubevirt(kubevirt, out);
    check_update_methods(*vm.vmi, kubevirt, out);
    check_other_blockers(vm, kubevirt, out);
    check_attached_volumes(objects, vm, out);
    check_owner(vm, out);
    if (const auto activity = activity_of(objects, vm); !activity.empty()) {
        out.refuse("busy", fmt::format("{} of the VM is in progress", activity),
                   "wait until it has ended");
    }
}

void check_volume(const Objects& objects, const Subject& vm, const GuestVolume& volume,
                  const ClaimUsers& users, DiskIssues& out) {
    check_device(vm, volume, out);
    if (const auto found = users.find(claim_key(vm.ns, volume.claim)); found != users.end()) {
        for (const auto& user : found->second) {
            if (user != "the VM " + vm.name) {
                out.refuse("claim-shared",
                           fmt::format("{} uses the claim {} too, and would keep the stale copy",
                                       user, volume.claim));
            }
        }
    }
    if (std::ranges::count(vm.running_volumes(), volume.claim, &GuestVolume::claim) > 1) {
        out.refuse("claim-shared",
                   fmt::format("two volumes of the VM use the claim {}", volume.claim));
    }
    if (guarding::named(objects.guard->claims, vm.ns, volume.claim) != nullptr ||
        guarding::named(objects.guard->data_volumes, vm.ns, volume.claim) != nullptr) {
        out.refuse("claim-deleted", fmt::format("the claim {} is deleted when the guest ends, so a "
                                                "failed move could not go back to it",
                                                volume.claim));
    }
}

}  // namespace scout::cluster::disks
