// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <boost/describe.hpp>
#include <boost/json.hpp>
#include <boost/mp11/algorithm.hpp>

#include "base/result.h"

/// Structs that Boost.Describe knows, to JSON and back. Boost.JSON's own conversion wants every
/// member and no other; documents between versions lack some and have more. For sources only.
namespace scout::described {

namespace json = boost::json;

/// Of one list: what is read of an empty entry takes a hundred times its bytes.
inline constexpr std::size_t most_entries = 4096;
/// Of one document, for lists nest; counted by braces and commas, before anything is built.
inline constexpr std::ptrdiff_t most_objects = 250'000;
inline constexpr std::ptrdiff_t most_values = 1'000'000;

/// "targetConnectionURL" for "target_connection_url".
[[nodiscard]] inline std::string key_of(std::string_view member) {
    if (member.ends_with("_url")) {
        return key_of(member.substr(0, member.size() - 4)) + "URL";
    }
    std::string key;
    char before = 0;
    for (const char each : member) {
        if (each != '_') {
            key += before == '_' ? static_cast<char>(each - 'a' + 'A') : each;
        }
        before = each;
    }
    return key;
}

template <class T>
using Members = boost::describe::describe_members<T, boost::describe::mod_public>;

/// Whether empty strings and optionals are left out, or written as "" and null.
enum class Empty : std::uint8_t { omit, keep };

/// Enumerations are written by their to_string().
template <class T>
[[nodiscard]] json::value write(const T& from, Empty empty = Empty::omit) {
    if constexpr (boost::describe::has_describe_members<T>::value) {
        json::object out;
        boost::mp11::mp_for_each<Members<T>>([&from, &out, empty](auto member) {
            auto value = write(from.*member.pointer, empty);
            if (empty == Empty::keep || (!value.is_null() && value != "")) {
                out[key_of(member.name)] = std::move(value);
            }
        });
        return out;
    } else if constexpr (std::is_enum_v<T>) {
        return json::string{to_string(from)};
    } else if constexpr (requires { from.has_value(); }) {
        return from ? write(*from, empty) : json::value();
    } else if constexpr (requires(T list) { list.emplace_back(); }) {
        json::array out;
        for (const auto& each : from) {
            out.push_back(write(each, empty));
        }
        return out;
    } else {
        return json::value_from(from);
    }
}

/// What is absent or null, and a word that an enumeration does not have, leaves the member as it
/// is. False for a value of another type; `key` names it then.
template <class T>
[[nodiscard]] bool read(const json::value& from, T& into, std::string& key,
                        std::size_t max_entries = most_entries) {
    if constexpr (boost::describe::has_describe_members<T>::value) {
        bool good = from.is_object();
        boost::mp11::mp_for_each<Members<T>>([&from, &into, &key, &good, max_entries](auto member) {
            if (good) {
                key = key_of(member.name);
                const auto* value = from.get_object().if_contains(key);
                good = value == nullptr || value->is_null() ||
                       read(*value, into.*member.pointer, key, max_entries);
            }
        });
        return good;
    } else if constexpr (std::is_enum_v<T>) {
        boost::mp11::mp_for_each<boost::describe::describe_enumerators<T>>(
            [&from, &into](auto each) { into = from == write(each.value) ? each.value : into; });
        return from.is_string();
    } else if constexpr (requires { into.has_value(); }) {
        return read(from, into.emplace(), key, max_entries);
    } else if constexpr (requires { into.emplace_back(); }) {
        return from.is_array() && from.get_array().size() <= max_entries &&
               std::ranges::all_of(from.get_array(), [&into, &key, max_entries](const auto& each) {
                   return read(each, into.emplace_back(), key, max_entries);
               });
    } else {
        auto value = json::try_value_to<T>(from);
        if (value) {
            into = std::move(*value);
        }
        return value.has_value();
    }
}

/// `max_entries` limits each list. Errors: invalid.
template <class T>
[[nodiscard]] Result<T> parse(std::string_view text, std::size_t max_entries = most_entries) {
    if (std::ranges::count(text, '{') + std::ranges::count(text, '[') > most_objects ||
        std::ranges::count(text, ',') > most_values) {
        return fail(Errc::invalid, "the document has too many entries: query fewer VMs at once");
    }
    json::error_code error;
    const auto value = json::parse(text, error);
    if (error) {
        return fail(Errc::invalid, "expected JSON, found: " + error.message());
    }
    T out;
    if (std::string key = "the document"; !read(value, out, key, max_entries)) {
        return fail(Errc::invalid, key + ": value has an unexpected type or size");
    }
    return out;
}

}  // namespace scout::described
