// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "check/comparison.h"
#include "check/evaluation.h"
#include "check/report.h"
#include "cli/output/style.h"

namespace scout::cli {

[[nodiscard]] boost::json::value check_json(const check::Report& report);
[[nodiscard]] boost::json::value comparison_json(const check::Comparison& comparison);

/// The verdict, and what blocks the upgrade.
[[nodiscard]] std::string check_headline(const check::Evaluation& input,
                                         const check::Report& report, bool is_filtered,
                                         const TableStyle& style);

/// `head`, the accepted findings, and then each other one, on one screen. `command` is the start of
/// the printed command that lists a finding's subjects.
[[nodiscard]] std::string findings_text(std::string head, std::string_view command,
                                        const check::Evaluation& input, const check::Report& report,
                                        const TableStyle& style);

/// Each subject once, as arguments for kubectl: "vmi/NAME -n NAMESPACE" or "node/NAME".
[[nodiscard]] std::string check_names(const check::Report& report);

/// One test case for each finding. Those that `fails` selects are failures; unknown ones are
/// errors, and the rest are skipped, as are the accepted ones.
[[nodiscard]] std::string check_junit(const check::Report& report,
                                      const std::function<bool(const check::Finding&)>& fails);

}  // namespace scout::cli
