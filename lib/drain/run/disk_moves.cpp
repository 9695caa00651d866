// SPDX-License-Identifier: Apache-2.0
#include "drain/run/disk_moves.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "cluster/disks/disk_planner.h"
#include "drain/lookup.h"
#include "drain/open_moves.h"

namespace scout::drain {

void DiskMoves::adopt() {
    for (const auto& [vm, open] : open_moves(run_->objects())) {
        if (!run_->is_loaded || !is_own_move(run_->progress, vm, open) || moves_.contains(vm)) {
            continue;
        }
        // Another run may be draining a node that this upgrade has not reached.
        const bool is_ours =
            run_->record(open.drained).holder || !cluster::disk_move::is_driven(open, run_->wall);
        if (is_ours && known_.insert(open.id).second) {
            const disks::Request request{
                .vm = vm,
                .attempts = run_->task.settings.attempts,
                .replanned = cluster::replan_disks(run_->objects(), vm, open,
                                                   run_->task.request.disks.storage_class)};
            moves_.emplace(vm, Move{.reconciler = {request, run_->host},
                                    .drained = open.drained,
                                    .is_adopted = true});
            run_->waiting({.node = open.drained,
                           .vmi = vm,
                           .text = fmt::format(
                               "waiting for the disk move of {}, which an earlier run began", vm)});
        }
    }
}

bool DiskMoves::can_begin() const {
    const auto exists = [this](const std::string& claim) {
        return find_named(run_->objects().scheduling->claims, claim) != nullptr;
    };
    return std::ranges::all_of(moves_, [&exists](const auto& each) {
        return std::ranges::all_of(each.second.new_claims, exists);
    });
}

bool DiskMoves::begin(const PlannedVm& vm) {
    constexpr auto can = migration::Verdict::can;
    const cluster::DiskPlanner planner(run_->objects(), run_->map);
    const auto plan = planner.plan(vm.vmi, run_->task.request.disks.storage_class);
    if (plan.verdict() != can) {
        return false;
    }
    const auto fit = planner.ledger().check(plan, vm.target.value_or(""));
    if (fit.verdict() != can) {
        return false;
    }
    // After a failure the Mover plans again, and prefers another target.
    const disks::Request request{.vm = vm.vmi,
                                 .disks = cluster::record_disks(plan, fit),
                                 .target = fit.node,
                                 .hostname = vm.hostname,
                                 .drained = vm.node,
                                 .attempts = 1};
    Move move{.reconciler = {request, run_->host}, .drained = vm.node};
    for (const auto& disk : request.disks) {
        move.new_claims.insert(plan.ns + "/" + disk.new_claim);
    }
    summaries_.erase(vm.vmi);
    return moves_.emplace(vm.vmi, std::move(move)).second;
}

Next DiskMoves::next() {
    const bool goes_back = run_->ending || run_->task.mode == Mode::undrain;
    for (auto each = moves_.lower_bound(turn_); each != moves_.end();) {
        auto& reconciler = each->second.reconciler;
        if (goes_back && !std::exchange(each->second.is_cancelled, true)) {
            reconciler.cancel();
        }
        auto operation = reconciler.step(run_->now, run_->wall);
        if (const auto* record = reconciler.record()) {
            known_.insert(record->id);
        }
        if (!std::holds_alternative<op::Wait>(operation)) {
            turn_ = each->first;
            return Decision{
                .operation = std::move(operation),
                .then = [&reconciler](const Outcome& outcome) { reconciler.report(outcome); }};
        }
        if (const auto& summary = reconciler.summary()) {
            finish(each->first, each->second, *summary);
            each = moves_.erase(each);
        } else {
            ++each;
        }
    }
    turn_.clear();
    return std::nullopt;
}

void DiskMoves::finish(const std::string& vm, const Move& move, const disks::Summary& summary) {
    using disks::End;
    const auto prefix = std::string{split_name(vm).first} + "/";
    for (const auto& claim : move.new_claims) {
        if (summary.end != End::not_begun) {
            run_->unused_claims.erase(claim);
        }
    }
    for (const auto& claim : summary.old_claims) {
        run_->old_claims.insert(prefix + claim);
    }
    for (const auto& claim : summary.unused_claims) {
        run_->unused_claims.insert(prefix + claim);
    }
    run_->emit({.event = "disk-move-ended",
                .node = move.drained,
                .vmi = vm,
                .text = summary.text,
                .more = {{"end", to_string(summary.end)}, {"reason", summary.reason}}});
    const bool drains = run_->task.mode != Mode::undrain;
    if (summary.end == End::busy || summary.end == End::undecided ||
        summary.end == End::unfinished) {
        left_open_[vm] = move.drained;
        if (drains) {
            run_->end(
                Ending::stopped,
                fmt::format("the run has stopped, because it cannot end the disk move of {}", vm));
        }
    } else if (drains && summary.end == End::reverted && summary.guest_ended && !summary.stopped) {
        run_->note(move.drained, fmt::format("if only node {} reaches the disks of {}, it cannot "
                                             "start until that node is undrained",
                                             move.drained, vm));
    }
    summaries_[vm] = summary;
}

std::optional<disks::Summary> DiskMoves::take_summary(const std::string& vm) {
    auto entry = summaries_.extract(vm);
    return entry.empty() ? std::nullopt : std::optional{std::move(entry.mapped())};
}

bool DiskMoves::has_adopted() const {
    return std::ranges::any_of(moves_, [](const auto& each) { return each.second.is_adopted; });
}

bool DiskMoves::has_left_open(const std::string& node) const {
    return std::ranges::any_of(left_open_,
                               [&node](const auto& each) { return each.second == node; });
}

bool DiskMoves::delays_exit() {
    constexpr std::chrono::minutes limit{2};
    if (!run_->ending || moves_.empty()) {
        return false;
    }
    const auto end = exit_at_.value_or(run_->now + limit);
    exit_at_ = end;
    // A second signal kills the process, so this may be its last line.
    for (const auto& [vm, move] : moves_) {
        run_->waiting(
            {.node = move.drained,
             .vmi = vm,
             .text = fmt::format(
                 "cancelling the disk move of {}, whose run strategy is Manual until that is done",
                 vm)});
    }
    return run_->now < end;
}

void DiskMoves::report_left() {
    for (const auto& [vm, move] : moves_) {
        left_open_[vm] = move.drained;
    }
    for (const auto& [vm, open] : open_moves(run_->objects())) {
        if (is_own_move(run_->progress, vm, open) && !known_.contains(open.id)) {
            left_open_[vm] = open.drained;
        }
    }
    for (const auto& [vm, node] : left_open_) {
        run_->emit({.event = "left",
                    .node = node,
                    .vmi = vm,
                    .text = fmt::format("the disk move of {} is still open, so its run strategy "
                                        "stays Manual. Do not start or restart the VM. {}",
                                        vm, open_move_advice(vm, run_->task.request.commands)),
                    .more = {{"cause", "disk-move-open"}}});
    }
}

}  // namespace scout::drain
