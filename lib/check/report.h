// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/describe/class.hpp>

#include "assess/codes.h"
#include "migration/remedy/advice.h"

/// The answer of `scoutctl check`. Member names are the JSON keys (docs/reference/json.md).
namespace scout::check {

using assess::Code;
using assess::Severity;

/// One subject's problem.
struct Detail {
    std::string subject;  ///< empty for the whole cluster
    std::string text;
    std::optional<std::string> since;  ///< RFC 3339
    std::vector<std::string> evidence;
    std::string fix = {};
    std::vector<std::string> commands = {};
    std::vector<remedy::PrintedAction> actions = {};
    remedy::Cost cost = remedy::Cost::none;
    std::vector<remedy::Risk> risks = {};
};
BOOST_DESCRIBE_STRUCT(Detail, (),
                      (subject, text, since, evidence, fix, commands, actions, cost, risks))

/// The problems that have the same code and cause.
struct Finding {
    std::string code;
    Severity severity = Severity::error;
    /// "KIND/NAMESPACE/NAME" or "KIND/NAME", sorted; empty for the whole cluster.
    std::vector<std::string> subjects;
    std::string text;  ///< true of all subjects
    std::string fix;
    std::string cause;
    std::string summary;                ///< the cause as a noun phrase
    std::vector<std::string> commands;  ///< of all details, each once
    std::vector<std::string> affected;  ///< subjects whose problems are effects of this one
    std::vector<Detail> details;        ///< sorted by subject; a subject can have several
    std::vector<remedy::PrintedAction> actions = {};
    remedy::Cost cost = remedy::Cost::none;
    std::vector<remedy::Risk> risks = {};
};
BOOST_DESCRIBE_STRUCT(Finding, (),
                      (code, severity, subjects, text, fix, cause, summary, commands, affected,
                       details, actions, cost, risks))

struct Report {
    std::int64_t schema = 1;
    std::vector<Finding> findings;  ///< the most harmful first
    bool hides_unknown = false;     ///< the filter left out an `unknown` finding; not in JSON
    std::string platform = {};      ///< whose upgrade was rehearsed
};
BOOST_DESCRIBE_STRUCT(Report, (), (schema, findings, platform))

}  // namespace scout::check
