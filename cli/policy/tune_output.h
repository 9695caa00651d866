// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "cli/output/style.h"
#include "cluster/policy/tune_plan.h"
#include "migration/diagnosis/printed_commands.h"

/// The responses of `policy tune`, and their output.
namespace scout::cli {

struct TuneAnswer {
    cluster::TunePlan plan;
    WallTime ends;
    bool made = false;
    bool rehearsed = false;  ///< the API server accepted a dry run
    migration::PrintedCommands commands;
};
[[nodiscard]] boost::json::value to_json(const TuneAnswer& answer);
/// The plan; or only the result, once the policy was sent to the API server.
[[nodiscard]] std::string to_table(const TuneAnswer& answer, const TableStyle& style);

struct TunedListing {
    std::vector<cluster::TunedPolicy> policies;
    WallTime now;
};
[[nodiscard]] boost::json::value to_json(const TunedListing& answer);
[[nodiscard]] std::string to_table(const TunedListing& answer, const TableStyle& style);

struct EndedTune {
    std::string policy;
};
[[nodiscard]] boost::json::value to_json(const EndedTune& answer);
[[nodiscard]] std::string to_table(const EndedTune& answer, const TableStyle& style);

}  // namespace scout::cli
