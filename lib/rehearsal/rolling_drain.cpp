// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/rolling_drain.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/scheduler/budget_advice.h"
#include "rehearsal/blockers.h"
#include "rehearsal/causes.h"
#include "rehearsal/state.h"

namespace scout::rehearsal {
namespace {

class RollingDrain {
public:
    RollingDrain(State& state, Reasons reasons)
        : model_(state.model()),
          budgets_(model_.objects().scheduling->budgets),
          state_(state),
          explains_(reasons == Reasons::find) {
        allowed_.reserve(budgets_.size());
        for (const auto& budget : budgets_) {
            allowed_.push_back(budget.allowed.value_or(0));
        }
        for (std::size_t i = 0; i < model_.workloads().size(); ++i) {
            if (workload(i).role == Role::rescheduled && workload(i).home == no_node) {
                pending_.push_back(i);
            }
        }
    }

    void drain(const std::vector<std::size_t>& nodes) {
        step_ = {};
        step_.start_seconds = out_.seconds;
        for (const auto node : nodes) {
            state_.cordon(node);
            step_.nodes.push_back(model_.node_name(node));
        }
        auto left = leaving(nodes);
        for (const auto each : left) {
            check_departure(each);
        }
        // An eviction that is refused is retried, and one pod's departure can free another.
        while (std::erase_if(left, [this](std::size_t each) { return evict(each); }) +
                   retry_pending() >
               0) {
        }
        for (const auto each : left) {
            workload(each).migrates() ? report_vm(each) : report_budget(each);
        }
        for (const auto each : pending_) {
            if (workload(each).home != no_node) {
                step_.pending_pods.push_back(workload(each).name);
            }
        }
        for (const auto node : nodes) {
            state_.reopen(node, std::ranges::none_of(left, [this, node](std::size_t each) {
                              return state_.node_of(each) == node;
                          }));
        }
        retry_pending();
        set_times(cluster::move_limits(cluster::kubevirt_in_force(model_.objects().kubevirts)),
                  step_);
        out_.seconds += step_.seconds;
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
        warn_may_hang(guarded_, "operator-budget",
                      "the drain waits until Longhorn, Rook or OpenShift finds the data or the "
                      "quorum safe without these pods");
        warn_may_hang(to_cordoned_, "cordoned-target",
                      "these VMs migrate to nodes that are cordoned now, so the upgrade must "
                      "uncordon those nodes");
        return std::move(out_);
    }

private:
    [[nodiscard]] const Workload& workload(std::size_t index) const {
        return model_.workloads()[index];
    }

    /// Whether the VM's present migration takes it to a node that is open and accepts it.
    [[nodiscard]] bool is_on_its_way(std::size_t index) const {
        const auto& vm = workload(index);
        return vm.moving_to != no_node && vm.obstacles.empty() &&
               state_.node_of(index) == vm.home && !state_.is_closed(vm.moving_to) &&
               vm.fits->front()[vm.moving_to] <= Fit::unknown &&
               (!vm.target_pod || state_.node_of(*vm.target_pod) == vm.moving_to);
    }

