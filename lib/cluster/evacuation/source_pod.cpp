// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/source_pod.h"

#include "base/clock.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"

namespace scout::cluster {
namespace {

bool is_source_of(const kube::LauncherPod& pod, const kube::MigrationState& state) {
    return state.source_node == pod.node &&
           (state.source_pod.empty() || state.source_pod == pod.meta.name);
}

/// virt-controller derives this condition from the pod on the node that it believes the VMI has.
bool reports_terminating_pod(const kube::Vmi& vmi) {
    const auto* ready = kube::find_condition(vmi.conditions, "Ready");
    return ready != nullptr && ready->reason == "PodTerminating";
}

}  // namespace

bool ended_recently(const kube::LauncherPod& pod, WallTime now) {
    // The time comes from the node's clock, which may be ahead. The pod of a lost node has none.
    return pod.is_final() && pod.ended && *pod.ended > now - source_pod_hold_limit &&
           *pod.ended < now + source_pod_hold_limit;
}

SourcePodHold source_pod_hold(const kube::LauncherPod& pod, const kube::Vmi& vmi,
                              LastMigration last, WallTime now) {
    const bool runs = !vmi.deletion && !kube::is_final_phase(vmi.phase.view());
    if (!ended_recently(pod, now) || vmi.meta.uid != pod.vmi_uid || !runs || !vmi.migration ||
        !is_source_of(pod, *vmi.migration)) {
        return SourcePodHold::none;
    }
    if (vmi.node == pod.node) {
        // The start time may not be written yet, and an abort may have come too late.
        return !vmi.migration->failed && last.target_runs ? SourcePodHold::until_switch
                                                          : SourcePodHold::none;
    }
    return last.unfinished || reports_terminating_pod(vmi) ? SourcePodHold::until_controller
                                                           : SourcePodHold::none;
}

}  // namespace scout::cluster
