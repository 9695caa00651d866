// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

/// Searches in lists that are in the order of namespaces and names.
namespace scout::cluster::guarding {

template <class Object>
[[nodiscard]] std::span<const Object> in_namespace(const std::vector<Object>& all,
                                                   std::string_view ns) {
    return std::ranges::equal_range(all, ns, {},
                                    [](const Object& each) { return each.meta.space.view(); });
}

/// Null if there is no such object.
template <class Object>
[[nodiscard]] const Object* named(const std::vector<Object>& all, std::string_view ns,
                                  std::string_view name) {
    const auto key = [](const Object& each) {
        return std::pair{each.meta.space.view(), std::string_view{each.meta.name}};
    };
    const auto found = std::ranges::lower_bound(all, std::pair{ns, name}, {}, key);
    return found != all.end() && key(*found) == std::pair{ns, name} ? &*found : nullptr;
}

}  // namespace scout::cluster::guarding
