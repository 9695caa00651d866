// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "drain/record.h"

/// This process, and the commands that it starts.
namespace scout::cli {

[[nodiscard]] drain::Holder this_holder();

/// Whether a process of this machine exists and has not ended.
[[nodiscard]] bool is_process_alive(std::int64_t pid);

/// Makes a write to a closed pipe fail, instead of ending the process.
void survive_closed_pipes();

/// From here on, the first SIGINT, SIGTERM or SIGHUP only sets is_interrupted().
void catch_interrupts();
[[nodiscard]] bool is_interrupted();

/// Starts the command with /bin/sh, with the node's name in SCOUT_NODE. Its writes succeed even
/// after the reader of this process's output has gone. Errors: unavailable.
[[nodiscard]] Result<std::int64_t> start_command(const std::string& command,
                                                 const std::string& node, bool writes_to_stderr);
/// None while it runs. A signal gives 128 and its number, as in a shell.
[[nodiscard]] std::optional<int> command_exit_code(std::int64_t pid);

}  // namespace scout::cli
