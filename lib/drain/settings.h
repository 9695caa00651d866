// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "base/clock.h"

namespace scout::drain {

using Names = std::set<std::string, std::less<>>;

/// Whether the user's command reboots the node.
enum class Reboot : std::uint8_t { maybe, always, never };

/// The flags that govern a run.
struct Settings {
    std::chrono::milliseconds timeout = std::chrono::hours{1};  ///< for each stage of a node
    std::chrono::milliseconds min_return_timeout{0};            ///< for the stage after the command
    std::chrono::milliseconds settle = std::chrono::minutes{2};
    Reboot reboot = Reboot::maybe;
    int attempts = 3;            ///< migrations for each VM
    bool command_ended = false;  ///< the user says so of a command on another machine
    bool moves_back = false;
    Names waived = {};    ///< gates
    Names upgraded = {};  ///< nodes whose failed command counts as a success
    // As in rehearsal::Choices.
    std::optional<std::chrono::seconds> drain_deadline = std::nullopt;
    std::optional<std::chrono::seconds> node_time = std::nullopt;
    std::optional<std::chrono::seconds> window = std::nullopt;
    // The start of the command, and so of its window.
    SteadyTime started = {};
    WallTime started_wall = {};
};

}  // namespace scout::drain
