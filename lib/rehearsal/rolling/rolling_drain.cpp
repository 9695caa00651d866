// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/rolling/rolling_drain.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "cluster/model/name_list.h"
#include "cluster/policy/migration_numbers.h"
#include "rehearsal/causes.h"
#include "rehearsal/limits/budgets.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/vm_stops.h"
#include "rehearsal/stop_review.h"

namespace scout::rehearsal {
namespace {

constexpr std::string_view skipped_cause = "skipped";

class RollingDrain {
public:
    RollingDrain(State& state, Reasons reasons)
        : model_(state.model()),
          state_(state),
          budgets_(state),
          explains_(reasons == Reasons::find),
          source_(model_.workloads().size(), no_node) {
        for (std::size_t i = 0; i < model_.workloads().size(); ++i) {
            const auto& one = workload(i);
            if (one.role != Role::rescheduled) {
                continue;
            }
            const auto component = one.pod->labels.find("kubevirt.io").value_or("");
            if (one.home == no_node) {
                pending_.push_back(i);
            } else if (component == "virt-controller" || component == "virt-api") {
                components_[component].push_back(i);
            }
        }
        out_.platform = model_.procedure().platform->name;
        out_.surge = model_.procedure().surge;
        out_.evicts_vms = !model_.procedure().stops_vms();
        out_.moves_disks = model_.procedure().disks.move;
        out_.is_own_drain = model_.procedure().is_own_drain;
        out_.is_upgrade = model_.procedure().is_upgrade && !out_.is_own_drain;
    }

    void drain(const std::vector<std::size_t>& nodes) {
        step_ = {};
        step_.start_seconds = out_.seconds;
        if (out_.steps.empty()) {
            finish_migrations(nodes);
        }
        auto left = begin_step(nodes);
        if (model_.procedure().stops_vms() || model_.procedure().is_own_drain) {
            evict_all(left, Role::vm);
        }
        if (model_.procedure().stops_vms() && !model_.procedure().stop_unmovable) {
            std::erase_if(left, [this](std::size_t each) { return force_stop(each); });
        }
        evict_all(left, std::nullopt);
        for (const auto each : left) {
            workload(each).migrates() ? report_vm(each) : report_budget(each);
        }
        for (const auto each : pending_) {
            if (workload(each).home != no_node) {
                step_.pending_pods.push_back(workload(each).name);
            }
        }
        // The upgrade goes on only when the blockers are dealt with, so their node is upgraded too.
        for (const auto node : nodes) {
            state_.reopen(node, true);
        }
        budgets_.end_step(nodes);
        retry_pending();
        set_times(cluster::move_limits(cluster::kubevirt_in_force(model_.objects().kubevirts)),
                  step_);
        out_.seconds += step_.seconds;
        out_.total_seconds = out_.seconds;
        out_.verdict = worse(out_.verdict, step_.verdict);
        out_.steps.push_back(std::move(step_));
    }

    [[nodiscard]] const Unknowns& unknowns() const { return unknowns_; }

    [[nodiscard]] Rehearsal take() {
        unknowns_.append_to(out_.unknowns, &out_.unknown_subjects);
        if (!lost_.empty()) {
            auto text =
                "the drain deletes pods that have no controller (kubectl drain needs --force): " +
                cluster::first_names(lost_, 3);
            out_.warnings.push_back(
                {.code = "pod-lost", .subjects = std::move(lost_), .text = std::move(text)});
        }
        warn_may_hang(terminating_, "terminating",
                      "the drain waits for pods that are already terminating");
        budgets_.add_warnings(out_.warnings);
        if (!labelled_.empty()) {
            const std::vector<std::string> names(labelled_.begin(), labelled_.end());
            out_.warnings.push_back({.code = "maintenance-label",
                                     .subjects = names,
                                     .text = "the upgrade migrates these VMs, but the maintenance "
                                             "mode would shut them down as their label asks: " +
                                             cluster::first_names(names, 3)});
        }
        for (const auto each : pending_) {
            if (const auto& vm = workload(each); vm.origin) {
                out_.shutdowns[shutdown_of_.at(vm.vmi)].evidence.emplace_back(
                    "no node accepts the VM afterwards, so it cannot start again");
            }
        }
        warn_may_hang(to_cordoned_, "cordoned-target",
                      "these VMs migrate to nodes that are cordoned now, so the upgrade must "
                      "uncordon those nodes");
        return std::move(out_);
    }

private:
    [[nodiscard]] const Workload& workload(std::size_t index) const {
        return model_.workloads()[index];
    }

