// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "base/result.h"
#include "cli/diagnosis/why_answers.h"
#include "cli/session/session.h"

/// The further queries that `why` makes.
namespace scout::cli {

/// Adds the reasons by node where no node fits. Leaves them out if they cannot be had.
/// The dump, which may be empty, gains the CPUs of running guests.
[[nodiscard]] VmWhy with_node_reasons(Session& session, cluster::Dump& dump, VmWhy answer);
[[nodiscard]] MoveWhy with_node_reasons(Session& session, cluster::Dump& dump, MoveWhy answer);

/// Asks the aggregator about a migration. The aggregator keeps migrations by VM, so this first
/// reads the VM's name from the API server.
[[nodiscard]] Result<cluster::MoveStory> ask_about_move(Session& session,
                                                        const cluster::MoveName& name);

}  // namespace scout::cli
