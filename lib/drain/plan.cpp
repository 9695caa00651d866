// SPDX-License-Identifier: Apache-2.0
#include "drain/plan.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/describe/enum_to_string.hpp>

#include "base/result.h"
#include "cluster/evacuation/in_drain.h"
#include "cluster/guard/guard.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/objects.h"
#include "cluster/placement/target_conditions.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "drain/open_moves.h"
#include "drain/placement.h"
#include "drain/stop_review.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"
#include "migration/cpu/cpu_map.h"
#include "rehearsal/causes.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/pod_checks.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/plan/fixes.h"
#include "rehearsal/procedure.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::drain {
namespace {

using rehearsal::Fit;
using rehearsal::Model;
using rehearsal::no_node;
using rehearsal::Reasons;
using rehearsal::Verdict;
using rehearsal::Workload;
using Nodes = std::vector<std::size_t>;

/// Plans one step after the other, each from the result of the one before.
class Planner {
public:
    Planner(const Model& model, const cluster::Guard& guard, const Request& request,
            Reasons reasons, SearchBudget& budget)
        : model_(&model),
          guard_(&guard),
          request_(&request),
          budget_(&budget),
          explains_(reasons == Reasons::find),
          state_(model) {
        std::map<std::string_view, int> hostnames;
        for (std::size_t node = 0; node < model.node_count(); ++node) {
            ++hostnames[hostname_of(node)];
        }
        // A migration names its target by the hostname label.
        for (std::size_t node = 0; node < model.node_count(); ++node) {
            const bool is_named = !hostname_of(node).empty() && hostnames[hostname_of(node)] == 1;
            const bool is_sound = cluster::adverse_conditions(model.objects().nodes[node]).empty();
            penalties_.push_back(is_sound ? 0 : adverse_penalty);
            penalties_.back() = is_named ? penalties_.back() : excluded;
        }
        for (const auto& name : request.later) {
            penalties_[model.node_index(name)] += later_penalty;
        }
        // An interrupted upgrade undrains its upgraded nodes before it goes on.
        for (const auto& name : request.our_cordons) {
            if (request.nodes.empty() && std::ranges::count(request.later, name) == 0) {
                state_.reopen(model.node_index(name), true);
            }
        }
    }

    void drain(const Nodes& nodes) {
        auto& step = plan_.steps.emplace_back();
        std::vector<std::size_t> vms;
        for (const auto node : nodes) {
            step.nodes.push_back(model_->node_name(node));
            state_.cordon(node);
            std::ranges::copy_if(
                state_.on(node), std::back_inserter(vms),
                [this](std::size_t each) { return workload(each).vmi != nullptr; });
        }
        std::ranges::sort(vms);
        move(vms, [this](std::size_t vm, std::size_t node) { return penalty(vm, node); });
        for (const auto node : nodes) {
            const auto& name = model_->node_name(node);
            state_.reopen(node, request_->our_cordons.contains(name));
            if (std::ranges::count(request_->later, name) > 0) {
                penalties_[node] -= later_penalty;
            }
        }
    }

    void bring_back(const Names& names, std::size_t home) {
        plan_.steps.push_back({.nodes = {model_->node_name(home)}});
        std::vector<std::size_t> vms;
        for (std::size_t i = 0; i < model_->workloads().size(); ++i) {
            const auto& one = workload(i);
            if (one.vmi != nullptr && one.home != no_node && one.home != home &&
                names.contains(one.name)) {
                vms.push_back(i);
            }
        }
        only_target_ = home;
        move(vms, [this, home](std::size_t /*vm*/, std::size_t node) {
            return node == home ? penalties_[node] : excluded;
        });
    }

