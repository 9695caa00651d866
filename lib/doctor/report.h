// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>

#include "migration/remedy/advice.h"

/// The answer of `scoutctl doctor`. Member names are the JSON keys (docs/reference/json.md).
namespace scout::doctor {

/// The most serious comes first.
enum class Severity : std::uint8_t { error, unknown, warning, ok };
[[nodiscard]] std::string_view to_string(Severity severity) noexcept;

struct Fix {
    std::string text;
    std::vector<std::string> commands = {};
    std::optional<std::string> config = {};  ///< `text` says where it goes
    std::vector<remedy::PrintedAction> actions = {};
    std::optional<remedy::Cost> cost = {};  ///< none: the guard has no rules for this fix
    std::vector<remedy::Risk> risks = {};
};
BOOST_DESCRIBE_STRUCT(Fix, (), (text, commands, config, actions, cost, risks))

struct Finding {
    std::string check = {};
    std::string code;
    Severity status = Severity::error;
    std::string message;
    std::vector<std::string> nodes = {};
    std::vector<std::string> objects = {};  ///< "KIND/NAME", or "NAMESPACE/NAME" of a VM
    std::vector<std::string> details = {};  ///< what Kubernetes or an agent reported
    std::optional<Fix> fix = {};
};
BOOST_DESCRIBE_STRUCT(Finding, (), (check, code, status, message, nodes, objects, details, fix))

struct Report {
    std::int64_t schema = 1;
    Severity status = Severity::unknown;  ///< of the most serious finding
    std::optional<bool> installed;
    std::optional<std::string> installed_namespace;
    std::string distribution;
    std::vector<Finding> findings;  ///< the most serious first
};
BOOST_DESCRIBE_STRUCT(Report, (),
                      (schema, status, installed, installed_namespace, distribution, findings))

}  // namespace scout::doctor
