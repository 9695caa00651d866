// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/vm_protection.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "cluster/evacuation/evacuation_facts.h"
#include "cluster/evacuation/launcher_grace.h"
#include "cluster/evacuation/protection_advice.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/node_state.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/policy/move_policy.h"
#include "kube/kubevirt/new_pod.h"

namespace scout::cluster {
namespace {

using migration::ProtectionVerdict;
using std::chrono::seconds;

EvacuationRules rules_in_force(const kube::ScoutConfig* config, const kube::KubeVirt* kubevirt) {
    std::vector<std::string> faults;
    return evacuation_rules(config, kubevirt, faults);
}

migration::StopTimes times_of(const kube::Vmi& vmi, const kube::LauncherPod* launcher) {
    migration::StopTimes times{.vmi_grace = grace_of(vmi)};
    if (launcher != nullptr) {
        times.launcher_grace = launcher->launcher_grace;
        times.pod_grace = launcher->grace;
    }
    return times;
}

/// As its launcher would tell: to a device or a mount of its host.
bool is_tied(const kube::Vmi& vmi) {
    const auto& demands = vmi.other_demands;
    return vmi.holds_devices || vmi.shares_files ||
           std::find(demands.begin(), demands.end(), "launchSecurity") != demands.end();
}

/// Whether KubeVirt would migrate it, given a hook that holds its stop.
bool could_migrate(const kube::Vmi& vmi, migration::EvictionStrategy strategy) {
    const auto* const said = kube::find_condition(vmi.conditions, "LiveMigratable");
    return migration::wanted_move(strategy, said != nullptr && said->status == "True") !=
           migration::WantedMove::none;
}

/// "DisksNotLiveMigratable (disk x is …)"
std::string said_by(const kube::Condition& condition) {
    const auto& reason = condition.reason;
    const auto& message = condition.message;
    return reason.empty() || message.empty() ? reason.str() + message.str()
                                             : reason.str() + " (" + message.str() + ")";
}

/// What becomes of it already; empty: nothing. No nodes, whose names not all may see who are told.
std::string under_way_text(const kube::Vmi& vmi) {
    if (vmi.migration && vmi.migration->is_under_way()) {
        return "; it is migrating now";
    }
    return vmi.evacuation_node.empty() ? std::string{}
                                       : "; an evacuation mark is pending: see scoutctl stuck";
}

/// Of each node, which of its protected VMs are begun in time if all stop at once.
void look_at_others(std::vector<VmProtection>& all, unsigned at_once) {
    struct Queue {
        std::vector<VmProtection*> vms;
        std::vector<migration::MoveCandidate> candidates;
    };
    std::unordered_map<std::string_view, Queue> by_node;
    for (auto& each : all) {
        if (each.answer.verdict == ProtectionVerdict::guarded && each.answer.forecast) {
            auto& [vms, candidates] = by_node[each.node];
            vms.push_back(&each);
            candidates.push_back({.duration = each.answer.duration(), .left = each.answer.left()});
        }
    }
    for (auto& [node, queue] : by_node) {
        const auto in_time = migration::queued_in_time(queue.candidates, at_once);
        for (std::size_t i = 0; i < queue.vms.size(); ++i) {
            queue.vms[i]->with_others = in_time[i];
        }
    }
}

/// The pods besides its launcher that its migration needs. Names no node, like under_way_text().
void look_at_needed_pods(const kube::Vmi& vmi, const VmSurroundings& around,
                         migration::ProtectionFacts& facts) {
    if (vmi.traits.hotplugged) {
        auto& causes = facts.needed_pods["the pod of its hotplugged disk"];
        // That pod has no priority and almost no requests, so the kubelet evicts it early.
        causes = {migration::StopCause::disk, migration::StopCause::taint,
                  migration::StopCause::memory, migration::StopCause::shutdown};
    }
    if (around.components == nullptr || around.node_gone) {
        return;
    }
    const auto node = vmi.node.view();
    for (auto& [component, causes] : around.components->removed_with(node, around.launcher)) {
        const std::string prefix = component == kube::Component::handler ? "" : "every replica of ";
        facts.needed_pods[prefix + std::string{to_string(component)}] = std::move(causes);
    }
    if (const auto down = around.components->down(node); !down.empty()) {
        facts.kubevirt_down = std::string{to_string(down.front())} + " is not running" +
                              (down.front() == kube::Component::handler ? " on its node" : "");
    }
}

/// Ends the reason of a verdict whose forecast is slower than the default.
std::string basis_clause(const Forecast& next) {
    if (!next.converges) {
        return "; " + next.evidence;
    }
    if (next.basis == Basis::measured) {
        return "; the forecast is based on its dirty rate";
    }
    return next.basis == Basis::own ? "; the forecast is based on its earlier migrations"
                                    : "; the forecast is based on the migrations of other VMs";
}

const kube::Plugin* our_plugin(const Objects& objects) {
    const auto found =
        std::find_if(objects.plugins.begin(), objects.plugins.end(),
                     [](const auto& plugin) { return plugin.meta.name == hook_plugin_name; });
    return found == objects.plugins.end() ? nullptr : &*found;
}

}  // namespace

ProtectionRules::ProtectionRules(const kube::KubeVirt* kubevirt, const kube::ScoutConfig* config,
                                 const kube::Plugin* plugin,
                                 std::vector<migration::MigrationPolicy> policies,
                                 bool plugins_known, const Forecasts* forecasts)
    : kubevirt_(kubevirt),
      rules_(rules_in_force(config, kubevirt)),
      holders_(rules_, config, plugin, plugins_known),
      policies_(std::move(policies)),
      by_namespaces_(migration::go_by_namespaces(policies_)),
      forecasts_(forecasts) {}

/// Where kinds that decide were not read.
std::string ProtectionRules::what_to_read(const VmSurroundings& around) const {
    std::string kinds{kubevirt_ == nullptr ? "kubevirts" : ""};
    if (around.space == nullptr && by_namespaces_) {
        kinds += (kinds.empty() ? "" : ",") + std::string{"namespaces"};
    }
    return kinds.empty() ? kinds
                         : "use a dump that includes " + kinds + ": scoutctl collect -o FILE";
}

StopHolder ProtectionRules::holder_of(const kube::Vmi& vmi, const VmSurroundings& around) const {
    auto holder = holders_.find(vmi.node.view(), around.launcher);
    if (kubevirt_ == nullptr && holder.needs_hook) {
        return {};  // the Plugin may hold it
    }
    if (around.node_gone) {
        return {
            .mechanism = Mechanism::none,
            .why = "its Node object no longer exists, so KubeVirt migrates no VMs from that node"};
    }
    return holder;
}

migration::MoveSubject ProtectionRules::subject_of(const kube::Vmi& vmi,
                                                   const VmSurroundings& around) const {
    const auto numbers = migration_numbers(
        vmi, around.space == nullptr ? kube::Labels{} : *around.space, policies_, kubevirt_);
    const auto memory = memory_of(vmi);
    // How much of it is in use only its agent could tell, once it is told to stop.
    migration::MoveSubject subject{.times = times_of(vmi, around.launcher),
                                   .memory = memory,
                                   .resident = memory,
                                   .dirty_rate = std::nullopt,
                                   .settings = numbers.settings,
                                   .downtime = std::nullopt,
                                   .running = std::nullopt,
                                   .remaining = std::nullopt};
    subject.disks = numbers.disks;
    subject.escalation = rules_.escalation;
    subject.handed_off = vmi.migration && vmi.migration->is_under_way();
    subject.tied = is_tied(vmi);
    if (numbers.downtime_obeyed) {
        subject.downtime = numbers.settings.max_downtime;
    }
    return subject;
}

migration::ProtectionFacts ProtectionRules::facts_of(const kube::Vmi& vmi,
                                                     const VmSurroundings& around,
                                                     const StopHolder& holder) const {
    migration::ProtectionFacts facts;
    const auto of_cluster =
        kubevirt_ == nullptr ? std::string_view{} : kubevirt_->eviction_strategy.view();
    const auto own = vmi.eviction_strategy.view();
    facts.strategy = migration::effective_strategy(own, of_cluster);
    facts.strategy_said = own.empty() ? of_cluster : own;
    if (const auto* said = kube::find_condition(vmi.conditions, "LiveMigratable")) {
        const bool can = said->status == "True";
        facts.not_migratable =
            can ? lost_at_stop(vmi, around.launcher != nullptr && around.launcher->holds_shares &&
                                        !holder.hook_unanswered)
                : said_by(*said);
        facts.migratable = can && facts.not_migratable.empty();
    }
    facts.strategy_known = kubevirt_ != nullptr || !own.empty();
    (holder.mechanism == Mechanism::none ? facts.no_hook : facts.missing) = holder.why;
    if (kubevirt_ == nullptr) {
        facts.missing =
            "the KubeVirt object was not read, so it is not known whether KubeVirt calls a hook "
            "before it stops the guest";
    }
    if (around.space == nullptr && facts.missing.empty() && by_namespaces_) {
        facts.missing =
            "its namespace was not read, and a policy may select it by namespace labels, so its "
            "migration settings are not known";
    }
    facts.subject = subject_of(vmi, around);
    facts.subject.times.prestop = holder.mechanism == Mechanism::prestop;
    if (around.launcher != nullptr) {
        facts.storage_limit = around.launcher->storage_limit.str();
    }
    facts.copied = copied_disks_text(vmi);
    facts.next_grace = wanted_grace(
        vmi.wanted_grace.view(),
        around.space == nullptr ? std::string_view{}
                                : around.space->find(kube::grace_key).value_or(std::string_view{}));
    if (around.kubelet != nullptr) {
        facts.kubelet = *around.kubelet;
    }
    const auto own_reserve = wanted_reserve(vmi.wanted_reserve.view());
    facts.whole_grace = rules_.whole_grace && !own_reserve && holder.mechanism != Mechanism::plugin;
    facts.reserve = facts.whole_grace ? migration::whole_reserve(grace_of(vmi))
                                      : own_reserve.value_or(rules_.reserve);
    if (forecasts_ != nullptr) {
        facts.overhead = forecasts_->history().overhead();
    }
    look_at_needed_pods(vmi, around, facts);
    return facts;
}

/// Whether the leader could set the policy that its move would need.
void ProtectionRules::look_at_policies(const kube::Vmi& vmi, const VmSurroundings& around,
                                       migration::ProtectionFacts& facts) const {
    if (around.space == nullptr) {
        facts.missing =
            "its migration would need escalation, but its namespace, whose labels a dedicated "
            "policy needs, was not read";
        return;
    }
    migration::ChosenVmi chosen{
        .labels = plain_labels(vmi.labels), .space = plain_labels(*around.space), .others = {}};
    if (around.on_node != nullptr) {
        for (const auto* const other : *around.on_node) {
            if (may_share_policy(vmi, *other)) {
                chosen.others.push_back(plain_labels(other->labels));
            }
        }
    }
    if (auto policy = migration::policy_of_one(policies_, chosen, rules_.escalation); !policy) {
        facts.escalation_refused = std::move(policy.error().message);
    }
}

VmProtection ProtectionRules::judge(const kube::Vmi& vmi, const VmSurroundings& around) const {
    const auto holder = holder_of(vmi, around);
    auto facts = facts_of(vmi, around, holder);
    migration::MoveAssumptions assumed;
    const auto next =
        forecasts_ != nullptr && forecasts_->has_evidence(vmi) ? forecasts_->of(vmi) : Forecast{};
    // The expected case has half of the link. A fast past does not count: the guest may have idled.
    const bool is_slower = next.speed > 0 && next.speed < assumed.bandwidth / 2;
    assumed.bandwidth = is_slower ? 2 * next.speed : assumed.bandwidth;
    facts.subject.dirty_rate = next.dirty_rate;
    const auto basis = is_slower || next.dirty_rate > 0 ? basis_clause(next) : std::string{};
    auto answer = migration::judge_protection(facts, assumed);
    if (answer.verdict == ProtectionVerdict::guarded && answer.escalated) {
        look_at_policies(vmi, around, facts);
        answer = migration::judge_protection(facts, assumed);
    }
    answer.why += answer.timing_size > 0 ? basis : std::string{};
    VmProtection out{.vmi = full_name(vmi.meta),
                     .node = vmi.node.str(),
                     .strategy = facts.strategy,
                     .strategy_of_cluster = vmi.eviction_strategy.empty(),
                     .memory = facts.subject.memory,
                     .answer = std::move(answer),
                     .advice = {},
                     .with_others = std::nullopt,
                     .mechanism = holder.mechanism,
                     .needs_hook = holder.needs_hook && could_migrate(vmi, facts.strategy),
                     .kubevirt_checked = around.components != nullptr,
                     .kubelet_checked = around.kubelet != nullptr,
                     .reserve = std::chrono::floor<seconds>(facts.reserve)};
    out.needs_launcher = needs_new_launcher(facts, out.answer);
    out.reserve_too_long = fitting_reserve(facts, out.answer).has_value();
    if (const auto* pod = around.launcher) {
        out.older_hook = pod->stop_hook == kube::StopHook::ours && !pod->hook_ends_alone;
    }
    out.answer.why += under_way_text(vmi);
    out.answer.why += has_invalid_reserve(vmi) ? std::string{"; "} + invalid_reserve_text : "";
    switch (out.answer.verdict) {
        case ProtectionVerdict::no_hook:
            out.advice = holder.advice;
            out.advises_hook = holder.needs_hook;
            out.repair_first = holder.repair_first;
            break;
        case ProtectionVerdict::unknown:
            out.advice = holder.mechanism == Mechanism::unknown && !holder.advice.empty() &&
                                 kubevirt_ != nullptr
                             ? holder.advice
                             : what_to_read(around);
            break;
        case ProtectionVerdict::not_migratable:
            out.advice = out.needs_hook ? get_hook_advice : "";
            out.advises_hook = out.needs_hook;
            break;
        case ProtectionVerdict::guarded:
        case ProtectionVerdict::too_big:
        case ProtectionVerdict::kubevirt_down:
        case ProtectionVerdict::no_target:
        case ProtectionVerdict::node_not_ready:
        case ProtectionVerdict::strategy:
            out.advice = protection_advice(facts, out.answer, !out.strategy_of_cluster);
    }
    if (const auto more = causes_advice(out.answer, vmi.traits.hotplugged); !more.empty()) {
        out.advice += (out.advice.empty() ? "" : "; ") + more;
        out.advises_hook = false;
    }
    return out;
}

void VmNeighbours::add(const kube::Vmi& vmi) {
    vmis_[vmi.node.view()].push_back(&vmi);
}

void VmNeighbours::add(const kube::LauncherPod& pod) {
    if (!pod.is_final() && !pod.node.empty()) {
        launchers_.emplace(pod.vmi_uid, &pod);
    }
}

void VmNeighbours::add(const kube::LabelledObject& space) {
    spaces_.emplace(space.meta.name, &space.labels);
}

void VmNeighbours::add(const kube::Node& node) {
    nodes_.insert(node.meta.name);
}

const kube::LauncherPod* VmNeighbours::launcher_of(const kube::Vmi& vmi) const {
    const auto [begin, end] = launchers_.equal_range(vmi.meta.uid);
    const auto found = std::find_if(
        begin, end, [&vmi](const auto& entry) { return entry.second->node == vmi.node; });
    return found == end ? nullptr : found->second;
}

VmSurroundings VmNeighbours::of(const kube::Vmi& vmi) const {
    VmSurroundings around;
    around.launcher = launcher_of(vmi);
    around.components = components_.known() ? &components_ : nullptr;
    around.node_gone = !nodes_.empty() && !nodes_.contains(vmi.node.view());
    if (const auto space = spaces_.find(vmi.meta.space.view()); space != spaces_.end()) {
        around.space = space->second;
    }
    if (const auto vmis = vmis_.find(vmi.node.view()); vmis != vmis_.end()) {
        around.on_node = &vmis->second;
    }
    if (kubelets_ != nullptr) {
        const auto kubelet = kubelets_->find(vmi.node.view());
        around.kubelet = kubelet == kubelets_->end() ? nullptr : &kubelet->second;
    }
    return around;
}

std::vector<VmProtection> vm_protections(const Objects& objects, const KubeletWords& kubelets,
                                         bool plugins_known, PodList pods,
                                         const Forecasts* forecasts) {
    std::optional<Forecasts> own;
    const auto* const kubevirt = kubevirt_in_force(objects.kubevirts);
    const ProtectionRules rules(kubevirt, config_in_force(objects.configs), our_plugin(objects),
                                lasting_policies(objects.policies), plugins_known,
                                forecasts == nullptr ? &own.emplace(objects) : forecasts);
    VmNeighbours neighbours(&kubelets, {kubevirt, pods});
    const auto add_all = [&neighbours](const auto& all) {
        for (const auto& each : all) {
            neighbours.add(each);
        }
    };
    add_all(objects.vmis);
    add_all(objects.launchers);
    add_all(objects.components);
    add_all(objects.namespaces);
    add_all(objects.nodes);
    std::vector<VmProtection> out;
    for (const auto& vmi : objects.vmis) {
        if (is_running(vmi)) {
            out.push_back(rules.judge(vmi, neighbours.of(vmi)));
        }
    }
    look_at_others(out, slots(kubevirt, 0));
    return out;
}

}  // namespace scout::cluster
