// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "aggregator/runtime/cluster_objects.h"
#include "aggregator/runtime/live_settings.h"
#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "cluster/evacuation/source_pod.h"
#include "daemon/server/http_server.h"
#include "kube/auth/admission_review.h"
#include "kube/client/client.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"

namespace scout::aggregator {

/// The webhook that refuses, in evacuation mode act, to delete a migration's finished source pod
/// while its VMI still needs the object. The kubelet repeats the deletion every 10 s.
///
/// It keeps no state, so any replica answers. Loop thread; the arguments must outlive it.
class SourcePodAdmission {
public:
    SourcePodAdmission(const ClusterObjects& objects, const LiveSettings& settings,
                       kube::Client& client, const Clock& clock)
        : objects_(objects), settings_(settings), client_(client), clock_(clock) {}

    [[nodiscard]] Task<daemon::HttpAnswer> serve(daemon::HttpRequest request);
    [[nodiscard]] const AdmissionCounters& counters() const noexcept { return counters_; }

private:
    /// Why the pod must stay; empty if it may go.
    [[nodiscard]] Task<Result<std::string>> refusal_of(kube::AdmissionRequest request);
    /// The pod's VMI; null if there is none.
    [[nodiscard]] Task<Result<std::shared_ptr<const kube::Vmi>>> find_vmi(kube::LauncherPod pod);
    [[nodiscard]] cluster::SourcePodHold hold_of(const kube::LauncherPod& pod,
                                                 const kube::Vmi& vmi) const;

    const ClusterObjects& objects_;
    const LiveSettings& settings_;
    kube::Client& client_;
    const Clock& clock_;
    AdmissionCounters counters_;
};

}  // namespace scout::aggregator
