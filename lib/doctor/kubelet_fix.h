// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "doctor/checkup.h"
#include "doctor/report.h"
#include "doctor/soft_thresholds.h"
#include "fleet/status.h"

/// Writes kubelet and logind settings in the format that a node takes.
namespace scout::doctor {

/// The signals that cannot be configured on this node, or whose measurement is wrong.
[[nodiscard]] std::vector<OmittedSignal> unusable_signals(const Installation& installation,
                                                          const std::string& node);

[[nodiscard]] Fix configure_eviction(const Installation& installation, const std::string& node,
                                     const ThresholdPlan& plan, std::string_view remark);
[[nodiscard]] Fix configure_shutdown(const Installation& installation, const std::string& node);
[[nodiscard]] Fix raise_logind_delay(const fleet::ShutdownDelayStatus& delay);

}  // namespace scout::doctor
