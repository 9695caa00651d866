// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

namespace scout::cluster {

/// 9 of KubeVirt's "v1.9.0", 0 of all before 1.0; none of what is neither. Pure.
[[nodiscard]] std::optional<unsigned> minor_version(std::string_view version);

/// KubeVirt serves the subresource evacuate/cancel from 1.7 on. An unknown version counts as newer.
[[nodiscard]] inline bool serves_evacuate_cancel(std::string_view version) {
    constexpr unsigned first = 7;
    return minor_version(version).value_or(first) >= first;
}

}  // namespace scout::cluster
