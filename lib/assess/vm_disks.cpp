// SPDX-License-Identifier: Apache-2.0
// The DataVolumes, claims and hotplugged volumes of a VM.
#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/start_steps.h"
#include "assess/vm_facts.h"
#include "cluster/source/collection.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

constexpr std::int64_t repeated_imports = 3;

/// The claim, and the temporary ones that CDI fills in its place.
std::vector<const kube::StatusRecord*> claims_of_disk(const VmFacts& vm, const std::string& name) {
    const auto* claim = vm.index->claim(vm, name);
    if (claim == nullptr) {
        return {};
    }
    const auto prime = "prime-" + claim->meta.uid;
    std::vector out{claim};
    for (const auto& other :
         {prime, prime + "-scratch", name + "-scratch", "tmp-pvc-" + claim->meta.uid}) {
        out.push_back(vm.index->claim(vm, other));
    }
    std::erase(out, nullptr);
    return out;
}

/// The newest Event with this reason on a claim of the disk that has no volume yet. May be null.
const kube::SeenEvent* provisioning_event(const VmFacts& vm, const std::string& disk,
                                          std::string_view reason) {
    for (const auto* claim : claims_of_disk(vm, disk)) {
        for (const auto* event : vm.all->events_of("PersistentVolumeClaim", claim->meta)) {
            if (claim->phase == "Pending" && event->reason == reason) {
                return event;
            }
        }
    }
    return nullptr;
}

std::vector<std::string> disk_evidence(const VmFacts& vm, std::string_view kind,
                                       const kube::StatusRecord& disk) {
    const auto* pod = vm.index->importer(vm, disk.meta.name);
    auto out = pod == nullptr ? std::vector<std::string>{} : vm.all->evidence_of(*pod);
    for (const auto& condition : disk.conditions) {
        if (!kube::is_true(&condition) && !condition.message.empty()) {
            out.push_back(quote(fmt::format("{} {}", kind, disk.meta.name), condition));
        }
    }
    const kube::ObjectMeta any_uid{.space = disk.meta.space, .name = disk.meta.name};
    vm.all->add_warnings("DataVolume", any_uid, std::nullopt, out);
    vm.all->add_warnings("PersistentVolumeClaim", any_uid, std::nullopt, out);
    if (pod != nullptr && pod->phase == "Running") {
        // A pod that runs has got its volumes and its network.
        drop_setup_warnings(vm.all->events_of("Pod", pod->meta), out);
        drop_setup_warnings(vm.all->events_of("PersistentVolumeClaim", any_uid), out);
        return out;
    }
    const auto* event = provisioning_event(vm, disk.meta.name, "ProvisioningFailed");
    if (event == nullptr && pod == nullptr &&
        !remedy::match_messages(remedy::Situation::start, out)) {
        event = provisioning_event(vm, disk.meta.name, "ExternalProvisioning");
    }
    if (event != nullptr && std::ranges::count(out, quote(*event)) == 0) {
        out.push_back(quote(*event));
    }
    return out;
}

Problem disk_problem(const VmFacts& vm, std::string_view kind, const kube::StatusRecord& disk) {
    Problem problem{.code = Code::vm_down,
                    .text = fmt::format("The VM waits for the {} {}, which is in the phase '{}'.",
                                        kind, disk.meta.name, disk.phase.view()),
                    .since = disk.creation,
                    .evidence = disk_evidence(vm, kind, disk)};
    const auto* pod = vm.index->importer(vm, disk.meta.name);
    const auto general =
        start_cause(disk.phase == "UploadReady" ? "disk-not-ready/upload" : "disk-not-ready");
    auto match =
        remedy::match_messages(remedy::Situation::start, problem.evidence).value_or(general);
    if (match.cause->name() == "unschedulable") {
        match = start_cause("disk-not-ready/unschedulable");
    }
    const auto reason = apply_cause(match, pod, problem);
    if (!match.cause->is_general) {
        problem.text += fmt::format(" The cause is {}.", reason);
    }
    if (problem.cause != "disk-not-ready") {
        problem.cause = remedy::disk_cause(problem.cause);
        problem.summary = "a disk that is not ready because of " + problem.summary;
    }
    if (pod != nullptr) {
        add_log_command(*pod, problem);
    }
    problem.remedy.actions.emplace_back(remedy::kubectl(fmt::format(
        "describe {} {}", kind == "DataVolume" ? "dv" : "pvc", kubectl_name(disk.meta))));
    return problem;
}

