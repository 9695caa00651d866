// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "assess/assessment.h"
#include "base/result.h"
#include "cli/evacuation/protection_targets.h"
#include "cli/output/style.h"
#include "cli/session/session.h"
#include "cluster/placement/vm_reach.h"
#include "cluster/source/dump.h"

namespace scout::cli {

inline constexpr cluster::Parts overview_parts =
    cluster::guard_parts.with(cluster::health_parts).with({cluster::Part::plugins});

/// The VMs whose targets and protection are wanted. Empty members select all.
struct OverviewScope {
    std::string ns = {};
    std::string vm = {};  ///< NAMESPACE/NAME
    std::string node = {};
};

/// The health, targets and protection of VMs, from one read. `vms` and `describe` show it.
struct Overview {
    cluster::Dump dump;
    assess::Assessment assessment = {};
    /// The running guests in the scope, if the cluster's aggregator answered.
    std::optional<GuestsAnswer> reported = {};
    TargetInput target_input = TargetInput::none;
    cluster::ClusterReach reach = {};   ///< sorted by name
    ProtectionListing protection = {};  ///< sorted by name; empty if the input lacks too much

    /// Null if the VM does not run, or the input cannot show its targets.
    [[nodiscard]] const cluster::VmReach* targets_of(std::string_view vm) const;
    /// Null if the VM does not run, or its protection was not checked.
    [[nodiscard]] const cluster::VmProtection* protection_of(std::string_view vm) const;
};

/// Asks the cluster's aggregator, if there is one, for the running guests.
[[nodiscard]] std::optional<GuestsAnswer> reported_guests(Session& session,
                                                          const OverviewScope& scope);

/// Reads the parts, after the search for the aggregator, which may replace the process.
[[nodiscard]] Result<cluster::Dump> read_overview(Session& session,
                                                  cluster::Parts parts = overview_parts);

/// Assesses the dump, which must have overview_parts.
[[nodiscard]] Overview make_overview(Session& session, cluster::Dump dump,
                                     const OverviewScope& scope);

[[nodiscard]] Tone tone_of(assess::State state);

}  // namespace scout::cli
