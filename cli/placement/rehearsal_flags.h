// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/session/commands.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {

/// --platform, --surge and --ignore-pdb, for the commands that rehearse drains.
void add_rehearsal_flags(CLI::App& command, rehearsal::Choices& choices);

/// --move-disks and --storage-class.
void add_disk_flags(CLI::App& command, rehearsal::DiskChoice& choice);

}  // namespace scout::cli
