// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "assess/assessment.h"
#include "assess/component_pods.h"
#include "assess/facts.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/node.h"
#include "migration/remedy/remedy.h"

// What the parts of a node's assessment share.
namespace scout::assess {

namespace usual {
/// A node without VMs reboots.
inline constexpr std::chrono::minutes reboot{15};
/// KubeVirt's own limit for the heartbeat of virt-handler.
inline constexpr std::chrono::minutes heartbeat{5};
inline constexpr std::chrono::minutes drain{30};
}  // namespace usual

/// A node with the objects that are on it.
struct NodeFacts {
    const Facts* all = nullptr;
    std::string_view name = {};
    const kube::NodeRecord* node = nullptr;         ///< null if the input lacks it
    const kube::Node* labelled = nullptr;           ///< null without placement_parts
    std::vector<const kube::VmiRecord*> vmis = {};  ///< that have not ended, or are being deleted
    bool starts_vm = false;                         ///< it has the first launcher of a starting VMI
    ComponentPods handlers = {};
    std::vector<const cluster::ScheduledPod*> pods = {};  ///< that have not ended

    [[nodiscard]] bool has_vms() const { return !vmis.empty() || starts_vm; }
    /// Null if the node has no such taint.
    [[nodiscard]] const kube::Taint* taint(std::string_view key) const;
    [[nodiscard]] remedy::Inspect describe() const;
    /// `kubectl VERB node NAME REST`
    [[nodiscard]] remedy::Run change(std::string_view verb, std::string_view rest,
                                     bool ends_guests = false) const;
};

/// Checks virt-handler's pod, heartbeat and label. Returns false if virt-handler does not work.
/// `shows_absence`: the input would have the node's virt-handler pod if there were one.
bool assess_handler(const NodeFacts& node, bool shows_absence, Subject& out);

/// The launchers that a restarted kubelet would reject.
void assess_selectors(const NodeFacts& node, Subject& out);

using Budgets = std::vector<const cluster::DisruptionBudget*>;
/// The budgets that allow no disruption, without KubeVirt's own.
[[nodiscard]] Budgets exhausted_budgets(const Facts& facts);
void assess_drain(const NodeFacts& node, const Budgets& exhausted, Subject& out);

}  // namespace scout::assess
