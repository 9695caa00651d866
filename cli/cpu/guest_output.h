// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/json/array.hpp>

#include "cli/output/answers.h"
#include "cli/output/style.h"

namespace scout::cli {

struct Overview;

[[nodiscard]] boost::json::array json_guests(const std::vector<GuestLine>& guests);
/// With an overview, the table also has each VM's health, targets and protection.
[[nodiscard]] std::string guest_rows(const std::vector<GuestLine>& guests, const TableStyle& style,
                                     const Overview* overview = nullptr);

}  // namespace scout::cli
