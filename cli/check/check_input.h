// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "base/result.h"
#include "check/check.h"
#include "cli/session/session.h"

namespace scout::cli {

using check::Report;

/// Reads the cluster or the dump, and rehearses; check::examine() makes the report. Call it once
/// for each session, which must outlive the result. Like Session::fleet(), it may replace the
/// process with scoutctl-fleet, so call it before printing.
[[nodiscard]] Result<std::unique_ptr<check::Evaluation>> read_check_input(
    Session& session, const rehearsal::Choices& choices, bool measure, check::Use use);

/// The same without the aggregator's reports and the rehearsal.
[[nodiscard]] Result<std::unique_ptr<check::Evaluation>> read_upgrade_input(Session& session,
                                                                            bool measure);

}  // namespace scout::cli
