// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/output/answers.h"
#include "cli/output/style.h"

/// Answers for people. Nothing from outside reaches the terminal with control characters in it.
namespace scout::cli {

[[nodiscard]] std::string to_table(const MatrixAnswer& answer, const TableStyle& style);

/// One line of `guests --watch`, without its newline.
[[nodiscard]] std::string to_table(const GuestEvent& event, const TableStyle& style);

}  // namespace scout::cli
