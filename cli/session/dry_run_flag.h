// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <CLI/CLI.hpp>

namespace scout::cli {

/// Adds --dry-run, which also takes kubectl's values: client and server mean true, none false.
inline CLI::Option* add_dry_run_flag(CLI::App& command, bool& dry_run, const std::string& help) {
    return command.add_flag("--dry-run", dry_run, help)->transform([](const std::string& value) {
        if (value == "client" || value == "server") {
            return std::string{"true"};
        }
        return value == "none" ? std::string{"false"} : value;
    });
}

}  // namespace scout::cli
