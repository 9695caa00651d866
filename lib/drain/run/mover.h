// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "drain/plan.h"
#include "drain/run/disk_moves.h"
#include "drain/run/loss_watch.h"
#include "drain/run/run_state.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/vmi.h"

namespace scout::drain {

/// Carries out one step of a plan, and plans again whenever the cluster has not followed it. All
/// that it needs to continue is in the cluster.
class Mover {
public:
    /// A VM of the plan that has not left yet.
    struct Job {
        PlannedVm vm;
        std::string uid = {};        ///< of the VMI
        std::string migration = {};  ///< the name of ours, once it is created
        std::string error = {};      ///< why the run has withdrawn that migration
        bool is_seen = false;        ///< the watch has shown that migration
        bool is_withdrawn = false;   ///< or too far on for that
        bool is_stopping = false;
        bool is_copying = false;  ///< its disk move is open
        SteadyTime since = {};    ///< of the last change of these
        SteadyTime retry_at = {};
    };

    /// In Mode::undrain it moves the VMs back to its one node.
    Mover(RunState& run, LossWatch& losses, DiskMoves& disks, std::vector<std::string> nodes)
        : run_(&run), losses_(&losses), disks_(&disks), nodes_(std::move(nodes)) {}

    /// Empty once it can do no more.
    [[nodiscard]] Next next();
    /// Takes back the run's migrations that KubeVirt has not started.
    [[nodiscard]] Next withdraw_pending();
    /// Names the VMs that are left. Returns whether there are any.
    bool report_left();

    [[nodiscard]] const std::vector<std::string>& nodes() const { return nodes_; }
    [[nodiscard]] const std::vector<Job>& jobs() const { return jobs_; }
    [[nodiscard]] std::size_t done() const { return done_; }
    [[nodiscard]] std::size_t size() const { return done_ + jobs_.size() + unmovable_.size(); }

    /// Unfinished migrations, by VM.
    using Running = std::multimap<std::string, const kube::Migration*>;
    [[nodiscard]] static Running running_migrations(const cluster::Objects& objects);

private:
    [[nodiscard]] Result<Plan> make_plan() const;
    void plan_again();
    void add_job(PlannedVm vm);
    [[nodiscard]] Next without_jobs();
    [[nodiscard]] bool has_left(const Job& job);
    [[nodiscard]] Next advance(Job& job, const Running& running);
    void await(Job& job);
    [[nodiscard]] Next follow(Job& job, const Running& running);
    [[nodiscard]] Next withdraw(Job& job, const kube::Migration& migration);
    [[nodiscard]] Next check_end(Job& job);
    void fail_attempt(Job& job, const std::string& cause);
    [[nodiscard]] bool has_slot(const Job& job, const Running& running) const;
    [[nodiscard]] Next migrate(Job& job, const kube::Vmi& vmi);
    [[nodiscard]] bool may_copy(Job& job, const kube::Vmi& vmi);
    [[nodiscard]] Next move_disks(Job& job);
    void check_disk_move(Job& job);
    [[nodiscard]] Next stop(Job& job);
    void note_stop(Job& job, const Outcome& outcome, const std::string& risks);
    [[nodiscard]] Next evict(Job& job, const kube::Vmi& vmi);
    void waiting(const PlannedVm& vm, std::string text);

    RunState* run_;
    LossWatch* losses_;
    DiskMoves* disks_;
    std::vector<std::string> nodes_;
    std::vector<Job> jobs_;
    std::vector<PlannedVm> unmovable_;
    std::map<std::string, Names> failed_targets_;  ///< by VM
    std::map<std::string, int> attempts_;          ///< by VM
    Names given_up_;
    std::size_t done_ = 0;
    bool needs_plan_ = true;    ///< no migration starts until there is a new one
    bool is_waiting_ = false;   ///< only a new plan shows whether that is over
    bool is_settling_ = false;  ///< as in the last plan
    std::optional<SteadyTime> planned_at_;
    std::optional<SteadyTime> blocked_at_;  ///< since then only unmovable VMs are left
    SteadyTime assess_at_ = {};
};

}  // namespace scout::drain
