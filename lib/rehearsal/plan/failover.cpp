// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include "cluster/guard/disk_state.h"
#include "cluster/guard/disk_text.h"
#include "migration/scheduler/packing.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/pod_checks.h"
#include "rehearsal/model/state.h"
#include "rehearsal/plan/fixes.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {
namespace {

bool restart_changes_claim(const cluster::DiskComparison& disks) {
    using cluster::DiskState;
    if (disks.state == DiskState::settled || disks.state == DiskState::wrong_start) {
        return false;
    }
    return !disks.changes.empty() || disks.state == DiskState::needs_recovery ||
           disks.cause == cluster::DiskCause::reverted;
}

/// Simulates the loss of one node after the other, each from the present state.
class NodeLosses {
public:
    explicit NodeLosses(const Model& model) : model_(model), state_(model) {}

    [[nodiscard]] bool has_vms(std::size_t node) const {
        return std::ranges::any_of(
            state_.on(node), [this](std::size_t each) { return workload(each).role == Role::vm; });
    }

    void lose(std::size_t node) {
        auto lost = state_.on(node);
        // A migration ends with its source, and its target pod with it.
        for (const auto each : state_.on(node)) {
            if (const auto target = workload(each).target_pod;
                target && state_.node_of(*target) != node) {
                lost.push_back(*target);
            }
        }
        state_.cordon(node);
        std::vector<std::size_t> vms;
        std::vector<std::size_t> bare;
        auto& loss = out_.steps.emplace_back();
        loss.node = model_.node_name(node);
        for (const auto each : lost) {
            state_.move(each, no_node);
        }
        // Other pods compete for the capacity, and they are usually replaced first.
        for (const auto each : lost) {
            if (workload(each).role == Role::rescheduled) {
                state_.move(each, schedule(state_, each).node);
            } else if (workload(each).restarts) {
                vms.push_back(each);
            } else if (workload(each).role == Role::vm) {
                loss.stay_down.push_back(workload(each).name);
                if (!workload(each).vmi->controlled) {
                    bare.push_back(each);
                }
            }
        }
        restart(node, std::move(vms));
        // A VMI without a VM has no run strategy. Its creator may make it again, after the others.
        restart(node, std::move(bare));
        for (const auto each : lost) {
            state_.restore(each);
        }
        state_.reopen(node, false);
    }

    [[nodiscard]] Failover take() {
        unknowns_.append_to(out_.unknowns, &out_.unknown_subjects);
        return std::move(out_);
    }

private:
    [[nodiscard]] const Workload& workload(std::size_t index) const {
        return model_.workloads()[index];
    }

    /// A placement by capacity alone.
    [[nodiscard]] auto pack(const std::vector<std::size_t>& vms) const {
        std::vector<migration::PackingVm> items(vms.size());
        for (std::size_t i = 0; i < vms.size(); ++i) {
            items[i].requests = workload(vms[i]).next->requests;
            items[i].requests["pods"] = 1;
            for (const auto& each : state_.candidates(vms[i])) {
                items[i].nodes.push_back(each.node);
            }
        }
        return migration::pack(items, state_.free_capacity());
    }

    /// Places each VM on its planned node if that accepts it, or else as the scheduler would.
    std::vector<Candidate> place(const std::vector<std::size_t>& vms,
                                 const std::vector<std::optional<std::size_t>>& plan) {
        std::vector<Candidate> out(vms.size());
        // A second pass serves VMs with an affinity for those that came later.
        for (const bool last : {false, true}) {
            for (std::size_t i = 0; i < vms.size(); ++i) {
                const auto planned = plan.empty() ? no_node : plan[i].value_or(no_node);
                if (out[i].fit != Fit::no || (!last && !plan.empty() && planned == no_node)) {
                    continue;
                }
                const auto fit =
                    planned == no_node ? Fit::no : PodChecks(state_, vms[i]).fit(planned);
                out[i] = fit == Fit::no ? schedule(state_, vms[i])
                                        : Candidate{.node = planned, .fit = fit};
                state_.move(vms[i], out[i].node);
            }
        }
        return out;
    }

    void restart(std::size_t node, std::vector<std::size_t> vms) {
        std::ranges::stable_sort(vms, std::greater{}, [this](std::size_t each) {
            return scheduling::amount_of(workload(each).next->requests, "memory");
        });
        auto targets = place(vms, {});
        if (std::ranges::count(targets, Fit::no, &Candidate::fit) > 0) {
            for (const auto each : vms) {
                state_.move(each, no_node);
            }
            targets = place(vms, pack(vms).nodes);
        }
        auto& loss = out_.steps.back();
        for (std::size_t i = 0; i < vms.size(); ++i) {
            loss.verdict = worse(loss.verdict, report(node, vms[i], targets[i], loss));
        }
        out_.verdict = worse(out_.verdict, loss.verdict);
    }

    Verdict report(std::size_t node, std::size_t index, const Candidate& target, NodeLoss& loss) {
        const auto& vm = workload(index);
        const auto disks = model_.guard().disks_of(vm.name);
        if (target.fit == Fit::no) {
            auto& blocker = out_.blockers.emplace_back(explain_no_node(state_, index, node));
            blocker.step = out_.steps.size() - 1;
            if (restart_changes_claim(disks)) {
                blocker.reasons.push_back(cluster::disk_text(disks));
            }
            return Verdict::blocks;
        }
        for (const auto& reason : vm.doubts) {
            unknowns_.add(vm.name, reason);
        }
        if (target.fit != Fit::can) {
            state_.move(index, no_node);
            unknowns_.add(vm.name, explain_node(state_, index, target.node));
            state_.move(index, target.node);
        }
        if (restart_changes_claim(disks)) {
            out_.blockers.push_back({.vmi = vm.name,
                                     .node = loss.node,
                                     .reasons = {cluster::disk_text(disks)},
                                     .fix = {},
                                     .step = out_.steps.size() - 1,
                                     .cause = "wrong-claim"});
            return Verdict::blocks;
        }
        loss.restarts.push_back(
            {.vmi = vm.name, .target = model_.node_name(target.node), .automatic = vm.restarts});
        return target.fit == Fit::can && vm.doubts.empty() ? Verdict::completes : Verdict::unknown;
    }

    const Model& model_;
    State state_;
    Unknowns unknowns_;
    Failover out_;
};

}  // namespace

Result<Failover> fail_node(const cluster::Objects& objects, std::string_view node,
                           const migration::CpuMap* map, const std::vector<std::string>& missing,
                           const migration::PrintedCommands& commands) {
    if (const auto found = cluster::find_node(objects, node); !node.empty() && !found) {
        return fail(found.error());
    }
    if (objects.scheduling == nullptr) {
        return fail(Errc::invalid, "the input has no scheduling data");
    }
    const Model model(objects, Arrival::restart, std::nullopt, map);
    NodeLosses losses(model);
    for (std::size_t i = 0; i < model.node_count(); ++i) {
        if (node.empty() ? losses.has_vms(i) : model.node_name(i) == node) {
            losses.lose(i);
        }
    }
    auto out = losses.take();
    add_fixes(model, map, commands, out.blockers);
    std::ranges::copy(missing, std::back_inserter(out.unknowns));
    std::ranges::move(model.missing_input(), std::back_inserter(out.unknowns));
    out.verdict = worse(out.verdict, out.unknowns.empty() ? Verdict::completes : Verdict::unknown);
    return out;
}

}  // namespace scout::rehearsal
