// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "launcher/domain_json.h"
#include "launcher/launcher_table.h"

namespace scout::agent {

/// Decides when the agent presses a guest's power button because virt-handler has not.
///
/// After SIGTERM a launcher only waits, and then kills its guest. virt-handler presses no button if
/// it is gone, if it cannot record the end of an aborted migration, or if a deleted VMI's guest has
/// just arrived from another node. Only launchers that got SIGTERM are considered. Loop thread.
class PowerButtons {
public:
    /// virt-handler needs milliseconds when it reacts at all.
    static constexpr std::chrono::seconds handler_timeout{2};
    /// As in virt-handler: a guest that is booting can miss the signal.
    static constexpr std::chrono::seconds repeat_interval{5};

    /// By when a launcher's guest must have been asked to shut down. None while it must run on.
    using Deadline = std::function<std::optional<SteadyTime>(const std::string& pod_uid,
                                                             const launcher::Domain&)>;

    /// The pods whose button is to be pressed now.
    [[nodiscard]] std::vector<std::string> take_due(const launcher::LauncherTable& launchers,
                                                    const Deadline& deadline, SteadyTime now);
    /// When take_due() may have more; SteadyTime::max() if no guest waits.
    [[nodiscard]] SteadyTime next_due() const;

private:
    struct Button {
        SteadyTime due;
        unsigned presses = 0;
    };

    std::map<std::string, Button, std::less<>> buttons_;  ///< by pod UID
};

/// Whether the launcher got SIGTERM and its guest has not ended.
[[nodiscard]] bool is_stopping(const launcher::Domain& domain) noexcept;

}  // namespace scout::agent
