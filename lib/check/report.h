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

/// One subject's finding that a user has accepted.
struct Accepted {
    std::string code;
    std::string cause;
    Severity severity = Severity::error;
    std::string subject;  ///< empty for the whole cluster
    std::string text;
    std::string source;  ///< "annotation" or "file"
    std::string reason;  ///< empty for an annotation
    std::optional<std::string> until;
};
BOOST_DESCRIBE_STRUCT(Accepted, (), (code, cause, severity, subject, text, source, reason, until))

/// A subject of an entry in an accept file, or an item of an annotation, that accepts nothing.
struct UnusedAccept {
    std::string state;    ///< "expired", "unmatched" or "invalid"
    std::string finding;  ///< CODE[/CAUSE]
    std::string subject;
    std::string source;  ///< as in Accepted
    std::string text;
};
BOOST_DESCRIBE_STRUCT(UnusedAccept, (), (state, finding, subject, source, text))

struct Report {
    std::int64_t schema = 1;
    std::vector<Finding> findings;  ///< those that are not accepted, the most harmful first
    bool hides_unknown = false;     ///< the filter left out an `unknown` finding; not in JSON
    std::string platform = {};      ///< whose upgrade was rehearsed
    std::optional<std::string> time = {};  ///< of the objects, in RFC 3339; null if they show none
    std::vector<Accepted> accepted = {};   ///< sorted by code, cause and subject
    std::vector<UnusedAccept> unused_accepts = {};
};
BOOST_DESCRIBE_STRUCT(Report, (), (schema, findings, platform, time, accepted, unused_accepts))

}  // namespace scout::check