    /// With its verdict. `map` may be null.
    [[nodiscard]] Plan take(const migration::CpuMap* map) {
        if (explains_) {
            rehearsal::add_own_drain_fixes(*model_, map, request_->commands, blockers_);
        }
        for (std::size_t i = 0; i < blockers_.size(); ++i) {
            auto& vm = plan_.steps[blockers_[i].step].vms[blocked_entries_[i]];
            vm.cause = std::move(blockers_[i].cause);
            vm.reasons = std::move(blockers_[i].reasons);
            migration::remedy::set_advice(vm, migration::remedy::advice_of(blockers_[i]));
        }
        unknowns_.append_to(plan_.unknowns);
        disk_notes_.append_to(plan_.notes);
        plan_.verdict = plan_.unknowns.empty() ? Verdict::completes : Verdict::unknown;
        if (blocks_) {
            plan_.verdict = Verdict::blocks;
        }
        return std::move(plan_);
    }

private:
    static constexpr int excluded = -100;
    static constexpr int later_penalty = 1;
    static constexpr int adverse_penalty = 2;
    static constexpr int failed_penalty = 4;

    [[nodiscard]] const Workload& workload(std::size_t index) const {
        return model_->workloads()[index];
    }

    [[nodiscard]] std::string_view hostname_of(std::size_t node) const {
        return model_->objects().nodes[node].labels.find(rehearsal::hostname_label).value_or("");
    }

    [[nodiscard]] int penalty(std::size_t vm, std::size_t node) const {
        // An uncertain migration is tried, but an uncertain copy is not.
        if (state_.disks().objection(workload(vm), model_->node_name(node))) {
            return excluded;
        }
        const auto failed = request_->failed_targets.find(workload(vm).name);
        const bool has_failed = failed != request_->failed_targets.end() &&
                                failed->second.contains(model_->node_name(node));
        return penalties_[node] + (has_failed ? failed_penalty : 0);
    }

    PlannedVm& add(std::size_t index, std::size_t source, Action action) {
        const auto& vm = workload(index);
        return plan_.steps.back().vms.emplace_back(
            PlannedVm{.vmi = vm.name,
                      .node = model_->node_name(source),
                      .action = action,
                      .evacuates = vm.in_drain == cluster::InDrain::moved});
    }

    /// Whether the VM needs no target from the plan. It then has its entry.
    bool is_decided(std::size_t index) {
        const auto& vm = workload(index);
        const auto source = state_.node_of(index);
        if (request_->skip.contains(vm.name) || request_->given_up.contains(vm.name)) {
            add(index, source, Action::skip);
        } else if (const auto open = open_move_of(model_->objects(), vm.name)) {
            add_open_move(index, *open);
        } else if (only_target_ != no_node && vm.pending_copy && !vm.is_migrating) {
            auto& entry = add(index, source, Action::unmovable);
            entry.cause = "disk-change";
            entry.reasons = {"a migration would copy its disks"};
        } else if (vm.is_migrating && source == vm.home && plan_.steps.size() == 1) {
            add_running_migration(index);
        } else if (request_->stop.contains(vm.name) ||
                   (request_->accepted_stops.contains(vm.name) &&
                    allows_stop(review(vm.name).cost))) {
            auto& entry = add(index, source, Action::unmovable);
            decide_stop(entry, true);
            entry.cause = entry.action == Action::stop ? "" : "stop-refused";
        } else if (explains_ && vm.obstacle_names.empty() &&
                   guard_->disks_of(vm.name).state == cluster::DiskState::split) {
            auto& entry = add(index, source, Action::unmovable);
            decide_stop(entry, false);
            entry.cause = "disk-change";
            entry.reasons = {
                "the guest writes to another claim than its VMI names, so the target would get a "
                "stale disk"};
        } else {
            return false;
        }
        return true;
    }

    /// Together with the step's earlier stops.
    [[nodiscard]] migration::remedy::Review review(const std::string& vm) const {
        std::vector<std::string> others;
        for (const auto& each : plan_.steps.back().vms) {
            if (each.action == Action::stop) {
                others.push_back(each.vmi);
            }
        }
        return review_stop(*guard_, *request_, vm, others);
    }

    /// Gives the entry the cost of a stop, and that action if it is wanted and allowed.
    void decide_stop(PlannedVm& entry, bool is_wanted) {
        if (!is_wanted && !explains_) {
            return;
        }
        auto reviewed = review(entry.vmi);
        entry.stop_cost = reviewed.cost;
        entry.stop_risks = std::move(reviewed.risks);
        if (is_wanted && allows_stop(reviewed.cost)) {
            entry.action = Action::stop;
        } else if (is_wanted && reviewed.cost == migration::remedy::Cost::unknown) {
            unknowns_.add(entry.vmi, "the cost of its stop is unknown");
        } else {
            blocks_ = blocks_ || entry.action == Action::unmovable;
        }
    }

