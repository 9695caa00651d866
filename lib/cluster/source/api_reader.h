// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>

#include "base/async/task_scope.h"
#include "base/result.h"
#include "cluster/source/read.h"
#include "kube/watch/reflector.h"

namespace scout::cluster {

/// read_source() for an API server. It runs an event loop of its own.
[[nodiscard]] Result<Dump> read_api_server(const ApiSource& source, Parts parts);

class ApiLists;

/// It must leave the object unread, as kube::decode_aside() does.
using ChangeObserver = std::function<void(kube::JsonObject& object, bool is_deleted)>;
/// A resourceVersion for each kind. An empty one asks for none.
using KindVersions = std::map<std::string, std::string, std::less<>>;

/// Raises `version` to that of the JSON object, of a list's newest item, or of a watch event.
void raise_version(std::string& version, std::string_view json);

/// Keeps the watches of a read open, so that the next read needs no list. One thread.
class ClusterWatches {
public:
    ClusterWatches();
    ~ClusterWatches();
    ClusterWatches(const ClusterWatches&) = delete;
    ClusterWatches& operator=(const ClusterWatches&) = delete;
    ClusterWatches(ClusterWatches&&) = delete;
    ClusterWatches& operator=(ClusterWatches&&) = delete;

    /// Lists again only if a watch broke, or the user may not watch.
    [[nodiscard]] Result<Dump> read(const ApiSource& source, Parts parts);
    /// Applies the changes that have arrived. Returns whether the last read is out of date.
    [[nodiscard]] bool poll();

    // The rest needs an earlier read(), and never lists.

    /// The objects as they are now.
    [[nodiscard]] Dump snapshot(WallTime now);
    /// Applies changes for that long.
    void run_for(std::chrono::milliseconds time);
    /// Reports each later change of the kind.
    void observe(std::string_view kind, const ChangeObserver& observer);
    /// Whether a kind that was listed has no working watch.
    [[nodiscard]] bool is_broken() const;
    /// Waits until the watches of these kinds have reached these versions, and have delivered what
    /// a second watch shows. It reconnects if they do not. False: only new lists can help.
    [[nodiscard]] bool catch_up(const KindVersions& versions);

private:
    std::unique_ptr<ApiLists> lists_;
};

/// The default settings, with a random seed.
[[nodiscard]] kube::ReflectorSettings reflector_settings();

/// Cancels the tasks, and runs the loop until they have ended.
void close_scope(asio::io_context& loop, TaskScope& scope);

}  // namespace scout::cluster
