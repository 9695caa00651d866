// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>

#include "base/async/offload.h"
#include "base/async/task.h"

namespace scout::agent {

/// The socket on which virt-handler calls the node hook. Loop thread.
class HookSocket {
public:
    HookSocket() = default;
    virtual ~HookSocket() = default;
    HookSocket(const HookSocket&) = delete;
    HookSocket& operator=(const HookSocket&) = delete;
    HookSocket(HookSocket&&) = delete;
    HookSocket& operator=(HookSocket&&) = delete;

    /// Serves until it is cancelled.
    [[nodiscard]] virtual Task<> run() = 0;
    /// Removes the socket. HookService::stop() must have ended the calls.
    [[nodiscard]] virtual Task<> stop(BlockingPool* pool) = 0;
    /// Call it before run().
    virtual void on_change(std::function<void(bool served)> handler) = 0;
    /// Why the socket is not served; empty if it is.
    [[nodiscard]] virtual const std::string& trouble() const noexcept = 0;
};

}  // namespace scout::agent