    /// Until its target pod has a node, only the migration's selector shows where it goes.
    [[nodiscard]] std::size_t target_of_migration(const Workload& vm) const {
        for (const auto* migration : model_->view().index().migrations_of(*vm.vmi)) {
            const auto hostname = migration->added_node_selector.find(rehearsal::hostname_label);
            if (vm.moving_to != no_node || migration->is_final() || !hostname) {
                continue;
            }
            for (std::size_t node = 0; node < model_->node_count(); ++node) {
                if (hostname_of(node) == *hostname && !state_.is_closed(node)) {
                    return node;
                }
            }
        }
        return vm.moving_to;
    }

    /// A run lets such a move end before it plans anything else for the VM.
    void add_open_move(std::size_t index, const OpenMove& open) {
        const auto& vm = workload(index);
        const auto source = state_.node_of(index);
        auto& entry = add(index, source, Action::wait);
        const auto target = model_->node_index(open.target);
        if (entry.node != open.source || target == no_node || state_.is_closed(target) ||
            !open.reason.empty()) {
            entry.reasons = {"its open disk move must end before its next move can be planned"};
            unknowns_.add(vm.name, entry.reasons.front());
            state_.move(index, no_node);
            return;
        }
        if (vm.target_pod) {
            state_.move(*vm.target_pod, no_node);
        }
        entry.target = open.target;
        entry.seconds = vm.seconds;
        entry.disk_bytes = state_.migrate(index, target);
    }

    /// A VM of --stop is stopped if that migration does not take it away.
    void add_running_migration(std::size_t index) {
        const auto& vm = workload(index);
        auto& entry = add(index, vm.home, Action::wait);
        if (request_->stop.contains(vm.name)) {
            decide_stop(entry, true);
        }
        entry.disk_bytes = vm.pending_copy;
        entry.seconds = vm.seconds;
        if (const auto target = target_of_migration(vm); target != no_node) {
            entry.target = model_->node_name(target);
            if (vm.target_pod) {
                state_.move(*vm.target_pod, no_node);  // The VM's next pod takes its place.
            }
            state_.migrate(index, target);
        }
    }

    void move(std::vector<std::size_t> vms, const Penalty& penalty) {
        std::erase_if(vms, [this](std::size_t each) { return is_decided(each); });
        std::map<std::size_t, std::size_t> sources;
        std::vector<std::size_t> movable;
        for (const auto each : vms) {
            sources[each] = state_.node_of(each);
            // The eviction strategy is no obstacle for a migration that a user asks for.
            if (workload(each).obstacle_names.empty()) {
                movable.push_back(each);
            }
        }
        auto disks = state_.disks();
        const auto all = place_vms(state_, std::move(movable), penalty, *budget_);
        // Each target is explained with the storage of before its copy.
        state_.disks() = std::move(disks);
        for (const auto& placed : all) {
            add_migration(placed, sources.extract(placed.vm).mapped());
        }
        for (const auto& [vm, source] : sources) {
            add_unmovable(vm, source);
        }
        set_time(plan_.steps.back());
    }

    void add_migration(const Placed& placed, std::size_t source) {
        const auto& vm = workload(placed.vm);
        const auto target = placed.target.node;
        auto& entry = add(placed.vm, source, Action::migrate);
        entry.target = model_->node_name(target);
        entry.hostname = hostname_of(target);
        entry.reasons = vm.doubts;
        if (placed.target.fit != Fit::can && explains_) {
            state_.move(placed.vm, source);
            entry.reasons.push_back(rehearsal::explain_node(state_, placed.vm, target));
            state_.move(placed.vm, target);
        }
        for (const auto& reason : entry.reasons) {
            unknowns_.add(vm.name, reason);
        }
        entry.disk_bytes = state_.disks().copy(vm, model_->node_name(target));
        entry.moves_disks = entry.disk_bytes && vm.disks != nullptr;
        entry.seconds = model_->seconds(vm, entry.disk_bytes);
        if (entry.moves_disks && explains_) {
            add_disk_notes(vm, target);
        }
        ++plan_.migrations;
    }

