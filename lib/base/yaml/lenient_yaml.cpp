// SPDX-License-Identifier: Apache-2.0
#include "base/yaml/lenient_yaml.h"

#include <algorithm>
#include <cstddef>

#include "base/utf8.h"

namespace scout {
namespace {

/// The byte B is masked as the character U+10FE00 + B.
constexpr char32_t first_mask = 0x10FE00;

bool is_mask(char32_t point) {
    return point >= first_mask && point <= first_mask + 0xFF;
}

std::string mask_of(char byte) {
    const unsigned bits = static_cast<unsigned char>(byte);
    return {'\xF4', '\x8F', static_cast<char>(0xB8U | (bits >> 6U)),
            static_cast<char>(0x80U | (bits & 0x3FU))};
}

bool needs_mask(char32_t point) {
    return is_mask(point) || point == 0xFFFE || point == 0xFFFF ||
           (is_control(point) && point != '\t' && point != '\n' && point != '\r');
}

std::size_t character_bytes(std::string_view text) {
    return std::max<std::size_t>(first_character(text).length, 1);
}

/// The fault's line, split at the fault.
struct FaultyLine {
    std::size_t offset = 0;  ///< of the fault in the text
    std::string_view before;
    std::string_view after;
};

FaultyLine faulty_line(std::string_view text, const YamlFault& fault) {
    std::size_t begin = 0;
    for (std::size_t number = 1; number < fault.line; ++number) {
        begin = std::min(text.find('\n', begin), text.size() - 1) + 1;
    }
    auto line = text.substr(begin);
    line = line.substr(0, line.find_first_of("\r\n"));
    std::size_t at = 0;
    for (std::size_t column = 0; column < fault.column && at < line.size(); ++column) {
        at += character_bytes(line.substr(at));
    }
    return {.offset = begin + at, .before = line.substr(0, at), .after = line.substr(at)};
}

bool is_harmless_tab(const FaultyLine& line) {
    const auto next = line.after.find_first_not_of(" \t");
    const auto last = line.before.find_last_not_of(' ');
    return next == std::string_view::npos || line.after[next] == '#' ||
           (last != std::string_view::npos && line.before[last] == '-');
}

bool ends_in_anchor(std::string_view before) {
    const auto word = before.substr(before.find_last_of(" \t[{,") + 1);
    return word.starts_with('&') || word.starts_with('*');
}

}  // namespace

std::string mask_yaml_bytes(std::string_view text) {
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) {
        return std::string{text};
    }
    text.remove_prefix(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
    std::string masked;
    while (!text.empty()) {
        const auto [point, length] = first_character(text);
        // The remaining bytes of a masked character are invalid, and so are masked too.
        const bool masks = length == 0 || needs_mask(point);
        masked += masks ? mask_of(text.front()) : std::string{text.substr(0, length)};
        text.remove_prefix(masks ? 1 : length);
    }
    return masked;
}

std::string unmask_yaml_bytes(std::string_view scalar) {
    std::string text;
    while (!scalar.empty()) {
        const auto point = first_character(scalar).point;
        const auto length = character_bytes(scalar);
        if (is_mask(point)) {
            text += static_cast<char>(point - first_mask);
        } else {
            text += scalar.substr(0, length);
        }
        scalar.remove_prefix(length);
    }
    return text;
}

bool repair_yaml(std::string& text, const YamlFault& fault) {
    const auto line = faulty_line(text, fault);
    if (line.after.empty()) {
        return false;
    }
    const char found = line.after.front();
    const auto last = line.before.find_last_not_of(' ');
    const bool starts_item =
        last != std::string_view::npos && (line.before[last] == '[' || line.before[last] == ',');
    if (found == '\t' && is_harmless_tab(line)) {
        const auto blanks = std::min(line.after.find_first_not_of(" \t"), line.after.size());
        text.replace(line.offset, blanks, blanks, ' ');
    } else if (line.after.starts_with("\\'")) {
        text.erase(line.offset, 1);
    } else if (found == ':' && starts_item) {
        text.replace(line.offset, 1, mask_of(found));
    } else if (found != ' ' && ends_in_anchor(line.before)) {
        text.replace(line.offset, 1, "_" + std::to_string(static_cast<unsigned char>(found)) + "_");
    } else {
        return false;
    }
    return true;
}

}  // namespace scout
