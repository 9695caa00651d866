// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/block_yaml.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace scout::cluster {
namespace {

constexpr auto not_simple = std::string_view::npos;
/// libyaml refuses a key of more than 1024 characters.
constexpr std::size_t longest_simple_key = 1000;

/// The printable ASCII characters, except the given ones.
constexpr std::array<bool, 256> printable_except(std::string_view excluded) {
    std::array<bool, 256> table{};
    for (char c = ' '; c <= '~'; ++c) {
        table[static_cast<unsigned char>(c)] = excluded.find(c) == std::string_view::npos;
    }
    return table;
}

constexpr auto printable = printable_except("");
constexpr auto starts_plain = printable_except(" ?:,[]{}#&*!|>'\"%@`");
constexpr auto within_plain = printable_except(":#");
constexpr auto within_quotes = printable_except("'\"\\");

/// The offset of the first character from `at` on that is not in the table.
std::size_t skip_all(const std::array<bool, 256>& table, std::string_view text, std::size_t at) {
    while (at < text.size() && table[static_cast<unsigned char>(text[at])]) {
        ++at;
    }
    return at;
}

std::size_t skip_spaces(std::string_view text, std::size_t at) {
    while (at < text.size() && text[at] == ' ') {
        ++at;
    }
    return at;
}

bool is_dash(std::string_view text) {
    return !text.empty() && text[0] == '-' && (text.size() == 1 || text[1] == ' ');
}

/// The length of the plain scalar at the start, which ends with the text or at a key's colon.
std::size_t plain_length(std::string_view text) {
    if (text.empty() || !starts_plain[static_cast<unsigned char>(text[0])] || is_dash(text)) {
        return not_simple;
    }
    auto at = skip_all(within_plain, text, 0);
    while (at + 1 < text.size() && text[at] == ':' && text[at + 1] != ' ') {
        at = skip_all(within_plain, text, at + 1);
    }
    return (at == text.size() || text[at] == ':') && text[at - 1] != ' ' ? at : not_simple;
}

bool is_simple_quoted(std::string_view text) {
    return text.size() >= 2 && (text[0] == '"' || text[0] == '\'') && text.back() == text[0] &&
           skip_all(within_quotes, text, 1) == text.size() - 1;
}

bool is_simple_value(std::string_view text) {
    return plain_length(text) == text.size() || is_simple_quoted(text) || text == "{}" ||
           text == "[]";
}

class BlockParser {
public:
    BlockParser(std::string_view text, const YamlEventSink& sink) : text_(text), sink_(sink) {}

    bool parse() {
        for (advance(); !next_.text.empty();) {
            line_ = next_;
            advance();
            if (!read_line()) {
                return false;
            }
        }
        return end_document();
    }

private:
    struct Line {
        std::size_t number = 0;  ///< from 0
        std::size_t begin = 0;   ///< offset of the line in the whole text
        std::size_t column = 0;  ///< of `text`
        std::string_view text;   ///< what is still to be read; empty after the last line
    };
    struct Block {
        std::size_t column = 0;
        bool is_map = false;
    };

    /// Moves next_ to the next line that is not blank.
    void advance() {
        next_ = {.begin = text_.size()};
        while (at_ < text_.size() && next_.text.empty()) {
            const auto first = skip_spaces(text_, at_);
            const auto end = std::min(text_.find('\n', first), text_.size());
            const auto last = end > first && text_[end - 1] == '\r' ? end - 1 : end;
            if (last > first) {
                next_ = {lines_, at_, first - at_, text_.substr(first, last - first)};
            }
            ++lines_;
            at_ = end + 1;
        }
    }

    bool read_line() {
        if (line_.text[0] == '#') {
            return skip_all(printable, line_.text, 0) == line_.text.size();
        }
        if (line_.column == 0 && (line_.text.starts_with("---") || line_.text.starts_with("..."))) {
            return line_.text == "---" && end_document() && emit(YAML_DOCUMENT_START_EVENT);
        }
        // An entry of a list may start another list or a map on the same line.
        while (enter_block()) {
            if (blocks_.back().is_map) {
                return read_member();
            }
            const auto value_at = skip_spaces(line_.text, 1);
            const auto value = line_.text.substr(value_at);
            if (!value.empty() && !is_dash(value) && plain_length(value) >= value.size()) {
                return fits_line(value) ? emit_value(value) : delegate();
            }
            awaits_value_ = true;
            if (value.empty()) {
                return true;
            }
            line_.column += value_at;
            line_.text = value;
        }
        return false;
    }

    bool read_member() {
        const auto length = plain_length(line_.text);
        if (length >= std::min(line_.text.size(), longest_simple_key)) {
            return delegate();
        }
        const auto key = line_.text.substr(0, length);
        const auto value = line_.text.substr(skip_spaces(line_.text, length + 1));
        if (value.empty()) {
            awaits_value_ = true;
            return emit_scalar(key, YAML_PLAIN_SCALAR_STYLE);
        }
        return fits_line(value) ? emit_scalar(key, YAML_PLAIN_SCALAR_STYLE) && emit_value(value)
                                : delegate();
    }

    /// Whether the value is simple and does not go on in the next line.
    [[nodiscard]] bool fits_line(std::string_view value) const {
        return next_.column <= line_.column && is_simple_value(value);
    }