    void add_disk_notes(const Workload& vm, std::size_t target) {
        auto notes = model_->ledger()->check(*vm.disks, model_->node_name(target)).issues;
        notes.insert(notes.end(), vm.disks->issues.begin(), vm.disks->issues.end());
        for (const auto& note : notes) {
            (note.code == "capacity-not-published" ? unknowns_ : disk_notes_)
                .add(vm.name, note.text);
        }
    }

    /// What keeps the disks of a VM without a target from moving. An unknown comes before a
    /// refusal.
    [[nodiscard]] std::optional<cluster::DiskIssue> disk_issue(std::size_t index) const {
        const auto& vm = workload(index);
        if (!vm.obstacle_names.empty()) {
            return vm.obstacle_names.front() == rehearsal::disk_move_cause
                       ? std::optional{*vm.disk_issue}
                       : std::nullopt;
        }
        std::optional<cluster::DiskIssue> out;
        for (std::size_t node = 0; node < model_->node_count(); ++node) {
            auto issue = state_.disks().objection(vm, model_->node_name(node));
            if (!issue || state_.fit_alone(vm, node) > Fit::unknown) {
                continue;
            }
            if (issue->verdict == migration::Verdict::cannot) {
                out = std::move(issue);
            } else if (rehearsal::PodChecks(state_, index).fit(node) == Fit::unknown) {
                return issue;
            }
        }
        return out;
    }

    void add_unmovable(std::size_t index, std::size_t source) {
        const auto& vm = workload(index);
        rehearsal::Blocker blocker{.vmi = vm.name,
                                   .node = model_->node_name(source),
                                   .reasons = vm.obstacles,
                                   .fix = vm.fix};
        if (!vm.obstacle_names.empty()) {
            blocker.cause = rehearsal::obstacle_cause(vm);
        } else if (only_target_ != no_node) {
            blocker.reasons = {rehearsal::explain_node(state_, index, only_target_)};
        } else if (explains_) {
            blocker = rehearsal::explain_no_node(state_, index, source);
        }
        const auto issue = disk_issue(index).value_or(cluster::DiskIssue{});
        const bool is_unchecked = issue.verdict == migration::Verdict::unknown;
        if (is_unchecked) {
            blocker.cause = rehearsal::disk_move_cause;
            blocker.fix.clear();
            unknowns_.add(vm.name, rehearsal::issue_text(issue));
        }
        blocker.step = plan_.steps.size() - 1;
        blockers_.push_back(std::move(blocker));
        blocked_entries_.push_back(plan_.steps.back().vms.size());
        if (request_->evicts_pods && cluster::is_guest_cluster_node(*vm.vmi) &&
            vm.in_drain != cluster::InDrain::awaited) {
            add(index, source, Action::evict);
        } else {
            const bool blocked = blocks_;
            decide_stop(add(index, source, Action::unmovable),
                        request_->stop_unmovable || request_->accepted_stops.contains(vm.name));
            blocks_ = is_unchecked ? blocked : blocks_;
        }
        plan_.steps.back().vms.back().disk_issue = issue.code;
    }

    void set_time(Step& step) {
        rehearsal::Step timed;
        for (const auto& vm : step.vms) {
            plan_.disk_bytes += vm.disk_bytes.value_or(0);
            if (vm.seconds) {
                timed.migrations.push_back(
                    {.vmi = vm.vmi, .source = vm.node, .target = {}, .seconds = vm.seconds});
            }
        }
        const auto* kubevirt = cluster::kubevirt_in_force(model_->objects().kubevirts);
        rehearsal::set_times(cluster::move_limits(kubevirt), timed);
        step.seconds = timed.seconds;
        plan_.seconds += step.seconds;
    }

