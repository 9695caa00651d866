// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/model/cpu_profile.h"
#include "kube/kubevirt/component_pod.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/migration_policy.h"
#include "kube/kubevirt/plugin.h"
#include "kube/kubevirt/records.h"
#include "kube/kubevirt/scout_config.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/labelled.h"
#include "kube/objects/node.h"
#include "migration/cpu/guest.h"
#include "migration/policy/dirty_rate.h"

namespace scout::cluster {

struct GuardObjects;
struct SchedulingObjects;

/// A VirtualMachine that does not report that it is running.
struct IdleVm {
    kube::ObjectMeta meta;
    kube::SharedText status;  ///< status.printableStatus
};

/// What is known of one cluster, wherever it came from: the informers of an aggregator, or a dump.
/// In the order of namespaces and names. What a source does not tell is absent, never assumed.
struct Objects {
    std::vector<kube::Node> nodes;
    std::vector<kube::KubeVirt> kubevirts;
    std::vector<kube::Vmi> vmis;
    std::vector<kube::Migration> migrations;
    std::vector<kube::LauncherPod> launchers;
    std::vector<CpuProfile> profiles;
    std::vector<kube::ScoutConfig> configs = {};
    // What decides about a VM's protection, for who asks about that.
    std::vector<kube::MigrationPolicy> policies = {};
    std::vector<kube::LabelledObject> namespaces = {};
    std::vector<kube::Plugin> plugins = {};
    std::vector<kube::ComponentPod> components = {};  ///< empty unless all of them could be read
    /// What kube-scheduler goes by besides; null: nobody asked for it.
    std::shared_ptr<const SchedulingObjects> scheduling = nullptr;
    /// The CPUs that agents report for running guests, by NAMESPACE/NAME. Placement assumes the CPU
    /// of any other VMI.
    std::map<std::string, migration::GuestCpu, std::less<>> running_cpus = {};
    std::vector<kube::SeenEvent> refusals = {};  ///< the FailedCreate Events of VMIs
    std::vector<IdleVm> idle_vms = {};
    WallTime moment = {};   ///< as Dump::moment; the epoch if it is not known
    bool all_pods = false;  ///< a pod that is not in the input does not exist
    std::vector<migration::DirtyRate> dirty_rates = {};   ///< as the agents report them
    std::shared_ptr<const GuardObjects> guard = nullptr;  ///< null without Part::guard
};

/// The KubeVirt object that is in force: the one with a phase (dossier §10), or the only one, for
/// an export may have no status; null if there is none.
[[nodiscard]] const kube::KubeVirt* kubevirt_in_force(
    const std::vector<kube::KubeVirt>& kubevirts) noexcept;

/// The ScoutConfig that is obeyed; null if there is none.
[[nodiscard]] const kube::ScoutConfig* config_in_force(
    const std::vector<kube::ScoutConfig>& configs) noexcept;

/// The node of that name. Errors: not_found, with the name that is nearest.
[[nodiscard]] Result<const kube::Node*> find_node(const Objects& objects, std::string_view name);

}  // namespace scout::cluster