    /// Puts the VMs that are migrating on their targets, unless that is part of the first step.
    void finish_migrations(const std::vector<std::size_t>& first) {
        std::vector<std::string> names;
        for (std::size_t i = 0; i < model_.workloads().size(); ++i) {
            const auto& vm = workload(i);
            if (vm.is_migrating && vm.is_routine) {
                names.push_back(vm.name);
            }
            if (vm.arrives() && vm.target_pod && std::ranges::count(first, vm.home) == 0) {
                state_.move(*vm.target_pod, no_node);
                state_.migrate(i, vm.moving_to);
            }
        }
        if (!names.empty()) {
            out_.warnings.push_back(
                {.code = "migrating",
                 .subjects = names,
                 .text =
                     "the rehearsal assumes that the present migrations of these VMs succeed: " +
                     cluster::first_names(names, 3),
                 .cause = "migrating",
                 .summary = "a migration that is under way",
                 .fix = "nothing to do"});
        }
    }

    /// Cordons the nodes, and returns what must leave them.
    std::vector<std::size_t> begin_step(const std::vector<std::size_t>& nodes) {
        for (const auto node : nodes) {
            state_.cordon(node);
            step_.nodes.push_back(model_.node_name(node));
            for (const auto each : state_.on(node)) {
                source_[each] = node;
            }
        }
        budgets_.begin_step(nodes);
        auto left = leaving(nodes);
        std::erase_if(left, [this](std::size_t each) { return follow_choice(each); });
        for (const auto each : left) {
            check_departure(each);
        }
        for (const auto node : nodes | std::views::take(model_.procedure().surge)) {
            add_surge_node(node, left);
        }
        return left;
    }

    /// The new node takes the old one's place in the state, with the same DaemonSet pods.
    void add_surge_node(std::size_t node, const std::vector<std::size_t>& left) {
        for (const auto each : left) {
            if (source_[each] != node) {
                continue;
            }
            state_.move(each, no_node);
            const auto& one = workload(each);
            const auto repels_its_source = [this, &one](const scheduling::PodTerm& term) {
                return term.topology != hostname_label && model_.selects(term, *one.next, *one.pod);
            };
            if (one.migrates() && std::ranges::any_of(one.next->anti_affinity, repels_its_source)) {
                doubt(one,
                      "its anti-affinity selects its own launcher, which a rehearsal with "
                      "surge nodes does not follow");
            }
        }
        state_.reopen(node, true);
    }

    /// An eviction that is refused is retried, and one pod's departure can free another.
    void evict_all(std::vector<std::size_t>& left, std::optional<Role> only) {
        const auto leaves = [this, only](std::size_t each) {
            return (!only || workload(each).role == only) && evict(each);
        };
        while (std::erase_if(left, leaves) + retry_pending() > 0) {
        }
    }

    /// The KubeVirt component of which the drain has left no pod on any node, if there is one.
    [[nodiscard]] std::string_view lost_component() const {
        for (const auto& [name, pods] : components_) {
            const auto is_pending = [this](std::size_t each) {
                return state_.node_of(each) == no_node && std::ranges::count(pending_, each) > 0;
            };
            if (std::ranges::all_of(pods, is_pending)) {
                return name;
            }
        }
        return {};
    }

    /// Whether the VM's present migration takes it to a node that is open and accepts it.
    [[nodiscard]] bool is_on_its_way(std::size_t index) const {
        const auto& vm = workload(index);
        return vm.moving_to != no_node && vm.obstacles.empty() && source_[index] == vm.home &&
               !state_.is_closed(vm.moving_to) && vm.fits->front()[vm.moving_to] <= Fit::unknown &&
               (!vm.target_pod || state_.node_of(*vm.target_pod) == vm.moving_to);
    }

