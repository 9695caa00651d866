// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/async/alarm.h"
#include "cluster/source/records.h"
#include "kube/client/client.h"
#include "kube/events/event_recorder.h"
#include "kube/lease/leader_elector.h"
#include "kube/watch/informer.h"
#include "migration/diagnosis/stuck.h"

namespace scout::aggregator {

/// The leader looks after VMs that move between clusters, for what no pre-flight foresees: what
/// `scoutctl stuck` would say of them is an Event. Every 5 s while something goes on or is wrong,
/// else every 5 min, for as long as their migrations are there. Loop thread; its sources outlive
/// it.
class Crossings {
public:
    struct Sources {
        kube::Informer<kube::Migration>& migrations;
        const kube::LeaderElector& elector;
        kube::EventRecorder& events;
        kube::Client& client;
        /// Told of each migration that sends and has not begun to run, at each look.
        std::function<Task<>(kube::MoveRecord, bool stuck)> sending;
        /// After each round: how many may run twice, and how many others are stuck.
        std::function<void(std::size_t, std::size_t)> counted;
    };
    Crossings(const asio::any_io_executor& loop, Sources sources, const Clock& clock);

    /// Until cancelled.
    [[nodiscard]] Task<> run();

private:
    using Name = std::pair<std::string, std::string>;
    struct Vm {
        std::set<std::string> moves;
        SteadyTime changed;
        SteadyTime due;
        std::optional<migration::StuckState> state;
    };

    void take(const kube::Informer<kube::Migration>::Change& change);
    /// False: it could not be told whether it is there.
    template <class T>
    [[nodiscard]] Task<bool> read(kube::Target target, Result<T> (*decoder)(kube::JsonObject&),
                                  std::vector<T>* into);
    [[nodiscard]] Task<> look(Name name);
    void judge(Vm& vm, const cluster::Records& records);

    Sources sources_;
    const Clock& clock_;
    Alarm alarm_;
    std::map<Name, Vm> vms_;  ///< only run() takes any out
};

}  // namespace scout::aggregator
