// SPDX-License-Identifier: Apache-2.0
#include "cluster/disks/disk_planner.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "cluster/disks/claim_quota.h"
#include "cluster/disks/new_claim.h"
#include "cluster/disks/preconditions.h"
#include "cluster/disks/storage_index.h"
#include "cluster/guard/by_name.h"
#include "cluster/guard/lookups.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/state_claims.h"
#include "kube/json/json_pointer.h"

namespace scout::cluster {
namespace disks {
namespace {

using migration::Verdict;

void check_subject(const StorageIndex& index, const guarding::Subject& vm, DiskIssues& out) {
    if (vm.vmi == nullptr && !index.is_listed("VirtualMachineInstance")) {
        out.lack("the list of VirtualMachineInstances");
    } else if (vm.vmi == nullptr || why_not_running(*vm.vmi)) {
        out.refuse("not-running", "the VM is not running, and only a live migration copies disks");
    } else if (!vm.vmi->has_vm) {
        out.refuse("no-vm", "the VMI has no VirtualMachine, which KubeVirt needs to move disks");
    } else if (!vm.has_template() || !kube::pointer::has(vm.running, "/spec") ||
               index.objects().scheduling == nullptr) {
        out.lack("the volumes of the VirtualMachine or of its VMI");
    }
}

void check_input(const StorageIndex& index, const guarding::Subject& vm, DiskIssues& out) {
    if (index.scheduling().storage.is_first_format) {
        out.lack("the storage fields that `collect` dropped up to 0.8.0");
    }
    if (vm.pod == nullptr) {
        out.lack("the VM's launcher pod");
    }
    for (const auto* kind : {"VirtualMachine", "PersistentVolumeClaim", "PersistentVolume",
                             "StorageClass", "ResourceQuota", "LimitRange"}) {
        if (!index.is_listed(kind)) {
            out.lack(fmt::format("the list of {} objects", kind));
        }
    }
}

void find_reusable(const SchedulingObjects& objects, const guarding::Subject& vm,
                   const ClaimUsers& users, PlannedDisk& disk) {
    for (const auto& each : guarding::in_namespace(objects.claims, vm.ns)) {
        if (each.annotations.find(disk_move::vm_annotation) == vm.name &&
            each.annotations.find(disk_move::volume_annotation) == disk.swap.volume &&
            each.labels.find(disk_move::role_label) == disk_move::role_unused && each.claim.bound &&
            !each.claim.deleting && !each.claim.lost && each.storage_class == disk.storage_class &&
            each.is_block == disk.is_block &&
            each.claim.shared == (disk.access_mode == "ReadWriteMany") &&
            each.request == disk.request && each.capacity >= disk.min_volume &&
            !users.contains(migration::scheduling::claim_key(vm.ns, each.meta.name))) {
            disk.reusable.push_back(each.meta.name);
        }
    }
}

void add_disks(const StorageIndex& index, const guarding::Subject& vm, const ClaimUsers& users,
               std::string_view storage_class, DiskPlan& out) {
    bool needs_move = false;
    for (const auto& volume : vm.running_volumes()) {
        const auto* old = guarding::named(index.scheduling().claims, vm.ns, volume.claim);
        if (volume.claim.empty() || (old != nullptr && old->claim.shared)) {
            continue;
        }
        needs_move = true;
        if (old != nullptr) {
            check_volume(index.objects(), vm, volume, users, out);
        }
        if (old == nullptr || old->request == 0 || old->capacity == 0) {
            out.lack(fmt::format("the claim {} with its size", volume.claim));
            continue;
        }
        auto& disk = out.disks.emplace_back(plan_claim(index, *old, storage_class, out));
        disk.swap.volume = volume.name;
        disk.is_owned = old->owner_kind == "VirtualMachine" && old->owner_name == vm.name;
        find_reusable(index.scheduling(), vm, users, disk);
    }
    if (!needs_move) {
        out.refuse("no-local-disks", "the VM has no claim that needs to move");
    }
}

std::string replaced_state_claim(const SchedulingObjects& objects, const ScheduledPod& launcher) {
    for (const auto& name : launcher.pod.claims) {
        const auto* claim = guarding::named(objects.claims, launcher.pod.space, name);
        if (name.starts_with(state_claim_prefix) && claim != nullptr && !claim->claim.shared) {
            return name;
        }
    }
    return {};
}

/// One copy of the objects serves all VMs, because their disks do not affect each other's
/// placement.
Objects assume_all_disks_move(const Objects& objects) {
    std::vector<DiskPlan> plans;
    for (const auto& vmi : objects.vmis) {
        if (has_disks_to_move(vmi)) {
            auto& plan = plans.emplace_back();
            plan.ns = vmi.meta.space.str();
            plan.name = vmi.meta.name;
            for (const auto& claim : vmi.traits.unshared_claims) {
                plan.disks.emplace_back().swap.old_claim = claim.str();
            }
        }
    }
    return assume_disks_move(objects, plans);
}

int target_rank(const DiskFit& fit) {
    if (fit.verdict() == Verdict::cannot) {
        return fit.issues.front().code == "placement" ? 3 : 4;
    }
    if (fit.verdict() == Verdict::unknown) {
        return 2;
    }
    // A note says that a disk grows there, or that the free space is not known.
    return fit.issues.empty() ? 0 : 1;
}

}  // namespace
}  // namespace disks

struct DiskPlanner::State {
    State(const Objects& objects, const migration::CpuMap* map)
        : lookups(objects, map), ledger(objects) {}

