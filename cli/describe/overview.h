// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "assess/assessment.h"
#include "base/result.h"
#include "check/evaluation.h"
#include "cli/output/style.h"
#include "cli/session/session.h"
#include "cluster/source/dump.h"

namespace scout::cli {

inline constexpr cluster::Parts overview_parts =
    assess::assessed_parts.with({cluster::Part::plugins});

/// Asks the cluster's aggregator, if there is one, for the running guests.
[[nodiscard]] std::optional<GuestsAnswer> reported_guests(Session& session,
                                                          const check::Scope& scope);

/// Reads the parts, after the search for the aggregator, which may replace the process.
[[nodiscard]] Result<cluster::Dump> read_overview(Session& session,
                                                  cluster::Parts parts = overview_parts);

/// The evaluation that `vms` and `describe` show. The dump must have overview_parts.
[[nodiscard]] check::Evaluation make_overview(Session& session, cluster::Dump dump,
                                              const check::Scope& scope,
                                              const std::optional<GuestsAnswer>& guests);

[[nodiscard]] Tone tone_of(assess::State state);

}  // namespace scout::cli
