// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/evacuation_withdrawal.h"

#include <algorithm>

namespace scout::migration::evacuation {

Command Withdrawal::next(const Inputs& in, const Request& request) const {
    // KubeVirt refuses to cancel another node's mark, and any mark without the Node object.
    const bool marked =
        in.is_marked() || request.is_marked() || (request.is_in_doubt() && !in.has_any_mark());
    const bool cancellable = in.settings.cancellable && !in.source_is(SourceNode::gone);
    const bool external = in.vmi && in.vmi->strategy == EvictionStrategy::external;
    if (marked && cancellable && !external && !cancel_sent()) {
        return command(EvacuationStep::cancel_mark);
    }
    if (auto deletion = next_deletion(in)) {
        return deletion;
    }
    // After a restart of the agent, only the launcher shows that a migration runs.
    const bool begun =
        request.was_sent() || cancel_sent() || !deleted_.empty() || in.launcher.migrating;
    return begun && !verified_ && !has_blocker(in) ? command(EvacuationStep::list_moves)
                                                   : std::nullopt;
}

/// Never deletes a target pod: a stale status can hide that the guest already runs in it.
Command Withdrawal::next_deletion(const Inputs& in) const {
    for (const auto& each : in.migrations) {
        if (blocks_stop(in, each) && !deleted_.contains(each.name)) {
            return command(EvacuationStep::delete_move, each.name);
        }
    }
    return std::nullopt;
}

void Withdrawal::on_deleted(const std::string& migration) {
    deleted_.insert(migration);
    verified_ = false;
}

void Withdrawal::on_mark_seen(Request& request, SteadyTime now) {
    if (mark_ == Mark::cancelled && request.take_lost_mark(now)) {
        mark_ = Mark::untouched;
        verified_ = false;
    }
}

void Withdrawal::restart() {
    mark_ = cancel_refused() ? Mark::refused_earlier : Mark::untouched;
    deleted_.clear();
}

bool Withdrawal::is_futile(const Inputs& in) const {
    return cancel_refused() || deleted_.size() > 1 || (!in.settings.cancellable && in.is_marked());
}

/// If deleting is futile, a migration is left alone until its hand-off.
bool Withdrawal::blocks_stop(const Inputs& in, const MoveFacts& migration) const {
    if (migration.phase == MovePhase::prepared) {
        return !deleted_.contains(migration.name);  // KubeVirt aborts it if it ever starts.
    }
    return !migration.is_final() && (migration.phase == MovePhase::running || !is_futile(in));
}

bool Withdrawal::has_blocker(const Inputs& in) const {
    return std::ranges::any_of(in.migrations,
                               [this, &in](const auto& each) { return blocks_stop(in, each); });
}

}  // namespace scout::migration::evacuation
