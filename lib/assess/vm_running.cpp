// SPDX-License-Identifier: Apache-2.0
// A VM whose VMI is in the phase Running.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "cluster/advice/remedies.h"
#include "cluster/source/collection.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

const kube::ContainerRecord* compute_of(const kube::PodRecord& pod) {
    const auto found = std::ranges::find_if(
        pod.containers, [](const auto& each) { return each.name == "compute"; });
    return found == pod.containers.end() ? nullptr : &*found;
}

bool has_guest_ended(const kube::PodRecord& pod) {
    const auto* compute = compute_of(pod);
    return pod.is_final() || (compute != nullptr && compute->exit_code);
}

/// A hotplugged disk fails when the pod that attaches it stops, for example in a drain.
void blame_attachment_pod(const VmFacts& vm, Problem& problem) {
    for (const auto& volume : vm.vmi->hotplugged) {
        const auto* pod = vm.index->system_pod(vm, volume.pod.view());
        if (pod != nullptr && (pod->phase != "Running" || pod->deletion)) {
            problem.text +=
                fmt::format(" The pod {}, which attaches its hotplugged volume {}, does not run.",
                            pod->meta.name, volume.name.view());
            problem.remedy.text =
                "let that pod run again, by uncordoning the VM's node if it is cordoned";
            problem.remedy.alternatives = {{.text = "; if the VM stays paused, stop and start it",
                                            .actions = {remedy::Stop{.vm = vm.name()}}}};
            problem.remedy.actions = {remedy::kubectl("describe pod " + kubectl_name(pod->meta))};
            const auto evidence = vm.all->evidence_of(*pod);
            problem.evidence.insert(problem.evidence.begin(), evidence.begin(), evidence.end());
            return;
        }
    }
}

Problem unwanted_pause(const VmFacts& vm, const kube::Condition& paused) {
    const auto since = time_of(paused);
    const remedy::Run unpause{.tool = remedy::Run::Tool::virtctl,
                              .arguments = "unpause vmi " + kubectl_name(vm.meta())};
    Problem problem{
        .code = Code::vm_down,
        .cause = "paused",
        .summary = "a pause that its owner did not ask for",
        .text = fmt::format("The VM has been paused{}, and its owner did not ask for that.",
                            vm.all->duration_since(since)),
        .remedy = {.text = "make sure that no migration has left a copy of the VM running "
                           "elsewhere, then unpause "
                           "it",
                   .actions = {unpause}},
        .since = since,
        .evidence = vm.evidence(std::nullopt)};
    problem.evidence.insert(problem.evidence.begin(), quote("the VMI", paused));
    if (paused.reason == "PausedIOError") {
        problem.cause = "io-error";
        problem.summary = "an I/O error on a disk";
        problem.text = fmt::format("The VM has been paused{} because of an I/O error on a disk.",
                                   vm.all->duration_since(since));
        problem.remedy.text =
            "restore the storage, or enlarge the claim if its volume is full, then unpause the VM";
    }
    blame_attachment_pod(vm, problem);
    return problem;
}

void assess_pause(const VmFacts& vm, const kube::Condition& paused, Subject& out) {
    const auto since = time_of(paused);
    if (paused.reason == "PausedByUser") {
        set_state(out, State::healthy, "paused");
        return;
    }
    if (paused.reason == "PausedByMigrationMonitor" &&
        (vm.is_migrating() || !vm.all->is_overdue(since, usual::reaction))) {
        set_state(out, State::changing, "paused");
        return;
    }
    out.status = "paused";
    out.add(unwanted_pause(vm, paused));
}