    const Model* model_;
    const cluster::Guard* guard_;
    const Request* request_;
    SearchBudget* budget_;
    bool explains_;
    bool blocks_ = false;
    rehearsal::State state_;
    std::vector<int> penalties_;  ///< by node
    std::size_t only_target_ = no_node;
    std::vector<rehearsal::Blocker> blockers_;
    std::vector<std::size_t> blocked_entries_;  ///< of each blocker, in its step
    rehearsal::Unknowns unknowns_;
    rehearsal::Unknowns disk_notes_;
    Plan plan_;
};

Nodes indexes_of(const Model& model, const std::vector<std::string>& names) {
    Nodes out(names.size());
    std::ranges::transform(names, out.begin(),
                           [&model](const std::string& name) { return model.node_index(name); });
    return out;
}

/// A step has at most one control-plane node.
rehearsal::Steps steps_in_order(const Model& model, Nodes left, std::size_t at_once) {
    rehearsal::Steps out;
    while (!left.empty()) {
        auto& step = out.emplace_back();
        bool has_control_plane = false;
        for (auto node = left.begin(); node != left.end() && step.size() < at_once;) {
            if (rehearsal::is_control_plane(model.objects().nodes[*node]) &&
                std::exchange(has_control_plane, true)) {
                ++node;
            } else {
                step.push_back(*node);
                node = left.erase(node);
            }
        }
    }
    return out;
}

Plan plan_in_order(const Model& model, const cluster::Guard& guard, const Request& request,
                   const Nodes& later, Reasons reasons, SearchBudget& budget,
                   const migration::CpuMap* map) {
    Planner planner(model, guard, request, reasons, budget);
    if (!request.nodes.empty()) {
        planner.drain(indexes_of(model, request.nodes));
    }
    if (request.later_at_once > 0) {
        for (const auto& step : steps_in_order(model, later, request.later_at_once)) {
            planner.drain(step);
        }
    }
    return planner.take(map);
}

/// The VMs of the first node migrate twice, and the others can go to upgraded nodes. So the first
/// node matters most, and the one with the smallest local disks and the fewest VMs is a good start.
std::vector<Nodes> orders_to_try(const Model& model, const Nodes& given) {
    std::vector<std::ptrdiff_t> vms(model.node_count());
    for (const auto& one : model.workloads()) {
        if (one.vmi != nullptr && one.home != no_node) {
            ++vms[one.home];
        }
    }
    auto rising = given;
    const auto bytes = model.local_disk_bytes();
    std::ranges::stable_sort(
        rising, {}, [&vms, &bytes](std::size_t node) { return std::pair{bytes[node], vms[node]}; });
    std::vector<Nodes> out{given, rising};
    // A try checks about every pod against every node, so a large cluster gets few.
    constexpr std::size_t most_checks = 2'000'000;
    const auto tries = most_checks / ((model.workloads().size() * model.node_count()) + 1);
    for (std::size_t first = 0; first < rising.size() && out.size() < tries; ++first) {
        auto order = rising;
        const auto chosen = order.begin() + static_cast<std::ptrdiff_t>(first);
        std::rotate(order.begin(), chosen, chosen + 1);
        out.push_back(order);
        std::reverse(order.begin() + 1, order.end());
        out.push_back(std::move(order));
    }
    return out;
}

/// Lower is better: few VMs that cannot move, a late first blocker, few stops, little to copy, few
/// migrations.
auto cost_of(const Plan& plan) {
    std::ptrdiff_t unmovable = 0;
    std::ptrdiff_t stops = 0;
    for (const auto& step : plan.steps) {
        unmovable += std::ranges::count(step.vms, Action::unmovable, &PlannedVm::action);
        stops += std::ranges::count(step.vms, Action::stop, &PlannedVm::action);
    }
    const auto blocked = std::ranges::find_if(plan.steps, &Step::blocks);
    return std::tuple{unmovable, plan.steps.end() - blocked, stops, plan.disk_bytes,
                      plan.migrations};
}

Nodes best_order(const Model& model, const cluster::Guard& guard, const Request& request) {
    auto given = indexes_of(model, request.later);
    if (request.later_at_once == 0 || given.size() < 2) {
        return given;
    }
    auto orders = orders_to_try(model, given);
    std::vector<decltype(cost_of({}))> costs;
    costs.reserve(orders.size());
    SearchBudget budget{.long_searches = 2};  // for all orders together
    for (const auto& order : orders) {
        costs.push_back(
            cost_of(plan_in_order(model, guard, request, order, Reasons::skip, budget, nullptr)));
    }
    return std::move(
        orders[static_cast<std::size_t>(std::ranges::min_element(costs) - costs.begin())]);
}

/// Adds the VMs that are on a step's nodes without running there: they start, stop or arrive.
void add_passing_vms(const cluster::Objects& objects, const Request& request, Plan& plan) {
    auto vms = vms_by_node(objects);
    for (auto& step : plan.steps) {
        for (const auto& node : step.nodes) {
            for (const auto& name : vms[node]) {
                if (!request.skip.contains(name) &&
                    std::ranges::count(step.vms, name, &PlannedVm::vmi) == 0) {
                    const auto& vmi = *find_named(objects.vmis, name);
                    step.vms.push_back({.vmi = name,
                                        .node = vmi.node.empty() ? node : vmi.node.str(),
                                        .action = Action::wait});
                }
            }
        }
    }
}

bool is_settling(const cluster::Objects& objects) {
    const auto is_passing = [&objects](const kube::LauncherPod& pod) {
        const auto* vmi = find_named(objects.vmis, pod.meta.space.str() + "/" + pod.vmi_name);
        return !pod.is_final() && (vmi == nullptr || !cluster::runs(pod, *vmi));
    };

    return std::ranges::any_of(objects.launchers, is_passing) ||
           !restarted_kubelets(objects).empty();
}

Status check_input(const cluster::Objects& objects, const std::vector<std::string>& nodes) {
    if (objects.scheduling == nullptr) {
        return fail(Errc::invalid, "the input has no scheduling data");
    }
    for (const auto& name : nodes) {
        if (const auto found = cluster::find_node(objects, name); !found) {
            return fail(found.error());
        }
    }
    return {};
}

}  // namespace

