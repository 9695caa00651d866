// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/result.h"
#include "base/text/go_duration.h"
#include "cli/session/selection.h"
#include "drain/settings.h"

/// The arguments that `drain` and `undrain` share.
namespace scout::cli {

struct RunFlags {
    std::vector<std::string> nodes;
    std::string timeout = "1h";
    int attempts = 3;
    bool command_ended = false;
};

inline void add_run_flags(CLI::App& command, RunFlags& flags) {
    command.add_option("NODE", flags.nodes, "NAME or node/NAME")->type_name("NODE");
    command
        .add_option("--timeout", flags.timeout, "give up on a node after this time (default: 1h)")
        ->type_name("DURATION");
    command.add_option("--attempts", flags.attempts, "migrations to try for each VM (default: 3)")
        ->type_name("N");
    command.add_flag("--command-ended", flags.command_ended,
                     "confirm that an --exec which another machine started has ended");
}

/// Errors: invalid.
[[nodiscard]] inline Result<drain::Settings> run_settings(const RunFlags& flags) {
    const auto timeout = parse_go_duration(flags.timeout);
    if (!timeout || timeout->count() <= 0) {
        return fail(Errc::invalid,
                    fmt::format("--timeout must be a time such as 90s or 1h30m, found '{}'",
                                flags.timeout));
    }
    if (flags.attempts < 1) {
        return fail(Errc::invalid,
                    fmt::format("--attempts must be at least 1, found {}", flags.attempts));
    }
    return drain::Settings{
        .timeout = *timeout, .attempts = flags.attempts, .command_ended = flags.command_ended};
}

/// Sorted, so that two runs claim them in the same order, and each once.
[[nodiscard]] inline std::vector<std::string> run_nodes(const RunFlags& flags) {
    NameSet names;
    for (const auto& each : flags.nodes) {
        names.insert(node_name(each));
    }
    return {names.begin(), names.end()};
}

}  // namespace scout::cli
