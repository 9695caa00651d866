// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/output/answers.h"
#include "cli/output/style.h"
#include "migration/core/verdict.h"

/// Pieces that several tables share.
namespace scout::cli {

[[nodiscard]] Tone tone_of(migration::Verdict verdict) noexcept;

/// The verdict as a coloured word.
[[nodiscard]] std::string painted(migration::Verdict verdict, const TableStyle& style);

/// "Title:   text", for the lines above a table. Empty text is "-".
[[nodiscard]] std::string field(std::string_view title, std::string_view text,
                                const TableStyle& style);

/// A line for each of them.
[[nodiscard]] std::string note_lines(const std::vector<std::string>& notes);

/// A line for each document that could not be used.
[[nodiscard]] std::string left_out_lines(const std::vector<DocumentState>& documents);

}  // namespace scout::cli
