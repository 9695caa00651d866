// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "aggregator/evacuation/abandoned_migrations.h"
#include "aggregator/evacuation/evacuation_view.h"
#include "base/async/task.h"
#include "base/async/task_scope.h"
#include "base/clock.h"
#include "cluster/model/told_events.h"
#include "kube/client/client.h"
#include "kube/kubevirt/records.h"
#include "kube/kubevirt/vmi.h"

namespace scout::aggregator {

/// A live agent has reached a new leader by then, and it knows its deadlines best.
inline constexpr std::chrono::seconds agent_reconnect_time{12};

/// When a migration must be cancelled.
struct CancelTimes {
    std::optional<WallTime> with_agent;  ///< the final deadline; Events of 0.7.0 lack it
    WallTime without_agent;              ///< if the agent is lost now
};

/// The end of the Event EvacuationBegan, from which the next leader reads the deadlines.
[[nodiscard]] std::string deadline_note(std::string_view pod, const CancelTimes& times);

/// Finds the deadlines of evacuations whose agent a new leader never hears from.
///
/// It reads the Events of the VMIs that migrate during the takeover. Their agents get time to
/// reconnect, but not beyond a final deadline. Loop thread; stop() before it goes.
class InheritedDeadlines {
public:
    struct Parts {
        EvacuationView::Sources objects;
        AbandonedMigrations& abandoned;
        const Clock& clock;
    };
    InheritedDeadlines(const asio::any_io_executor& loop, Parts parts, kube::Client& client);

    void set_leading(bool leads);
    /// Call it about once a second, and more often while awaits_agents().
    void poll();
    /// Whether a migration has no agent yet, so that its deadline can be due at any moment.
    [[nodiscard]] bool awaits_agents() const;
    [[nodiscard]] Task<> stop() { return scope_.close(); }

private:
    using VmiPointer = kube::Informer<kube::Vmi>::Pointer;

    struct Deadline {
        NamedEvacuation named;
        std::string node;
        CancelTimes times;
    };

    [[nodiscard]] bool has_waited() const;
    [[nodiscard]] bool is_read_due() const;
    void note_migrating_vmis();
    [[nodiscard]] Task<> read_deadlines();
    void note_deadline(const kube::Vmi& vmi, const std::vector<kube::SeenEvent>& events);
    [[nodiscard]] bool is_overdue(const Deadline& deadline) const;
    void adopt(const Deadline& deadline) const;

    Parts parts_;
    cluster::ToldEvents events_;
    std::optional<SteadyTime> leads_since_;
    std::vector<VmiPointer> unread_;
    std::vector<Deadline> deadlines_;  ///< read, while their agents may still reconnect
    std::set<std::string> seen_;       ///< the UIDs of all VMIs that were added to unread_
    bool noted_ = false;
    bool reading_ = false;
    SteadyTime next_read_;
    TaskScope scope_;
};

}  // namespace scout::aggregator