    [[nodiscard]] std::vector<std::size_t> largest_disks_first(std::size_t node) const {
        auto out = state_.on(node);
        std::ranges::stable_sort(out, {}, [this](std::size_t each) {
            return workload(each).disks == nullptr ? 0 : -workload(each).disks->bytes();
        });
        return out;
    }

    /// Other pods come first, because they are replaced sooner. The nodes' VMs take turns.
    [[nodiscard]] std::vector<std::size_t> leaving(const std::vector<std::size_t>& nodes) const {
        std::vector<std::pair<std::size_t, std::size_t>> turns;
        for (const auto node : nodes) {
            std::size_t vms = 0;
            for (const auto each : largest_disks_first(node)) {
                if (workload(each).role != Role::stays) {
                    const bool waits = workload(each).migrates() && !is_on_its_way(each);
                    turns.emplace_back(waits ? ++vms : 0, each);
                }
            }
        }
        std::ranges::sort(turns);
        std::vector<std::size_t> out(turns.size());
        std::ranges::transform(turns, out.begin(), [](const auto& each) { return each.second; });
        return out;
    }

    void doubt(const Workload& one, const std::string& reason) {
        unknowns_.add(one.name, reason);
        step_.verdict = worse(step_.verdict, Verdict::unknown);
    }

    void doubt_node(std::size_t index, std::size_t node) {
        // Similar pods have the same reason, and finding it is slow.
        auto& reason = node_doubts_[workload(index).fits];
        if (explains_ && reason.empty()) {
            reason = "a target cannot be checked, for example " + explain_node(state_, index, node);
        }
        doubt(workload(index), reason);
    }

    void doubt_storage(const Workload& vm, std::size_t node) {
        if (vm.disks == nullptr || !state_.disks().bytes(vm)) {
            return;
        }
        const auto fit = model_.ledger()->check(*vm.disks, model_.node_name(node));
        for (const auto& issue : fit.issues) {
            if (issue.code == "capacity-not-published") {
                doubt(vm, issue.text);
            }
        }
    }

    void warn_may_hang(const std::set<std::string>& names, std::string cause,
                       std::string_view text) {
        if (!names.empty()) {
            std::vector<std::string> subjects(names.begin(), names.end());
            auto sentence = fmt::format("{}: {}", text, cluster::first_names(subjects, 3));
            out_.warnings.push_back({.code = "may-hang",
                                     .subjects = std::move(subjects),
                                     .text = std::move(sentence),
                                     .cause = std::move(cause)});
        }
    }

    /// Finds what may keep a pod on its present node even if it has somewhere to go.
    void check_departure(std::size_t index) {
        const auto& one = workload(index);
        if (one.migrates() || state_.node_of(index) != one.home) {
            return;
        }
        const auto& node = model_.objects().nodes[one.home];
        const auto* ready = kube::find_condition(node.conditions, "Ready");
        if (ready != nullptr && ready->status != "True") {
            doubt(one, fmt::format("node {} is not ready, so the pod may never finish terminating",
                                   node.meta.name));
        } else if (one.pod->deleting) {
            terminating_.insert(one.name);
        } else if (one.role == Role::vanishes && one.object != nullptr && one.object->launcher &&
                   !one.is_routine) {
            doubt(one,
                  "the launcher pod has no running VMI: its VM is starting, stopping or migrating");
        }
    }

    bool evict(std::size_t index) {
        const auto& one = workload(index);
        if (one.migrates()) {
            return migrate(index);
        }
        if (!budgets_.evict(one)) {
            return false;
        }
        if (one.role == Role::vm) {
            shut_down(index);
            return true;
        }
        if (one.object != nullptr && !one.object->launcher && !one.pod->deleting) {
            if (one.role == Role::vanishes && !one.returns) {
                lost_.push_back(one.name);
            }
            if (!model_.objects().scheduling->knows_budgets) {
                doubt(one,
                      "PodDisruptionBudgets are missing from the input; allow listing them, or use "
                      "a dump from scoutctl collect");
            }
        }
        state_.move(index, no_node);
        if (one.role == Role::rescheduled && !reschedule(index)) {
            pending_.push_back(index);
        }
        return true;
    }

