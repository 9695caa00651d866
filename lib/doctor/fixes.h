// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "doctor/checkup.h"
#include "doctor/report.h"
#include "migration/remedy/remedy.h"

/// Fixes that depend on the distribution, or that several checks share.
namespace scout::doctor {

/// For a finding whose objects are one or more VMs. Its fix has the commands for one of them, and
/// its details have the risks of the others.
[[nodiscard]] Finding with_vm_fix(
    const Installation& installation, Finding finding,
    const std::function<remedy::Remedy(const std::string& vm)>& remedy_of);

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
