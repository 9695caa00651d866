// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "aggregator/runtime/live_settings.h"
#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "daemon/server/http_server.h"
#include "kube/kubevirt/migration_policy.h"
#include "kube/watch/informer.h"

namespace scout::aggregator {

/// The webhook for MigrationPolicies that are made, or whose spec is changed: what is wrong with
/// them is told to whoever does it, or refused (cluster/policy/policy_review.h). Any replica
/// answers, whoever leads. Loop thread. Informer and settings must outlive it.
class PolicyAdmission {
public:
    PolicyAdmission(const kube::Informer<kube::MigrationPolicy>& policies,
                    const LiveSettings& settings)
        : policies_(policies), settings_(settings) {}

    /// Of a POST: an AdmissionReview, or 400 with a sentence for what is none.
    [[nodiscard]] Task<daemon::HttpAnswer> serve(daemon::HttpRequest request);

    [[nodiscard]] const AdmissionCounters& counters() const noexcept { return counters_; }

private:
    void judge(const kube::AdmissionRequest& request, kube::AdmissionAnswer& answer) const;

    const kube::Informer<kube::MigrationPolicy>& policies_;
    const LiveSettings& settings_;
    AdmissionCounters counters_;
};

}  // namespace scout::aggregator
