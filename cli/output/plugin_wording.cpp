// SPDX-License-Identifier: Apache-2.0
#include "cli/output/plugin_wording.h"

#include <algorithm>
#include <cstddef>

namespace scout::cli {
namespace {

constexpr std::string_view own_name = "scoutctl";
constexpr std::size_t kept_context_bytes = 24;
/// The output may add indentation, colours and quotes to that context.
constexpr std::size_t output_context_bytes = 256;

bool is_letter_or_digit(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

bool is_name_part(char c) {
    return is_letter_or_digit(c) || c == '-' || c == '_' || c == '/';
}

/// The length of the colour code or the escaped control character at the start of the text, or 0.
std::size_t markup_length(std::string_view text) {
    if (text.starts_with("\x1b[")) {
        return std::min(text.find('m'), text.size() - 1) + 1;
    }
    const std::size_t escape = text.starts_with("\\u") ? 6 : text.starts_with("\\x") ? 4 : 2;
    return text.starts_with('\\') ? std::min(escape, text.size()) : 0;
}

std::string letters_of(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        if (is_letter_or_digit(text.front())) {
            out += text.front();
        }
        text.remove_prefix(std::max<std::size_t>(markup_length(text), 1));
    }
    return out;
}

std::string_view last_bytes(std::string_view text, std::size_t count) {
    return text.substr(text.size() - std::min(text.size(), count));
}

/// Skips one space, or a line break with its indentation and colours. Empty if there is neither.
std::string_view after_gap(std::string_view text, bool wraps) {
    if (text.starts_with(' ')) {
        return text.substr(1);
    }
    bool has_break = false;
    while (wraps && (text.starts_with('\x1b') || text.starts_with(has_break ? ' ' : '\n'))) {
        has_break = has_break || text.starts_with('\n');
        text.remove_prefix(std::max<std::size_t>(markup_length(text), 1));
    }
    return has_break ? text : std::string_view{};
}

}  // namespace

void PluginWording::keep(std::string_view text) {
    for (auto at = text.find(own_name); at != std::string_view::npos;
         at = text.find(own_name, at + 1)) {
        const auto after = text.substr(at + own_name.size());
        if (is_command(text.substr(0, at), after)) {
            kept_.emplace(letters_of(last_bytes(text.substr(0, at), kept_context_bytes)),
                          letters_of(after.substr(0, kept_context_bytes)));
        }
    }
}

bool PluginWording::is_command(std::string_view before, std::string_view after) const {
    // A namespace, a VM or a file may have the program's name.
    const bool after_colour =
        before.ends_with('m') && last_bytes(before, 5).find('\x1b') != std::string_view::npos;
    if ((!before.empty() && is_name_part(before.back()) && !after_colour) ||
        before.ends_with(" -n ")) {
        return false;
    }
    const auto next = after_gap(after, wraps_);
    const auto* end = std::ranges::find_if_not(next, is_name_part);
    return next.starts_with("[OPTIONS]") || commands_.contains(std::string_view{next.begin(), end});
}

bool PluginWording::is_kept(std::string_view before, std::string_view after) const {
    const auto left = letters_of(last_bytes(before, output_context_bytes));
    const auto right = letters_of(after.substr(0, output_context_bytes));
    return std::ranges::any_of(kept_, [&left, &right](const auto& context) {
        return left.ends_with(context.first) && right.starts_with(context.second);
    });
}

std::string PluginWording::apply(std::string_view text) const {
    std::string out;
    std::size_t copied = 0;
    for (auto at = text.find(own_name); at != std::string_view::npos;
         at = text.find(own_name, at + 1)) {
        const auto before = text.substr(0, at);
        const auto after = text.substr(at + own_name.size());
        if (is_command(before, after) && !is_kept(before, after)) {
            out.append(before.substr(copied)).append("kubectl scout");
            copied = at + own_name.size();
        }
    }
    return out.append(text.substr(copied));
}

}  // namespace scout::cli