    guarding::Lookups& placement() {
        return assumed_lookups
                   ? *assumed_lookups
                   : assumed_lookups.emplace(
                         assumed.emplace(disks::assume_all_disks_move(lookups.objects())),
                         lookups.cpu_map());
    }

    std::vector<DiskFit> search(const DiskPlan& plan, bool needs_all) {
        using migration::Verdict;
        std::vector<DiskFit> out;
        const auto vm = placement().subject(plan.ns + "/" + plan.name);
        if (vm.vmi == nullptr) {
            return out;
        }
        const auto best = needs_all ? Verdict::can : placement().find_target(vm, "").verdict;
        for (const auto& node : lookups.objects().nodes) {
            if (node.meta.name == vm.vmi->node.view()) {
                continue;
            }
            auto& fit = out.emplace_back(ledger.check(plan, node.meta.name));
            if (fit.verdict() == Verdict::cannot) {
                continue;
            }
            auto [verdict, reason] = placement().find_target(vm, fit.node);
            if (verdict != Verdict::can) {
                fit.add({.verdict = verdict, .code = "placement", .text = std::move(reason)});
            }
            if (!needs_all && fit.verdict() == best) {
                break;
            }
        }
        std::ranges::stable_sort(out, {}, &disks::target_rank);
        return out;
    }

    guarding::Lookups lookups;
    StorageLedger ledger;
    std::optional<disks::ClaimUsers> users;
    std::optional<Objects> assumed;
    std::optional<guarding::Lookups> assumed_lookups;
};

DiskPlanner::DiskPlanner(const Objects& objects, const migration::CpuMap* map)
    : state_(std::make_shared<State>(objects, map)) {}

DiskPlan DiskPlanner::plan(std::string_view vm, std::string_view storage_class) const {
    const auto& index = ledger().index();
    const auto subject = state_->lookups.subject(vm);
    DiskPlan out;
    out.ns = subject.ns;
    out.name = subject.name;
    disks::check_subject(index, subject, out);
    if (!out.issues.empty()) {
        return out;
    }
    out.vm_uid = subject.vm->meta.uid;
    disks::check_input(index, subject, out);
    disks::check_whole_vm(index.objects(), subject, out);
    auto& users = state_->users;
    disks::add_disks(index, subject,
                     users ? *users : users.emplace(disks::find_claim_users(index.objects())),
                     storage_class, out);
    if (subject.pod != nullptr) {
        out.state_claim = disks::replaced_state_claim(index.scheduling(), *subject.pod);
    }
    disks::check_claim_quota(index.scheduling(), out, {}, {}, out);
    return out;
}

std::vector<DiskFit> DiskPlanner::targets(const DiskPlan& plan) const {
    return state_->search(plan, true);
}

DiskFit DiskPlanner::best_target(const DiskPlan& plan) const {
    auto found = state_->search(plan, false);
    if (found.empty()) {
        found.emplace_back().refuse("placement", "there is no other node");
    }
    return std::move(found.front());
}

const StorageLedger& DiskPlanner::ledger() const {
    return state_->ledger;
}

std::vector<disk_move::Disk> replan_disks(const Objects& objects, std::string_view vm,
                                          const disk_move::Record& record,
                                          std::string_view storage_class) {
    const DiskPlanner planner(objects);
    // The plan's verdict is about a new move, which the open one forbids.
    auto plan = planner.plan(vm, storage_class);
    auto planned = std::exchange(plan.disks, {});
    auto ledger = planner.ledger();
    auto out = record.disks;
    for (auto& disk : out) {
        boost::system::error_code ignored;
        const auto recorded = boost::json::parse(std::exchange(disk.manifest, {}), ignored);
        const auto found = std::ranges::find_if(planned, [&disk, &recorded](const auto& each) {
            return each.swap.old_claim == disk.old_claim &&
                   each.storage_class == kube::pointer::text(recorded, "/spec/storageClassName");
        });
        if (found == planned.end() || recorded.is_null() ||
            guarding::named(objects.scheduling->claims, plan.ns, disk.new_claim) != nullptr) {
            continue;
        }
        plan.disks = {*found};
        planned.erase(found);  // The record may list a disk twice.
        plan.disks.front().reusable.clear();
        if (const auto fit = ledger.take(plan, record.target);
            fit.verdict() == migration::Verdict::can) {
            disk.manifest = record_disks(plan, fit).front().manifest;
        }
    }
    return out;
}

}  // namespace scout::cluster
