// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/output/answers.h"
#include "cli/output/style.h"

namespace scout::cluster {
struct PolicyAnswer;
struct PolicyLint;
}  // namespace scout::cluster

/// Answers for people. Nothing from outside reaches the terminal with control characters in it.
namespace scout::cli {

[[nodiscard]] std::string to_table(const MatrixAnswer& answer, const TableStyle& style);
[[nodiscard]] std::string to_table(const StuckListing& answer, const TableStyle& style);
[[nodiscard]] std::string to_table(const cluster::CauseStory& answer, const TableStyle& style);
[[nodiscard]] std::string to_table(const cluster::PolicyAnswer& answer, const TableStyle& style);
[[nodiscard]] std::string to_table(const cluster::PolicyLint& answer, const TableStyle& style);

/// One line of `guests --watch`, without its newline.
[[nodiscard]] std::string to_table(const GuestEvent& event, const TableStyle& style);

/// One line of `debug watch`, without its newline.
[[nodiscard]] std::string to_table(const WatchLine& line, const TableStyle& style);


}  // namespace scout::cli
