// SPDX-License-Identifier: Apache-2.0
// The placement rules of all commands. docs/design/architecture.md explains how to add one.
#include "cluster/placement/rules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/model/node_state.h"
#include "cluster/model/objects.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/placement/launcher_upgrade.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/pending_copy.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/scheduler/target_quota.h"
#include "cluster/scheduler/vm_networks.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "kube/objects/node.h"
#include "migration/core/verdict.h"
#include "migration/labels/labels.h"
#include "migration/placement/cheapest_change.h"
#include "migration/placement/comparison.h"
#include "migration/placement/named_target.h"
#include "migration/placement/node_selector.h"
#include "migration/placement/target_pod.h"
#include "migration/scheduler/cluster.h"
#include "migration/scheduler/filters.h"
#include "migration/scheduler/node_filters.h"
#include "migration/scheduler/node_marks.h"

namespace scout::cluster {
namespace rules {
namespace {

namespace scheduling = migration::scheduling;
using migration::Comparison;
using migration::Layer;
using migration::ReasonCode;
using migration::Verdict;
using Pod = NodeRules::Prepared;

void doubt(Comparison& answer, std::string text, std::vector<std::string> keys = {}) {
    migration::leave_open(answer, {.code = ReasonCode::not_comparable,
                                   .layer = Layer::stock,
                                   .text = std::move(text),
                                   .keys = std::move(keys)});
}

// Rules for the VM. KubeVirt's own preconditions are in vm_obstacles.cpp.

void check_limit(const VmToCheck& vm, std::vector<Obstacle>& out) {
    if (auto why = why_none_begins(*vm.objects); !why.empty()) {
        out.push_back({.code = "limit-zero",
                       .text = std::move(why),
                       .fix = "raise the limit on parallel migrations in the KubeVirt object"});
    }
}

std::string why_quota_is_uncertain(const ObjectIndex& index, const kube::Vmi& vmi) {
    if (index.namespace_of(vmi) == nullptr &&
        std::ranges::any_of(index.quotas_of(vmi), &ResourceQuota::is_scalable)) {
        return "it is not known whether Harvester raises the full ResourceQuota: the Namespace "
               "object is missing from the input";
    }
    return "it is not known whether the target pod fits a ResourceQuota: the KubeVirt object and "
           "the current launcher pod disagree on its requests";
}

void check_quota(const VmToCheck& vm, std::vector<Obstacle>& out) {
    if (vm.index == nullptr || vm.is_admitted) {
        return;
    }
    if (auto full = exceeded_quota(*vm.index, *vm.vmi, vm.launcher)) {
        out.push_back({.code = "quota",
                       .text = std::move(full->text),
                       .fix = "raise the ResourceQuota, or free some of it",
                       .reason_code = ReasonCode::resources,
                       .reason_keys = std::move(full->keys)});
    } else if (may_exceed_quota(*vm.index, *vm.vmi, vm.launcher)) {
        out.push_back({.effect = Obstacle::Effect::doubt,
                       .code = "quota",
                       .text = why_quota_is_uncertain(*vm.index, *vm.vmi)});
    } else if (needs_raised_quota(*vm.index, *vm.vmi, vm.launcher)) {
        out.push_back({.effect = Obstacle::Effect::note,
                       .code = "quota-raised",
                       .text = "the namespace's ResourceQuota is full, but Harvester raises it "
                               "by the VM's limits for the time of the migration",
                       .note_kind = migration::NoteKind::assumption});
    }
}

void check_launcher_version(const VmToCheck& vm, std::vector<Obstacle>& out) {
    // In the order of LauncherConflict::Certainty.
    constexpr std::array effects{Obstacle::Effect::blocks, Obstacle::Effect::doubt,
                                 Obstacle::Effect::note};
    if (auto conflict = present_conflict(
            {.vmi = vm.vmi, .launcher = vm.launcher, .node = vm.node, .kubevirt = vm.kubevirt})) {
        out.push_back({.effect = effects.at(static_cast<std::size_t>(conflict->certainty)),
                       .code = launcher_upgrade,
                       .text = std::move(conflict->text),
                       .fix = "restart the VM, so that it gets the current launcher"});
    }
}

void check_control_plane(const VmToCheck& vm, std::vector<Obstacle>& out) {
    if (vm.index == nullptr) {
        return;
    }
    for (const auto component : vm.index->down_in_cluster()) {
        out.push_back({.effect = Obstacle::Effect::doubt,
                       .code = "kubevirt-down",
                       .text = "no " + std::string{to_string(component)} +
                               " pod is ready, and no migration starts without one"});
    }
}

void check_definitions(const VmToCheck& vm, std::vector<Obstacle>& out) {
    if (vm.index == nullptr) {
        return;
    }
    auto [missing, unchecked] = check_networks(*vm.index, *vm.vmi, false);
    if (!missing.empty()) {
        out.push_back({.code = missing_network_rule, .text = missing_networks_text(missing)});
    }
    if (!unchecked.empty()) {
        out.push_back({.effect = Obstacle::Effect::note,
                       .code = "no-networks",
                       .text = unchecked_networks_text(unchecked),
                       .note_kind = migration::NoteKind::assumption});
    }
}

// Rules for a pod on a node. They allocate nothing on a node that they accept.

/// The key of a rule that reads only the node and the pod's selectors.
void same_for_all(const Pod& /*pod*/, RuleKey& /*key*/) {}

void check_open(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    for (auto& closed : why_closed(*node.object)) {
        const bool cordon = closed.keys.empty();
        if (!cordon || !pod.tolerates_cordon) {
            migration::refuse(answer, std::move(closed));
        }
    }
}

void open_key(const Pod& pod, RuleKey& key) {
    key.shape += pod.tolerates_cordon ? 'y' : 'n';
}

/// KubeVirt changes the node's label only some minutes after virt-handler has failed.
void check_handler(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    if (pod.view->index().is_handler_down(node.object->meta.name) &&
        node.object->labels.find(migration::label::schedulable) == "true") {
        migration::refuse(answer, {.code = ReasonCode::unschedulable,
                                   .layer = Layer::stock,
                                   .text = "the node has no ready virt-handler pod",
                                   .keys = {"virt-handler"}});
    }
}

void check_selectors(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    migration::apply(*pod.selectors, node.object->labels, answer);
    if (const auto& term = pod.selectors->term) {
        migration::apply(*term, node.object->labels, node.object->meta.name, answer);
    }
}

/// Whether an earlier rule has reported the same: a cordon, or labels that KubeVirt requires.
bool is_reported(const Pod& pod, const migration::Reason& reason, bool labels_refuse,
                 const scheduling::Node& node) {
    if (reason.code == ReasonCode::node_affinity) {
        const auto& own = pod.target->own_terms;
        return labels_refuse && (!own || migration::matches(*own, node.labels, node.name));
    }
    return reason.code == ReasonCode::unschedulable && pod.situation != Case::other_pod;
}

bool may_tolerate(const RenderedTarget& target, const scheduling::Node& node) {
    if (target.perhaps_tolerated.empty()) {
        return false;
    }
    scheduling::Pod lenient;
    lenient.tolerations = target.pod.tolerations;
    lenient.tolerations.insert(lenient.tolerations.end(), target.perhaps_tolerated.begin(),
                               target.perhaps_tolerated.end());
    return scheduling::tolerates_all(lenient, node);
}

/// The node lacks capacity for the most that the pod may request, but not for the least.
bool may_fit(const Pod& pod, const migration::Reason& reason, std::size_t node) {
    if (reason.code != ReasonCode::resources || reason.keys.empty()) {
        return false;
    }
    const auto least = pod.target->least.find(reason.keys.front());
    return least != pod.target->least.end() && least->first != "pods" &&
           least->second <= pod.view->filters().unrequested(node, least->first);
}

void check_filters(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    const bool labels_refuse = pod.selectors != nullptr && answer.gate == Verdict::cannot;
    const bool checked =
        node.has_gate_labels || (labels_refuse && !pod.selectors->stock.impossible);
    for (auto& [verdict, reason] :
         pod.filters->judge(node.index, checked ? scheduling::NodeSelector::passed_over
                                                : scheduling::NodeSelector::judged)) {
        if (is_reported(pod, reason, labels_refuse, *node.scheduled)) {
            continue;
        }
        if (reason.code == ReasonCode::taint && may_tolerate(*pod.target, *node.scheduled)) {
            doubt(answer, reason.text + " by the VM, but its current launcher pod tolerates it",
                  std::move(reason.keys));
        } else if (may_fit(pod, reason, node.index)) {
            doubt(answer,
                  reason.text +
                      "; the target pod may request less, because the KubeVirt object and the "
                      "current launcher pod disagree",
                  std::move(reason.keys));
        } else if (verdict == Verdict::cannot) {
            migration::refuse(answer, std::move(reason));
        } else {
            migration::leave_open(answer, std::move(reason));
        }
    }
}

void filters_key(const Pod& pod, RuleKey& key) {
    key.shape += pod.filters->shape();
    scheduling::add_to_shape(key.shape, pod.target->own_terms);
    scheduling::add_to_shape(key.shape, pod.target->perhaps_tolerated);
    if (key.marks.empty()) {
        return;
    }
    const auto marks = pod.filters->marks();
    for (std::size_t i = 0; i < marks.size(); ++i) {
        key.marks[i] |= marks[i];
    }
    pod.view->filters().tables().mark_short(pod.target->least, scheduling::mark::of_caller,
                                            key.marks);
}

/// How the next launcher pod differs from the current one, or may differ.
void check_next_pod(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    const auto& labels = node.scheduled->labels;
    for (const auto& [key, value] : pod.target->also_asked) {
        if (labels.find(key) != value) {
            migration::refuse(answer, {.code = ReasonCode::selector,
                                       .layer = Layer::stock,
                                       .text = "the target node has no label " + key,
                                       .keys = {key}});
        }
    }
    if (answer.gate == Verdict::cannot) {
        return;
    }
    for (const auto& [key, value] : pod.target->perhaps_asked) {
        if (labels.find(key) != value) {
            doubt(answer,
                  "the current launcher pod requires " + migration::pair_text(key, value) +
                      ", which the node lacks; neither the VM nor KubeVirt requires it",
                  {key});
        }
    }
    for (const auto& why : pod.target->open) {
        doubt(answer, why);
    }
}

void next_pod_key(const Pod& pod, RuleKey& key) {
    scheduling::add_to_shape(key.shape, pod.target->also_asked);
    scheduling::add_to_shape(key.shape, pod.target->perhaps_asked);
    key.shape += pod.target->open.empty() ? 'y' : 'n';
}

void check_capacity_known(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    if (answer.gate == Verdict::cannot) {
        return;
    }
    if (const auto why = pod.view->why_use_unknown(node.scheduled->name); !why.empty()) {
        doubt(answer, std::string{why});
    }
    // If no node reports them, the command says so once.
    if (!node.scheduled->allocatable && pod.view->index().knows_room()) {
        doubt(answer, "the node does not report its allocatable resources", {"allocatable"});
    }
}

void check_attachments(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    const auto found = pod.attach_errors.find(node.index);
    if (found != pod.attach_errors.end() && answer.gate != Verdict::cannot) {
        doubt(answer, found->second);
    }
}

void attachments_key(const Pod& pod, RuleKey& key) {
    for (const auto& each : pod.attach_errors) {
        key.single_out(each.first);
    }
}

/// As a rule for nodes, because an obstacle of a start only makes a restart unknown.
void check_start_networks(const Pod& pod, const NodeToCheck& /*node*/, Comparison& answer) {
    if (!pod.missing_networks.empty()) {
        migration::refuse(answer, {.code = ReasonCode::not_migratable,
                                   .layer = Layer::stock,
                                   .text = missing_networks_text(pod.missing_networks),
                                   .keys = {std::string{missing_network_rule}}});
    }
}

void start_networks_key(const Pod& pod, RuleKey& key) {
    key.shape += pod.missing_networks.empty() ? 'y' : 'n';
}

void check_pressure(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    refuse_under_pressure(*node.object, pod.priority, answer);
}

void pressure_key(const Pod& pod, RuleKey& key) {
    scheduling::add_to_shape(key.shape, std::to_string(pod.priority));
}

void check_fields(const Pod& pod, const NodeToCheck& /*node*/, Comparison& answer) {
    if (!pod.unchecked_fields.empty() && answer.gate != Verdict::cannot) {
        doubt(
            answer,
            "the VMI uses features that are not checked: " + migration::join(pod.unchecked_fields),
            pod.unchecked_fields);
    }
}

void fields_key(const Pod& pod, RuleKey& key) {
    key.shape += pod.unchecked_fields.empty() ? 'y' : 'n';
}

void check_failures(const Pod& pod, const NodeToCheck& node, Comparison& answer) {
    if (pod.failures != nullptr) {
        pod.failures->judge(node.index, answer);
    }
}

void failures_key(const Pod& pod, RuleKey& key) {
    if (pod.failures == nullptr) {
        return;
    }
    if (const auto& all = pod.failures->elsewhere) {
        scheduling::add_to_shape(key.shape, to_string(all->reason.code));
    }
    for (const auto& each : pod.failures->by_node) {
        key.single_out(each.first);
    }
}

template <std::string FailureEvidence::* Text>
void check_history(const Pod& pod, const NodeToCheck& /*node*/, Comparison& answer) {
    if (pod.failures != nullptr && !(pod.failures->*Text).empty() &&
        answer.verdict != Verdict::cannot) {
        doubt(answer, pod.failures->*Text);
    }
}

template <std::string FailureEvidence::* Text>
void history_key(const Pod& pod, RuleKey& key) {
    key.shape += pod.failures == nullptr || (pod.failures->*Text).empty() ? 'n' : 'y';
}

constexpr unsigned cases(std::initializer_list<Case> list) {
    unsigned bits = 0;
    for (const auto each : list) {
        bits |= 1U << static_cast<unsigned>(each);
    }
    return bits;
}

constexpr auto local_migrations = cases({Case::migration});
constexpr auto starts = cases({Case::first_start});
constexpr auto migrations = cases({Case::migration, Case::other_cluster});
constexpr auto local_vms = cases({Case::migration, Case::first_start});
constexpr auto vms = migrations | local_vms;
constexpr auto pods = vms | cases({Case::other_pod});

/// A rule's scope is the VM if it has `vm`, and a pod on a node if it has `node`.
struct Rule {
    std::string_view id;
    unsigned cases = 0;
    void (*vm)(const VmToCheck&, std::vector<Obstacle>&) = nullptr;
    void (*node)(const Pod&, const NodeToCheck&, Comparison&) = nullptr;
    /// Adds all that `node` reads of the pod. Without it, `node` runs for every pod and node.
    void (*key)(const Pod&, RuleKey&) = nullptr;
    bool needs_scheduling = false;  ///< `node` reads the pod's `view`, `target` or `filters`
};

// clang-format off
constexpr auto list = std::to_array<Rule>({
    {.id = "not-migratable", .cases = local_migrations, .vm = check_migratable},
    {.id = "backup", .cases = local_migrations, .vm = check_backup},
    {.id = "disk-too-small", .cases = local_migrations, .vm = check_pending_copy},
    {.id = "other-launcher", .cases = local_migrations, .vm = check_launchers},
    {.id = "target-pod", .cases = local_migrations, .vm = check_rendering},
    {.id = missing_network_rule, .cases = local_migrations, .vm = check_definitions},
    {.id = launcher_upgrade, .cases = local_migrations, .vm = check_launcher_version},
    {.id = "several-kubevirts", .cases = local_migrations, .vm = check_kubevirts},
    {.id = "source-node", .cases = local_migrations, .vm = check_source},
    {.id = "kubevirt-down", .cases = local_migrations, .vm = check_control_plane},
    {.id = "paused", .cases = local_migrations, .vm = check_paused},
    {.id = "limit-zero", .cases = local_migrations, .vm = check_limit},
    {.id = migration::quota_rule, .cases = local_vms, .vm = check_quota},

    {.id = missing_network_rule, .cases = starts, .node = check_start_networks,
     .key = start_networks_key},
    {.id = "node-closed", .cases = vms, .node = check_open, .key = open_key},
    {.id = "node-handler", .cases = local_vms, .node = check_handler, .key = same_for_all,
     .needs_scheduling = true},
    {.id = "selectors", .cases = migrations, .node = check_selectors, .key = same_for_all},
    {.id = "scheduler", .cases = pods, .node = check_filters, .key = filters_key,
     .needs_scheduling = true},
    {.id = "next-pod", .cases = vms, .node = check_next_pod, .key = next_pod_key,
     .needs_scheduling = true},
    {.id = "capacity-known", .cases = pods, .node = check_capacity_known, .key = same_for_all,
     .needs_scheduling = true},
    {.id = "attach-error", .cases = vms, .node = check_attachments, .key = attachments_key},
    {.id = "node-pressure", .cases = vms, .node = check_pressure, .key = pressure_key},
    {.id = "unchecked", .cases = migrations, .node = check_fields, .key = fields_key},
    {.id = past_failure_rule, .cases = migrations, .node = check_failures, .key = failures_key},
    {.id = "repeated-failures", .cases = local_migrations,
     .node = check_history<&FailureEvidence::repeated>,
     .key = history_key<&FailureEvidence::repeated>},
    {.id = "refusal-event", .cases = local_migrations,
     .node = check_history<&FailureEvidence::refused>,
     .key = history_key<&FailureEvidence::refused>},
    {.id = timeout_rule, .cases = local_migrations,
     .node = check_history<&FailureEvidence::timeout>,
     .key = history_key<&FailureEvidence::timeout>},
});
// clang-format on

bool applies(const Rule& rule, const Pod& pod) {
    return rule.node != nullptr && (rule.cases & cases({pod.situation})) != 0 &&
           (pod.view != nullptr || !rule.needs_scheduling);
}

void name_rule(std::string_view id, Comparison& answer) {
    for (auto& reason : answer.reasons) {
        if (reason.rule.empty()) {
            reason.rule = id;
        }
    }
}

/// Fields of the VMI that tie it to nodes and that no rule checks. A launcher pod shows the labels
/// and devices that most of them need.
std::vector<std::string> unchecked_fields(const PodToPlace& pod) {
    const bool scheduled = pod.view != nullptr;
    std::vector<std::string> out;
    if (scheduled && pod.target->amounts_known && pod.view->index().knows_room()) {
        return out;
    }
    for (const auto& field : pod.vmi->other_demands) {
        const bool affinity =
            field == "nodeAffinity" || field == "podAffinity" || field == "podAntiAffinity";
        if (!scheduled || !affinity) {
            out.push_back(field);
        }
    }
    return out;
}

/// The pod's volumes that a CSI driver fails to attach, by node.
std::map<std::size_t, std::string> attach_errors(const SchedulingView& view,
                                                 const scheduling::Pod& pod) {
    std::map<std::size_t, std::string> out;
    for (const auto& name : pod.claims) {
        const auto* claim = view.cluster().find_claim(pod.space, name);
        if (claim == nullptr || claim->volume.empty()) {
            continue;
        }
        for (const auto* each : view.index().attach_errors(claim->volume)) {
            if (const auto node = view.node_index(each->node)) {
                out.emplace(*node, "attaching the volume of the claim " + name +
                                       " to the node has failed so far: " + each->error);
            }
        }
    }
    return out;
}

}  // namespace
}  // namespace rules

std::vector<Obstacle> check_vm(const VmToCheck& vm, Case situation) {
    std::vector<Obstacle> out;
    for (const auto& rule : rules::list) {
        if (rule.vm != nullptr && (rule.cases & rules::cases({situation})) != 0) {
            const auto first = out.size();
            rule.vm(vm, out);
            for (auto i = first; i < out.size(); ++i) {
                out[i].rule = rule.id;
            }
        }
    }
    return out;
}

void RuleKey::single_out(std::size_t node) {
    has_individual_nodes = true;
    if (!marks.empty()) {
        marks[node] |= migration::scheduling::mark::individual;
    }
}

NodeRules::NodeRules(const PodToPlace& pod) {
    static_cast<PodToPlace&>(pod_) = pod;
    if (pod.vmi == nullptr) {
        return;
    }
    pod_.unchecked_fields = rules::unchecked_fields(pod);
    if (pod.view != nullptr) {
        pod_.tolerates_cordon = migration::scheduling::tolerates_cordon(pod.target->pod);
        pod_.attach_errors = rules::attach_errors(*pod.view, pod.target->pod);
        if (pod.situation == Case::first_start) {
            pod_.missing_networks =
                check_networks(pod.view->index(), *pod.vmi, true, pod.spec).missing;
        }
    }
}

void NodeRules::check(const NodeToCheck& node, migration::Comparison& answer) const {
    rules::name_rule("cpu", answer);
    for (const auto& rule : rules::list) {
        if (rules::applies(rule, pod_)) {
            const auto known = answer.reasons.size();
            rule.node(pod_, node, answer);
            if (answer.reasons.size() != known) {
                rules::name_rule(rule.id, answer);
            }
        }
    }
}

RuleKey NodeRules::key(const std::vector<kube::Node>& nodes,
                       const migration::scheduling::Cluster* scheduled, bool with_marks) const {
    constexpr auto can = migration::Verdict::can;
    RuleKey key{.shape = std::to_string(static_cast<unsigned>(pod_.situation)),
                .marks = migration::scheduling::NodeMarks(with_marks ? nodes.size() : 0)};
    for (const auto& rule : rules::list) {
        if (!rules::applies(rule, pod_)) {
            continue;
        }
        key.shape += '|';
        if (rule.key != nullptr) {
            rule.key(pod_, key);
            continue;
        }
        // The other rules' results can still be shared on the nodes that this rule accepts.
        for (std::size_t i = 0; i < nodes.size(); ++i) {
            migration::Comparison answer{.verdict = can, .gate = can, .truth = can};
            rule.node(pod_,
                      {.index = i,
                       .object = &nodes[i],
                       .scheduled = scheduled == nullptr ? nullptr : &scheduled->nodes[i]},
                      answer);
            if (!answer.reasons.empty()) {
                key.single_out(i);
            }
        }
    }
    return key;
}

}  // namespace scout::cluster
