// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

/// Member names, in camelCase, are JSON keys.
namespace scout::cluster {

/// What a forecast rests on.
enum class Basis : std::uint8_t {
    own,       ///< the VM's finished migrations
    measured,  ///< the guest's dirty rate
    cluster,   ///< the finished migrations of other VMs
    assumed,
};
BOOST_DESCRIBE_ENUM(Basis, own, measured, cluster, assumed)

[[nodiscard]] constexpr std::string_view to_string(Basis basis) {
    constexpr std::array names{"own", "measured", "cluster", "assumed"};
    return names.at(static_cast<std::size_t>(basis));
}

struct TimeRange {
    std::int64_t min_seconds = 0;
    std::optional<std::int64_t> max_seconds = {};  ///< null: there is no upper bound
};
BOOST_DESCRIBE_STRUCT(TimeRange, (), (min_seconds, max_seconds))

}  // namespace scout::cluster
