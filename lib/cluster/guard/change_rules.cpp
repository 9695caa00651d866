// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_state.h"
#include "cluster/guard/field_owner.h"
#include "cluster/guard/step.h"
#include "cluster/model/name_list.h"
#include "cluster/placement/vm_placement.h"
#include "migration/core/feature_set.h"

namespace scout::cluster::guarding {
namespace {

bool mentions(const Edit* edit, std::string_view word) {
    return edit != nullptr && boost::json::serialize(edit->value).find(word) != std::string::npos;
}

bool rolls_handlers(const Step& step) {
    const auto& kind = step.object.kind;
    if (kind != "KubeVirt" && kind != "HyperConverged" && kind != "ManagedChart") {
        return kind == "DaemonSet" && step.object.name == "virt-handler";
    }
    const auto& edits = step.edits;
    return edits.find("workloads") != nullptr || edits.find("migrations/network") != nullptr ||
           edits.find("liveMigrationConfig/network") != nullptr ||
           std::ranges::any_of(edits.list,
                               [](const Edit& each) { return mentions(&each, "virt-handler"); });
}

/// The VMs among `names` that migrate from or to the node.
std::vector<std::string> passing_through(const Step& step, std::vector<std::string> names,
                                         const SharedText& node) {
    std::erase_if(names, [&step, &node](const std::string& name) {
        const auto* vmi = step.lookups->subject(name).vmi;
        return vmi == nullptr || !vmi->migration ||
               (vmi->migration->source_node != node && vmi->migration->target_node != node);
    });
    return names;
}

/// The CPU features that the template asks for by name.
migration::FeatureSet listed_features(const Subject& vm) {
    std::vector<std::string> names;
    for (const auto& each : pointer::items(vm.next, "/spec/template/spec/domain/cpu/features")) {
        if (const auto policy = pointer::text(each, "/policy");
            policy != "disable" && policy != "forbid") {
            names.emplace_back(pointer::text(each, "/name"));
        }
    }
    return migration::make_feature_set(std::move(names));
}

migration::GuestCpu present_cpu(const Step& step) {
    const auto& objects = step.objects();
    const auto& vmi = *step.vm.vmi;
    if (const auto* reported = running_cpu_of(objects, vmi)) {
        return *reported;
    }
    const auto vm =
        moving_vm(objects, vmi, step.vm.launcher, named(objects.nodes, "", vmi.node.view()));
    return migration::assumed_guest(vm, migration::target_pod(vm), step.lookups->cpu_map());
}

/// Why a claim that a disk move has labelled may have the only good data. Empty if it cannot.
std::string doubt_about_old_claim(const Step& step) {
    const auto* claim = named(step.objects().scheduling->claims, step.object.ns, step.object.name);
    const auto role = claim == nullptr ? std::nullopt : claim->labels.find(disk_move::role_label);
    if (!role) {
        return {};
    }
    const auto vm = step.lookups->subject(fmt::format(
        "{}/{}", step.object.ns, claim->annotations.find(disk_move::vm_annotation).value_or("")));
    const auto disks = compare_disks(vm);
    if (disks.has_record || (role != disk_move::role_old && role != disk_move::role_unused)) {
        return "its disk move has not ended";
    }
    if (disks.state != DiskState::settled || disks.cause != DiskCause::none) {
        return "a change of its VM's claims is not known to have finished";
    }
    const auto volume = claim->annotations.find(disk_move::volume_annotation);
    const bool has_successor =
        std::ranges::any_of(vm.next_volumes(), [&vm, volume](const GuestVolume& each) {
            const auto* next = vm.claim(each.claim);
            return each.name == volume && next != nullptr && !next->claim.volume.empty() &&
                   !next->claim.lost && !next->claim.deleting;
        });
    return has_successor || (role == disk_move::role_unused && vm.vm == nullptr)
               ? ""
               : "the input shows no VM with an intact claim in its place";
}

}  // namespace

void unreadable_patch(Step& step) {
    if (!step.edits.is_readable) {
        step.add(Cost::unknown, "The patch cannot be evaluated.");
    }
}

void field_owner(Step& step) {
    const auto owned = patch_for_owner(step.objects(), *step.patch);
    if (!owned.patch || owned.patch->object.kind != step.object.kind) {
        step.add(Cost::refused, "This patch does not suit the owner of the field.", owned.note);
    }
}

void handler_restart(Step& step) {
    const auto& [kind, ns, name] = step.object;
    const auto* pod = kind == "Pod" && step.has(does::remove)
                          ? named(step.objects().components, ns, name)
                          : nullptr;
    if (pod != nullptr ? pod->component != kube::Component::handler || !pod->running
                       : !rolls_handlers(step)) {
        return;
    }
    const auto affected = [&step, pod](const std::vector<std::string>& names) {
        return pod == nullptr ? names : passing_through(step, names, pod->node);
    };
    const auto& census = step.lookups->census();
    if (const auto lost = affected(census.in_post_copy); !lost.empty()) {
        step.add(Cost::refused,
                 fmt::format("Replacing virt-handler would cut off the post-copy migration of {}, "
                             "which loses the guest.",
                             first_names(lost)),
                 "Wait until no VM migrates.");
        return;
    }
    const auto migrating = affected(census.migrating);
    step.add(Cost::none,
             "This replaces virt-handler, which breaks running migrations and can fail a VM that "
             "has just migrated.",
             migrating.empty()
                 ? "Choose a quiet time."
                 : fmt::format("Wait for the migration of {}.", first_names(migrating)));
}

void workload_update(Step& step) {
    const auto* edit = step.edits.find("workloadUpdateMethods");
    const auto* kubevirt = kubevirt_in_force(step.objects().kubevirts);
    const auto adds = [edit, kubevirt](std::string_view method) {
        return mentions(edit, method) &&
               (kubevirt == nullptr || std::ranges::count(kubevirt->workload_updates.methods,
                                                          method, &SharedText::view) == 0);
    };
    if (!adds("LiveMigrate") && !adds("Evict")) {
        return;
    }
    const auto& census = step.lookups->census();
    if (adds("Evict") && !census.outdated_unmovable.empty()) {
        step.add(Cost::refused,
                 fmt::format("KubeVirt would evict {}, whatever a shutdown loses.",
                             first_names(census.outdated_unmovable)),
                 "Add only LiveMigrate, and update these VMs one by one.");
    } else if (adds("Evict")) {
        step.add(
            Cost::downtime,
            "After each upgrade, KubeVirt then evicts the outdated VMs that it does not migrate.");
    } else if (census.outdated > 0) {
        step.add(Cost::none,
                 fmt::format("KubeVirt then starts to migrate every outdated VM, now {}.",
                             census.outdated));
    }
    if (!census.changing_volumes.empty()) {
        step.add(Cost::none, fmt::format("KubeVirt then starts to copy the disks of {}.",
                                         first_names(census.changing_volumes)));
    }
}

void cpu_features(Step& step) {
    const auto model = pointer::text(step.vm.next, "/spec/template/spec/domain/cpu/model");
    if (step.edits.find("cpu/model") == nullptr || !step.vm.has_guest() || model.empty() ||
        model.starts_with("host-")) {
        return;
    }
    const auto cpu = present_cpu(step);
    const auto* map = step.lookups->cpu_map();
    const auto* from = map == nullptr ? nullptr : map->find(cpu.model);
    const auto* to = map == nullptr ? nullptr : map->find(model);
    const bool is_exact = from != nullptr && to != nullptr;
    const auto beyond_model =
        is_exact ? migration::subtract(features_with(cpu, from->features), to->features)
                 : cpu.require;
    auto lost =
        migration::without_vmx_details(migration::subtract(beyond_model, listed_features(step.vm)));
    std::erase(lost, "hypervisor");  // QEMU always sets it.
    if (!is_exact && cpu.model != model) {
        step.add(Cost::none,
                 fmt::format("The guest loses the CPU features that {} lacks{}{}.", model,
                             lost.empty() ? "" : ", which may include ", migration::join(lost)));
    } else if (!lost.empty()) {
        step.add(Cost::none,
                 fmt::format("The guest loses the CPU features {}.", migration::join(lost)));
    }
}

void stays_off(Step& step) {
    const auto* edit = step.edits.find("evictionStrategy");
    const auto strategy = step.vm.run_strategy();
    const bool shuts_down = mentions(edit, "None") || (mentions(edit, "LiveMigrateIfPossible") &&
                                                       !step.vm.has_condition("LiveMigratable"));
    if (shuts_down && !strategy.empty() && strategy != "Always") {
        step.add(Cost::none,
                 fmt::format("An eviction then shuts the VM down. With the run strategy {}, it "
                             "stays off until you start it.",
                             strategy),
                 strategy == "Once" ? "" : "scoutctl drain --stop starts it again for you.");
    }
}

void deletes_launcher(Step& step) {
    const auto& vm = step.vm;
    if (step.object.kind == "Pod" && vm.has_guest() && vm.launcher != nullptr &&
        vm.launcher->meta.name == step.object.name) {
        step.add(Cost::refused, fmt::format("The pod {} runs the guest.", step.object.name),
                 "Act on the VM instead of its pod.");
    }
}

void deletes_data(Step& step) {
    const auto& [kind, ns, name] = step.object;
    if (kind == "VirtualMachine" &&
        !pointer::items(step.vm.next, "/spec/dataVolumeTemplates").empty()) {
        step.add(Cost::refused, "The disks that the VM owns would be deleted with it.",
                 "Copy their data first.");
    }
    if (kind != "PersistentVolumeClaim" && kind != "DataVolume") {
        return;
    }
    if (!step.lookups->has_parts()) {
        step.add(Cost::unknown, "The input lacks the VMs and pods that may need the claim.");
    } else if (const auto user = step.lookups->user_of_claim(ns, name); !user.empty()) {
        step.add(Cost::refused, fmt::format("{} needs the claim {}.", user, name),
                 "Move its data to another claim first.");
    } else if (const auto doubt = doubt_about_old_claim(step); !doubt.empty()) {
        step.add(Cost::refused,
                 fmt::format("The claim {} may have the only good data, because {}.", name, doubt),
                 "Keep it until you have verified the data elsewhere.");
    } else {
        step.add(
            Cost::loses_state,
            fmt::format("The data of the claim {} is lost, unless its volume is retained.", name));
    }
}

}  // namespace scout::cluster::guarding
