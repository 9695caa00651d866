// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <boost/describe/class.hpp>

#include "assess/codes.h"

/// The answer of `scoutctl check`. Member names are the JSON keys (docs/json.md).
namespace scout::check {

using assess::Code;
using assess::Severity;

struct Finding {
    std::string code;
    Severity severity = Severity::error;
    /// "vmi/NAMESPACE/NAME", "node/NAME" or "migrationpolicy/NAME"; empty for the whole cluster.
    std::vector<std::string> subjects;
    std::string text;
    std::string fix;
};
BOOST_DESCRIBE_STRUCT(Finding, (), (code, severity, subjects, text, fix))

struct Report {
    std::int64_t schema = 1;
    std::vector<Finding> findings;  ///< the most harmful first
};
BOOST_DESCRIBE_STRUCT(Report, (), (schema, findings))

}  // namespace scout::check
