// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/no_break_spaces.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <utility>
#include <vector>

#include <yaml.h>

#include "base/yaml/yaml_events.h"

namespace scout::cluster {
namespace {

constexpr auto no_line = std::numeric_limits<std::size_t>::max();

std::string replace_leading_no_break_spaces(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const bool replaces = text.starts_with(no_break_space);
        if (replaces || text.starts_with(' ')) {
            out += ' ';
            text.remove_prefix(replaces ? no_break_space.size() : 1);
        } else {
            const auto line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
            out += line;
            text.remove_prefix(line.size());
        }
    }
    return out;
}

/// A pasted map can be valid YAML, with the indentation as a part of its keys. A single no-break
/// space before a nested key is taken for the key's own.
bool is_indentation_in_key(const yaml_event_t& event) {
    const auto& scalar = event.data.scalar;
    const std::string_view key{reinterpret_cast<const char*>(scalar.value), scalar.length};
    if (scalar.style != YAML_PLAIN_SCALAR_STYLE || !key.starts_with(no_break_space)) {
        return false;
    }
    const auto rest = key.substr(no_break_space.size());
    return event.start_mark.column < 2 || rest.starts_with(' ') || rest.starts_with(no_break_space);
}

/// The first lines at which a text goes wrong.
struct BadLines {
    std::size_t key = no_line;     ///< has its indentation in a key
    std::size_t syntax = no_line;  ///< is not YAML
};

BadLines find_bad_lines(std::string_view text) {
    constexpr std::size_t max_depth = 256;
    enum class Next : unsigned char { item, key, value };
    BadLines bad;
    std::vector<Next> levels{Next::item};
    const auto fault = find_yaml_fault(text, [&bad, &levels](const yaml_event_t& event) {
        const auto type = event.type;
        const bool opens = type == YAML_MAPPING_START_EVENT || type == YAML_SEQUENCE_START_EVENT;
        auto& next = levels.back();
        if (type == YAML_SCALAR_EVENT && next == Next::key && is_indentation_in_key(event)) {
            bad.key = std::min(bad.key, event.start_mark.line + 1);
        }
        if (next != Next::item &&
            (opens || type == YAML_SCALAR_EVENT || type == YAML_ALIAS_EVENT)) {
            next = next == Next::key ? Next::value : Next::key;
        }
        if (opens) {
            levels.push_back(type == YAML_MAPPING_START_EVENT ? Next::key : Next::item);
        } else if (type == YAML_MAPPING_END_EVENT || type == YAML_SEQUENCE_END_EVENT) {
            levels.pop_back();
        }
        return levels.size() <= max_depth;
    });
    bad.syntax = fault ? fault->line : no_line;
    return bad;
}

}  // namespace

bool parses_with_no_break_spaces(std::string_view text) {
    const auto bad = find_bad_lines(text);
    return std::min(bad.key, bad.syntax) == no_line;
}

std::optional<std::string> with_plain_indentation(std::string_view text) {
    auto changed = replace_leading_no_break_spaces(text);
    if (changed.size() == text.size()) {
        return std::nullopt;
    }
    // A JSON string cannot span lines, so none changes.
    const auto first = std::min(changed.find_first_not_of(" \t\r\n"), changed.size());
    const auto second = std::min(changed.find_first_not_of(" \t\r\n", first + 1), changed.size());
    if (changed[first] == '[' || (changed[first] == '{' && changed[second] == '"')) {
        return changed;
    }
    const auto before = find_bad_lines(text);
    const auto first_bad = std::min(before.key, before.syntax);
    if (first_bad == no_line) {
        return std::nullopt;
    }
    const auto after = find_bad_lines(changed).syntax;
    const bool helps = after > first_bad && after >= before.syntax;
    return helps ? std::optional{std::move(changed)} : std::nullopt;
}

}  // namespace scout::cluster
