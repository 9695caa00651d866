// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include "migration/remedy/advice.h"

/// What a rehearsal says about durations. Member names, in camelCase, are the JSON keys.
namespace scout::rehearsal {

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

/// A VM whose migration is expected to time out under its policy.
struct NotConverging {
    std::string vmi;
    Basis basis = Basis::assumed;
    bool certain = false;  ///< no assumption about the guest or the network is involved
    std::string reason;
    std::string fix = {};
    std::vector<std::string> commands = {};
    std::vector<remedy::PrintedAction> actions = {};
    remedy::Cost cost = remedy::Cost::none;
    std::vector<remedy::Risk> risks = {};
};
BOOST_DESCRIBE_STRUCT(NotConverging, (),
                      (vmi, basis, certain, reason, fix, commands, actions, cost, risks))

}  // namespace scout::rehearsal
