// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

namespace scout::listener {

/// Runs `work` in a child process, and again whenever that ends, until SIGTERM or SIGINT. A
/// container that exits would make the agent's pod unready. Call it before any thread starts.
void supervise(const std::function<void(bool restarted)>& work);

/// The child calls this regularly. It is ended if it stops calling, or if its memory nears the
/// container's limit, at which the kernel would kill the supervisor too.
void check_worker();

}  // namespace scout::listener