    void shut_down(std::size_t index) {
        const auto& vm = workload(index);
        const auto [known, is_first] = shutdown_of_.try_emplace(vm.vmi, out_.shutdowns.size());
        if (is_first) {
            out_.shutdowns.push_back({.vmi = vm.name,
                                      .node = model_.node_name(source_[index]),
                                      .reason = shutdown_reason(model_.procedure(), vm),
                                      .cause = obstacle_cause(vm),
                                      .step = out_.steps.size()});
            if (!vm.stop_cause.empty()) {
                out_.shutdowns.back().evidence = {out_.shutdowns.back().reason};
            } else if (vm.disk_issue != nullptr) {
                out_.shutdowns.back().evidence = {issue_text(*vm.disk_issue)};
            }
        } else {
            ++out_.shutdowns[known->second].times;
        }
        state_.move(index, no_node);
        if (const auto next = vm.origin ? index : vm.restart; next && !reschedule(*next)) {
            pending_.push_back(*next);
        }
    }

    [[nodiscard]] bool is_stopped_by_timeout(const Workload& vm) const {
        return model_.procedure().stops_vms() && vm.times_out && vm.vmi->has_vm &&
               !is_uncertain(vm);
    }

    /// Stops a VM whose migration fails. With an obstacle, no migration gets far enough to fail.
    bool force_stop(std::size_t index) {
        const auto& vm = workload(index);
        if (!vm.migrates() || !vm.vmi->has_vm || !vm.obstacles.empty() || is_uncertain(vm)) {
            return false;
        }
        auto failure = explain_vm(index);
        out_.shutdowns.push_back(
            {.vmi = vm.name,
             .node = failure.node,
             .reason = fmt::format("its migration fails, so {}'s upgrade stops it",
                                   model_.procedure().platform->title),
             .cause = std::move(failure.cause),
             .fix = std::move(failure.fix),
             .step = out_.steps.size(),
             .forced = true,
             .evidence = std::move(failure.reasons),
             .nearest = std::move(failure.nearest)});
        state_.move(index, no_node);
        return true;
    }

    /// Whether --stop or --skip names the VM. It then keeps its capacity on its node.
    bool follow_choice(std::size_t index) {
        const auto& vm = workload(index);
        if (vm.role != Role::vm) {
            return false;
        }
        const auto& node = model_.node_name(source_[index]);
        if (model_.procedure().stop.contains(vm.name)) {
            plan_stop(vm, {.vmi = vm.name, .node = node, .reasons = {}, .fix = {}}, true);
            return true;
        }
        if (model_.procedure().skip.contains(vm.name)) {
            skip(vm, node);
            return true;
        }
        return false;
    }

    /// Stops the VM if the guard allows it together with the step's other stops. Otherwise it
    /// blocks.
    void plan_stop(const Workload& vm, Blocker blocker, bool is_named) {
        std::vector<std::string> others;
        for (const auto& each : out_.shutdowns) {
            if (each.planned && each.step == out_.steps.size() && each.cause != skipped_cause) {
                others.push_back(each.vmi);
            }
        }
        const auto review = review_stop(model_.guard(), vm.name, is_named, others);
        const auto risks = risks_text(review.risks);
        if (review.cost == remedy::Cost::unknown) {
            doubt(vm, "the cost of its stop is unknown. " + risks);
        } else if (!allows_stop(review.cost)) {
            blocker.cause = is_named ? "stop-refused" : blocker.cause;
            blocker.reasons.push_back("it must not be stopped. " + risks);
            block(std::move(blocker));
        } else {
            blocker.cause = is_named ? "stop-requested" : blocker.cause;
            add_planned(std::move(blocker), "the plan stops it until its node is back", risks);
        }
    }