/// KubeVirt normally fails such a VMI within seconds.
void assess_ended_launcher(const VmFacts& vm, const kube::PodRecord* pod, Subject& out) {
    const auto since = pod == nullptr ? vm.last_change() : kube::end_of_launcher(*pod);
    if (!vm.all->is_overdue(since, usual::reaction)) {
        set_state(out, State::changing, vm.is_migrating() ? "migrating" : "stopping");
        return;
    }
    out.status = "down";
    out.add(
        {.code = Code::vm_down,
         .cause = "launcher-gone",
         .summary = "a VMI that is Running without a launcher",
         .text = fmt::format("The VMI is still Running, but its launcher {}.",
                             pod == nullptr ? "pod does not exist" : "has ended"),
         .remedy =
             {.text =
                  "make sure that no QEMU process of the VM is left on the node, then delete the "
                  "VMI; otherwise the VM could run twice",
              .actions = {vm.query("why"), remedy::Manual{},
                          remedy::Delete{
                              .object = cluster::object_ref("VirtualMachineInstance", vm.meta())}}},
         .since = since,
         .evidence = vm.evidence(std::nullopt),
         .root = vm.roots->controller});
}

void assess_deleted_launcher(const VmFacts& vm, const kube::PodRecord& pod, Subject& out) {
    if (!vm.all->is_overdue(pod.deletion, usual::reaction)) {
        set_state(out, State::changing, vm.is_migrating() ? "migrating" : "stopping");
        return;
    }
    out.status = "stopping";
    out.add(
        {.code = Code::vm_stuck,
         .cause = "launcher-terminating",
         .summary = "a launcher pod that does not terminate",
         .text = fmt::format("The launcher pod {} has outlasted its grace period{}.", pod.meta.name,
                             vm.all->duration_since(pod.deletion)),
         .remedy = {.text = "check the kubelet, the container runtime and the storage on the node; "
                            "deleting the pod by force can run the VM twice",
                    .actions = {remedy::kubectl("describe pod " + kubectl_name(pod.meta))}},
         .since = pod.deletion,
         .evidence = vm.evidence(std::nullopt)});
}

void assess_live_launcher(const VmFacts& vm, const kube::PodRecord& pod, Subject& out) {
    const auto is_faulty = [](const kube::ContainerRecord& each) {
        return !each.waiting.empty() || each.exit_code.value_or(0) != 0;
    };
    const auto* ready = kube::find_condition(pod.conditions, "Ready");
    const auto* vmi_ready = vm.condition("Ready");
    const bool disagrees = ready != nullptr && !kube::is_true(ready) && out.status == "running" &&
                           (vmi_ready == nullptr || kube::is_true(vmi_ready)) &&
                           vm.all->is_overdue(time_of(*ready), usual::readiness);
    const bool is_odd = (pod.phase != "Running" && !pod.phase.empty()) ||
                        std::ranges::any_of(pod.containers, is_faulty) ||
                        std::ranges::any_of(pod.init_containers, is_faulty);
    if (disagrees || (is_odd && vm.all->is_overdue(pod.creation, usual::start))) {
        out.add({.code = Code::vm_unhealthy,
                 .cause = "launcher-unhealthy",
                 .summary = "a launcher pod that does not run properly",
                 .text = fmt::format(
                     "The VM runs, but its launcher pod {} is not healthy. Its phase is '{}'.",
                     pod.meta.name, pod.phase.view()),
                 .remedy = {.text = "look at the pod's containers and Events",
                            .actions = {remedy::kubectl("describe pod " + kubectl_name(pod.meta))}},
                 .evidence = vm.all->evidence_of(pod)});
    }
}

void assess_launcher(const VmFacts& vm, Subject& out) {
    const auto* pod = vm.launcher();
    if (pod == nullptr) {
        const auto* ready = vm.condition("Ready");
        if ((ready != nullptr && ready->reason == "PodNotExists") ||
            (vm.all->has_all("Pod") && cluster::has_whole_lists(vm.all->dump()))) {
            assess_ended_launcher(vm, nullptr, out);
        }
    } else if (has_guest_ended(*pod)) {
        assess_ended_launcher(vm, pod, out);
    } else if (pod->deletion) {
        assess_deleted_launcher(vm, *pod, out);
    } else {
        assess_live_launcher(vm, *pod, out);
    }
}

