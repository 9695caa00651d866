// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "cluster/evacuation/hook_plugin.h"
#include "cluster/evacuation/stop_holders.h"
#include "cluster/history/forecasts.h"
#include "cluster/model/evacuation_rules.h"
#include "cluster/model/kubevirt_components.h"
#include "cluster/model/objects.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "migration/evacuation/vm_protection.h"
#include "migration/policy/migration_policy.h"

/// Which VMs of a cluster would be moved if their node told their launchers to stop, from the
/// cluster's objects and what agents told of kubelets. Pure.
namespace scout::cluster {

/// By node.
using KubeletWords = std::map<std::string, migration::KubeletGraces, std::less<>>;

struct VmProtection {
    std::string vmi;  ///< "NAMESPACE/NAME"
    std::string node;
    migration::EvictionStrategy strategy = migration::EvictionStrategy::none;
    bool strategy_of_cluster = false;  ///< the VMI itself has none
    std::uint64_t memory = 0;          ///< bytes; 0: not told
    migration::ProtectionAnswer answer;
    std::string advice;  ///< what an admin can do; empty: nothing has to be done, or nothing helps
    /// Of a protected one: also if all launchers of its node were told to stop at once, for
    /// KubeVirt moves a few at a time. None: not looked at.
    std::optional<bool> with_others;
    Mechanism mechanism = Mechanism::unknown;
    bool needs_hook = false;        ///< one migration or restart gives it the preStop hook
    bool kubevirt_checked = false;  ///< KubeVirt's own pods were among the objects
    bool kubelet_checked = false;   ///< the settings of its node's kubelet were known
    bool advises_hook = false;      ///< `advice` is only to get the preStop hook
    bool repair_first = false;      ///< virt-scout is down, and adds no hook until it is repaired
    std::string_view target_cause = {};  ///< with no_target: a key in the table of causes
    bool needs_launcher = false;         ///< `advice` has one migration, for a longer grace period
    bool reserve_too_long = false;  ///< a period of the kubelet would do with a shorter reserve
    // An aggregator of 0.9.0 or earlier reports neither of these.
    std::optional<std::chrono::seconds> reserve = {};  ///< for the guest's shutdown
    std::optional<bool> older_hook = {};  ///< its preStop hook cannot shut the guest down
};

[[nodiscard]] inline bool relies_on_older_hook(const VmProtection& vm) noexcept {
    return vm.older_hook == true && vm.mechanism == Mechanism::prestop &&
           vm.answer.verdict != migration::ProtectionVerdict::not_migratable &&
           vm.strategy != migration::EvictionStrategy::none;
}

/// What is known around a VMI. What is null is not known.
struct VmSurroundings {
    const kube::LauncherPod* launcher = nullptr;  ///< the one in which it runs; null: as stock ones
    const kube::Labels* space = nullptr;          ///< labels of its namespace
    const migration::KubeletGraces* kubelet = nullptr;
    const std::vector<const kube::Vmi*>* on_node = nullptr;  ///< VMIs of its node, itself too
    bool node_gone = false;  ///< there is no Node object of that name
    const KubeVirtComponents* components = nullptr;
};

/// What is the same for all VMs of a cluster, read once. Refers to its arguments; any thread.
class ProtectionRules {
public:
    /// Each may be null. `plugin`: that of virt-scout. `policies`: none made for a single move
    /// (is_move_policy()). `plugins_known`: where `plugin` is null there is none.
    ProtectionRules(const kube::KubeVirt* kubevirt, const kube::ScoutConfig* config,
                    const kube::Plugin* plugin, std::vector<migration::MigrationPolicy> policies,
                    bool plugins_known = true, const Forecasts* forecasts = nullptr);

    /// All but `with_others`.
    [[nodiscard]] VmProtection judge(const kube::Vmi& vmi, const VmSurroundings& around) const;

private:
    [[nodiscard]] std::string what_to_read(const VmSurroundings& around) const;
    [[nodiscard]] StopHolder holder_of(const kube::Vmi& vmi, const VmSurroundings& around) const;
    [[nodiscard]] migration::MoveSubject subject_of(const kube::Vmi& vmi,
                                                    const VmSurroundings& around) const;
    [[nodiscard]] migration::ProtectionFacts facts_of(const kube::Vmi& vmi,
                                                      const VmSurroundings& around,
                                                      const StopHolder& holder) const;
    void look_at_policies(const kube::Vmi& vmi, const VmSurroundings& around,
                          migration::ProtectionFacts& facts) const;

    const kube::KubeVirt* kubevirt_;
    EvacuationRules rules_;
    StopHolders holders_;
    std::vector<migration::MigrationPolicy> policies_;
    bool by_namespaces_;  ///< one of them
    const Forecasts* forecasts_;
};

/// Finds the surroundings of VMIs among the objects of a cluster. Refers to them.
class VmNeighbours {
public:
    explicit VmNeighbours(const KubeletWords* kubelets = nullptr,
                          KubeVirtComponents components = {})
        : kubelets_(kubelets), components_(std::move(components)) {}

    void add(const kube::Vmi& vmi);
    void add(const kube::LauncherPod& pod);
    void add(const kube::ComponentPod& pod) { components_.add(pod); }
    void add(const kube::LabelledObject& space);
    /// Where none is added, nothing is said of nodes that are gone.
    void add(const kube::Node& node);

    [[nodiscard]] VmSurroundings of(const kube::Vmi& vmi) const;

private:
    [[nodiscard]] const kube::LauncherPod* launcher_of(const kube::Vmi& vmi) const;

    const KubeletWords* kubelets_;
    std::unordered_map<std::string_view, std::vector<const kube::Vmi*>> vmis_;  ///< by node
    std::unordered_multimap<std::string_view, const kube::LauncherPod*>
        launchers_;  ///< by VMI's uid
    std::unordered_map<std::string_view, const kube::Labels*> spaces_;
    std::unordered_set<std::string_view> nodes_;
    KubeVirtComponents components_;
};

/// All VMIs that run, in the order of the objects. `plugins_known`: Plugins are among what was
/// read, also where there is none. Without `forecasts`, they are made from the objects.
[[nodiscard]] std::vector<VmProtection> vm_protections(const Objects& objects,
                                                       const KubeletWords& kubelets = {},
                                                       bool plugins_known = true,
                                                       PodList pods = PodList::partial,
                                                       const Forecasts* forecasts = nullptr);

}  // namespace scout::cluster
