// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/session/commands.h"

/// `policy tune` creates, lists and deletes temporary MigrationPolicies.
namespace scout::cli {

struct TuneOptions {
    std::string duration;  ///< --for
    std::string namespace_selector;
    std::string selector;
    bool all = false;
    std::string bandwidth;
    std::optional<std::int64_t> completion_seconds_per_gib;
    std::optional<bool> auto_converge;
    std::optional<bool> post_copy;
    std::optional<bool> workload_disruption;
    std::string name;
    std::string end;  ///< the policy to delete
    bool list = false;
    bool dry_run = false;
    bool without_aggregator = false;

    bool operator==(const TuneOptions&) const = default;
};

void add_tune_options(CLI::App& command, TuneOptions& tune);

/// `vms` holds the arguments after "tune".
[[nodiscard]] int run_policy_tune(Session& session, const TuneOptions& tune,
                                  const std::vector<std::string>& vms);

}  // namespace scout::cli
