// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/yaml_scalar.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <optional>
#include <system_error>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "base/yaml/yaml_words.h"

namespace scout::cluster {
namespace {

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

std::string_view resolve_word(std::string_view text) {
    if (text.size() > 5) {
        return {};
    }
    if (const auto truth = yaml_boolean(text)) {
        return *truth ? "true" : "false";
    }
    return is_yaml_null(text) ? "null" : "";
}

/// All of the text, or none.
template <class Number, class... How>
std::optional<Number> number_of(std::string_view text, How... how) {
    Number value{};
    const auto* const last = text.data() + text.size();
    const auto [end, error] = std::from_chars(text.data(), last, value, how...);
    return error == std::errc{} && end == last ? std::optional{value} : std::nullopt;
}

/// As Go reads a literal of no certain base.
std::optional<std::uint64_t> whole_of(std::string_view text) {
    constexpr std::array<std::pair<std::string_view, int>, 7> bases{
        {{"0x", 16}, {"0X", 16}, {"0b", 2}, {"0B", 2}, {"0o", 8}, {"0O", 8}, {"0", 8}}};
    for (const auto& [prefix, base] : bases) {
        if (text.size() > prefix.size() && text.starts_with(prefix)) {
            return number_of<std::uint64_t>(text.substr(prefix.size()), base);
        }
    }
    return number_of<std::uint64_t>(text, 10);
}

std::string resolve_unsigned(std::string_view text) {
    if (text.empty() || (text.front() != '.' && !is_digit(text.front()))) {
        return {};
    }
    std::string digits{text};
    std::erase(digits, '_');
    if (const auto whole = whole_of(digits)) {
        return std::to_string(*whole);
    }
    const auto real = number_of<double>(digits);
    if (!real || !std::isfinite(*real)) {
        return {};
    }
    constexpr double largest_whole = 9e18;
    return *real < largest_whole && std::trunc(*real) == *real
               ? std::to_string(static_cast<std::int64_t>(*real))
               : boost::json::serialize(boost::json::value(*real));
}

bool needs_escape(char c) {
    return static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '\\';
}

}  // namespace

bool is_json_literal(std::string_view scalar) {
    if (scalar == "true" || scalar == "false" || scalar == "null" || scalar == "0") {
        return true;
    }
    if (scalar.starts_with('-')) {
        scalar.remove_prefix(1);
    }
    return !scalar.empty() && scalar.front() != '0' && std::ranges::all_of(scalar, is_digit);
}

std::string resolve_yaml_scalar(std::string_view scalar) {
    if (const auto word = resolve_word(scalar); !word.empty()) {
        return std::string{word};
    }
    const bool minus = scalar.starts_with('-');
    auto number = resolve_unsigned(scalar.substr(minus || scalar.starts_with('+') ? 1 : 0));
    return minus && !number.empty() ? "-" + number : number;
}

bool is_string_map(std::string_view key) {
    static constexpr std::array<std::string_view, 9> keys{"nodeInfo",
                                                          "labels",
                                                          "annotations",
                                                          "nodeSelector",
                                                          "matchLabels",
                                                          "parameters",
                                                          "volumeAttributes",
                                                          "namespaceSelector",
                                                          "virtualMachineInstanceSelector"};
    return std::ranges::find(keys, key) != keys.end();
}

void append_json_string(std::string& out, std::string_view text) {
    if (std::ranges::any_of(text, [](char c) { return needs_escape(c); })) {
        out += boost::json::serialize(boost::json::string_view{text});
        return;
    }
    out += '"';
    out += text;
    out += '"';
}

}  // namespace scout::cluster
