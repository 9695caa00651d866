// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include <boost/json/fwd.hpp>

#include "cli/output/answers.h"
#include "cli/output/style.h"

namespace scout::cli {

/// The verdict and a table of the thresholds that matter; with -o wide, of every threshold.
/// `scope` describes the filter.
[[nodiscard]] std::string pressure_text(const PressureListing& answer, std::string_view scope,
                                        const TableStyle& style);

[[nodiscard]] boost::json::value pressure_json(const PressureListing& answer);

}  // namespace scout::cli