    void skip(const Workload& vm, const std::string& node) {
        if (!model_.procedure().is_upgrade) {
            out_.warnings.push_back({.code = "vm-skipped",
                                     .subjects = {vm.name},
                                     .text = fmt::format("{} stays on {}", vm.name, node)});
            return;
        }
        const auto risks = review_stop(model_.guard(), vm.name, false, {}).risks;
        Blocker blocker{.vmi = vm.name, .node = node, .reasons = {}, .fix = {}};
        if (destroys_data(risks)) {
            blocker.cause = "stop-refused";
            blocker.reasons = {"a restart of its node kills the skipped VM. " + risks_text(risks)};
            block(std::move(blocker));
        } else {
            blocker.cause = skipped_cause;
            add_planned(std::move(blocker), "a restart of its node kills it", risks_text(risks));
        }
    }

    void add_planned(Blocker why, std::string reason, const std::string& risks) {
        if (!risks.empty()) {
            why.reasons.push_back(risks);
        }
        out_.shutdowns.push_back({.vmi = std::move(why.vmi),
                                  .node = std::move(why.node),
                                  .reason = std::move(reason),
                                  .cause = std::move(why.cause),
                                  .fix = std::move(why.fix),
                                  .step = out_.steps.size(),
                                  .evidence = std::move(why.reasons),
                                  .nearest = std::move(why.nearest),
                                  .planned = true});
    }

    bool reschedule(std::size_t index) {
        const auto& one = workload(index);
        const auto target = schedule(state_, index);
        if (target.fit == Fit::no) {
            return false;
        }
        if (!one.budgets.empty() && target.fit != Fit::can) {
            doubt_node(index, target.node);
        }
        budgets_.replace(one);
        if (one.origin) {
            out_.shutdowns[shutdown_of_.at(one.vmi)].restarts.push_back(
                state_.node_name(target.node));
        }
        state_.move(index, target.node);
        return true;
    }

    std::size_t retry_pending() {
        return std::erase_if(pending_, [this](std::size_t each) { return reschedule(each); });
    }

    bool migrate(std::size_t index) {
        const auto& vm = workload(index);
        if (is_stopped_by_timeout(vm)) {
            return false;
        }
        Candidate target;
        if (is_on_its_way(index)) {
            target = {.node = vm.moving_to, .fit = vm.fits->front()[vm.moving_to]};
            if (vm.target_pod) {
                state_.move(*vm.target_pod, no_node);  // The VM's next pod takes its place.
            }
        } else if (vm.obstacles.empty() && lost_component().empty()) {
            target = schedule(state_, index);
        }
        if (target.fit > Fit::unknown) {
            return false;
        }
        if (target.fit == Fit::unknown) {
            doubt_node(index, target.node);
        }
        for (const auto& reason : vm.all_doubts()) {
            doubt(vm, reason);
        }
        if (model_.objects().nodes[target.node].unschedulable && model_.procedure().surge == 0) {
            to_cordoned_.insert(vm.name);
        }
        if (asks_for_shutdown(model_.procedure(), vm)) {
            labelled_.insert(vm.name);
        }
        doubt_storage(vm, target.node);
        const auto bytes = state_.migrate(index, target.node);
        step_.migrations.push_back({.vmi = vm.name,
                                    .source = model_.node_name(source_[index]),
                                    .target = state_.node_name(target.node),
                                    .start_seconds = 0,
                                    .seconds = model_.seconds(vm, bytes),
                                    .disk_bytes = bytes});
        return true;
    }

    void block(Blocker blocker) {
        blocker.step = out_.steps.size();
        out_.blockers.push_back(std::move(blocker));
        step_.verdict = Verdict::blocks;
    }

