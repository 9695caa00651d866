// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/async/alarm.h"
#include "kube/client/client.h"
#include "kube/events/event_recorder.h"
#include "kube/lease/leader_elector.h"
#include "kube/watch/bare_object.h"
#include "kube/watch/informer.h"
#include "preflight/model/messages.h"

namespace scout::aggregator {

[[nodiscard]] const kube::Resource& migration_preflights();

/// A report with its JSON, which takes too long to be made on the loop.
struct WrittenReport {
    preflight::Report report;
    std::string json;
};
/// For the status of an object the checks of many VMs are left out, and then their messages too.
/// Any thread.
[[nodiscard]] WrittenReport write_report(preflight::Report report, bool for_status);

/// The leader runs each generation of a MigrationPreflight once, one after the other, and writes
/// its status. Of one that names a migration the result goes there too: into its status where the
/// schema has the field, and in short into an annotation. Loop thread; its sources outlive it.
class PreflightObjects {
public:
    struct Sources {
        kube::Informer<kube::BareObject>& objects;
        const kube::LeaderElector& elector;
        kube::EventRecorder& events;
        kube::Client& client;
        std::function<Task<Result<WrittenReport>>(preflight::Wish)> check;
    };
    PreflightObjects(const asio::any_io_executor& loop, Sources sources);

    /// Until cancelled.
    [[nodiscard]] Task<> run();
    /// Makes the one of that migration, which goes with it, unless it is there; another one when it
    /// is stuck.
    [[nodiscard]] Task<> order(kube::ObjectMeta migration, std::string vmi, bool stuck);

private:
    /// False: to be tried again.
    [[nodiscard]] Task<bool> serve(kube::ObjectName name, bool last_try);
    [[nodiscard]] Task<> carry(kube::ObjectName migration, preflight::VmReport report);

    Sources sources_;
    Alarm alarm_;
    std::map<std::pair<std::string, std::string>, int> changed_;  ///< with the tries so far
};

}  // namespace scout::aggregator
