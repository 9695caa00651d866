// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <vector>

#include "agent/report/domain_event_log.h"
#include "agent/state/messages.h"
#include "agent/state/pacer.h"
#include "base/async/task.h"
#include "launcher/launchers.h"
#include "migration/policy/move_job.h"

namespace scout::agent {

/// Reads how far the migrations out of this node are, for the leader. Only launchers that say that
/// they migrate their guest are asked, for as long as they do: on a node where nobody moves this
/// costs nothing. Loop thread; all that it is given outlives run().
class MoveWatch {
public:
    struct Parts {
        launcher::Launchers& launchers;
        Pacer& pacer;                                   ///< its own
        std::function<void()> tell;                     ///< there is a message for the leader
        const DomainEventLog* domain_events = nullptr;  ///< null: no progress of disks is known
    };
    explicit MoveWatch(Parts parts) : parts_(std::move(parts)) {}

    /// Until cancelled.
    [[nodiscard]] Task<> run();

    /// A new stream: what was read while there was none is no news any more, and the next reading
    /// is told within seconds.
    void connected() noexcept { due_ = false; }
    /// What to say now; none: nothing. What is answered counts as said.
    [[nodiscard]] std::optional<MoveJobsMessage> next();

private:
    /// A launcher that migrates its guest.
    struct Source {
        std::string pod_uid;
        migration::MoveJob job;  ///< without numbers
    };
    [[nodiscard]] std::vector<Source> sources() const;
    void take(std::vector<migration::MoveJob> jobs);

    Parts parts_;
    std::vector<migration::MoveJob> jobs_;  ///< as they were read last
    bool due_ = false;
};

}  // namespace scout::agent
