// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/output/text_sink.h"

namespace scout::cli {

/// What a text means; the colour follows from it.
enum class Tone : std::uint8_t { plain, good, bad, doubtful, strong, faint };

/// How tables look.
struct TableStyle {
    bool colour = false;
    bool wide = false;        ///< all columns and full lists
    bool incomplete = false;  ///< an object that is absent from the input may still exist
    bool uncertain = false;   ///< gaps in the input make the exit code 3, whatever the answer says
    bool headers = true;
    std::size_t columns = 0;  ///< width of the terminal; 0: no limit
};

/// The text with terminal colours around it, if they are wanted. The text must be printable().
[[nodiscard]] std::string paint(std::string_view text, Tone tone, bool colour);

struct Cell {
    std::string text;  ///< raw: control characters are escaped when the table is written
    Tone tone = Tone::plain;
};

/// Left-aligned columns under a header, two spaces between; the last column is never padded.
/// A table that is wider than the terminal wraps its longest cells at spaces and loses no text.
class Table {
public:
    explicit Table(std::vector<std::string> headers);
    void add(std::vector<Cell> row);
    [[nodiscard]] std::string text(const TableStyle& style) const;
    /// The same, line by line: long tables are not held twice.
    void write(const TableStyle& style, TextSink& sink) const;

private:
    void each_row(const TableStyle& style,
                  const std::function<void(const std::string&)>& take) const;

    std::vector<std::vector<Cell>> rows_;
};

/// Breaks printable text at spaces into lines of at most `columns`. A longer word stays whole.
[[nodiscard]] std::vector<std::string> wrapped(std::string_view text, std::size_t columns);

/// "a, b, c … (+5)" for narrow tables: lists are cut after `most` names.
[[nodiscard]] std::string short_list(const std::vector<std::string>& names, std::size_t most);

}  // namespace scout::cli
