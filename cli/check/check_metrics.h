// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <prometheus/metric_family.h>

#include "base/clock.h"
#include "check/accept_rules.h"
#include "check/check.h"
#include "check/evaluation.h"
#include "check/report.h"

/// The result of a check as Prometheus metrics. docs/reference/metrics.md describes them.
namespace scout::cli {

using MetricFamilies = std::vector<prometheus::MetricFamily>;

/// The options for a report that counts each code as `check --code CODE` lists it.
[[nodiscard]] check::Options metrics_options(check::AcceptRules accept);

/// Whether the report has no unknown finding.
[[nodiscard]] bool is_complete(const check::Report& report);

/// The number of series depends neither on the cluster's size nor on its names.
[[nodiscard]] MetricFamilies finding_metrics(const check::Evaluation& input,
                                             const check::Report& report);

/// `time` is that of the objects, or the epoch if there is no result.
[[nodiscard]] MetricFamilies result_metrics(bool complete, WallTime time);

[[nodiscard]] prometheus::MetricFamily single_gauge(std::string name, std::string help,
                                                    double value);

/// Both sets of metrics in the text format, for `check -o prometheus`.
[[nodiscard]] std::string check_metrics_text(const check::Evaluation& input,
                                             const check::Report& report);

}  // namespace scout::cli
