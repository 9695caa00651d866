// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>

#include "base/result.h"
#include "check/check.h"
#include "check/evaluation.h"
#include "check/finding_keys.h"
#include "check/report.h"

/// Compares a report with an earlier one, subject by subject. Member names are the JSON keys.
namespace scout::check {

struct Change {
    std::string code;
    std::string cause;
    Severity severity = Severity::error;
    std::string subject;       ///< empty for the whole cluster
    bool is_affected = false;  ///< the finding lists the subject in `affected`
};
BOOST_DESCRIBE_STRUCT(Change, (), (code, cause, severity, subject, is_affected))

/// The findings of an earlier report. Its accepted ones are left out: they are new once they count.
struct Baseline {
    Topic topic = Topic::cluster;
    std::optional<std::string> time;
    std::vector<Change> findings;
};

/// Reads what `check -o json` or `-o yaml` printed, in this release or an earlier one.
/// Errors: invalid.
[[nodiscard]] Result<Baseline> parse_baseline(std::string_view text);

struct Comparison {
    std::optional<std::string> since;  ///< the earlier report's time
    std::vector<Change> added;
    std::vector<Change> resolved;
    /// No longer reported, but missing input or another finding may hide them.
    std::vector<Change> unconfirmed;
    std::size_t unchanged = 0;
};
BOOST_DESCRIBE_STRUCT(Comparison, (), (since, added, resolved, unconfirmed, unchanged))

/// `report` is the result for `input` and `options`, which also select the earlier findings.
[[nodiscard]] Comparison compare(const Baseline& baseline, const Report& report,
                                 const Evaluation& input, const Options& options);

/// The report with only the new subjects of each finding. Findings about missing input stay.
[[nodiscard]] Report new_findings(Report report, const Comparison& comparison,
                                  const Evaluation& input);

}  // namespace scout::check
