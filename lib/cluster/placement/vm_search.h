// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/levels/node_classes.h"
#include "cluster/model/objects.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/placement/rules.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "migration/placement/comparison.h"
#include "migration/placement/target_pod.h"

/// One VMI against node after node: its CPU by classes of nodes, all else by the node. Pure.
namespace scout::cluster {

/// By which classes such a VM is to be judged.
[[nodiscard]] TscLabels tsc_labels_for(const migration::MovingVm& vm) noexcept;

/// Null unless an agent reports the CPU of the VMI's guest.
[[nodiscard]] const migration::GuestCpu* running_cpu_of(const Objects& objects,
                                                        const kube::Vmi& vmi);

/// What a VM asks of CPUs, and what each class of nodes says to that. Refers to the classes.
struct CpuDemand {
    CpuDemand(const migration::MovingVm& vm, const NodeClasses& of_nodes,
              const migration::CpuMap* map);
    /// Of a guest whose next pod is not made of what it runs with: in another cluster.
    CpuDemand(migration::TargetPod next, const migration::MovingVm& running,
              const NodeClasses& of_nodes, const migration::CpuMap* map);

    /// Replaces the assumed CPU with the one that the running guest has. A class that refuses the
    /// assumed CPU stays refused.
    void use_running_cpu(migration::GuestCpu running, const migration::CpuMap* map);

    const NodeClasses& classes;
    migration::TargetPod pod;
    SharedMap node_selector{migration::selectors_of(pod)};
    migration::GuestCpu cpu;
    std::vector<migration::Comparison> answers;  ///< by class
    std::vector<bool> carried;                   ///< by class: NodeClasses::carry() of the pod
    bool cpu_assumed = true;
    bool by_same_cpu = false;  ///< a class is accepted only because it has the source's CPU

private:
    void accept_same_cpu(std::vector<migration::Comparison>& by_class);

    std::optional<migration::StockNode> source_;  ///< of a migration within the cluster
};

/// A verdict without its sentences.
struct Outcome {
    migration::Verdict verdict = migration::Verdict::unknown;
    /// One that decides; of a verdict `can` it means nothing.
    migration::ReasonCode reason = migration::ReasonCode::not_comparable;
    bool gap = false;  ///< fails_there()
};

/// Outcomes that VMs with one CpuDemand and one view share: by shape, then by node and mark
/// (migration/scheduler/node_marks.h).
using SharedOutcomes = std::unordered_map<std::string, std::vector<std::optional<Outcome>>>;

/// Nodes are given by their places in Objects::nodes. Refers to all that it is given. One thread.
class VmSearch {
public:
    /// `launcher`: runs it now; null if it is not known. `view`: of these objects; null: one is
    /// made.
    VmSearch(const Objects& objects, const kube::Vmi& vmi, const kube::LauncherPod* launcher,
             const CpuDemand& demand, const SchedulingView* view, FailureEvidence failures = {},
             Case situation = Case::migration);
    VmSearch(const VmSearch&) = delete;
    VmSearch& operator=(const VmSearch&) = delete;
    VmSearch(VmSearch&&) = delete;
    VmSearch& operator=(VmSearch&&) = delete;
    ~VmSearch() = default;

    /// With every reason.
    [[nodiscard]] migration::Comparison answer(std::size_t node) const;
    /// The same verdict, sooner.
    [[nodiscard]] Outcome outcome(std::size_t node) const;
    /// outcome() of all nodes. A node is judged only if no VM of the same shape was judged there.
    [[nodiscard]] std::vector<Outcome> outcomes(SharedOutcomes& shared) const;

    /// What keeps it from every node.
    [[nodiscard]] const std::optional<migration::Reason>& blocked() const noexcept {
        return blocked_;
    }
    /// What was not looked at; one sentence each.
    [[nodiscard]] std::vector<migration::Note> notes() const;

private:
    void judge_node(std::size_t at, migration::Comparison& answer) const;

    const Objects& objects_;
    const CpuDemand& demand_;
    std::optional<migration::Reason> blocked_;
    std::optional<SchedulingView> own_view_;
    const SchedulingView* view_ = nullptr;  ///< null without scheduling data
    RenderedTarget target_;
    std::optional<migration::scheduling::PodFilters> filters_;
    FailureEvidence failures_;
    NodeRules rules_{PodToPlace{}};
};

}  // namespace scout::cluster
