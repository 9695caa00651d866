// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "agent/evacuation/stop_hook_fifos.h"
#include "agent/evacuation/stop_hook_times.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "launcher/launchers.h"

namespace scout::agent {

/// Finds the running preStop hooks of this node's launchers and writes to their FIFOs. The hook
/// itself is in cluster/evacuation/stop_hook_script.h. Loop thread.
class StopHooks {
public:
    struct Parts {
        StopHookFifos& fifos;
        const Clock& clock;
        const launcher::Launchers& launchers;
        std::function<void()> on_new_hook;
    };
    explicit StopHooks(Parts parts);

    /// Watches the launchers' folders until it is cancelled.
    [[nodiscard]] Task<> run();

    [[nodiscard]] RunningStopHooks running() const;

    /// Writes a line to each hook, and forgets the hooks that have ended. Call it about once a
    /// second.
    void answer(const std::function<StopHookReply(const std::string& pod_uid)>& reply_to);

private:
    struct Pipe {
        StopHookFifo fifo;
        RunningStopHook times;
        SteadyTime written_at{};
        StopHookReply written = {};
    };

    /// Returns false if the hook has ended.
    [[nodiscard]] static bool write_line(const std::string& pod_uid, Pipe& pipe,
                                         StopHookReply reply, SteadyTime now);

    /// Returns whether a FIFO could not be opened.
    [[nodiscard]] Task<bool> scan();
    [[nodiscard]] std::vector<std::string> watch_launchers();

    Parts parts_;
    std::vector<std::string> watched_;                ///< pod UIDs
    std::map<std::string, Pipe, std::less<>> pipes_;  ///< by pod UID
    std::string last_error_;
};

}  // namespace scout::agent
