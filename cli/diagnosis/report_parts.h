// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "cli/output/style.h"

/// Parts of the answers that consist of sentences.
namespace scout::cli {

/// "Title:   text", wrapped to the terminal with a hanging indent. Empty if the text is empty.
[[nodiscard]] std::string prose_field(std::string_view title, std::string_view text,
                                      const TableStyle& style);

/// "Title:   command", never wrapped, so that it can be copied. Empty if the command is empty.
[[nodiscard]] std::string command_field(std::string_view title, std::string_view command,
                                        const TableStyle& style);

[[nodiscard]] boost::json::value json_rfc3339(const std::optional<WallTime>& time);

}  // namespace scout::cli
