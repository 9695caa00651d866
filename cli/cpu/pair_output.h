// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <boost/json/value.hpp>

#include "cli/output/answers.h"
#include "cli/output/style.h"

namespace scout::cli {

[[nodiscard]] boost::json::value pair_json(const PairAnswer& answer);
[[nodiscard]] std::string pair_text(const PairAnswer& answer, const TableStyle& style);

/// The header and one row of `compare --all`, without a newline. The columns have fixed widths,
/// because rows are written before the last pair is known.
[[nodiscard]] std::string pair_header(const TableStyle& style);
[[nodiscard]] std::string pair_line(const PairAnswer& answer, const TableStyle& style);

}  // namespace scout::cli