    /// Why the VM does not migrate.
    [[nodiscard]] Blocker explain_vm(std::size_t index) const {
        const auto& vm = workload(index);
        const auto source = source_[index];
        Blocker blocker{.vmi = vm.name,
                        .node = model_.node_name(source),
                        .reasons = vm.obstacles,
                        .fix = vm.fix};
        if (!vm.obstacles.empty()) {
            blocker.cause = obstacle_cause(vm);
            if (auto fix = general_fix(blocker.cause); !fix.empty()) {
                blocker.fix = std::move(fix);
            }
        } else if (is_stopped_by_timeout(vm)) {
            blocker.cause = "timeout";
            blocker.fix = general_fix(blocker.cause);
        } else if (const auto lost = lost_component();
                   !lost.empty() && schedule(state_, index).fit <= Fit::unknown) {
            blocker.reasons = {
                fmt::format("the drain evicts the last {} pod, which fits no other node, so no "
                            "migration starts",
                            lost)};
            blocker.cause = "kubevirt-down";
            blocker.fix = general_fix(blocker.cause);
        } else if (explains_) {
            if (const auto target = schedule(state_, index); target.fit == Fit::fails) {
                blocker.reasons = {"the scheduler prefers a node where the migration fails",
                                   explain_node(state_, index, target.node)};
                blocker.cause = "failing-target";
                blocker.fix = fmt::format(
                    "keep the VM off {} with a node affinity, or migrate it to a compatible node "
                    "before the drain",
                    model_.node_name(target.node));
            } else {
                blocker = explain_no_node(state_, index, source);
            }
        }
        return blocker;
    }

    [[nodiscard]] static bool is_uncertain(const Workload& vm) {
        return vm.in_drain == cluster::InDrain::unknown ||
               (vm.may_need_less && vm.obstacles.empty());
    }

    void report_vm(std::size_t index) {
        const auto& vm = workload(index);
        if (vm.in_drain == cluster::InDrain::unknown) {
            doubt(vm,
                  "it cannot migrate, and its eviction strategy is not known without the KubeVirt "
                  "object");
        } else if (vm.has_unchecked_disks()) {
            doubt(vm, issue_text(*vm.disk_issue));
        } else if (is_uncertain(vm)) {
            doubt(vm,
                  "no target was found, but the requirements of its next launcher pod are not "
                  "certain; 'scoutctl where VM' shows how the current pod differs");
        } else if (model_.procedure().stop_unmovable) {
            plan_stop(vm, explain_vm(index), false);
        } else {
            block(explain_vm(index));
        }
    }

    void report_budget(std::size_t index) {
        auto refusal = budgets_.refusal(workload(index), pending_);
        if (refusal.blocker) {
            refusal.blocker->node = model_.node_name(source_[index]);
            block(std::move(*refusal.blocker));
        } else {
            doubt(workload(index), refusal.doubt);
        }
    }

    const Model& model_;
    State& state_;
    Budgets budgets_;
    bool explains_;
    std::vector<std::size_t> source_;  ///< by workload: the node that it leaves in this step
    std::map<std::string_view, std::vector<std::size_t>> components_;  ///< migrations need each
    std::map<const kube::Vmi*, std::size_t> shutdown_of_;              ///< in out_.shutdowns
    std::vector<std::size_t> pending_;
    std::vector<std::string> lost_;
    std::set<std::string> terminating_;
    std::set<std::string> to_cordoned_;
    std::set<std::string> labelled_;  ///< VMs that migrate although their label asks for a shutdown
    std::map<const Fits*, std::string> node_doubts_;
    Unknowns unknowns_;
    Step step_;
    Rehearsal out_;
};

}  // namespace

NodeDrain simulate_node(State& state, std::size_t node) {
    RollingDrain drain(state, Reasons::find);
    drain.drain({node});
    auto doubts = drain.unknowns().by_subject();
    return {.rehearsal = drain.take(), .doubts = std::move(doubts)};
}

Rehearsal simulate(const Model& model, const Steps& steps, Reasons reasons) {
    State state(model);
    if (const auto& procedure = model.procedure();
        procedure.is_upgrade && !procedure.platform->waiting_taint.empty()) {
        for (const auto node : steps | std::views::join) {
            state.discourage(node, procedure.platform->waiting_taint);
        }
    }
    for (const auto node : steps | std::views::join) {
        state.expect_drain(node);
    }
    RollingDrain drain(state, reasons);
    for (const auto& nodes : steps) {
        drain.drain(nodes);
    }
    return drain.take();
}

}  // namespace scout::rehearsal
