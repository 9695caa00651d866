// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/report_parts.h"

#include "cli/output/json_parts.h"
#include "cli/output/table_parts.h"

namespace scout::cli {

std::string prose_field(std::string_view title, std::string_view text, const TableStyle& style) {
    return text.empty() ? "" : field(title, text, style);
}

std::string command_field(std::string_view title, std::string_view command,
                          const TableStyle& style) {
    return prose_field(title, command, {.colour = style.colour});
}

boost::json::value json_rfc3339(const std::optional<WallTime>& time) {
    return json_text_or_null(time ? rfc3339(*time) : "");
}

}  // namespace scout::cli
