// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "kube/kubevirt/new_pod.h"

namespace scout::cluster {

/// How long the hook delays SIGTERM if no agent answers it.
inline constexpr std::chrono::seconds unanswered_hook_time{3};

struct StopHookPatch {
    std::string patch;  ///< a JSON Patch of the pod; empty: no change
    std::vector<std::string> warnings;
};

/// Adds virt-scout's preStop hook to a launcher's `compute` and virtiofs containers.
///
/// The hook creates a FIFO and waits while the agent writes "hold SECONDS" to it. Any other line,
/// or that many seconds of silence, ends it; the default is four. The hook of `compute` relays each
/// line to the virtiofs containers. An existing exec hook runs beside ours and keeps its exit code.
/// A container with another kind of hook is left unchanged.
[[nodiscard]] StopHookPatch add_stop_hooks(const kube::NewPod& pod);

}  // namespace scout::cluster
