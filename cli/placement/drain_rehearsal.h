// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/session/session.h"

/// The forms of `drain-plan` that simulate several drains, or the loss of a node.
namespace scout::cli {

struct DrainPlanOptions {
    std::vector<std::string> nodes;
    bool all = false;
    std::optional<int> max_unavailable;
    std::optional<std::string> after;
    std::optional<std::string> fail;
};

/// Rejects arguments that contradict each other.
[[nodiscard]] Status check_drain_options(const DrainPlanOptions& options, const DumpRequest& input);

/// Prints the answer and returns the exit code.
[[nodiscard]] int rehearse_drains(Session& session, const DrainPlanOptions& options);

}  // namespace scout::cli