    /// Other pods come first, because they are replaced sooner. The nodes' VMs take turns.
    [[nodiscard]] std::vector<std::size_t> leaving(const std::vector<std::size_t>& nodes) const {
        std::vector<std::pair<std::size_t, std::size_t>> turns;
        for (const auto node : nodes) {
            std::size_t vms = 0;
            for (const auto each : state_.on(node)) {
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
        } else if (one.role == Role::vanishes && one.object != nullptr && one.object->launcher) {
            doubt(one,
                  "the launcher pod has no running VMI: its VM is starting, stopping or migrating");
        }
    }

    bool evict(std::size_t index) {
        const auto& one = workload(index);
        if (one.migrates()) {
            return migrate(index);
        }
        if (!take_from_budget(one)) {
            return false;
        }
        if (one.role == Role::vm) {
            out_.shutdowns.push_back(
                {.vmi = one.name,
                 .node = model_.node_name(state_.node_of(index)),
                 .reason =
                     fmt::format("its eviction strategy is {}{}", one.strategy,
                                 one.strategy == "None" ? "" : ", and it is not live-migratable"),
                 .cause = obstacle_cause(one)});
        } else if (one.object != nullptr && !one.object->launcher && !one.pod->deleting) {
            if (one.awaits_operator) {
                guarded_.insert(one.name);
            } else if (one.role == Role::vanishes) {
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

    /// As the eviction API does it.
    bool take_from_budget(const Workload& one) {
        if (one.budgets.size() != 1) {
            return one.budgets.empty();
        }
        const auto& budget = budgets_[one.budgets[0]];
        auto& allowed = allowed_[one.budgets[0]];
        if (!budget.allowed) {
            return false;
        }
        if (!one.is_ready()) {
            return budget.evicts_unhealthy || allowed >= 0;
        }
        if (allowed <= 0) {
            return false;
        }
        --allowed;
        return true;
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
        if (!one.budgets.empty() && one.is_ready()) {
            ++allowed_[one.budgets[0]];
        }
        state_.move(index, target.node);
        return true;
    }

    std::size_t retry_pending() {
        return std::erase_if(pending_, [this](std::size_t each) { return reschedule(each); });
    }

    bool migrate(std::size_t index) {
        const auto& vm = workload(index);
        Candidate target;
        if (is_on_its_way(index)) {
            target = {.node = vm.moving_to, .fit = vm.fits->front()[vm.moving_to]};
            if (vm.target_pod) {
                state_.move(*vm.target_pod, no_node);  // The VM's next pod takes its place.
            }
        } else if (vm.obstacles.empty()) {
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
        if (model_.objects().nodes[target.node].unschedulable) {
            to_cordoned_.insert(vm.name);
        }
        step_.migrations.push_back({.vmi = vm.name,
                                    .source = model_.node_name(state_.node_of(index)),
                                    .target = model_.node_name(target.node),
                                    .start_seconds = 0,
                                    .seconds = vm.seconds});
        state_.move(index, target.node);
        return true;
    }

    void block(Blocker blocker) {
        blocker.step = out_.steps.size();
        out_.blockers.push_back(std::move(blocker));
        step_.verdict = Verdict::blocks;
    }

    void report_vm(std::size_t index) {
        const auto& vm = workload(index);
        const auto source = state_.node_of(index);
        Blocker blocker{.vmi = vm.name,
                        .node = model_.node_name(source),
                        .reasons = vm.obstacles,
                        .fix = vm.fix};
        if (!vm.obstacles.empty()) {
            blocker.cause = obstacle_cause(vm);
            if (auto fix = general_fix(blocker.cause); !fix.empty()) {
                blocker.fix = std::move(fix);
            }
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
        if (vm.in_drain == cluster::InDrain::unknown) {
            doubt(vm,
                  "it cannot migrate, and its eviction strategy is not known without the KubeVirt "
                  "object");
        } else if (vm.may_need_less && vm.obstacles.empty()) {
            doubt(vm,
                  "no target was found, but the requirements of its next launcher pod are not "
                  "certain");
        } else {
            block(std::move(blocker));
        }
    }

    void report_budget(std::size_t index) {
        const auto& one = workload(index);
        const auto& budget = budgets_[one.budgets[0]];
        const auto name = cluster::full_name(budget.meta);
        Blocker blocker{
            .vmi = one.name,
            .node = model_.node_name(state_.node_of(index)),
            .reasons = {fmt::format("PodDisruptionBudget {} allows no further disruption", name)},
            .fix = cluster::budget_advice(budget).fix};
        const auto waiting = std::ranges::find_if(pending_, [this, &one](std::size_t each) {
            return workload(each).budgets == one.budgets;
        });
        blocker.cause = "budget";
        if (one.budgets.size() > 1) {
            blocker.reasons = {
                fmt::format("PodDisruptionBudgets {} and {} both select the pod, so the API server "
                            "refuses to evict it",
                            name, cluster::full_name(budgets_[one.budgets[1]].meta))};
            blocker.cause = "several-budgets";
            blocker.fix = general_fix(blocker.cause);
        } else if (!budget.allowed) {
            doubt(one, fmt::format("PodDisruptionBudget {} has no status", name));
            return;
        } else if (waiting != pending_.end()) {
            blocker.reasons.push_back(fmt::format("pod {} fits no node", workload(*waiting).name));
            blocker.fix = fmt::format(
                "relax PodDisruptionBudget {}, or add a node for the pending pod", name);
        }
        if (one.role != Role::vm) {
            blocker.pod = std::exchange(blocker.vmi, {});
        }
        block(std::move(blocker));
    }

    const Model& model_;
    const std::vector<cluster::DisruptionBudget>& budgets_;
    State& state_;
    bool explains_;
    std::vector<std::int64_t> allowed_;  ///< evictions, by budget
    std::vector<std::size_t> pending_;
    std::vector<std::string> lost_;
    std::set<std::string> terminating_;
    std::set<std::string> guarded_;
    std::set<std::string> to_cordoned_;
    std::map<const Fits*, std::string> node_doubts_;
    Unknowns unknowns_;
    Step step_;
    Rehearsal out_;
};

}  // namespace

void set_times(const cluster::MoveLimits& limits, Step& step) {
    const auto slots = [&step](unsigned limit) {
        const auto count =
            std::max<std::size_t>(std::min<std::size_t>(limit, step.migrations.size()), 1);
        return std::vector<std::int64_t>(count, step.start_seconds);
    };
    auto in_cluster = slots(limits.in_cluster);
    std::map<std::string, std::vector<std::int64_t>> outbound;
    for (auto& each : step.migrations) {
        auto& of_node = *std::ranges::min_element(
            outbound.try_emplace(each.source, slots(limits.outbound)).first->second);
        auto& of_cluster = *std::ranges::min_element(in_cluster);
        each.start_seconds = std::max(of_node, of_cluster);
        of_node = of_cluster = each.start_seconds + each.seconds.value_or(0);
        step.seconds = std::max(step.seconds, of_node - step.start_seconds);
    }
}

NodeDrain simulate_node(State& state, std::size_t node) {
    RollingDrain drain(state, Reasons::find);
    drain.drain({node});
    auto doubts = drain.unknowns().by_subject();
    return {.rehearsal = drain.take(), .doubts = std::move(doubts)};
}

Rehearsal simulate(const Model& model, const Steps& steps, Reasons reasons) {
    State state(model);
    RollingDrain drain(state, reasons);
    for (const auto& nodes : steps) {
        drain.drain(nodes);
    }
    return drain.take();
}

}  // namespace scout::rehearsal
