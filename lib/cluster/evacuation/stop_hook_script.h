// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "kube/kubevirt/stop_hook.h"

namespace scout::cluster {

/// How long the hook delays SIGTERM if no agent answers it.
inline constexpr std::chrono::seconds unanswered_hook_time{3};

/// The bash script of a container's preStop hook. Its arguments are the hook that the container had
/// before, if any. docs/design/evacuation.md describes the lines that it reads from its FIFO.
[[nodiscard]] std::string stop_hook_script(const kube::GuestContainer& container);

}  // namespace scout::cluster
