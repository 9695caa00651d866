// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "aggregator/runtime/cluster_objects.h"
#include "aggregator/runtime/live_settings.h"
#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "daemon/server/http_server.h"
#include "kube/auth/admission_review.h"

namespace scout::aggregator {

/// The time that KubeVirt gives a target to report the guest.
inline constexpr std::chrono::seconds vmi_failure_delay{60};

/// The webhook that delays, in evacuation mode act, the failure of a VMI whose guest may have
/// migrated. If virt-handler could not write the start of a migration before the guest left, it
/// takes the missing domain for a crash (KubeVirt 1.9, isMigrationInProgress()). virt-controller
/// fails the VMI if the source pod is gone, which SourcePodAdmission cannot always prevent. Both
/// repeat a refused write until the target has taken the VMI over.
///
/// Any replica answers. Loop thread; the arguments must outlive it.
class VmiFailureAdmission {
public:
    VmiFailureAdmission(const ClusterObjects& objects, const LiveSettings& settings,
                        const Clock& clock)
        : objects_(objects), settings_(settings), clock_(clock) {}

    [[nodiscard]] Task<daemon::HttpAnswer> serve(daemon::HttpRequest request);
    [[nodiscard]] const AdmissionCounters& counters() const noexcept { return counters_; }

private:
    /// Why the VMI must not fail yet; empty if it may.
    [[nodiscard]] Result<std::string> refusal_of(kube::AdmissionRequest& request);
    /// The first call for a migration starts its delay.
    [[nodiscard]] bool is_within_delay(const std::string& migration_uid);

    const ClusterObjects& objects_;
    const LiveSettings& settings_;
    const Clock& clock_;
    std::map<std::string, SteadyTime> first_refusals_;  ///< by migration UID
    AdmissionCounters counters_;
};

}  // namespace scout::aggregator
