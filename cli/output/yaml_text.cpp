// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "base/utf8.h"
#include "cli/output/json_text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

/// Words that YAML 1.1 readers take for booleans and null.
bool is_reserved(std::string_view text) {
    constexpr std::array<std::string_view, 9> words{"true", "false", "yes", "no", "on",
                                                    "off",  "null",  "y",   "n"};
    std::string lower(text);
    std::transform(lower.begin(), lower.end(), lower.begin(),
                   [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return std::find(words.begin(), words.end(), lower) != words.end();
}

/// Nothing but a string in any YAML reader: a letter first, then names' characters.
bool is_plain(std::string_view text) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    constexpr std::string_view others = "0123456789._-/";
    return !text.empty() && letters.find(text.front()) != std::string_view::npos &&
           std::all_of(text.begin(), text.end(),
                       [letters, others](char c) {
                           return letters.find(c) != std::string_view::npos ||
                                  others.find(c) != std::string_view::npos;
                       }) &&
           !is_reserved(text);
}

std::string yaml_string(std::string_view text) {
    if (is_plain(text)) {
        return std::string{text};
    }
    constexpr std::string_view escaped = "\"\\\n\t\r\b\f";
    constexpr std::string_view letters = "\"\\ntrbf";
    std::string out = "\"";
    while (!text.empty()) {
        const auto [point, length] = first_character(text);
        const auto number = static_cast<std::uint32_t>(point);
        if (const auto at = escaped.find(text.front()); at != std::string_view::npos) {
            out += {'\\', letters[at]};
        } else if (length == 0) {
            out += "\xEF\xBF\xBD";
        } else if (is_control(point) || point == 0xA0 || point == 0xFFFE || point == 0xFFFF) {
            out +=
                point <= 0xFF ? fmt::format("\\x{:02x}", number) : fmt::format("\\u{:04x}", number);
        } else {
            out += text.substr(0, length);
        }
        text.remove_prefix(std::max<std::size_t>(length, 1));
    }
    return out + '"';
}

/// Whether the value takes lines of its own.
bool is_yaml_block(const json::value& value) {
    return (value.is_object() && !value.get_object().empty()) ||
           (value.is_array() && !value.get_array().empty());
}

std::string inline_yaml(const json::value& value) {
    if (value.is_string()) {
        return yaml_string(value.get_string());
    }
    return value.is_double() ? fmt::format("{}", value.get_double()) : json::serialize(value);
}

/// Writes the value and a line end. The caller has indented its first line.
void emit_yaml(std::string& out, const json::value& value, std::size_t indent) {
    // YAML limits a key without "? " to 1024 characters.
    constexpr std::size_t longest_key = 1000;
    const auto begin = out.size();
    if (!is_yaml_block(value)) {
        out += inline_yaml(value) + '\n';
    } else if (value.is_array()) {
        for (const auto& item : value.get_array()) {
            out.append(out.size() == begin ? 0 : indent, ' ').append("- ");
            emit_yaml(out, item, indent + 2);
        }
    } else {
        for (const auto& member : value.get_object()) {
            const auto key = yaml_string(member.key());
            out.append(out.size() == begin ? 0 : indent, ' ');
            out += key.size() > longest_key ? "? " + key + '\n' + std::string(indent, ' ') : key;
            out += is_yaml_block(member.value()) ? ":\n" + std::string(indent + 2, ' ') : ": ";
            emit_yaml(out, member.value(), indent + 2);
        }
    }
}

}  // namespace

std::string to_yaml_text(const json::value& value) {
    std::string out;
    emit_yaml(out, value, 0);
    return out;
}

}  // namespace scout::cli
