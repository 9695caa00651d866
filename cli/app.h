// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "cli/session/commands.h"
#include "cli/session/session.h"

namespace scout::cli {

/// The grammar of scoutctl, with the values that parsing fills in.
class CommandLine {
public:
    CommandLine();
    ~CommandLine();
    CommandLine(const CommandLine&) = delete;
    CommandLine& operator=(const CommandLine&) = delete;
    CommandLine(CommandLine&&) = delete;
    CommandLine& operator=(CommandLine&&) = delete;

    [[nodiscard]] CLI::App& app() const { return *app_; }
    [[nodiscard]] const Commands& commands() const { return commands_; }

private:
    CommonOptions common_;
    std::unique_ptr<CLI::App> app_;
    Commands commands_;
};

/// The whole program: parses, reads the settings, runs the command. Answers the exit code; what it
/// has to say goes through `surroundings` only.
[[nodiscard]] int run(int argc, const char* const* argv, Surroundings surroundings);

}  // namespace scout::cli
