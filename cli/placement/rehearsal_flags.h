// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/session/commands.h"
#include "cli/session/session.h"
#include "cluster/model/objects.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {

/// The options that describe an upgrade, for `check`, `ui`, `drain-plan` and `drain`.
void add_rehearsal_flags(CLI::App& command, rehearsal::Choices& choices);

/// Rejects options that contradict each other.
[[nodiscard]] Status check_choices(const rehearsal::Choices& choices);

/// Checks the choices, and turns the VMs of --stop and --skip into NAMESPACE/NAME. These may also
/// be idle VMs, or among `stopped`.
[[nodiscard]] Result<rehearsal::Choices> resolve_choices(const Session& session,
                                                         const cluster::Objects& objects,
                                                         rehearsal::Choices choices,
                                                         std::vector<std::string> stopped = {});

/// --move-disks and --storage-class.
void add_disk_flags(CLI::App& command, rehearsal::DiskChoice& choice);

}  // namespace scout::cli
