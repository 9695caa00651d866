// SPDX-License-Identifier: Apache-2.0
// A VM that names another claim than the one that has its data.
#include <algorithm>
#include <utility>
#include <vector>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/vm_facts.h"
#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_state.h"
#include "cluster/guard/guard.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

bool launcher_lacks_claim(const VmFacts& vm) {
    const auto& read = vm.all->dump().objects.scheduling;
    const auto* launcher = vm.launcher();
    const auto* pod =
        read == nullptr || launcher == nullptr
            ? nullptr
            : cluster::guarding::named(read->pods, vm.meta().space.view(), launcher->meta.name);
    return pod != nullptr && std::ranges::any_of(vm.vmi->volumes, [pod](const auto& volume) {
               return std::ranges::count(pod->pod.claims, volume.claim.view()) == 0;
           });
}

/// Comparing the disks of every VM would slow the check down.
bool may_have_changed_disks(const VmFacts& vm) {
    if (vm.vm == nullptr) {
        return false;
    }
    if (vm.condition("VolumesChange") != nullptr ||
        vm.condition("ManualRecoveryRequired") != nullptr) {
        return true;
    }
    return vm.vmi != nullptr && (vm.vm->volumes != vm.vmi->volumes || launcher_lacks_claim(vm));
}

}  // namespace

void assess_disk_change(const VmFacts& vm, const cluster::Guard& guard, Subject& out) {
    if (out.state == State::unknown || vm.is_migrating() || !may_have_changed_disks(vm)) {
        return;
    }
    const auto disks = guard.disks_of(vm.name());
    if (disks.state == cluster::DiskState::settled || disks.state == cluster::DiskState::copying) {
        return;
    }
    const bool is_held = vm.vmi == nullptr;
    // The code is not vm-needs-restart, because a script may restart the VMs that have it.
    Problem problem{.code = is_held && out.status == "down" ? Code::vm_down : Code::vm_unhealthy,
                    .cause = "disk-change",
                    .summary = "a claim that may lack the guest's data",
                    .text = "The VM names another claim than the one that has the guest's data.",
                    .remedy = {.text = "name the old claim in the VM again",
                               .actions = {remedy::Manual{}, remedy::Restart{.vm = vm.name()}}}};
    if (disks.state == cluster::DiskState::split) {
        problem.code = Code::vm_stuck;  // An error, because even a migration would lose writes.
    }
    for (const auto* type : {"ManualRecoveryRequired", "RestartRequired"}) {
        if (const auto* condition = vm.condition(type); kube::is_true(condition)) {
            problem.evidence.push_back(quote("the VM", *condition));
        }
    }
    std::erase_if(out.problems, [is_held](const Problem& each) {
        return each.code == Code::vm_needs_restart || (is_held && each.code != Code::vm_stuck);
    });
    out.add(std::move(problem));
}

}  // namespace scout::assess
