// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/observed_stop.h"

#include <string>
#include <vector>

#include "aggregator/runtime/cluster_objects.h"
#include "aggregator/runtime/kubevirts.h"
#include "aggregator/runtime/policies.h"
#include "base/text/shared_text.h"
#include "cluster/evacuation/vm_protection.h"
#include "cluster/history/forecasts.h"
#include "cluster/model/evacuation_rules.h"
#include "cluster/model/objects.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/scout_config.h"
#include "kube/kubevirt/stop_hook.h"
#include "kube/kubevirt/vmi.h"
#include "migration/evacuation/vm_protection.h"

namespace scout::aggregator {
namespace {

/// Evaluates the VM as if the mode were act and its launcher had the preStop hook.
migration::ProtectionAnswer protection_in_mode_act(const ClusterObjects& objects,
                                                   const kube::KubeVirt* kubevirt,
                                                   kube::ScoutConfig config, const kube::Vmi& vmi,
                                                   kube::LauncherPod launcher) {
    config.evacuation_mode = SharedText{"act"};
    config.conditions.assign(1, {});
    config.conditions.front().type = SharedText{"Protecting"};
    launcher.stop_hook = kube::StopHook::ours;
    launcher.holds_shares = true;
    const auto space = objects.namespaces.find({}, vmi.meta.space.view());
    // This runs on the loop, so the forecast reads only the VMI's own status.
    cluster::Objects own;
    own.vmis = {vmi};
    own.kubevirts = kubevirts_of(objects.kubevirts);
    objects.policies.each([&own](const auto& each) { own.policies.push_back(*each); });
    if (space) {
        own.namespaces = {*space};
    }
    const cluster::Forecasts forecasts(own);
    const cluster::ProtectionRules rules(kubevirt, &config, nullptr,
                                         lasting_policies_of(objects.policies), true, &forecasts);
    const cluster::VmSurroundings around{.launcher = &launcher,
                                         .space = space ? &space->labels : nullptr};
    if (const auto reserve = rules.judge(vmi, around).reserve;
        reserve && launcher.grace && !launcher.hook_ends_alone) {
        *launcher.grace += migration::added_grace(*reserve);
    }
    return rules.judge(vmi, around).answer;
}

}  // namespace

std::string describe_observed_stop(const ClusterObjects& objects, const kube::Vmi& vmi,
                                   const kube::LauncherPod& launcher) {
    const auto kubevirts = kubevirts_of(objects.kubevirts);
    const auto* const kubevirt = cluster::kubevirt_in_force(kubevirts);
    const auto config = objects.configs.find({}, kube::ScoutConfig::name_in_force);
    std::vector<std::string> faults;
    if (cluster::evacuation_rules(config.get(), kubevirt, faults).mode !=
        cluster::EvacuationMode::observe) {
        return {};
    }
    const auto answer = protection_in_mode_act(
        objects, kubevirt, config ? *config : kube::ScoutConfig{}, vmi, launcher);
    const std::string mode = "evacuation.mode is observe; in mode act ";
    if (answer.verdict == migration::ProtectionVerdict::guarded) {
        return mode + "virt-scout would have migrated this VM, unless the kubelet allowed less " +
               "time than the pod asks for: " + answer.why;
    }
    if (answer.verdict == migration::ProtectionVerdict::unknown) {
        return mode + "the outcome is unknown: " + answer.why;
    }
    return mode + "this VM would not have been protected either: " + answer.why;
}

}  // namespace scout::aggregator
