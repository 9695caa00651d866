// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/target_rendering.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <utility>

#include "cluster/model/kubevirt_version.h"
#include "cluster/model/node_state.h"
#include "cluster/scheduler/launcher_amounts.h"
#include "cluster/scheduler/missing_launchers.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/scheduler/state_claims.h"
#include "migration/placement/node_selector.h"

namespace scout::cluster {
namespace {

using migration::NodeSelectorTerm;
namespace scheduling = migration::scheduling;
using scheduling::LabelRequirement;
using scheduling::PodTerm;

constexpr std::string_view created_by = "kubevirt.io/created-by";
constexpr std::string_view of_nodes = "node.kubernetes.io/";
constexpr std::string_view reservations = "pr.kubevirt.io/";
/// More than people write. Each term is compared with every pod, or with every node.
constexpr std::size_t most_terms = 200;

bool is_of_kubevirt_label(std::string_view key) {
    return key == "kubevirt.io" || key.find("kubevirt.io/") != std::string_view::npos ||
           key == "sidecar.istio.io/inject";
}

/// What the admission plugin DefaultTolerationSeconds gives every pod.
std::vector<scheduling::Toleration> given_tolerations() {
    std::vector<scheduling::Toleration> out;
    for (const auto* state : {"not-ready", "unreachable"}) {
        out.push_back({.key = std::string{of_nodes} + state,
                       .op = "Exists",
                       .value = {},
                       .effect = "NoExecute"});
    }
    return out;
}

template <class Value>
bool has(const std::vector<Value>& list, const Value& value) {
    return std::find(list.begin(), list.end(), value) != list.end();
}

/// Takes the first ones and says that there are more.
template <class Term>
void limit(std::vector<Term>& terms, const char* what, RenderedTarget& out) {
    if (terms.size() > most_terms) {
        terms.resize(most_terms);
        out.open.push_back("the VM has more than " + std::to_string(most_terms) + " " + what);
    }
}

/// As the API server merges matchLabelKeys when the pod is made.
void merge_label_keys(const SharedMap& labels, std::vector<PodTerm>& terms) {
    for (auto& term : terms) {
        const auto add = [&labels, &term](const std::vector<std::string>& keys, const char* op) {
            for (const auto& key : keys) {
                const auto found = labels.find(key);
                if (found && term.pods) {
                    term.pods->expressions.push_back(
                        {.key = key, .op = op, .values = {std::string{*found}}});
                }
            }
        };
        add(term.label_keys, "In");
        add(term.unlike_label_keys, "NotIn");
    }
}

/// modifyNodeAffintyToRejectLabel(): in every term, also where it asked for nothing, or in one.
void reject_labels(const std::vector<std::string>& keys, scheduling::Pod& pod) {
    if (keys.empty()) {
        return;
    }
    if (!pod.node_terms || pod.node_terms->empty()) {
        pod.node_terms.emplace(1);
    }
    for (auto& term : *pod.node_terms) {
        for (const auto& key : keys) {
            term.expressions.push_back({.key = key, .op = "DoesNotExist", .values = {}});
        }
    }
}

void render_affinity(const migration::TargetPod& selectors, const kube::Vmi& vmi,
                     RenderedTarget& out) {
    auto& pod = out.pod;
    if (pod.node_terms) {
        limit(*pod.node_terms, "node affinity terms", out);
        // One that asks for nothing gets what KubeVirt rejects, and matches then.
        const bool some_empty = std::any_of(pod.node_terms->begin(), pod.node_terms->end(),
                                            [](const auto& term) { return term.empty(); });
        out.own_terms = some_empty ? std::nullopt : pod.node_terms;
    }
    limit(pod.affinity, "pod affinity terms", out);
    limit(pod.anti_affinity, "pod anti-affinity terms", out);
    limit(pod.spread, "topology spread constraints", out);
    auto rejected = selectors.absent;
    if (!selectors.stock.host_model.empty()) {
        rejected.emplace_back(migration::label::obsolete);
    }
    reject_labels(rejected, pod);
    if (selectors.term && !selectors.term->empty()) {
        pod.node_terms = migration::merged(
            std::move(pod.node_terms).value_or(std::vector<NodeSelectorTerm>{}), *selectors.term);
    }
    PodTerm not_beside;
    not_beside.pods.emplace().labels.emplace(created_by, vmi.meta.uid);
    not_beside.topology = migration::hostname_label;
    pod.anti_affinity.push_back(std::move(not_beside));
}

void render_labels(const ScheduledPod* launcher, const kube::Vmi& vmi, scheduling::Pod& pod) {
    static const SharedMap of_migration{{"kubevirt.io/migrationJobUID", "of the next"}};
    pod.labels = pod.labels.with(launcher_labels(vmi)).with(of_migration);
    if (launcher == nullptr) {
        return;
    }
    std::vector<SharedMap::Entry> inherited;
    for (const auto& entry : launcher->pod.labels) {
        if (is_of_kubevirt_label(entry.first.view())) {
            inherited.push_back(entry);
        }
    }
    pod.labels = SharedMap{std::move(inherited)}.with(pod.labels);
}

/// Terms that KubeVirt renders for disks with SCSI persistent reservations: by their labels.
bool is_of_reservations(const PodTerm& term) {
    const auto is = [](std::string_view key) { return key.starts_with(reservations); };
    return term.pods && (std::any_of(term.pods->labels.begin(), term.pods->labels.end(),
                                     [&is](const auto& each) { return is(each.first); }) ||
                         std::any_of(term.pods->expressions.begin(), term.pods->expressions.end(),
                                     [&is](const LabelRequirement& each) { return is(each.key); }));
}

void take_tolerations(const ScheduledPod& launcher, RenderedTarget& out) {
    for (const auto& each : launcher.pod.tolerations) {
        if (each.key.starts_with(of_nodes)) {
            out.pod.tolerations.push_back(each);
        } else if (!has(out.pod.tolerations, each)) {
            out.perhaps_tolerated.push_back(each);
        }
    }
}

/// Claims that are in its launcher and not among the volumes of the VMI.
void take_claims(const ScheduledPod& launcher, const VmiWishes* wishes,
                 const SchedulingObjects& objects, const scheduling::Cluster& cluster,
                 RenderedTarget& out) {
    std::set<std::string, std::less<>> known(out.pod.claims.begin(), out.pod.claims.end());
    if (wishes != nullptr) {
        known.insert(wishes->moved_away.begin(), wishes->moved_away.end());
    }
    for (const auto& claim : launcher.pod.claims) {
        if (!known.insert(claim).second) {
            continue;
        }
        const auto* found = cluster.find_claim(launcher.pod.space, claim);
        if (!claim.starts_with(state_claim_prefix) || found == nullptr || found->shared) {
            out.pod.claims.push_back(claim);
        } else if (cluster.find_claim(launcher.pod.space, next_state_claim(claim)) != nullptr) {
            out.pod.claims.push_back(next_state_claim(claim));
        } else {
            out.open.push_back(next_state_claim_doubt(objects));
        }
    }
}

/// It runs, so what it uses is there, whether it was told or not.
void drop_untold_claims(const scheduling::Cluster& cluster, RenderedTarget& out) {
    std::erase_if(out.pod.claims, [&cluster, &out](const std::string& claim) {
        const auto* found = cluster.find_claim(out.pod.space, claim);
        const bool untold = (cluster.claims && found == nullptr) ||
                            (found != nullptr && found->bound && cluster.volumes &&
                             cluster.volumes->find(found->volume) == cluster.volumes->end());
        if (untold) {
            out.open.push_back(
                "the claim " + claim +
                " or its volume is missing from the input, although others are present");
        }
        return untold;
    });
}

/// Labels that its launcher asks nodes for beside what KubeVirt renders.
void take_selectors(const ScheduledPod& launcher, RenderedTarget& out) {
    constexpr std::array<std::string_view, 3> of_others{"kubernetes.io/arch", "kubernetes.io/os",
                                                        "kubevirt.io/schedulable"};
    for (const auto& [key, value] : plain_labels(launcher.pod.node_selector)) {
        const bool rendered = out.pod.node_selector.contains(key);
        const bool of_kubevirt =
            key.find("kubevirt.io/") != std::string::npos ||
            std::find(of_others.begin(), of_others.end(), key) != of_others.end();
        if (!rendered && !of_kubevirt) {
            out.perhaps_asked.emplace(key, value);
        }
    }
}

/// A live update removes a VM's host name from the VMI, and leaves the running pod as it is.
void drop_removed_pin(const ObjectIndex& index, const kube::Vmi& vmi, RenderedTarget& out) {
    const auto* kubevirt = index.kubevirt();
    if (vmi.has_vm && kubevirt != nullptr && kubevirt->rollout_strategy != "Stage") {
        out.perhaps_asked.erase(std::string{migration::hostname_label});
    }
}

/// A migration's addedNodeSelector is in its target pod, but not in the next one. If the migration
/// is gone, only a host name is certain to come from it.
void drop_added_selectors(const ObjectIndex& index, const kube::Vmi& vmi,
                          const ScheduledPod& launcher, RenderedTarget& out) {
    const auto uid = launcher.pod.labels.find("kubevirt.io/migrationJobUID");
    if (!uid || out.perhaps_asked.empty()) {
        return;
    }
    out.perhaps_asked.erase(std::string{migration::hostname_label});
    for (const auto* move : index.migrations_of(vmi)) {
        if (move->meta.uid == *uid) {
            std::erase_if(out.perhaps_asked, [move](const auto& each) {
                return move->added_node_selector.find(each.first) == each.second;
            });
        }
    }
}

/// Settings of the KubeVirt object that have an effect besides the requests.
void take_settings(const ObjectIndex& index, const VmiWishes* wishes, const ScheduledPod* launcher,
                   RenderedTarget& out) {
    const auto* kubevirt = index.kubevirt();
    if (kubevirt == nullptr) {
        return;
    }
    const auto& runtime = kubevirt->launcher.runtime_class;
    const bool differs = launcher == nullptr ||
                         (!launcher->containers.empty() && launcher->runtime_class != runtime);
    if (!runtime.empty() && differs) {
        out.open.push_back("the next launcher pod uses the RuntimeClass " + runtime.str() +
                           ", whose overhead and node selector are not known");
    }
    const auto& settings = kubevirt->launcher;
    if (wishes != nullptr && !wishes->guest.has_memory() &&
        (!settings.overhead_ratio.empty() || settings.memory_overcommit ||
         settings.cpu_allocation_ratio)) {
        out.open.emplace_back(
            "the VM's memory or CPUs cannot be read, so the effect of the KubeVirt object's ratios "
            "on the next launcher pod is not known");
    }
    if (wishes == nullptr || !gate_enabled(kubevirt, "HypervStrictCheck")) {
        return;
    }
    for (const auto& name : wishes->guest.hyperv) {
        auto key = std::string{migration::label::hyperv} + name;
        if (!out.pod.node_selector.contains(key)) {
            out.also_asked.emplace(std::move(key), "true");
        }
    }
}

void take_launcher(const ScheduledPod& launcher, RenderedTarget& out) {
    auto& pod = out.pod;
    out.amounts_known = true;
    pod.ports = launcher.pod.ports;
    pod.default_requests = launcher.pod.default_requests;
    for (const auto& field : launcher.pod.not_judged) {
        if (!has(pod.not_judged, field)) {
            pod.not_judged.push_back(field);
        }
    }
    std::copy_if(launcher.pod.anti_affinity.begin(), launcher.pod.anti_affinity.end(),
                 std::back_inserter(pod.anti_affinity), &is_of_reservations);
    take_tolerations(launcher, out);
    take_selectors(launcher, out);
}

/// What it asks about other pods, where those are not known.
void drop_terms_of_pods(const SchedulingObjects& told, RenderedTarget& out) {
    auto& pod = out.pod;
    if (told.all_pods && !told.pods.empty()) {
        return;
    }
    // One of KubeVirt's keeps launchers of the VM apart.
    if (!pod.affinity.empty() || pod.anti_affinity.size() > 1 || !pod.spread.empty()) {
        out.open.emplace_back(
            "the VM's affinity or topology spread depends on other pods, which are not known");
    }
    pod.affinity.clear();
    pod.spread.clear();
}

void add_doubts(const ObjectIndex& index, const kube::Vmi& vmi, RenderedTarget& out) {
    if (!out.amounts_known && !index.objects().scheduling->pods.empty()) {
        out.open.emplace_back(
            "the VM's launcher pod is not known, so its resource requests are not known");
    } else if (out.amounts_known && out.pod.requests.empty() && index.knows_room()) {
        // KubeVirt gives every launcher pod requests, so they were removed from the input.
        out.open.emplace_back(
            "the VM's launcher pod has no resource requests in the input, so free resources cannot "
            "be checked");
    }
    for (const auto* change : {"HotVCPUChange", "HotMemoryChange"}) {
        const auto* condition = kube::find_condition(vmi.conditions, change);
        if (condition != nullptr && condition->status == "True") {
            out.open.emplace_back(
                "the VM's CPUs or memory are being changed, so the next launcher pod requests more "
                "than the current one");
            return;
        }
    }
}

/// What the first launcher and every target pod have in common. `launcher` may be null.
RenderedTarget render_launcher(const ObjectIndex& index, const kube::Vmi& vmi,
                               const kube::LauncherPod* launcher,
                               const migration::TargetPod& selectors,
                               const SharedMap& node_selector, const VmiWishes* spec = nullptr) {
    RenderedTarget out;
    const auto* wishes = spec != nullptr ? spec : index.wishes_of(vmi);
    const auto* running = index.pod_of(launcher);
    if (wishes != nullptr) {
        out.pod = wishes->pod;
    } else if (!index.objects().scheduling->all_wishes) {
        out.open.emplace_back("the VM's scheduling constraints cannot be read");
    }
    auto& pod = out.pod;
    pod.space = vmi.meta.space.str();
    pod.name = vmi.meta.name;
    pod.node_selector = node_selector;
    render_labels(running, vmi, pod);
    render_affinity(selectors, vmi, out);
    auto amounts = launcher_amounts(index, vmi, launcher, wishes);
    pod.requests = std::move(amounts.most);
    out.least = std::move(amounts.least);
    take_settings(index, wishes, running, out);
    if (running != nullptr) {
        take_launcher(*running, out);
        drop_added_selectors(index, vmi, *running, out);
        drop_removed_pin(index, vmi, out);
    } else {
        for (auto& each : given_tolerations()) {
            pod.tolerations.push_back(std::move(each));
        }
    }
    drop_terms_of_pods(*index.objects().scheduling, out);
    merge_label_keys(pod.labels, pod.affinity);
    merge_label_keys(pod.labels, pod.anti_affinity);
    return out;
}

}  // namespace

RenderedTarget render_target(const ObjectIndex& index, const kube::Vmi& vmi,
                             const kube::LauncherPod* launcher,
                             const migration::TargetPod& selectors, const SharedMap& node_selector,
                             const scheduling::Cluster& cluster) {
    auto out = render_launcher(index, vmi, launcher, selectors, node_selector);
    if (const auto* running = index.pod_of(launcher)) {
        take_claims(*running, index.wishes_of(vmi), *index.objects().scheduling, cluster, out);
    }
    drop_untold_claims(cluster, out);
    add_doubts(index, vmi, out);
    return out;
}

RenderedTarget render_first_launcher(const ObjectIndex& index, const kube::Vmi& vmi,
                                     const migration::TargetPod& selectors, const VmiWishes* spec) {
    auto out = render_launcher(index, vmi, nullptr, selectors,
                               SharedMap{migration::selectors_of(selectors)}, spec);
    out.pod.labels = out.pod.labels.without("kubevirt.io/migrationJobUID");
    require_labels(out.pod, std::exchange(out.also_asked, {}));
    return out;
}

void require_labels(migration::scheduling::Pod& pod, migration::Labels more) {
    if (!more.empty()) {
        auto all = plain_labels(pod.node_selector);
        all.merge(more);
        pod.node_selector = SharedMap{all};
    }
}

}  // namespace scout::cluster
