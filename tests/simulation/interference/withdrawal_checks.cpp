// SPDX-License-Identifier: Apache-2.0
#include "simulation/interference/withdrawal_checks.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "simulation/model/fields.h"

namespace scout::simulation {

namespace {

using migration::EvacuationState;

/// For a poll of the launcher, and a few commands.
constexpr std::chrono::seconds reaction_time{4};
/// For the agent to measure the speed of a copy.
constexpr std::chrono::seconds measuring_time{16};

}  // namespace

void WithdrawalChecks::on_event(const Event& event) {
    const auto now = scheduler_.now();
    if (event.what == Happened::migration_created) {
        created_at_ = now;
        handed_off_at_ = SteadyTime::max();
    } else if (event.what == Happened::handed_off) {
        handed_off_at_ = now;
    } else if (event.what == Happened::copy_started) {
        started_at_ = now;
    } else if (event.what == Happened::post_copy_started) {
        post_copy_ = true;
    }
}

void WithdrawalChecks::require(bool holds, const char* name, const char* otherwise) {
    findings_.outcome.coverage[name] = 1;
    findings_.require(holds, Property::withdrawal, vm_.spec.name, otherwise);
}

void WithdrawalChecks::check(const migration::Evacuation& evacuation, SteadyTime calm_since) {
    const auto now = scheduler_.now();
    const auto before = std::exchange(state_, evacuation.state());
    if (std::exchange(stop_by_, evacuation.stop_by()) != stop_by_) {
        deadline_changed_at_ = now;
    }
    if (!evacuation.is_over() && state_ != EvacuationState::suspected) {
        held_until_ = now;
    }
    if (state_ == EvacuationState::given_up) {
        given_up_at_ = now;
    }
    if (!source_.has_guest() || !vm_.vmi || vm_.vmi->deleting || is_final(*vm_.vmi)) {
        return;
    }
    if (now >= evacuation.killed_at()) {
        require(evacuation.is_over() ||
                    now < std::max(evacuation.killed_at(), deadline_changed_at_) + Duration{1'000},
                "expired stops", "has an evacuation that outlasts its grace period");
    } else if (!post_copy_) {
        if (before == EvacuationState::given_up && given_up_at_ != SteadyTime{} &&
            source_.is_copying() && now > started_at_ + reaction_time) {
            require(state_ != EvacuationState::released, now > stop_by_ ? "slow aborts" : "aborts",
                    "is released while its launcher still aborts");
        }
        calm_since = std::max(calm_since, deadline_changed_at_);
        check_hopeless(calm_since);
        check_migration(evacuation, calm_since);
        check_mark(calm_since);
    }
}

/// A migration is hopeless if it has missed the policy that it needs, or cannot start.
void WithdrawalChecks::check_hopeless(SteadyTime calm_since) {
    const auto now = scheduler_.now();
    if (source_.node().handler_runs) {
        handler_seen_at_ = now;
    }
    if (!unfinished_migration(vm_) || now < std::max(calm_since, created_at_) + reaction_time) {
        return;
    }
    const bool endless = source_.is_copying() && vm_.spec.converged_copy_time &&
                         vm_.spec.eviction_strategy != "External" &&
                         !migration_state(*vm_.vmi).contains("migrationPolicyName") &&
                         now > std::max(calm_since, started_at_) + measuring_time;
    const bool stranded = now > handler_seen_at_ + reaction_time && started_at_ < created_at_;
    if (endless || stranded) {
        require(state_ != EvacuationState::moving, "hopeless migrations",
                "waits for a hopeless migration");
    }
}

void WithdrawalChecks::check_migration(const migration::Evacuation& evacuation,
                                       SteadyTime calm_since) {
    const auto now = scheduler_.now();
    if (now < stop_by_ || held_until_ + Duration{500} < evacuation.cancel_at()) {
        return;
    }
    // While the mark stays, a migration is left alone until its hand-off.
    const auto since = std::max(calm_since, drained_ ? handed_off_at_ : created_at_);
    const bool in_time = since < evacuation.cancel_at() - reaction_time;
    if (in_time && vm_.spec.abort_time < Duration{2'000}) {
        // KubeVirt aborts only a running migration, so it may copy a guest that is shutting down.
        require(!source_.is_copying() || vm_.shuts_down, "kept reserves",
                "is copied during its reserve, although it aborts quickly");
    }
    const auto migration = unfinished_migration(vm_);
    if (migration && (in_time || (source_.is_copying() && held_until_ >= stop_by_ &&
                                  since < now - 2 * reaction_time))) {
        require(migration->deleting, "late migrations",
                "has a late migration that nobody has cancelled");
    }
}

/// Also a mark that a delayed command sets after the withdrawal.
void WithdrawalChecks::check_mark(SteadyTime calm_since) {
    const auto now = scheduler_.now();
    if (evacuation_mark(*vm_.vmi).empty() || given_up_at_ == SteadyTime{}) {
        unmarked_at_ = now;
    }
    if (given_up_at_ != SteadyTime{} && !drained_ && vm_.spec.eviction_strategy != "External") {
        require(now < std::max(calm_since, unmarked_at_) + 2 * reaction_time, "withdrawals",
                "keeps its mark after its evacuation was given up");
    }
}

}  // namespace scout::simulation
