// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/abandoned_migrations.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <spdlog/spdlog.h>

#include "aggregator/evacuation/evacuation_messages.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "base/logging.h"
#include "cluster/evacuation/evacuation_acts.h"
#include "cluster/model/object_references.h"
#include "migration/evacuation/evacuation_types.h"
#include "migration/evacuation/eviction.h"

namespace scout::aggregator {
namespace {

constexpr std::chrono::seconds cancel_retry_interval{1};
/// By then the guest has been killed, or its pod was not stopped after all.
constexpr std::chrono::minutes max_cancel_time{2};

/// The step that ends a migration. While the VMI keeps its mark, KubeVirt replaces a deleted one;
/// one that is not handed off does not block the shutdown, so it is left alone.
/// The target pod is never deleted: an outage can hide that the guest already runs in it.
std::optional<migration::EvacuationOrder> cancel_step(const migration::MoveFacts& move,

                                                      bool mark_stays) {
    using migration::EvacuationStep;
    using migration::MovePhase;
    if (move.is_final() || move.deleting || (mark_stays && move.phase < MovePhase::prepared)) {
        return std::nullopt;
    }
    return {{.step = EvacuationStep::delete_move, .object = move.name}};
}

}  // namespace

bool is_shutting_down(const EvacuationView& view, const NamedEvacuation& named) {
    const auto vmi = view.vmi(named);
    const auto pod = view.pod(named.pod_uid);
    return vmi && pod && vmi->phase == "Running" && !vmi->deletion && !pod->is_final() &&
           vmi->node == pod->node;
}

AbandonedMigrations::AbandonedMigrations(const asio::any_io_executor& loop, Parts parts)
    : parts_(std::move(parts)), scope_(loop) {}

void AbandonedMigrations::add(const NamedEvacuation& named, const std::string& node,
                              SteadyTime cancel_at, SteadyTime lost_at) {
    entries_[named.vmi_uid] = {.named = named,
                               .node = node,
                               .cancel_at = cancel_at,
                               .lost_at = lost_at,
                               .next_try = cancel_at};
}

/// Aborting a migration in post-copy would lose the guest.
bool AbandonedMigrations::is_needed(const Entry& entry) const {
    const auto vmi = parts_.view.vmi(entry.named);
    if (!vmi || vmi->node != entry.node || vmi->phase != "Running") {
        return false;
    }
    if (entry.named.state == migration::EvacuationState::released &&
        !is_shutting_down(parts_.view, entry.named)) {
        return false;
    }
    const auto& state = vmi->migration;
    const bool post_copy = state && state->is_under_way() && state->mode == "PostCopy";
    return !post_copy && !parts_.has_agent(entry.named.vmi_uid);
}

void AbandonedMigrations::poll() {
    const auto now = parts_.clock.steady();
    std::erase_if(entries_, [this, now](const auto& each) {
        const auto& entry = each.second;
        return now >= entry.cancel_at &&
               (now >= entry.cancel_at + max_cancel_time || !is_needed(entry));
    });
    for (auto& [uid, entry] : entries_) {
        entry.overdue = now >= entry.cancel_at && now >= entry.lost_at;
        if (entry.overdue && parts_.on_overdue) {
            parts_.on_overdue(entry.node);
        }
        if (entry.busy || now < entry.next_try) {
            continue;
        }
        if (entry.named.state == migration::EvacuationState::released) {
            continue;  // the agent has left nothing to cancel
        }
        entry.busy = true;
        entry.next_try = now + cancel_retry_interval;
        const cluster::EvacuationSubject subject{.space = entry.named.space,
                                                 .vmi = entry.named.vmi,
                                                 .vmi_uid = uid,
                                                 .pod = {},
                                                 .pod_uid = entry.named.pod_uid,
                                                 .node = entry.node,
                                                 .strategy = parts_.view.strategy()};
        scope_.spawn("abandoned migration", [this, subject] { return try_cancel(subject); });
    }
}

Task<> AbandonedMigrations::try_cancel(cluster::EvacuationSubject subject) {
    // poll() is iterating over the entries.
    const auto loop = co_await asio::this_coro::executor;
    co_await asio::post(loop, asio::use_awaitable);
    const bool finished = co_await cancel(subject);
    if (const auto found = entries_.find(subject.vmi_uid); found != entries_.end()) {
        found->second.busy = false;
        if (finished && found->second.overdue) {
            entries_.erase(found);
        }
    }
}

Task<bool> AbandonedMigrations::cancel(cluster::EvacuationSubject subject) {
    using migration::StepOutcome;
    const auto listed = co_await parts_.acts.list_moves(subject);
    const auto vmi = co_await parts_.acts.read_vmi(subject);
    if (listed.outcome != StepOutcome::done || vmi.outcome != StepOutcome::done) {
        co_return false;
    }
    if (!vmi.facts || vmi.facts->uid != subject.vmi_uid || vmi.facts->node != subject.node) {
        co_return true;
    }
    const bool marked = vmi.facts->marked_node == subject.node &&
                        vmi.facts->strategy != migration::EvictionStrategy::external;
    // The preStop hook may have aborted the migration already.
    if (const auto entry = entries_.find(subject.vmi_uid);
        entry != entries_.end() &&
        entry->second.named.state == migration::EvacuationState::moving) {
        report(subject);
    }
    bool mark_stays = false;
    if (marked) {
        migration::EvacuationOrder order{.step = migration::EvacuationStep::cancel_mark,
                                         .object = {}};
        const auto outcome = co_await parts_.acts.carry_out(subject, std::move(order));
        mark_stays = outcome != StepOutcome::done;
    }
    bool finished = !marked;
    for (const auto& move : listed.moves) {
        finished = finished && move.is_final();
        if (auto order = cancel_step(move, mark_stays)) {
            report(subject);
            static_cast<void>(co_await parts_.acts.carry_out(subject, *std::move(order)));
        }
    }
    co_return finished;
}

void AbandonedMigrations::report(const cluster::EvacuationSubject& subject) {
    const auto found = entries_.find(subject.vmi_uid);
    if (found == entries_.end() || std::exchange(found->second.reported, true)) {
        return;
    }
    ++given_up_;
    spdlog::warn("cancelling a migration whose agent is gone vmi={} node={}",
                 log_value(subject.space + "/" + subject.vmi), log_value(subject.node));
    parts_.events.record(
        {.regarding = cluster::vmi_reference(subject.space, subject.vmi, subject.vmi_uid),
         .related = {},
         .warning = true,
         .reason = "EvacuationGivenUp",
         .action = "LetStop",
         .note = "the agent on " + subject.node +
                 " is gone and the migration has not ended in time; cancelling it so that the "
                 "guest can shut down"});
}

}  // namespace scout::aggregator
