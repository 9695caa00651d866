// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "aggregator/runtime/cluster_objects.h"
#include "aggregator/runtime/live_settings.h"
#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "daemon/server/http_server.h"

namespace scout::aggregator {

/// The webhook that adds the preStop hook to new launcher pods in evacuation mode act. It never
/// rejects a pod. Loop thread; the arguments must outlive it.
class StopHookAdmission {
public:
    StopHookAdmission(const ClusterObjects& objects, const LiveSettings& settings)
        : objects_(objects), settings_(settings) {}

    [[nodiscard]] Task<daemon::HttpAnswer> serve(daemon::HttpRequest request);
    [[nodiscard]] const AdmissionCounters& counters() const noexcept { return counters_; }

private:
    const ClusterObjects& objects_;
    const LiveSettings& settings_;
    AdmissionCounters counters_;
};

}  // namespace scout::aggregator
