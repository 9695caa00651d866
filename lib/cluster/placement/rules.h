// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/placement/failed_migrations.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/scheduler/target_rendering.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/node.h"
#include "migration/placement/comparison.h"
#include "migration/placement/target_pod.h"
#include "migration/scheduler/cluster.h"
#include "migration/scheduler/filters.h"
#include "migration/scheduler/node_marks.h"

/// Runs the one list of placement rules, which is in rules.cpp. Pure.
namespace scout::cluster {

/// Why a pod needs a node. Each rule names the cases that it applies to.
enum class Case : std::uint8_t {
    migration,
    first_start,    ///< also a restart after the loss of a node
    other_cluster,  ///< a migration into this cluster
    other_pod,      ///< the replacement of an evicted pod that is not a launcher
};

/// The results of the rules whose scope is the VM. They hold for every node.
[[nodiscard]] std::vector<Obstacle> check_vm(const VmToCheck& vm, Case situation);

/// What the rules for nodes know about the pod.
struct PodToPlace {
    Case situation = Case::migration;
    const kube::Vmi* vmi = nullptr;  ///< null for Case::other_pod
    std::int64_t priority = 0;
    const migration::TargetPod* selectors = nullptr;  ///< null unless the VM migrates
    const FailureEvidence* failures = nullptr;        ///< may be null
    // These three are null if the input has no scheduling data.
    const SchedulingView* view = nullptr;
    const RenderedTarget* target = nullptr;
    const migration::scheduling::PodFilters* filters = nullptr;
    const VmiWishes* spec = nullptr;  ///< if set, it replaces the VMI's entry in the view
};

struct NodeToCheck {
    std::size_t index = 0;  ///< in Objects::nodes
    const kube::Node* object = nullptr;
    const migration::scheduling::Node* scheduled = nullptr;  ///< null without scheduling data
    bool has_gate_labels = false;  ///< it is known to have the labels that the stock gate reads
};

/// Pods with the same selectors, CPU, shape and mark on a node get the same verdict there, and
/// reasons with the same codes. That holds only for marks below `mark::individual`.
struct RuleKey {
    std::string shape;
    migration::scheduling::NodeMarks marks;  ///< by node; empty if the caller asked for none
    bool has_individual_nodes = false;

    /// Says that the result on this node must not be shared.
    void single_out(std::size_t node);
};

/// The rules whose scope is a pod on a node. Refers to all that the pod refers to.
class NodeRules {
public:
    /// The pod, and what several rules or all nodes need of it.
    struct Prepared : PodToPlace {
        bool tolerates_cordon = false;
        std::vector<std::string> unchecked_fields;
        std::vector<std::string> missing_networks;         ///< only for Case::first_start
        std::map<std::size_t, std::string> attach_errors;  ///< by node
    };

    explicit NodeRules(const PodToPlace& pod);

    /// Adds the node's reasons to `answer`, which starts as the comparison of the CPUs.
    void check(const NodeToCheck& node, migration::Comparison& answer) const;

    /// `nodes` and `scheduled` are those that check() gets; `scheduled` may be null. `with_marks`
    /// may be false only if `filters` have no other pods and the pod requests nothing.
    [[nodiscard]] RuleKey key(const std::vector<kube::Node>& nodes,
                              const migration::scheduling::Cluster* scheduled,
                              bool with_marks) const;

private:
    Prepared pod_;
};

}  // namespace scout::cluster
