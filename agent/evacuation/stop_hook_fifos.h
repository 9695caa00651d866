// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "base/async/offload.h"
#include "base/async/task.h"
#include "base/clock.h"

namespace scout::agent {

/// An open FIFO of a running preStop hook. See launcher::StopHookPipe.
struct StopHookFifo {
    /// Writes one line with its newline. Returns false if the hook has ended.
    std::function<bool(std::string_view)> write;
    WallTime changed;
    unsigned version = 1;
};

struct StopHookScan {
    std::map<std::string, StopHookFifo> opened;  ///< by pod UID
    std::string error;                           ///< set if a FIFO exists, but could not be opened
};

/// The FIFOs in the launchers' folders. Loop thread.
class StopHookFifos {
public:
    StopHookFifos() = default;
    virtual ~StopHookFifos() = default;
    StopHookFifos(const StopHookFifos&) = delete;
    StopHookFifos& operator=(const StopHookFifos&) = delete;
    StopHookFifos(StopHookFifos&&) = delete;
    StopHookFifos& operator=(StopHookFifos&&) = delete;

    /// Watches the folders of these pods, and no others.
    virtual void watch(const std::vector<std::string>& pods) = 0;
    /// Returns true shortly after a watched folder has changed, or false at the limit.
    [[nodiscard]] virtual Task<bool> wait(std::chrono::milliseconds limit) = 0;
    [[nodiscard]] virtual Task<StopHookScan> open(std::vector<std::string> pods) = 0;
};

/// The FIFOs below the kubelet's folder of pods; null if that path is empty. The process must
/// ignore SIGPIPE.
[[nodiscard]] std::shared_ptr<StopHookFifos> stop_hook_fifos_in(
    const std::filesystem::path& pods_dir, const asio::any_io_executor& loop, BlockingPool& pool);

}  // namespace scout::agent
