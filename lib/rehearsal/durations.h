// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/describe/class.hpp>

#include "cluster/history/durations.h"
#include "migration/remedy/advice.h"

/// What a rehearsal says about durations. Member names, in camelCase, are the JSON keys.
namespace scout::rehearsal {

using cluster::Basis;
using cluster::TimeRange;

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