Problem two_launchers(const VmFacts& vm, const kube::PodRecord& own, const kube::PodRecord& other,
                      std::optional<WallTime> since) {
    Problem problem{
        .code = Code::vm_runs_twice,
        .cause = "two-launchers",
        .summary = "two running launcher pods",
        .text = fmt::format("The VM has two running launcher pods and no migration: {} on {}, and "
                            "{} on {}. Both may write to its disks.",
                            own.meta.name, own.node.view(), other.meta.name, other.node.view()),
        .remedy = {.text = "find out which pod runs the guest, then delete the other one"},
        .since = since,
        .evidence = vm.all->evidence_of(other)};
    for (const auto* each : {&own, &other}) {
        problem.remedy.actions.push_back(remedy::kubectl(
            fmt::format("exec {} -c compute -- virsh list", kubectl_name(each->meta))));
    }
    return problem;
}

/// Outside a migration, a VM has one launcher that has not ended.
void assess_other_launchers(const VmFacts& vm, Subject& out) {
    const auto* own = vm.launcher();
    const auto is_other = [own](const kube::PodRecord* pod) {
        return pod != own && pod->phase == "Running";
    };
    const auto other = std::ranges::find_if(vm.launchers, is_other);
    const auto is_in_migration = [&vm](const kube::PodRecord* pod) {
        return std::ranges::any_of(vm.migrations, [pod](const kube::MoveRecord* each) {
            return !each->is_final() && each->meta.uid == pod->migration_uid;
        });
    };
    if (own == nullptr || other == vm.launchers.end() ||
        (vm.vmi->move && vm.vmi->move->is_under_way()) ||
        std::ranges::any_of(vm.launchers, is_in_migration)) {
        return;
    }
    const auto& pod = **other;
    std::optional<WallTime> since = std::max({pod.creation, own->creation, pod.deletion});
    since = std::max(since, vm.vmi->move ? vm.vmi->move->end : std::nullopt);
    if (!vm.all->is_overdue(since, usual::start)) {
        return;
    }
    Problem problem{
        .code = Code::vm_unhealthy,
        .cause = "launcher-left",
        .summary = "an old launcher pod that does not end",
        .text = fmt::format(
            "The old launcher pod {} has not ended. KubeVirt starts no migration while it exists.",
            pod.meta.name),
        .remedy = {.text = "delete the old pod, whose QEMU has ended",
                   .actions = {remedy::Delete{.object = cluster::object_ref("Pod", pod.meta)}}},
        .since = since,
        .evidence = vm.all->evidence_of(pod)};
    out.add(has_guest_ended(pod) ? std::move(problem) : two_launchers(vm, *own, pod, since));
}

}  // namespace

void assess_running(const VmFacts& vm, Subject& out) {
    const bool migrates = vm.is_migrating();
    set_state(out, migrates ? State::changing : State::healthy, migrates ? "migrating" : "running");
    const auto* paused = kube::find_condition(vm.vmi->conditions, "Paused");
    if (kube::is_true(paused)) {
        assess_pause(vm, *paused, out);
    }
    assess_launcher(vm, out);
    assess_other_launchers(vm, out);
    assess_conditions(vm, out);
    assess_disks(vm, out);
    const auto& nodes = vm.roots->without_handler;
    if (const auto found = nodes.find(vm.vmi->node.view()); found != nodes.end()) {
        out.add({.code = Code::vm_unhealthy,
                 .cause = "no-handler",
                 .summary = "a node on which virt-handler does not work",
                 .text = "The VM runs, but KubeVirt cannot migrate or stop it without virt-handler "
                         "on its node.",
                 .remedy = {.text = "repair virt-handler on the node"},
                 .root = found->second});
    }
}

}  // namespace scout::assess
