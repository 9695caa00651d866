// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <boost/json/value.hpp>

#include "cli/output/style.h"
#include "preflight/model/messages.h"

/// The output of `preflight`.
namespace scout::cli {

struct PreflightListing {
    preflight::Report report;
    bool all = false;  ///< false: the report has one VM, and only its result is shown
};
[[nodiscard]] boost::json::value to_json(const PreflightListing& listing);
[[nodiscard]] std::string to_table(const PreflightListing& listing, const TableStyle& style);
/// A suite for each VM and a case for each category. A warning is a skipped case.
[[nodiscard]] std::string to_junit(const preflight::Report& report);

}  // namespace scout::cli
