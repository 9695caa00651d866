// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include <boost/asio/any_io_executor.hpp>

#include "aggregator/evacuation/evacuation_messages.h"
#include "aggregator/evacuation/evacuation_view.h"
#include "base/async/task.h"
#include "base/async/task_scope.h"
#include "base/clock.h"
#include "cluster/evacuation/evacuation_acts.h"
#include "kube/events/event_recorder.h"

namespace scout::aggregator {

/// Whether the guest of a released stop still runs in its pod, and the Plugin applies to it.
[[nodiscard]] bool is_shutting_down(const EvacuationView& view, const NamedEvacuation& named);

/// Cancels the migrations of evacuations whose agent is gone.
///
/// KubeVirt does not shut a guest down while it migrates. Without its agent, a migration that takes
/// too long would run until the guest is killed. The migration may still succeed, so it is
/// cancelled at the agent's own deadline and not before. Loop thread; stop() before it goes.
class AbandonedMigrations {
public:
    struct Parts {
        const EvacuationView& view;
        cluster::EvacuationActs& acts;
        kube::EventRecorder& events;
        const Clock& clock;
        std::function<bool(std::string_view vmi_uid)> has_agent;
        /// Called while a stop on that node is past its deadline and has no agent.
        std::function<void(const std::string& node)> on_overdue = {};
    };
    AbandonedMigrations(const asio::any_io_executor& loop, Parts parts);

    /// on_overdue also waits for `lost_at`, when a silent agent counts as lost.
    void add(const NamedEvacuation& named, const std::string& node, SteadyTime cancel_at,
             SteadyTime lost_at = SteadyTime::min());
    void clear() { entries_.clear(); }
    /// Whether an agent or an entry here already watches the VMI's deadline.
    [[nodiscard]] bool is_covered(std::string_view vmi_uid) const {
        return entries_.contains(vmi_uid) || parts_.has_agent(vmi_uid);
    }
    /// How many EvacuationGivenUp Events were recorded here.
    [[nodiscard]] std::uint64_t given_up() const noexcept { return given_up_; }
    /// Starts the cancellations that are due. Call it about once a second.
    void poll();
    [[nodiscard]] Task<> stop() { return scope_.close(); }

private:
    struct Entry {
        NamedEvacuation named;
        std::string node;
        SteadyTime cancel_at;
        SteadyTime lost_at;
        SteadyTime next_try;
        bool overdue = false;
        bool busy = false;
        bool reported = false;
    };

    [[nodiscard]] bool is_needed(const Entry& entry) const;
    [[nodiscard]] Task<> try_cancel(cluster::EvacuationSubject subject);
    /// Returns whether nothing is left to cancel.
    [[nodiscard]] Task<bool> cancel(cluster::EvacuationSubject subject);
    void report(const cluster::EvacuationSubject& subject);

    Parts parts_;
    std::map<std::string, Entry, std::less<>> entries_;  ///< by VMI UID
    std::uint64_t given_up_ = 0;
    TaskScope scope_;
};

}  // namespace scout::aggregator