std::string_view to_string(Action action) noexcept {
    constexpr std::array names{"migrate", "wait", "stop", "skip", "unmovable", "evict"};
    return names.at(static_cast<std::size_t>(action));
}

bool Step::blocks() const {
    return std::ranges::count(vms, Action::unmovable, &PlannedVm::action) > 0;
}

bool Step::has_unmovable() const {
    return blocks() || std::ranges::any_of(vms, [](const auto& vm) { return !vm.cause.empty(); });
}

std::string_view to_string(Effect effect) noexcept {
    return boost::describe::enum_to_string(effect, "");
}

Result<Plan> plan_drain(const cluster::Objects& objects, const Request& request,
                        const migration::CpuMap* map) {
    for (const auto* nodes : {&request.nodes, &request.later}) {
        if (auto checked = check_input(objects, *nodes); !checked) {
            return fail(std::move(checked.error()));
        }
    }
    const Model model(objects, rehearsal::Arrival::migration, std::nullopt, map,
                      {.disks = request.disks});
    const cluster::Guard guard(objects, map);
    SearchBudget unlimited;
    auto plan = plan_in_order(model, guard, request, best_order(model, guard, request),
                              Reasons::find, unlimited, map);
    add_passing_vms(objects, request, plan);
    plan.is_settling = is_settling(objects);
    auto missing = request.missing;
    std::ranges::move(model.missing_input(), std::back_inserter(missing));
    if (!missing.empty()) {
        plan.unknowns.insert(plan.unknowns.begin(), missing.begin(), missing.end());
        plan.verdict = rehearsal::worse(plan.verdict, Verdict::unknown);
    }
    return plan;
}

Result<Plan> plan_return(const cluster::Objects& objects, const std::string& node, const Names& vms,
                         const migration::CpuMap* map) {
    if (auto checked = check_input(objects, {node}); !checked) {
        return fail(std::move(checked.error()));
    }
    const Model model(objects, rehearsal::Arrival::migration, std::nullopt, map);
    const Request request;
    const cluster::Guard guard(objects, map);
    SearchBudget unlimited;
    Planner planner(model, guard, request, Reasons::find, unlimited);
    planner.bring_back(vms, model.node_index(node));
    auto plan = planner.take(map);
    plan.is_settling = std::ranges::any_of(
        plan.steps.front().vms, [](const PlannedVm& vm) { return vm.cause == "other-launcher"; });
    return plan;
}

}  // namespace scout::drain
