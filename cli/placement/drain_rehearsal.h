// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/session/session.h"
#include "rehearsal/rehearsal.h"

/// The forms of `drain-plan` that simulate several drains, or the loss of a node.
namespace scout::cli {

struct DrainPlanOptions {
    std::vector<std::string> nodes;
    bool all = false;
    std::optional<std::string> after;
    std::optional<std::string> fail;
    std::optional<std::string> fail_on;
    rehearsal::Choices choices;
    bool measure = false;
};

/// Whether the choices go beyond what the plan of one node, VM by VM, can show.
[[nodiscard]] bool needs_rehearsal(const rehearsal::Choices& choices);

/// Rejects arguments that contradict each other.
[[nodiscard]] Status check_drain_options(const DrainPlanOptions& options, const DumpRequest& input);

/// The objects, with the dirty rates of the VMs that would migrate.
[[nodiscard]] Result<cluster::Dump> read_drain_objects(Session& session,
                                                       const DrainPlanOptions& options);

/// For rehearsal::Options::missing. The session lists the gaps themselves below the answer.
[[nodiscard]] std::vector<std::string> missing_drain_input(const Session& session);

/// The exit code under --fail-on, whose default here is `error`.
[[nodiscard]] int drain_exit_code(const rehearsal::Rehearsal& answer,
                                  const DrainPlanOptions& options);

/// Prints the answer and returns the exit code.
[[nodiscard]] int rehearse_drains(Session& session, const DrainPlanOptions& options);

}  // namespace scout::cli
