// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "agent/evacuation/followed_launcher.h"
#include "simulation/interference/findings.h"
#include "simulation/model/launcher_process.h"

namespace scout::simulation {

/// Checks that an evacuation which cannot succeed ends, and takes back what it has requested.
class WithdrawalChecks {
public:
    /// The guest must still be in its first launcher.
    WithdrawalChecks(const Scheduler& scheduler, Findings& findings, const VmModel& vm)
        : scheduler_(scheduler), findings_(findings), vm_(vm), source_(*vm.guest) {}

    [[nodiscard]] const std::string& pod_uid() const { return source_.pod_uid(); }
    /// Call it several times a second. Commands have worked since `calm_since`.
    void check(const migration::Evacuation& evacuation, SteadyTime calm_since);
    void on_event(const Event& event);
    /// A new agent cannot withdraw what it does not know of.
    void restart() { held_until_ = given_up_at_ = {}; }
    /// Someone else also wants the VM to leave, so its mark may stay.
    void drained() { drained_ = true; }

private:
    void check_hopeless(SteadyTime calm_since);
    void check_migration(const migration::Evacuation& evacuation, SteadyTime calm_since);
    void check_mark(SteadyTime calm_since);
    void require(bool holds, const char* name, const char* otherwise);

    const Scheduler& scheduler_;
    Findings& findings_;
    const VmModel& vm_;
    const LauncherProcess& source_;
    migration::EvacuationState state_{};
    bool drained_ = false;
    bool post_copy_ = false;
    SteadyTime stop_by_{};
    SteadyTime deadline_changed_at_{};
    SteadyTime held_until_{};
    SteadyTime given_up_at_{};
    SteadyTime created_at_{};  ///< these three are of the last migration
    SteadyTime handed_off_at_{};
    SteadyTime started_at_{};
    SteadyTime unmarked_at_{};
    SteadyTime handler_seen_at_{};
};

}  // namespace scout::simulation
