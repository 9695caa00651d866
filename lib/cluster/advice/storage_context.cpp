// SPDX-License-Identifier: Apache-2.0
#include "cluster/advice/storage_context.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/guard/by_name.h"
#include "cluster/platform/longhorn_objects.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/messages.h"

namespace scout::cluster {
namespace {

/// Which volumes of a driver two nodes can attach at once.
struct SharedVolumeKind {
    std::string_view driver;            ///< a part of its name
    std::optional<bool> is_block = {};  ///< none if it has no such volumes
    std::string_view condition = {};
};

constexpr auto shared_volume_kinds = std::to_array<SharedVolumeKind>({
    {.driver = "longhorn",
     .is_block = true,
     .condition = "a class with the parameter migratable: \"true\""},
    {.driver = "rbd", .is_block = true},
    {.driver = "linstor", .is_block = true},
    {.driver = "cephfs", .is_block = false},
    {.driver = "nfs", .is_block = false},
    {.driver = "lvm"},
    {.driver = "local"},
    {.driver = "hostpath"},
});

std::string_view volume_mode_text(bool is_block) {
    return is_block ? "Block" : "Filesystem";
}

/// The VM's claims that the message names, or else all of them.
std::vector<const VolumeClaim*> claims_in_question(const Dump& dump, std::string_view ns,
                                                   std::string_view name,
                                                   const std::string& message) {
    const auto* vmi = guarding::named(dump.records.vmis, ns, name);
    const auto* vm = guarding::named(dump.records.vms, ns, name);
    if (vmi == nullptr && vm == nullptr) {
        return {};
    }
    std::vector<const VolumeClaim*> all;
    std::vector<const VolumeClaim*> mentioned;
    const auto is_mentioned = [&message](const std::string& word) {
        return !word.empty() && message.find(word) != std::string::npos;
    };
    for (const auto& volume : vmi == nullptr ? vm->volumes : vmi->volumes) {
        if (const auto* claim =
                guarding::named(dump.objects.scheduling->claims, ns, volume.claim.view())) {
            all.push_back(claim);
            if (is_mentioned(claim->claim.volume) ||
                is_mentioned("Claim " + claim->meta.name + " ")) {
                mentioned.push_back(claim);
            }
        }
    }
    return mentioned.empty() ? all : mentioned;
}

std::string driver_behind(const SchedulingObjects& objects, const VolumeClaim& claim) {
    const auto* volume = guarding::named(objects.volumes, "", claim.claim.volume);
    if (volume != nullptr && !volume->volume.driver.empty()) {
        return volume->volume.driver;
    }
    const auto* storage_class = guarding::named(objects.classes, "", claim.storage_class);
    return storage_class == nullptr ? "" : storage_class->provisioner;
}

/// May be null.
const LonghornVolume* longhorn_volume_behind(const SchedulingObjects& objects,
                                             const VolumeClaim& claim) {
    const auto name = claim.meta.space.str() + "/" + claim.meta.name;
    const auto found =
        std::ranges::find_if(objects.longhorn_volumes, [&claim, &name](const LonghornVolume& each) {
            return each.meta.name == claim.claim.volume || each.claim == name;
        });
    return found == objects.longhorn_volumes.end() ? nullptr : &*found;
}

/// What the claim is, and what its driver needs instead.
std::string volume_kind_text(const SchedulingObjects& objects, const VolumeClaim& claim) {
    const auto driver = driver_behind(objects, claim);
    auto text =
        fmt::format(". The claim {} is a {}{} volume{}", claim.meta.name,
                    claim.claim.shared ? "ReadWriteMany " : "single-node ",
                    volume_mode_text(claim.is_block), driver.empty() ? "" : " of " + driver);
    const auto* kind = std::ranges::find_if(shared_volume_kinds, [&driver](const auto& each) {
        return driver.find(each.driver) != std::string::npos;
    });
    if (kind == shared_volume_kinds.end()) {
        return text;
    }
    const auto is_block = kind->is_block;
    if (!is_block) {
        return text + ", which offers only ReadWriteOnce";
    }
    std::vector<std::string> needs;
    if (*is_block != claim.is_block) {
        needs.push_back(fmt::format("volumeMode {}", volume_mode_text(*is_block)));
    }
    const auto* longhorn = longhorn_volume_behind(objects, claim);
    if (!kind->condition.empty() && (longhorn == nullptr || longhorn->is_exported)) {
        needs.emplace_back(kind->condition);
    }
    return needs.empty() || !claim.claim.shared
               ? text
               : fmt::format("{}, with which a disk that migrates needs {}", text,
                             fmt::join(needs, " and "));
}

/// What Longhorn and the CSI attacher report about the claim's volume.
void add_storage_reports(const SchedulingObjects& objects, const VolumeClaim& claim,
                         std::vector<std::string>& out) {
    const auto* volume = longhorn_volume_behind(objects, claim);
    if (volume != nullptr && volume->is_faulted) {
        out.push_back(fmt::format("Longhorn's volume {} is faulted", volume->meta.name));
    } else if (volume != nullptr) {
        for (const auto& each : volume->conditions) {
            if (each.type == leftover_migration) {
                out.push_back(
                    fmt::format("Longhorn's volume {} is not attached, but its "
                                "status.currentMigrationNodeID is {}",
                                volume->meta.name, each.message.view()));
            } else if (each.status == (each.type == "Scheduled" ? "False" : "True")) {
                out.push_back(fmt::format("Longhorn's volume {} has the condition {}={}{}{}",
                                          volume->meta.name, each.type.view(), each.status.view(),
                                          each.reason.empty() ? "" : " (" + each.reason.str() + ")",
                                          each.message.empty() ? "" : ": " + each.message.str()));
            }
        }
    }
    for (const auto& each : objects.attachments) {
        if (!each.error.empty() && !each.volume.empty() && each.volume == claim.claim.volume) {
            out.push_back(fmt::format("VolumeAttachment {} on {} reports: {}", each.meta.name,
                                      each.node, each.error));
        }
    }
}

/// Other VMs and pods that use the claim; without any, the nodes that have its volume attached.
std::string disk_users_text(const Dump& dump, const VolumeClaim& claim, std::string_view vm) {
    const auto& objects = *dump.objects.scheduling;
    const auto ns = claim.meta.space.view();
    const auto* own = guarding::named(dump.records.vmis, ns, vm);
    std::vector<std::string> users;
    for (const auto& each : guarding::in_namespace(dump.records.vmis, ns)) {
        const auto is_claim = [&claim](const auto& volume) {
            return volume.claim == claim.meta.name;
        };
        if (&each != own && each.phase == "Running" &&
            std::ranges::any_of(each.volumes, is_claim)) {
            users.push_back(
                fmt::format("the VM {}/{} on {}", ns, each.meta.name, each.node.view()));
        }
    }
    for (const auto& each : guarding::in_namespace(objects.pods, ns)) {
        const bool is_own =
            own != nullptr && each.pod.labels.find("kubevirt.io/created-by") == own->meta.uid;
        if (users.empty() && !each.final && !each.pending && !is_own &&
            std::ranges::count(each.pod.claims, claim.meta.name) > 0) {
            users.push_back(fmt::format("the pod {} on {}", each.meta.name, each.pod.node));
        }
    }
    if (!users.empty()) {
        return fmt::format(". The claim {} is also used by {}", claim.meta.name,
                           fmt::join(users, " and "));
    }
    for (const auto& each : objects.attachments) {
        if (!each.volume.empty() && each.volume == claim.claim.volume) {
            users.push_back(
                fmt::format("the VolumeAttachment {} on {}", each.meta.name, each.node));
        }
    }
    return users.empty()
               ? ""
               : fmt::format(". The claim {} has {}", claim.meta.name, fmt::join(users, " and "));
}

/// A running VM's message is first read as that of a migration, in which the source keeps its
/// disks.
std::optional<remedy::Match> match_storage_message(bool runs,
                                                   std::span<const std::string> messages) {
    const auto match =
        runs ? remedy::match_messages(remedy::Situation::migration, messages) : std::nullopt;
    return match ? match : remedy::match_messages(remedy::Situation::start, messages);
}

}  // namespace

void StorageContext::complete(std::string_view vm, std::vector<std::string>& evidence,
                              remedy::Remedy& fix) const {
    using remedy::Lookup;
    if (evidence.empty() || fix.text.empty() || dump_->objects.scheduling == nullptr) {
        return;
    }
    const auto ns = vm.substr(0, vm.find('/'));
    const auto name = vm.substr(vm.find('/') + 1);
    const auto* vmi = guarding::named(dump_->records.vmis, ns, name);
    const bool runs = vmi != nullptr && vmi->phase == "Running";
    const auto match = match_storage_message(runs, std::span{evidence}.first(1));
    const auto lookup = match ? match->cause->lookup : Lookup::none;
    std::vector<std::string> reports;
    for (const auto* claim : claims_in_question(*dump_, ns, name, evidence.front())) {
        if (lookup == Lookup::storage) {
            add_storage_reports(*dump_->objects.scheduling, *claim, reports);
        }
        if (lookup == Lookup::disk_users) {
            fix.text += disk_users_text(*dump_, *claim, name);
        } else if (lookup == Lookup::volume_kind || (lookup == Lookup::storage && runs)) {
            fix.text += volume_kind_text(*dump_->objects.scheduling, *claim);
        }
    }
    const auto reason = match_storage_message(runs, reports);
    if (reason && !reason->cause->is_general && !reason->cause->restarts) {
        fix.text = remedy::fill(reason->cause->fix, {.name = reason->name}) + ". " +
                   reports[reason->evidence];
    }
    evidence.insert(evidence.begin() + 1, reports.begin(), reports.end());
}

}  // namespace scout::cluster
