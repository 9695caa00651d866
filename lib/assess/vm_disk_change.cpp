// SPDX-License-Identifier: Apache-2.0
// A VM whose disks are being moved, or that names another claim than the one that has its data.
#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/vm_facts.h"
#include "cluster/advice/disk_remedy.h"
#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_state.h"
#include "cluster/guard/disk_text.h"
#include "cluster/guard/guard.h"
#include "cluster/guard/subject.h"
#include "cluster/model/disk_move_record.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

using cluster::DiskCause;

std::optional<Result<cluster::disk_move::Record>> open_disk_move(const Facts& facts,
                                                                 std::string_view vm) {
    const auto& objects = facts.dump().objects.guard;
    const auto slash = vm.find('/');
    return cluster::guarding::open_move(
        objects == nullptr
            ? nullptr
            : cluster::guarding::named(objects->vms, vm.substr(0, slash), vm.substr(slash + 1)));
}

bool cannot_finish(DiskCause cause) {
    return cause == DiskCause::claim_missing || cause == DiskCause::too_small ||
           cause == DiskCause::own_node;
}

/// None is vm-needs-restart, because a script may restart the VMs that have that code.
Code code_of_disks(DiskCause cause, const Subject& subject) {
    if (cause == DiskCause::replaced) {
        return Code::vm_unhealthy;
    }
    if (cause == DiskCause::cut_off && subject.status == "down") {
        return Code::vm_down;
    }
    return cause == DiskCause::waiting || cannot_finish(cause) ? Code::vm_stuck : Code::wrong_disk;
}

std::optional<Problem> problem_of_disks(const VmFacts& vm, const cluster::DiskComparison& disks,
                                        const Subject& subject) {
    if (disks.state == cluster::DiskState::settled || disks.cause == DiskCause::none ||
        disks.cause == DiskCause::running) {
        return std::nullopt;
    }
    Problem problem{.code = code_of_disks(disks.cause, subject),
                    .cause = std::string{to_string(disks.cause)},
                    .summary = std::string{summary_of(disks.cause)},
                    .text = disk_text(disks),
                    .remedy = disk_remedy(vm.all->dump().objects, vm.meta(), disks)};
    for (const auto* type : {"ManualRecoveryRequired", "RestartRequired", "VolumesChange"}) {
        const auto* condition = vm.condition(type);
        if (condition != nullptr && (kube::is_true(condition) || !condition->message.empty())) {
            problem.evidence.push_back(quote("the VM", *condition));
            problem.since = time_of(*condition);
        }
    }
    if (disks.cause == DiskCause::waiting) {
        const auto* kubevirt = vm.index->kubevirt();
        const bool never_starts = kubevirt != nullptr && kubevirt->update_methods.empty();
        if (!vm.all->is_overdue(problem.since,
                                never_starts ? usual::reaction : usual::migration_request)) {
            return std::nullopt;
        }
        problem.text +=
            never_starts ? " KubeVirt starts no migration, because it has no workloadUpdateMethods."
                         : "";
    }
    return problem;
}

Problem abandoned_move(const VmFacts& vm, const Result<cluster::disk_move::Record>& record,
                       const cluster::DiskComparison& disks) {
    Problem problem{
        .code = Code::vm_stuck,
        .cause = "disk-move-abandoned",
        .summary = "a disk move that nobody drives",
        .text =
            "No scoutctl process drives the VM's disk move. Until the move ends, nothing restarts "
            "the guest.",
        .remedy = {.text = "continue the move, or go back with 'scoutctl migrate --cancel'",
                   .actions = {cluster::move_disks_action(vm.name())}}};
    if (!record) {
        problem.code = Code::not_checked;
        problem.cause = "disk-move-unreadable";
        problem.summary = "a disk move with an unreadable record";
        problem.text = "The record of the VM's disk move cannot be read.";
        problem.evidence = {record.error().message};
        problem.remedy = {.text = "use the version of scoutctl that began the move"};
        return problem;
    }
    if (record->phase == cluster::disk_move::Phase::undecided) {
        problem.remedy = {.text =
                              "compare the old and the new claims, and choose with 'scoutctl "
                              "migrate --move-disks --keep-claims old' or 'new'"};
    }
    if (disks.state == cluster::DiskState::settled &&
        record->phase != cluster::disk_move::Phase::holding && !problem.remedy.actions.empty()) {
        problem.remedy.text = "continue the move, which has nothing left to copy";
    }
    for (const auto& disk : record->disks) {
        problem.evidence.push_back(fmt::format("the move from {} to {} was left in the phase {}",
                                               disk.old_claim, disk.new_claim,
                                               to_string(record->phase)));
    }
    problem.text += disks.cause == DiskCause::none ? "" : " " + disk_text(disks);
    return problem;
}

}  // namespace

void assess_disk_change(const VmFacts& vm, const cluster::Guard& guard, Subject& out) {
    if (out.state == State::unknown || vm.vm == nullptr) {
        return;
    }
    const auto disks = guard.disks_of(vm.name());
    auto problem = problem_of_disks(vm, disks, out);
    if (!problem && !disks.has_record) {
        return;
    }
    const bool is_held = !disks.has_vmi && disks.cause == DiskCause::cut_off;
    std::erase_if(out.problems, [is_held, &disks](const Problem& each) {
        const bool awaits_copy =
            disks.state == cluster::DiskState::copying &&
            (each.cause == "change-not-applied" || each.cause == "no-update-method");
        return each.code == Code::vm_stuck ? awaits_copy
                                           : is_held || each.code == Code::vm_needs_restart;
    });
    if (const auto move = open_disk_move(*vm.all, vm.name())) {
        const bool has_driver = *move && is_driven(**move, vm.all->now());
        // A move passes through the other states, and the command ends them.
        if (*move && disks.state != cluster::DiskState::wrong_start &&
            disks.cause != DiskCause::split && !(is_held && has_driver)) {
            problem.reset();
        }
        if (!has_driver) {
            out.add(abandoned_move(vm, *move, disks));
        }
    }
    if (problem) {
        out.add(std::move(*problem));
    } else if (out.problems.empty()) {
        out.state = State::changing;
    }
}

void blame_disk_moves(const Facts& facts, std::vector<migration::StuckAnswer>& rows) {
    using migration::StuckState;
    // A target waits for its volume, and a fence is meant to wait. Their driver has its own limits.
    std::erase_if(rows, [&facts](const migration::StuckAnswer& row) {
        const auto move = open_disk_move(facts, row.vmi);
        return move && *move &&
               (row.move.starts_with(cluster::disk_move::fence_prefix) ||
                (row.state == StuckState::unschedulable && is_driven(**move, facts.now())));
    });
    const cluster::Guard guard(facts.dump().objects);
    constexpr std::array effects{StuckState::unschedulable, StuckState::backing_off,
                                 StuckState::retrying};
    for (auto& row : rows) {
        const auto disks = guard.disks_of(row.vmi);
        if (disks.state == cluster::DiskState::copying && cannot_finish(disks.cause) &&
            std::ranges::count(effects, row.state) > 0) {
            row.cause = to_string(disks.cause);
            row.waiting_for = fmt::format("a disk move that cannot finish because of {}",
                                          summary_of(disks.cause));
            row.advice = way_back(disks);
            row.remedy = {.text = row.advice};
        }
    }
}

}  // namespace scout::assess
