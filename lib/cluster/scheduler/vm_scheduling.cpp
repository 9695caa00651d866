// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/vm_scheduling.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/model/name_list.h"
#include "cluster/scheduler/missing_launchers.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/scheduler/target_quota.h"
#include "migration/scheduler/node_filters.h"

namespace scout::cluster {

using migration::Layer;
using migration::ReasonCode;
using migration::Verdict;
namespace scheduling = migration::scheduling;

namespace {

migration::Reason doubt(std::string text, std::vector<std::string> keys) {
    return {ReasonCode::not_comparable, Layer::stock, std::move(text), std::move(keys)};
}

std::string_view label_of(const scheduling::Pod& pod, const char* key) {
    const auto found = pod.labels.find(key);
    return found == pod.labels.end() ? std::string_view{} : std::string_view{found->second};
}

/// Volumes of the pod that a CSI driver fails to attach, by node.
std::map<std::string_view, std::string> failing_attachments(const SchedulingView& view,
                                                            const scheduling::Pod& pod) {
    std::map<std::string_view, std::string> out;
    for (const auto& name : pod.claims) {
        const auto* claim = view.cluster().find_claim(pod.space, name);
        if (claim == nullptr || claim->volume.empty()) {
            continue;
        }
        for (const auto* each : view.index().attach_errors(claim->volume)) {
            out.emplace(each->node, "attaching the volume of the claim " + name +
                                        " to the node has failed so far: " + each->error);
        }
    }
    return out;
}

}  // namespace

bool is_target_of(const scheduling::Pod& pod, const kube::Vmi& vmi, const Objects& objects) {
    if (label_of(pod, "kubevirt.io/created-by") != vmi.meta.uid || pod.node == vmi.node.view()) {
        return false;
    }
    const auto& move = vmi.migration;
    if (move && !move->completed && move->target_node.view() == pod.node) {
        return true;
    }
    const auto uid = label_of(pod, "kubevirt.io/migrationJobUID");
    const auto& all = objects.migrations;
    return std::any_of(all.begin(), all.end(), [uid](const auto& migration) {
        return migration.meta.uid == uid && !migration.is_final();
    });
}

SchedulingView::SchedulingView(const Objects& objects) : SchedulingView(objects, nullptr) {}

SchedulingView::SchedulingView(const Objects& objects, const kube::Vmi& vmi)
    : SchedulingView(objects, &vmi) {}

SchedulingView::SchedulingView(const Objects& objects, const kube::Vmi* without)
    : index_(objects), cluster_(make_cluster(without)), filters_(cluster_) {
    for (const auto& pod : cluster_.pods) {
        if (const auto owner = label_of(*pod, "kubevirt.io/created-by"); !owner.empty()) {
            launchers_.emplace(owner, pod.get());
        }
    }
}

scheduling::Cluster SchedulingView::make_cluster(const kube::Vmi* without) {
    const auto& all = objects();
    auto cluster = scheduling_cluster(all.scheduling, all.nodes, all.namespaces);
    auto missing = missing_launchers(index_);
    if (index_.knows_room() && !missing.pods.empty()) {
        std::set<std::string> names;
        for (const auto& pod : missing.pods) {
            names.insert(pod.space + "/" + pod.name);
        }
        note_ = "launcher pods of " + first_names({names.begin(), names.end()}, 3) +
                " are missing: their requests are computed from the VMIs";
        unmeasured_nodes_ = std::move(missing.unmeasured_nodes);
    }
    for (auto& pod : missing.pods) {
        cluster.pods.push_back(std::make_shared<const scheduling::Pod>(std::move(pod)));
    }
    if (without != nullptr) {
        std::erase_if(cluster.pods, [without, &all](const auto& each) {
            const auto& pod = *each;
            const auto& uid = without->meta.uid;
            return without->node.empty() && !uid.empty()
                       ? label_of(pod, "kubevirt.io/created-by") == uid
                       : is_target_of(pod, *without, all);
        });
    }
    return cluster;
}

std::string_view SchedulingView::why_use_unknown(std::string_view node) const {
    if (objects().scheduling->with_unread_pods.contains(node)) {
        return "the requests of a pod on the node cannot be read";
    }
    return unmeasured_nodes_.contains(node)
               ? "the launcher pod of a VMI on the node is missing, and its memory is not known"
               : "";
}

bool SchedulingView::has_target_of(const kube::Vmi& vmi) const {
    const auto [begin, end] = launchers_.equal_range(vmi.meta.uid);
    return std::any_of(begin, end, [this, &vmi](const auto& launcher) {
        return is_target_of(*launcher.second, vmi, objects());
    });
}

VmScheduling::VmScheduling(const SchedulingView& view, const kube::Vmi& vmi,
                           const kube::LauncherPod* launcher, const migration::TargetPod& target)
    : view_(view),
      target_(render_target(view.index(), vmi, launcher, target, view.cluster())),
      ready_(view.filters(), target_.pod),
      gate_judges_(!target.stock.impossible),
      knows_resources_(target_.amounts_known && view.index().knows_room()),
      quota_(exceeded_quota(view.index(), vmi, launcher)),
      attach_errors_(failing_attachments(view, target_.pod)) {
    if (target_.least != target_.pod.requests && may_exceed_quota(view.index(), vmi, launcher)) {
        target_.open.emplace_back(
            "it is not known whether the target pod fits a ResourceQuota: the KubeVirt object and "
            "the current launcher pod disagree on its requests");
    }
}

std::string VmScheduling::shape() const {
    auto out = ready_.shape();
    scheduling::add_to_shape(out, target_.own_terms);
    scheduling::add_to_shape(out, target_.perhaps_tolerated);
    scheduling::add_to_shape(out, target_.also_asked);
    scheduling::add_to_shape(out, target_.perhaps_asked);
    for (const bool flag : {target_.open.empty(), knows_resources_, quota_.has_value()}) {
        out += flag ? 'y' : 'n';
    }
    return out;
}

scheduling::NodeMarks VmScheduling::marks() const {
    auto out = ready_.marks();
    view_.filters().tables().mark_short(target_.least, scheduling::mark::of_caller, out);
    for (std::size_t i = 0; !attach_errors_.empty() && i < out.size(); ++i) {
        if (attach_errors_.contains(view_.cluster().nodes[i].name)) {
            out[i] |= scheduling::mark::individual;
        }
    }
    return out;
}

/// The node has no room for the most that the target pod may request, but for the least.
bool VmScheduling::may_fit(const migration::Reason& reason, std::size_t node) const {
    if (reason.code != ReasonCode::resources || reason.keys.empty()) {
        return false;
    }
    const auto least = target_.least.find(reason.keys.front());
    return least != target_.least.end() && least->first != "pods" &&
           least->second <= view_.filters().unrequested(node, least->first);
}

bool VmScheduling::tolerates_cordons() const {
    return scheduling::tolerates_cordon(target_.pod);
}

/// The layer of labels has said it, in its own words: cordons, and labels that KubeVirt asks for.
bool VmScheduling::is_told(const migration::Reason& reason, bool labels_refuse,
                           const scheduling::Node& node) const {
    if (reason.code == ReasonCode::node_affinity) {
        const auto& own = target_.own_terms;
        return labels_refuse && (!own || migration::matches(*own, node.labels, node.name));
    }
    return reason.code == ReasonCode::unschedulable;
}

bool VmScheduling::is_tolerated_perhaps(const scheduling::Node& node) const {
    if (target_.perhaps_tolerated.empty()) {
        return false;
    }
    scheduling::Pod lenient;
    lenient.tolerations = target_.pod.tolerations;
    lenient.tolerations.insert(lenient.tolerations.end(), target_.perhaps_tolerated.begin(),
                               target_.perhaps_tolerated.end());
    return scheduling::tolerates_all(lenient, node);
}

void VmScheduling::judge(std::size_t at, bool carries, migration::Comparison& answer) const {
    const bool labels_refuse = answer.gate == Verdict::cannot;
    const auto& node = view_.cluster().nodes.at(at);
    const auto selector = (labels_refuse && gate_judges_) || carries
                              ? scheduling::NodeSelector::passed_over
                              : scheduling::NodeSelector::judged;
    for (auto& finding : ready_.judge(at, selector)) {
        auto& reason = finding.reason;
        if (is_told(reason, labels_refuse, node)) {
            continue;
        }
        if (reason.code == ReasonCode::taint && is_tolerated_perhaps(node)) {
            migration::leave_open(
                answer, doubt(reason.text + " by the VM, but its current launcher pod tolerates it",
                              std::move(reason.keys)));
        } else if (may_fit(reason, at)) {
            migration::leave_open(
                answer, doubt(reason.text + "; the target pod may request less, because the "
                                            "KubeVirt object and the current launcher pod disagree",
                              std::move(reason.keys)));
        } else if (finding.verdict == Verdict::cannot) {
            migration::refuse(answer, std::move(reason));
        } else {
            migration::leave_open(answer, std::move(reason));
        }
    }
    add_refusals(node, answer);
    if (answer.gate != Verdict::cannot) {
        add_doubts(node, answer);
    }
}

void VmScheduling::add_refusals(const scheduling::Node& node, migration::Comparison& answer) const {
    for (const auto& [key, value] : target_.also_asked) {
        if (node.labels.find(key) != value) {
            migration::refuse(
                answer,
                {ReasonCode::selector, Layer::stock, "the target node has no label " + key, {key}});
        }
    }
    if (quota_) {
        migration::refuse(answer, *quota_);
    }
}

void VmScheduling::add_doubts(const scheduling::Node& node, migration::Comparison& answer) const {
    for (const auto& [key, value] : target_.perhaps_asked) {
        if (node.labels.find(key) != value) {
            migration::leave_open(
                answer,
                doubt("the current launcher pod requires " + migration::pair_text(key, value) +
                          ", which the node lacks; neither the VM nor KubeVirt requires it",
                      {key}));
        }
    }
    for (const auto& why : target_.open) {
        migration::leave_open(answer, doubt(why, {}));
    }
    if (const auto why = view_.why_use_unknown(node.name); !why.empty()) {
        migration::leave_open(answer, doubt(std::string{why}, {}));
    }
    if (const auto found = attach_errors_.find(node.name); found != attach_errors_.end()) {
        migration::leave_open(answer, doubt(found->second, {}));
    }
    if (knows_resources() && !node.allocatable) {
        migration::leave_open(
            answer, doubt("the node does not report its allocatable resources", {"allocatable"}));
    }
}

std::vector<std::string> VmScheduling::notes() const {
    std::vector<std::string> out;
    const auto& told = *view_.objects().scheduling;
    const auto& claims = target_.pod.claims;
    const auto& cluster = view_.cluster();
    const auto& missing = view_.missing_launchers_note();
    if (told.pods.empty() && !missing.empty()) {
        out.emplace_back(
            "no other pods are known: only the requests and anti-affinity of VMIs are counted");
    } else if (told.pods.empty() || !told.all_pods) {
        out.emplace_back(
            "no other pods are known: free resources and the anti-affinity of other pods are not "
            "checked");
    } else if (target_.amounts_known && !knows_resources()) {
        out.emplace_back("no node reports allocatable resources: free resources are not checked");
    } else if (view_.index().has_only_launchers()) {
        out.emplace_back(
            "only launcher pods were found: if the cluster has other pods, their requests and "
            "anti-affinity are not counted");
    }
    if (!told.pods.empty() && !missing.empty()) {
        out.push_back(missing);
    }
    if (!claims.empty() && (!cluster.claims || !cluster.volumes)) {
        out.push_back("volume topology is not checked: " +
                      std::string{!cluster.claims ? "the claims " : "the volumes of the claims "} +
                      name_list(claims, claims.size()) + " are not known");
    } else if (!claims.empty() && told.csi_nodes.empty()) {
        out.emplace_back("volume limits are not checked: no CSINodes are known");
    }
    return out;
}

}  // namespace scout::cluster
