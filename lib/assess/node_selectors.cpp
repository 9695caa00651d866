// SPDX-License-Identifier: Apache-2.0
// A restarted kubelet admits its running pods again, and rejects those that the node does not
// match.
#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/facts.h"
#include "assess/node_facts.h"
#include "base/text/shell_word.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/kubevirt/records.h"
#include "migration/placement/node_selector.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

/// VMs whose launchers the node does not match for the same kind of reason.
struct RejectedVms {
    std::vector<std::string> names;
    std::set<std::string> labels;  ///< KEY=VALUE, quoted for a shell
};

/// The running VM whose launcher this is. Null for any other pod.
const kube::VmiRecord* vm_of_launcher(const NodeFacts& node, const cluster::ScheduledPod& pod) {
    const auto uid = pod.pod.labels.find("kubevirt.io/created-by");
    if (!pod.launcher || pod.pod.deleting || !uid) {
        return nullptr;
    }
    const auto found = std::ranges::find_if(node.vmis, [&uid](const kube::VmiRecord* vmi) {
        return vmi->meta.uid == uid && vmi->phase == "Running" && !vmi->deletion;
    });
    return found == node.vmis.end() ? nullptr : *found;
}

/// virt-handler would remove such a label again.
bool is_label_of_handler(std::string_view key) {
    return mentions(key, "kubevirt.io/") || key == "cpumanager";
}

Problem rejection(const RejectedVms& vms) {
    constexpr std::size_t max_commands = 3;
    Problem problem{
        .code = Code::kubelet_restart_stops_vm,
        .cause = "node-mismatch",
        .summary = "a launcher whose node no longer matches it",
        .text = fmt::format("The node no longer matches the nodeSelector or the required affinity "
                            "of {}. The next restart of the kubelet stops {}.",
                            cluster::first_names(vms.names),
                            vms.names.size() == 1 ? "that VM" : "those VMs"),
        .remedy = {
            .text = "before the kubelet restarts, migrate the VMs to a matching node, or undo the "
                    "change that altered the node's labels",
            .if_refused =
                "before the kubelet restarts, undo the change that altered the node's labels"}};
    for (std::size_t i = 0; i < std::min(max_commands, vms.names.size()); ++i) {
        problem.remedy.actions.emplace_back(remedy::Migrate{.vm = vms.names[i]});
    }
    for (const auto& label : vms.labels) {
        problem.evidence.push_back("the node lacks the label " + label);
    }
    return problem;
}

/// Adds the labels of the pod's nodeSelector that the node lacks. Returns whether the user can
/// restore all of them. Overwriting a label could make other pods mismatch.
bool find_lacking_labels(const NodeFacts& node, const cluster::ScheduledPod& pod,
                         std::set<std::string>& labels) {
    bool is_restorable = true;
    for (const auto& [key, value] : pod.pod.node_selector) {
        // The assessment of virt-handler reports kubevirt.io/schedulable.
        if (key != "kubevirt.io/schedulable" &&
            node.labelled->labels.find(key.view()) != value.view()) {
            labels.insert(fmt::format("{}={}", shell_word(key.view()),
                                      value.empty() ? "" : shell_word(value.view())));
            is_restorable = is_restorable && !is_label_of_handler(key.view()) &&
                            !node.labelled->labels.contains(key.view());
        }
    }
    return is_restorable;
}

}  // namespace

void assess_selectors(const NodeFacts& node, Subject& out) {
    if (node.labelled == nullptr || node.labelled->labels.empty()) {
        return;
    }
    RejectedVms restorable;
    RejectedVms others;
    for (const auto* pod : node.pods) {
        const auto& terms = pod->pod.node_terms;
        const bool meets_terms =
            !terms || migration::matches(*terms, node.labelled->labels, node.name);
        std::set<std::string> labels;
        auto& vms = find_lacking_labels(node, *pod, labels) && meets_terms ? restorable : others;
        const auto* vmi = meets_terms && labels.empty() ? nullptr : vm_of_launcher(node, *pod);
        if (vmi != nullptr) {
            vms.names.push_back(cluster::full_name(vmi->meta));
            vms.labels.merge(labels);
        }
    }
    if (!restorable.names.empty()) {
        auto problem = rejection(restorable);
        problem.cause = "label-removed";
        problem.summary = "a launcher whose node has lost a label that it selects";
        problem.remedy.text = "before the kubelet restarts, restore the label";
        problem.remedy.actions = {
            node.change("label", fmt::format("{}", fmt::join(restorable.labels, " ")))};
        out.add(std::move(problem));
    }
    if (!others.names.empty()) {
        out.add(rejection(others));
    }
}

}  // namespace scout::assess
