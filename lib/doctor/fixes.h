// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "doctor/checkup.h"
#include "doctor/report.h"

/// Fixes that depend on the distribution, or that several checks share.
namespace scout::doctor {

/// Applies the distribution's manifests, with Helm if a Helm release manages them.
[[nodiscard]] Fix apply_manifests(const Installation& installation);
[[nodiscard]] Fix apply_webhooks(const Installation& installation);
[[nodiscard]] Fix apply_crds(const Installation& installation);
[[nodiscard]] Fix apply_query_api(const Installation& installation);
[[nodiscard]] Fix install(const Installation& installation);
/// Shows the aggregator's log. `what` completes "The aggregator's log says why …".
[[nodiscard]] Fix read_aggregator_log(const Installation& installation, std::string_view what);

/// "kubectl VERB -n NAMESPACE KIND NAME" for the object that holds KubeVirt's settings.
[[nodiscard]] std::string change_kubevirt(const Installation& installation, std::string_view verb);

// These two need the KubeVirt object, and change the HyperConverged object if that manages it.
[[nodiscard]] Fix set_eviction_strategy(const Installation& installation);
[[nodiscard]] Fix enable_gate(const Installation& installation, std::string_view gate);

}  // namespace scout::doctor
