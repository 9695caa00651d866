// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "base/async/alarm.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "kube/client/client.h"
#include "kube/events/event_recorder.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/vmi.h"
#include "kube/watch/informer.h"
#include "migration/events/domain_event.h"

namespace scout::aggregator {

struct DomainEventCounters {
    static constexpr auto downtime_bounds_ms =
        std::to_array<std::uint64_t>({50, 100, 300, 500, 1000, 3000, 10'000, 60'000});

    /// Cumulative. The last bucket has no bound.
    std::array<std::uint64_t, downtime_bounds_ms.size() + 1> downtime_buckets{};
    std::uint64_t downtime_ms = 0;
    std::uint64_t memory_bytes = 0;
    std::uint64_t disk_bytes = 0;
    std::uint64_t iterations = 0;
    std::uint64_t dropped = 0;

    void add(const migration::MigrationStats& stats);
};

/// What the recorder needs of a launcher pod. It is kept for minutes after the pod's deletion.
struct EventLauncher {
    explicit EventLauncher(const kube::LauncherPod& pod);

    kube::SharedText space;
    kube::SharedText node;
    std::string name;
    std::string vmi_name;
    std::string vmi_uid;
    std::optional<WallTime> deletion_requested;
};

/// Stores the agents' domain events in the cluster: as an Event on the VMI, or as an annotation on
/// the migration. The writes are idempotent, because agents repeat events to a new leader.
/// Namespaces take turns. Loop thread; its arguments must outlive it.
class DomainEventRecorder {
public:
    struct Sources {
        kube::Informer<kube::Vmi>& vmis;
        kube::Informer<kube::Migration>& migrations;
        kube::Informer<kube::LauncherPod>& launchers;
        kube::EventPort& events;
    };
    DomainEventRecorder(const asio::any_io_executor& loop, Sources sources, kube::Client& client,
                        const Clock& clock);

    /// The event counts only if its pod is a launcher on that node.
    void add(const std::string& node, const migration::DomainEvent& event);
    /// Writes until it is cancelled.
    [[nodiscard]] Task<> run();

    [[nodiscard]] const DomainEventCounters& counters() const noexcept { return counters_; }

private:
    using Pod = std::shared_ptr<const EventLauncher>;
    enum class Outcome : std::uint8_t { done, retry, dropped };
    struct Job {
        std::string node;
        migration::DomainEvent event;
        SteadyTime received;
        SteadyTime due;
    };
    /// A launcher that was deleted, or had an event, a short time ago.
    struct Recent {
        Pod pod;
        bool held_guest = true;  ///< when it was deleted
        std::vector<migration::DomainEvent> recorded;
        SteadyTime updated;
    };

    [[nodiscard]] Pod find_pod(const std::string& uid) const;
    [[nodiscard]] std::shared_ptr<const kube::Vmi> vmi_of(const EventLauncher& pod) const;
    [[nodiscard]] std::shared_ptr<const kube::Migration> migration_from(const EventLauncher& pod,
                                                                        WallTime at) const;
    [[nodiscard]] std::vector<Job> take_round();
    void enqueue(Job job);
    [[nodiscard]] Task<Outcome> record(Job job);
    [[nodiscard]] Task<Outcome> write_event(Pod pod, migration::DomainEvent event);
    [[nodiscard]] Task<Outcome> write_stats(Pod pod, migration::DomainEvent event);

    Sources sources_;
    kube::Client& client_;
    const Clock& clock_;
    Alarm alarm_;
    std::map<std::string, std::deque<Job>> queues_;  ///< by namespace; "" for unknown pods
    std::map<std::string, Recent> recent_;           ///< by pod UID
    DomainEventCounters counters_;
};

}  // namespace scout::aggregator
