// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/disks/disk_planner.h"
#include "cluster/evacuation/vm_protection.h"
#include "cluster/guard/guard.h"
#include "cluster/placement/vm_obstacles.h"
#include "rehearsal/model/node_fits.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/procedure.h"

namespace scout::rehearsal {

/// How VMs get to another node.
enum class Arrival : std::uint8_t { migration, restart };

/// All that stays the same during a simulation. Refers to the objects, which must have their
/// `scheduling`, and to the map.
class Model {
public:
    Model(const cluster::Objects& objects, Arrival arrival,
          const std::optional<migration::Profile>& after, const migration::CpuMap* map,
          Procedure procedure = {});

    [[nodiscard]] const cluster::Objects& objects() const { return view_.objects(); }
    [[nodiscard]] const cluster::SchedulingView& view() const { return view_; }
    [[nodiscard]] const scheduling::Cluster& cluster() const { return view_.cluster(); }
    [[nodiscard]] const std::vector<Workload>& workloads() const { return workloads_; }
    [[nodiscard]] const Procedure& procedure() const { return procedure_; }
    [[nodiscard]] const cluster::Forecasts& forecasts() const { return failures_.forecasts(); }
    [[nodiscard]] const cluster::Guard& guard() const { return guard_; }
    [[nodiscard]] const NodeFits& node_fits() const { return fits_; }
    [[nodiscard]] std::size_t node_count() const { return cluster().nodes.size(); }
    [[nodiscard]] const std::string& node_name(std::size_t node) const {
        return cluster().nodes[node].name;
    }
    /// By node, of the disks that each migration of their VM copies.
    [[nodiscard]] std::vector<std::ptrdiff_t> local_disk_bytes() const;
    /// Null unless disks move.
    [[nodiscard]] const cluster::StorageLedger* ledger() const {
        return disk_planner_ ? &disk_planner_->ledger() : nullptr;
    }
    /// Of one migration, which copies these bytes of claims. Workload::seconds is for the first
    /// one.
    [[nodiscard]] cluster::Forecast forecast(const Workload& vm,
                                             std::optional<std::int64_t> disk_bytes) const;
    [[nodiscard]] std::optional<std::int64_t> seconds(
        const Workload& vm, std::optional<std::int64_t> disk_bytes) const {
        return vm.disks == nullptr || disk_bytes ? vm.seconds : forecast(vm, disk_bytes).seconds;
    }
    /// no_node if there is no such node.
    [[nodiscard]] std::size_t node_index(std::string_view name) const;
    /// Workload::fits with the reasons.
    [[nodiscard]] std::vector<migration::Comparison> answers(const Workload& workload,
                                                             bool drained) const;
    /// Input that every answer needs and that is absent, one sentence each.
    [[nodiscard]] std::vector<std::string> missing_input() const;
    /// Whether the term of `owner` selects the other pod.
    [[nodiscard]] bool selects(const scheduling::PodTerm& term, const scheduling::Pod& owner,
                               const scheduling::Pod& other) const;

private:
    void add_pods();
    void add_vms();
    void add_targets();
    void add_restarts();
    void add_budgets();
    [[nodiscard]] bool is_migration(const Workload& one) const {
        return one.role == Role::vm && arrival_ == Arrival::migration && !one.origin;
    }
    [[nodiscard]] Guest guest_of(const Workload& vm) const;
    void render(Workload& vm);
    void add_obstacles(Workload& vm) const;
    void add_disks_and_forecast(Workload& vm);

    cluster::SchedulingView view_;
    Arrival arrival_;
    Procedure procedure_;
    bool is_provider_down_;  ///< see is_guest_provider_down()
    NodeFits fits_;
    cluster::FailedMigrations failures_;
    cluster::Obstacles obstacles_;
    cluster::Guard guard_;
    std::optional<cluster::DiskPlanner> disk_planner_;
    std::deque<cluster::DiskPlan> disk_plans_;
    std::unordered_map<std::string_view, std::size_t> nodes_;
    std::deque<scheduling::Pod> rendered_;
    std::unordered_map<std::string, SharedMap> selectors_;  ///< rendered pods share equal ones
    std::vector<Workload> workloads_;
};

}  // namespace scout::rehearsal
