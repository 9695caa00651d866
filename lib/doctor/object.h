// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

namespace scout::doctor {

/// A Kubernetes object, or a part of one. The functions below take a JSON pointer, and read what is
/// absent or of another type as empty.
using Object = boost::json::value;

[[nodiscard]] inline const Object& part(const Object& object, std::string_view pointer) {
    static const Object none;
    boost::system::error_code error;
    const auto* found = object.find_pointer(pointer, error);
    return found == nullptr ? none : *found;
}

[[nodiscard]] inline std::string text(const Object& object, std::string_view pointer) {
    const auto* found = part(object, pointer).if_string();
    return found == nullptr ? std::string{} : std::string{found->data(), found->size()};
}

[[nodiscard]] inline std::int64_t number(const Object& object, std::string_view pointer,
                                         std::int64_t absent = 0) {
    const auto* found = part(object, pointer).if_int64();
    return found == nullptr ? absent : *found;
}

[[nodiscard]] inline std::span<const Object> items(const Object& object, std::string_view pointer) {
    const auto* found = part(object, pointer).if_array();
    return found == nullptr ? std::span<const Object>{} : std::span{found->data(), found->size()};
}

/// The entry of a list whose member at `key` is `value`; a JSON null if there is none.
[[nodiscard]] inline const Object& entry(std::span<const Object> list, std::string_view key,
                                         std::string_view value) {
    static const Object none;
    const auto found = std::ranges::find_if(
        list, [key, value](const Object& each) { return text(each, key) == value; });
    return found == list.end() ? none : *found;
}

[[nodiscard]] inline const Object& condition(const Object& object, std::string_view type) {
    return entry(items(object, "/status/conditions"), "/type", type);
}

[[nodiscard]] inline std::string name_of(const Object& object) {
    return text(object, "/metadata/name");
}

[[nodiscard]] inline std::string namespace_of(const Object& object) {
    return text(object, "/metadata/namespace");
}

}  // namespace scout::doctor
