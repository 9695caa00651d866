// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/disk_copies.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace scout::rehearsal {

DiskCopies::DiskCopies(const cluster::StorageLedger* start)
    : start_(start), ledger_(start == nullptr ? std::nullopt : std::optional{*start}) {}

std::optional<std::int64_t> DiskCopies::bytes(const Workload& vm) const {
    if (copied_.contains(&vm) && !vm.stays_local) {
        return std::nullopt;
    }
    return vm.disks == nullptr ? vm.pending_copy : vm.disks->bytes();
}

std::optional<cluster::DiskIssue> DiskCopies::objection(const Workload& vm,
                                                        std::string_view node) const {
    if (vm.pending_copy && copied_.contains(&vm) && vm.stays_local) {
        return cluster::DiskIssue{
            .code = "local-after-copy",
            .text = "after its present disk copy the VM has a ReadWriteOnce disk again",
            .way_out = "let that copy end, and plan again with --move-disks"};
    }
    if (vm.disks == nullptr || !ledger_) {
        return std::nullopt;
    }
    // Shared claims need no further space, but they reach only the nodes that their class serves.
    auto fit = (bytes(vm) ? *ledger_ : *start_).check(*vm.disks, node);
    return fit.verdict() == migration::Verdict::can ? std::nullopt
                                                    : std::optional{std::move(fit.issues.front())};
}

std::optional<std::int64_t> DiskCopies::copy(const Workload& vm, std::string_view node) {
    const auto copied = bytes(vm);
    if (copied) {
        copied_.insert(&vm);
        if (vm.disks != nullptr && ledger_) {
            ledger_->take(*vm.disks, node);
        }
    }
    return copied;
}

void apply_disk_plan(const cluster::DiskPlan& plan, Workload& vm) {
    constexpr std::string_view reason = "DisksNotLiveMigratable";
    auto& names = vm.obstacle_names;
    const auto count = std::ranges::count(names, reason);
    if (plan.verdict() == migration::Verdict::can) {
        for (auto i = std::ssize(names) - 1; i >= 0; --i) {
            if (*(names.begin() + i) == reason) {
                names.erase(names.begin() + i);
                vm.obstacles.erase(vm.obstacles.begin() + i);
            }
        }
        vm.disks = &plan;
        vm.stays_local = !plan.becomes_shared();
        // `scoutctl drain` migrates it, whatever an eviction would do.
        if (vm.in_drain == cluster::InDrain::shut_down && !vm.is_guest_node) {
            vm.in_drain = cluster::InDrain::moved;
        }
    } else {
        vm.disk_issue = &plan.issues.front();
        if (count == std::ssize(names)) {
            names.emplace(names.begin(), disk_move_cause);
            vm.obstacles.erase(vm.obstacles.begin(), vm.obstacles.begin() + count);
        }
        for (const auto& issue : plan.issues) {
            if (issue.verdict == plan.verdict()) {
                vm.obstacles.push_back(issue_text(issue));
            }
        }
    }
}

std::string issue_text(const cluster::DiskIssue& issue) {
    return issue.way_out.empty() ? issue.text : issue.text + "; " + issue.way_out;
}

}  // namespace scout::rehearsal
