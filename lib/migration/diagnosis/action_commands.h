// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/remedy.h"

/// Writes actions as commands, without a review. Advice about a VM goes through cluster::Adviser.
namespace scout::migration::remedy {

[[nodiscard]] PrintedAction printed(const Action& action, const PrintedCommands& commands);

/// Empty if the action has no command.
[[nodiscard]] inline std::string command_of(const Action& action, const PrintedCommands& commands) {
    return printed(action, commands).command.value_or("");
}

}  // namespace scout::migration::remedy
