// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "cli/output/style.h"
#include "migration/remedy/advice.h"

/// Prints problems that are grouped by cause, so that they fit one screen.
namespace scout::cli {

inline constexpr std::size_t screen_height = 40;

/// One subject's problem.
struct CauseCase {
    std::string subject;
    std::string text;
    std::string since = {};
    std::vector<std::string> evidence = {};
    remedy::Advice advice = {};
};

struct CauseEntry {
    std::string label;  ///< the start of the first line
    Tone tone = Tone::plain;
    std::string brief;  ///< the rest of that line if the entry gets no other
    std::vector<std::string> subjects;
    std::string text;  ///< true of all subjects; may be empty
    std::string fix;
    /// Only the first is shown without -o wide.
    std::vector<CauseCase> cases = {};
    std::string effect = {};  ///< a sentence about `affected`
    std::vector<std::string> affected = {};
    std::string_view cost = {};  ///< of `fix`, from remedy::cost_text()
};

/// Sets the fix and the cost from the cases; see remedy::common_advice().
void set_common_fix(CauseEntry& entry, std::string_view general);

/// The lines that the text takes on the terminal, or on one of 100 columns if output is piped.
[[nodiscard]] std::size_t screen_lines(std::string_view text, const TableStyle& style);

struct FittedText {
    std::string text;
    bool is_complete = true;  ///< -o wide would show no more
};

/// Shows as much of each entry as fits in `lines`, but at least one line. Entries with the tone
/// `bad` get the room first. -o wide shows everything.
[[nodiscard]] FittedText fit_entries(const std::vector<CauseEntry>& entries, std::size_t lines,
                                     const TableStyle& style);

}  // namespace scout::cli