bool has_importer_failed(const VmFacts& vm, std::string_view claim) {
    const auto* pod = vm.index->importer(vm, claim);
    const auto fails = [](const kube::ContainerRecord& each) {
        return each.waiting.view().ends_with("BackOff") || each.waiting.view().starts_with("Err") ||
               (each.restarts >= repeated_imports && each.exit_code.value_or(0) != 0);
    };
    return pod != nullptr && (std::ranges::any_of(pod->containers, fails) ||
                              std::ranges::any_of(pod->init_containers, fails));
}

bool has_import_failed(const VmFacts& vm, const kube::StatusRecord& volume) {
    const auto* running = kube::find_condition(volume.conditions, "Running");
    return volume.phase == "Failed" || has_importer_failed(vm, volume.meta.name) ||
           (volume.restarts >= repeated_imports && !kube::is_true(running));
}

/// What a claim and its importer show, for an input without the DataVolume.
DiskState state_of_import(const VmFacts& vm, const kube::StatusRecord& claim) {
    auto problem = disk_problem(vm, "PersistentVolumeClaim", claim);
    problem.text =
        fmt::format("The VM waits for CDI to fill the PersistentVolumeClaim {}.", claim.meta.name);
    const auto* pod = vm.index->importer(vm, claim.meta.name);
    const bool is_late =
        pod != nullptr && !pod->is_final() &&
        vm.all->is_overdue(pod->creation, pod->phase == "Running" ? usual::disk_transfer
                                                                  : usual::disk_preparation);
    const bool is_reported =
        vm.vm != nullptr && vm.vm->status == "DataVolumeError" && !problem.evidence.empty();
    if (is_late || is_reported || has_importer_failed(vm, claim.meta.name)) {
        return {.problem = std::move(problem)};
    }
    return {.preparing = pod != nullptr && !pod->is_final()};
}

/// Whether the volume is filled only when a pod uses it, or when its owner uploads an image.
bool waits_for_user(const VmFacts& vm, const kube::StatusRecord& volume) {
    const bool on_first_use =
        volume.phase == "WaitForFirstConsumer" || volume.phase == "PendingPopulation";
    const bool is_used =
        vm.vmi != nullptr &&
        (vm.index->importer(vm, volume.meta.name) != nullptr ||
         provisioning_event(vm, volume.meta.name, "ProvisioningFailed") != nullptr);
    return (on_first_use && !is_used) || (volume.phase == "UploadReady" && !vm.should_run());
}

DiskState state_of_data_volume(const VmFacts& vm, const kube::StatusRecord& volume) {
    if (waits_for_user(vm, volume)) {
        return {.preparing = vm.vmi == nullptr && !vm.should_run()};
    }
    const auto* pod = vm.index->importer(vm, volume.meta.name);
    const bool transfers = (pod != nullptr && pod->phase == "Running") ||
                           volume.phase.view().ends_with("InProgress") ||
                           volume.phase == "UploadReady";
    // The transfer of a volume that waited for its first consumer begins with the VMI.
    const auto since =
        std::max(volume.creation, vm.vmi == nullptr ? std::nullopt : vm.vmi->creation);
    if (has_import_failed(vm, volume) ||
        vm.all->is_overdue(since, transfers ? usual::disk_transfer : usual::disk_preparation)) {
        return {.problem = disk_problem(vm, "DataVolume", volume)};
    }
    return {.preparing = true};
}

Problem missing_claim(const VmFacts& vm, std::string_view name) {
    Problem problem{.code = Code::vm_down,
                    .text = fmt::format(
                        "The VM uses the PersistentVolumeClaim {}, which does not exist.", name),
                    .evidence = vm.evidence(std::nullopt)};
    apply_cause(start_cause("disk-missing"), nullptr, problem);
    // KubeVirt may have failed to create the claim's DataVolume.
    if (kube::is_true(vm.condition("Failure"))) {
        refine_fix(vm, problem);
    }
    return problem;
}

