// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

#include <boost/json/value.hpp>

/// Lookups by JSON pointer. A value that is absent or of another type reads as empty.
namespace scout::kube::pointer {

[[nodiscard]] inline const boost::json::value& at(const boost::json::value& root,
                                                  std::string_view path) {
    static const boost::json::value none;
    boost::system::error_code error;
    const auto* found = root.find_pointer(path, error);
    return found == nullptr ? none : *found;
}

[[nodiscard]] inline bool has(const boost::json::value& root, std::string_view path) {
    return !at(root, path).is_null();
}

[[nodiscard]] inline bool is_true(const boost::json::value& root, std::string_view path) {
    const auto* flag = at(root, path).if_bool();
    return flag != nullptr && *flag;
}

[[nodiscard]] inline std::string_view text(const boost::json::value& root, std::string_view path) {
    const auto* found = at(root, path).if_string();
    return found == nullptr ? std::string_view{} : std::string_view{*found};
}

[[nodiscard]] inline std::span<const boost::json::value> items(const boost::json::value& root,
                                                               std::string_view path) {
    const auto* found = at(root, path).if_array();
    return found == nullptr ? std::span<const boost::json::value>{}
                            : std::span{found->data(), found->size()};
}

}  // namespace scout::kube::pointer