    /// Opens or closes blocks until the innermost is the one that the line's entry belongs to.
    bool enter_block() {
        const Block block{.column = line_.column, .is_map = !is_dash(line_.text)};
        // A list within a map need not be indented.
        const auto is_within = [](const Block& inner, const Block& outer) {
            return inner.column > outer.column ||
                   (inner.column == outer.column && outer.is_map && !inner.is_map);
        };
        if (blocks_.empty() || (awaits_value_ && is_within(block, blocks_.back()))) {
            awaits_value_ = false;
            blocks_.push_back(block);
            return emit(block.is_map ? YAML_MAPPING_START_EVENT : YAML_SEQUENCE_START_EVENT);
        }
        bool fine = emit_missing_value();
        while (fine && blocks_.size() > 1 && is_within(blocks_.back(), block)) {
            fine = close_block();
        }
        return fine && blocks_.back().column == block.column &&
               blocks_.back().is_map == block.is_map;
    }

    bool close_block() {
        const bool is_map = blocks_.back().is_map;
        blocks_.pop_back();
        return emit(is_map ? YAML_MAPPING_END_EVENT : YAML_SEQUENCE_END_EVENT);
    }

    bool end_document() {
        if (blocks_.empty()) {
            return true;
        }
        bool fine = emit_missing_value();
        while (fine && !blocks_.empty()) {
            fine = close_block();
        }
        return fine && emit(YAML_DOCUMENT_END_EVENT);
    }

    /// The line's entry with all lines that belong to it, at its own column.
    std::string take_entry() {
        const auto belongs = [this] {
            const bool goes_on = is_dash(next_.text) || next_.text[0] == ':';
            return next_.column > line_.column || next_.text[0] == '#' || next_.text[0] == '\t' ||
                   (next_.column == line_.column && blocks_.back().is_map && goes_on);
        };
        while (!next_.text.empty() && belongs()) {
            advance();
        }
        const auto begin = line_.begin + line_.column;
        return std::string(line_.column, ' ').append(text_.substr(begin, next_.begin - begin));
    }

    /// Has libyaml parse the entry as a document, and passes on what is within its root.
    bool delegate() {
        const bool is_map = blocks_.back().is_map;
        std::size_t events = 0;
        std::size_t depth = 0;
        bool complete = false;
        const auto parsed = parse_yaml_events(
            take_entry(), 1, [this, is_map, &events, &depth, &complete](yaml_event_t event) {
                const auto type = event.type;
                const bool opens =
                    type == YAML_MAPPING_START_EVENT || type == YAML_SEQUENCE_START_EVENT;
                const bool closes =
                    type == YAML_MAPPING_END_EVENT || type == YAML_SEQUENCE_END_EVENT;
                // The root follows the starts of the stream and of the document.
                if (++events <= 3) {
                    depth = 1;
                    return events < 3 || starts_bare_block(event, is_map);
                }
                depth = depth + (opens ? 1 : 0) - (closes ? 1 : 0);
                if (depth > 0) {
                    return forward(event);
                }
                complete = type == YAML_STREAM_END_EVENT;
                return closes ||
                       (type == YAML_DOCUMENT_END_EVENT && event.data.document_end.implicit != 0);
            });
        return parsed && complete;
    }

    [[nodiscard]] bool starts_bare_block(const yaml_event_t& event, bool is_map) const {
        if (event.start_mark.line != 0 || event.start_mark.column != line_.column) {
            return false;
        }
        if (!is_map) {
            return event.type == YAML_SEQUENCE_START_EVENT;  // the entry starts with a dash
        }
        const auto& map = event.data.mapping_start;
        return event.type == YAML_MAPPING_START_EVENT && map.style == YAML_BLOCK_MAPPING_STYLE &&
               map.anchor == nullptr && map.tag == nullptr;
    }

    bool emit_missing_value() {
        return !std::exchange(awaits_value_, false) || emit_scalar("", YAML_PLAIN_SCALAR_STYLE);
    }

    bool emit_value(std::string_view value) {
        switch (value[0]) {
            case '{':
                return emit(YAML_MAPPING_START_EVENT) && emit(YAML_MAPPING_END_EVENT);
            case '[':
                return emit(YAML_SEQUENCE_START_EVENT) && emit(YAML_SEQUENCE_END_EVENT);
            case '"':
            case '\'':
                return emit_scalar(value.substr(1, value.size() - 2),
                                   YAML_SINGLE_QUOTED_SCALAR_STYLE);
            default:
                return emit_scalar(value, YAML_PLAIN_SCALAR_STYLE);
        }
    }

    bool emit_scalar(std::string_view text, yaml_scalar_style_t style) {
        scalar_.data.scalar.length = text.size();
        // The sink only reads it.
        scalar_.data.scalar.value = reinterpret_cast<yaml_char_t*>(const_cast<char*>(text.data()));
        scalar_.data.scalar.style = style;
        return forward(scalar_);
    }

    bool emit(yaml_event_type_t type) {
        other_.type = type;
        return forward(other_);
    }

    bool forward(yaml_event_t& event) {
        event.start_mark = {.index = line_.begin, .line = line_.number, .column = line_.column};
        return sink_(event);
    }

    std::string_view text_;
    const YamlEventSink& sink_;
    std::size_t at_ = 0;     ///< where the line after next_ begins
    std::size_t lines_ = 0;  ///< before at_
    Line line_;
    Line next_;
    std::vector<Block> blocks_;
    bool awaits_value_ = false;  ///< after "key:" or "-"
    yaml_event_t scalar_{.type = YAML_SCALAR_EVENT, .data = {.scalar = {}}};
    yaml_event_t other_{.type = YAML_NO_EVENT, .data = {.scalar = {}}};
};

}  // namespace

bool parse_block_yaml(std::string_view text, const YamlEventSink& sink) {
    return BlockParser(text, sink).parse();
}

}  // namespace scout::cluster
