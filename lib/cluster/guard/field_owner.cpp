// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/field_owner.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/guard/patches.h"
#include "cluster/guard/subject.h"
#include "cluster/platform/platforms.h"
#include "kube/json/json_pointer.h"

namespace scout::cluster {
namespace guarding {
namespace {

using migration::remedy::Patch;

constexpr std::string_view gates_path = "/spec/configuration/developerConfiguration/featureGates";

std::string pool_warning(std::string_view pool) {
    return fmt::format(
        "A change of the template of the pool {} restarts all its VMs at once, unless its "
        "maxUnavailable or updateStrategy.opportunistic limits that. A change of its "
        "dataVolumeTemplates deletes the VMs and their disks.",
        pool);
}

/// `object` may be null.
std::string manager_note(const Excerpt* object) {
    return object == nullptr || object->manager.empty()
               ? ""
               : fmt::format(
                     "{} deploys this object and can revert a patch, so change its source too.",
                     object->manager.view());
}

/// Unlike apply_edit(), it keeps a null, which a merge patch needs.
void put_in_patch(const std::string& path, const boost::json::value& value,
                  boost::json::value& body) {
    apply_edit({.path = path, .value = true}, body);
    boost::system::error_code error;
    if (auto* field = body.find_pointer(path, error)) {
        *field = value;
    }
}

/// Empty if a HyperConverged object of v1beta1 has no such field.
std::string hyperconverged_path(std::string_view path) {
    constexpr auto moved = std::to_array<std::pair<std::string_view, std::string_view>>({
        {"/spec/configuration/cpuModel", "/spec/defaultCPUModel"},
        {"/spec/configuration/evictionStrategy", "/spec/evictionStrategy"},
        {"/spec/workloadUpdateStrategy", "/spec/workloadUpdateStrategy"},
        {"/spec/workloads/nodePlacement", "/spec/workloads/nodePlacement"},
    });
    for (const auto& [from, to] : moved) {
        if (is_within(path, from)) {
            return fmt::format("{}{}", to, path.substr(from.size()));
        }
    }
    for (const std::string field :
         {"allowAutoConverge", "allowPostCopy", "bandwidthPerMigration", "completionTimeoutPerGiB",
          "network", "parallelMigrationsPerCluster", "parallelOutboundMigrationsPerNode",
          "progressTimeout"}) {
        if (path == "/spec/configuration/migrations/" + field) {
            return "/spec/liveMigrationConfig/" + field;
        }
    }
    return {};
}

/// The owner's merge patch replaces a list, so an edit of an item becomes one of the whole list.
/// False if the list is not known.
bool widen_to_list(const kube::KubeVirt* kubevirt, boost::json::value& lists, Edit& edit) {
    constexpr std::string_view methods = "/spec/workloadUpdateStrategy/workloadUpdateMethods";
    const auto end = edit.path.find_last_not_of("-0123456789");
    if (edit.path[end] != '/') {
        return true;
    }
    const auto path = edit.path.substr(0, end);
    if (kubevirt == nullptr || (path != gates_path && path != methods)) {
        return false;
    }
    if (!kube::pointer::has(lists, path)) {
        for (const auto& each :
             path == methods ? kubevirt->workload_updates.methods : kubevirt->feature_gates) {
            apply_edit({.path = path + "/-", .value = boost::json::value(each.view())}, lists);
        }
    }
    apply_edit(edit, lists);
    edit = {.path = path, .value = kube::pointer::at(lists, path)};
    return true;
}

/// None if the owner has no place for one of the fields.
std::optional<Patch> translate(const Objects& objects, Edits edits,
                               migration::remedy::ObjectRef owner,
                               std::string (*path_in_owner)(std::string_view)) {
    boost::json::value body = boost::json::object{};
    boost::json::value lists;
    for (auto& edit : edits.list) {
        if (edit.value == boost::json::value(boost::json::object_kind)) {
            continue;
        }
        const auto path = widen_to_list(kubevirt_in_force(objects.kubevirts), lists, edit)
                              ? path_in_owner(edit.path)
                              : "";
        if (path.empty()) {
            return std::nullopt;
        }
        put_in_patch(path, edit.value, body);
    }
    return Patch{.object = std::move(owner), .body = boost::json::serialize(body)};
}

OwnedPatch for_harvester(const Objects& objects, const Patch& wanted, const Edits& edits) {
    // Only Harvester's Upgrade objects show an upgrade, and reading them would need a new right.
    if (edits.find("workloadUpdateMethods") != nullptr) {
        return {.note =
                    "Harvester empties workloadUpdateMethods during its upgrade, and restores it "
                    "afterwards. Let the upgrade finish. If none is running, set the field in "
                    "Harvester's chart."};
    }
    if (wanted.object.kind != "KubeVirt") {
        return {.patch = wanted};
    }
    // The fields of deploy/charts/harvester/values.yaml in Harvester 1.8.
    for (const auto* field : {"featureGates", "vmRolloutStrategy", "vmStateStorageClass",
                              "configuration/network", "customizeComponents", "infra"}) {
        if (edits.find(field) != nullptr) {
            return {.patch = translate(
                        objects, edits,
                        {.kind = "ManagedChart", .ns = "fleet-local", .name = "harvester"},
                        [](std::string_view path) {
                            return fmt::format("/spec/values/kubevirt{}", path);
                        }),
                    .note =
                        "Set this in Harvester's chart, because a direct change can block the next "
                        "upgrade. Check it after each upgrade."};
        }
    }
    return {.patch = wanted,
            .note =
                "Harvester manages the KubeVirt object with a chart, so check the setting after "
                "each upgrade."};
}

OwnedPatch for_kubevirt(const Objects& objects, const Patch& wanted, const Edits& edits) {
    const auto& [kind, ns, name] = wanted.object;
    const auto* object =
        objects.guard == nullptr ? nullptr : named(objects.guard->kubevirts, ns, name);
    const bool is_owned = object != nullptr && object->owner_kind == "HyperConverged";
    if (is_owned || name.ends_with("kubevirt-hyperconverged")) {
        auto patch =
            translate(objects, edits,
                      {.kind = "HyperConverged",
                       .ns = ns,
                       .name = is_owned ? object->owner_name.str() : "kubevirt-hyperconverged"},
                      &hyperconverged_path);
        const auto* note = patch ? "The HyperConverged object owns this setting."
                                 : "The HyperConverged operator reverts this change. Add it to the "
                                   "annotation kubevirt.kubevirt.io/jsonpatch of its object.";
        return {.patch = std::move(patch), .note = note};
    }
    if (ns == "harvester-system" ||
        (objects.guard != nullptr ? objects.guard->is_harvester
                                  : recognise_platform(objects).name == "harvester")) {
        return for_harvester(objects, wanted, edits);
    }
    return {.patch = wanted, .note = manager_note(object)};
}

/// KubeVirt's pkg/instancetype/apply rejects a VM that sets a field of its instance type.
bool is_of_instance_type(const Objects& objects, const Subject& vm, const Edit& edit) {
    const auto is_only_in_vmi = [&vm, &edit](std::string_view field) {
        const auto path = fmt::format("/spec/template/spec/{}", field);
        return is_within(edit.path, path) && !kube::pointer::has(vm.next, path);
    };
    if (is_only_in_vmi("nodeSelector")) {
        return vm.vmi != nullptr && !vm.vmi->node_selector.empty();
    }
    if (is_only_in_vmi("domain/cpu/model")) {
        const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
        const auto usual = kubevirt == nullptr || kubevirt->cpu_model.empty()
                               ? "host-model"
                               : kubevirt->cpu_model.view();
        return vm.vmi != nullptr && !vm.vmi->cpu_model.empty() && vm.vmi->cpu_model != usual;
    }
    constexpr std::array fields{"domain/memory",       "domain/resources",
                                "domain/cpu/cores",    "domain/cpu/sockets",
                                "domain/cpu/threads",  "domain/cpu/dedicatedCpuPlacement",
                                "domain/devices/gpus", "domain/devices/hostDevices"};
    return std::ranges::any_of(fields, is_only_in_vmi);
}

OwnedPatch for_vm(const Objects& objects, const Patch& wanted, const Edits& edits) {
    const auto vm = find_subject(objects, wanted.object.ns, wanted.object.name);
    if (vm.vmi != nullptr && !vm.vmi->has_vm) {
        if (!vm.vmi->controlled) {
            return {.note = "This VMI has no VM, so change its manifest and create it again."};
        }
        const auto* vmi = vm.vmi_excerpt;
        return {
            .note = fmt::format(
                "This VMI has no VM, so change the template of {}. Only new VMIs get the change.",
                vmi == nullptr
                    ? "its owner"
                    : fmt::format("the {} {}", vmi->owner_kind.view(), vmi->owner_name.view()))};
    }
    const auto is_typed = [&objects, &vm](const Edit& edit) {
        return is_of_instance_type(objects, vm, edit);
    };
    if (vm.has_instance_type() && std::ranges::any_of(edits.list, is_typed)) {
        const auto type = kube::pointer::text(vm.next, "/spec/instancetype/name");
        return {
            .note = fmt::format(
                "The VM's instance type{}{} sets this field, so give the VM another instance type.",
                type.empty() ? "" : " ", type)};
    }
    if (vm.vm != nullptr && vm.vm->owner_kind == "VirtualMachinePool") {
        return {.patch = wanted,
                .note = "A change of this VM lasts until its pool changes. " +
                        pool_warning(vm.vm->owner_name.view())};
    }
    return {.patch = wanted, .note = manager_note(vm.vm)};
}

}  // namespace
}  // namespace guarding

OwnedPatch patch_for_owner(const Objects& objects, const migration::remedy::Patch& wanted) {
    const auto& kind = wanted.object.kind;
    const auto edits = guarding::edits_of(wanted);
    if (kind == "KubeVirt" && edits.is_readable) {
        return guarding::for_kubevirt(objects, wanted, edits);
    }
    if (kind == "ManagedChart") {
        return guarding::for_harvester(objects, wanted, edits);
    }
    if (kind == "VirtualMachine") {
        return guarding::for_vm(objects, wanted, edits);
    }
    if (kind == "VirtualMachinePool" && edits.find("virtualMachineTemplate") != nullptr) {
        return {.note = guarding::pool_warning(wanted.object.name) + " Change one VM at a time."};
    }
    return {.patch = wanted};
}

}  // namespace scout::cluster