DiskState state_of_disk(const VmFacts& vm, std::string_view name) {
    const auto* volume = vm.index->data_volume(vm, name);
    if (volume != nullptr && volume->phase != "Succeeded") {
        return state_of_data_volume(vm, *volume);
    }
    const auto* claim = vm.index->claim(vm, name);
    const bool starts = vm.vmi != nullptr || vm.should_run();
    const auto since = vm.vmi == nullptr ? vm.last_change() : vm.vmi->creation;
    if (claim == nullptr) {
        const bool is_reported = vm.vm != nullptr && vm.vm->status == "ErrorPvcNotFound";
        const bool is_absent = vm.all->has_all("PersistentVolumeClaim") &&
                               (is_reported || cluster::has_whole_lists(vm.all->dump()));
        return starts && is_absent && vm.all->is_overdue(since, usual::reaction)
                   ? DiskState{.problem = missing_claim(vm, name)}
                   : DiskState{};
    }
    if (volume == nullptr) {
        if (auto state = state_of_import(vm, *claim); state.problem || state.preparing) {
            return state;
        }
    }
    if (claim->phase == "Bound" || claim->phase.empty() || (claim->phase == "Pending" && !starts)) {
        return {};
    }
    // A claim that binds on first use is pending because its pod is, not the other way round.
    auto problem = disk_problem(vm, "PersistentVolumeClaim", *claim);
    const bool is_cause =
        claim->phase != "Pending" || !problem.evidence.empty() || vm.launcher() == nullptr;
    return is_cause && vm.all->is_overdue(since, usual::start)
               ? DiskState{.problem = std::move(problem)}
               : DiskState{};
}

void assess_claim(const VmFacts& vm, const kube::StatusRecord& claim, Subject& out) {
    if (claim.deletion) {
        out.add(
            {.code = Code::vm_unhealthy,
             .cause = "disk-deleted",
             .summary = "a claim that is being deleted",
             .text = fmt::format("The PersistentVolumeClaim {} was deleted. It disappears when "
                                 "the VM stops, and the VM cannot migrate.",
                                 claim.meta.name),
             .remedy =
                 {.text = "set the reclaim policy of its PersistentVolume to Retain, and copy the "
                          "data before you stop the VM"},
             .since = claim.deletion});
    } else if (claim.phase != "Bound" && !claim.phase.empty() &&
               vm.all->is_overdue(claim.creation, usual::disk_transfer)) {
        auto problem = disk_problem(vm, "PersistentVolumeClaim", claim);
        problem.code = Code::vm_unhealthy;
        problem.text = fmt::format("The VM's PersistentVolumeClaim {} is in the phase '{}'.",
                                   claim.meta.name, claim.phase.view());
        out.add(std::move(problem));
    }
}

void assess_hotplug(const VmFacts& vm, const kube::VolumeStatus& volume, Subject& out) {
    const auto* pod = vm.index->system_pod(vm, volume.pod.view());
    const bool is_attached = volume.phase == "Ready" || volume.phase == "MemoryDumpCompleted" ||
                             volume.phase == "MemoryDumpInProgress";
    if (is_attached && (pod == nullptr || pod->phase == "Running")) {
        return;
    }
    const auto since = pod == nullptr ? vm.last_change() : pod->creation;
    if (!vm.all->is_overdue(since, usual::start) || disks_before_start(vm).preparing) {
        set_state(out, State::changing, out.status);
        return;
    }
    Problem problem{
        .code = Code::vm_unhealthy,
        .cause = "hotplug",
        .summary = "a hotplugged volume that is not attached",
        .text = fmt::format("The hotplugged volume {} has been in the phase '{}'{}.",
                            volume.name.view(), volume.phase.view(), vm.all->duration_since(since)),
        .remedy = {.text = "repair what the Events of its attachment pod or its claim name",
                   .actions = {remedy::kubectl(pod == nullptr
                                                   ? "describe vmi " + kubectl_name(vm.meta())
                                                   : "describe pod " + kubectl_name(pod->meta))}},
        .since = since};
    if (pod != nullptr) {
        problem.evidence = vm.all->evidence_of(*pod);
    }
    if (!volume.message.empty()) {
        problem.evidence.push_back(
            fmt::format("volume {}: {}", volume.name.view(), volume.message.view()));
    }
    std::ranges::move(vm.evidence(since), std::back_inserter(problem.evidence));
    refine_fix(vm, problem);
    if (pod != nullptr) {
        add_log_command(*pod, problem);
    }
    out.add(std::move(problem));
}

}  // namespace

DiskState disks_before_start(const VmFacts& vm) {
    DiskState out;
    for (const auto& volume : vm.vmi == nullptr ? vm.vm->volumes : vm.vmi->volumes) {
        auto state = state_of_disk(vm, volume.claim.view());
        if (state.problem) {
            return state;
        }
        out.preparing = out.preparing || state.preparing;
    }
    return out;
}

void assess_disks(const VmFacts& vm, Subject& out) {
    for (const auto& volume : vm.vmi->volumes) {
        if (const auto* claim = vm.index->claim(vm, volume.claim.view())) {
            assess_claim(vm, *claim, out);
        }
    }
    for (const auto& volume : vm.vmi->hotplugged) {
        assess_hotplug(vm, volume, out);
    }
}

}  // namespace scout::assess
