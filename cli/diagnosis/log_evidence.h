// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/diagnosis/why_answers.h"
#include "cli/session/session.h"
#include "cluster/source/dump.h"

namespace scout::cli {

/// Shows the answer of `why`. If the objects show no cause, this first reads the logs of the
/// launchers and of virt-handler. A log that cannot be read never changes the exit code.
[[nodiscard]] int show_with_logs(Session& session, VmWhy answer, const cluster::Dump& dump);
[[nodiscard]] int show_with_logs(Session& session, MoveWhy answer, const cluster::Dump& dump);

}  // namespace scout::cli
