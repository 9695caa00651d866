// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "cli/output/answers.h"
#include "cli/output/style.h"
#include "cluster/source/gaps.h"

namespace scout::rehearsal {
struct DrainPlan;
}  // namespace scout::rehearsal

/// Adds to an answer what its input lacks.
namespace scout::cli {

using Gaps = std::vector<cluster::Gap>;

/// How an answer is written if its input has gaps.
struct IncompleteForm {
    std::string instead;        ///< replaces an all-clear; empty if the answer has findings
    boost::json::object entry;  ///< carries the gaps if the answer is a JSON list
};

template <class Answer>
[[nodiscard]] IncompleteForm incomplete_form(const Answer& /*answer*/) {
    return {};
}
[[nodiscard]] IncompleteForm incomplete_form(const ProtectionListing& answer);
[[nodiscard]] IncompleteForm incomplete_form(const GuestsAnswer& answer);
[[nodiscard]] IncompleteForm incomplete_form(const rehearsal::DrainPlan& answer);

/// Adds the key "missing".
void add_gaps(boost::json::value& answer, const Gaps& gaps, IncompleteForm form);

/// The lines below a table.
[[nodiscard]] std::string gap_lines(const Gaps& gaps, const TableStyle& style);

}  // namespace scout::cli
