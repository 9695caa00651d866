// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>

namespace scout::migration::remedy {

/// In rising order.
enum class Cost : std::uint8_t { none, downtime, loses_state, unknown, refused };

[[nodiscard]] inline std::string_view to_string(Cost cost) noexcept {
    constexpr std::array names{"none", "downtime", "loses-state", "unknown", "refused"};
    return names.at(static_cast<std::size_t>(cost));
}

struct Risk {
    std::string code;  ///< the rule that found it
    Cost cost = Cost::none;
    std::string object = {};   ///< such as "pvc/prod/db-root"
    std::string text = {};     ///< whole sentences
    std::string way_out = {};  ///< whole sentences; may be empty unless the action is refused
    std::size_t action = 0;    ///< its index in the remedy; not in JSON
};
BOOST_DESCRIBE_STRUCT(Risk, (), (code, cost, object, text, way_out))

struct Review {
    Cost cost = Cost::none;  ///< the highest of the actions and their risks
    std::vector<Risk> risks = {};
};

}  // namespace scout::migration::remedy
