// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace scout::kube {

/// The first line of the script in virt-scout's preStop hook.
inline constexpr std::string_view stop_hook_marker =
    "# virt-scout: delay SIGTERM while the VM migrates\n";
/// The second line, in a hook that shuts the guest down by itself.
inline constexpr std::string_view stop_hook_version = "# version 3\n";

/// Those of the two lines that a preStop command has; empty if the hook is not ours. Another
/// webhook may have wrapped our command in its own.
[[nodiscard]] inline std::string stop_hook_header(const std::vector<std::string>& command) {
    for (const auto& word : command) {
        if (word.find(stop_hook_marker) != std::string::npos) {
            const auto both = std::string{stop_hook_marker}.append(stop_hook_version);
            return word.find(both) == std::string::npos ? std::string{stop_hook_marker} : both;
        }
    }
    return {};
}

/// What a container's lifecycle.preStop is.
enum class StopHook : std::uint8_t {
    none,
    ours,
    command,  ///< someone else's exec action; ours can run beside it
    other,    ///< someone else's httpGet, tcpSocket or sleep action
};

/// A container that a migration needs: `compute`, or one that serves a virtiofs share.
struct GuestContainer {
    std::size_t index = 0;  ///< in spec.containers
    bool is_compute = false;
    bool has_lifecycle = false;
    StopHook hook = StopHook::none;
    std::vector<std::string> hook_command;
};

}  // namespace scout::kube
