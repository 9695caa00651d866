// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/guard/by_name.h"
#include "cluster/source/records.h"
#include "kube/client/resource.h"

namespace scout::drain {

/// Splits NAMESPACE/NAME. A name without a slash has no namespace.
[[nodiscard]] inline std::pair<std::string_view, std::string_view> split_name(
    std::string_view name) {
    const auto slash = name.find('/');
    return {name.substr(0, slash == std::string_view::npos ? 0 : slash), name.substr(slash + 1)};
}

[[nodiscard]] inline kube::ObjectName object_name(std::string_view full_name) {
    const auto [ns, name] = split_name(full_name);
    return {.space = std::string{ns}, .name = std::string{name}};
}

/// Searches one of a Dump's sorted lists. Null if there is no such object.
template <class Object>
[[nodiscard]] const Object* find_named(const std::vector<Object>& objects, std::string_view name) {
    const auto [ns, own] = split_name(name);
    return cluster::guarding::named(objects, ns, own);
}

/// `action` is "Start" or "Stop".
[[nodiscard]] inline bool has_request(const cluster::VmRecord& vm, std::string_view action) {
    return std::ranges::any_of(vm.requests,
                               [action](const auto& each) { return each.action == action; });
}

[[nodiscard]] inline bool is_asked_to_stop(const cluster::VmRecord& vm) {
    return vm.run_strategy == "Halted" || has_request(vm, "Stop");
}

}  // namespace scout::drain
