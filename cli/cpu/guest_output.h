// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/json/array.hpp>

#include "cli/output/answers.h"
#include "cli/output/style.h"

namespace scout::check {
class Evaluation;
}  // namespace scout::check

namespace scout::cli {

[[nodiscard]] boost::json::array json_guests(const std::vector<GuestLine>& guests);
/// With an overview, the table also has each VM's health, targets and protection.
[[nodiscard]] std::string guest_rows(const std::vector<GuestLine>& guests, const TableStyle& style,
                                     const check::Evaluation* overview = nullptr);

}  // namespace scout::cli
