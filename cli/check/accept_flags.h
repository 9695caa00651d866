// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "check/accept_rules.h"
#include "cli/session/commands.h"

namespace scout::cli {

struct AcceptFlags {
    std::vector<std::string> files;
    bool ignore_annotations = false;
};

/// --accept and --ignore-accept-annotations.
void add_accept_flags(CLI::App& command, AcceptFlags& flags);

/// Reads the files. Entries expire by `now`, also for a dump.
/// Errors: not_found, invalid.
[[nodiscard]] Result<check::AcceptRules> read_accept_rules(const AcceptFlags& flags, WallTime now);

}  // namespace scout::cli
