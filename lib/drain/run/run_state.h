// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "cluster/source/dump.h"
#include "drain/operations.h"
#include "drain/progress.h"
#include "drain/task.h"
#include "migration/cpu/cpu_map.h"

namespace scout::drain {

/// An operation, and what to do with its outcome. The controller drops it while a record is
/// unwritten and asks again later, so only `then` may assume that it took place.
struct Decision {
    Operation operation = op::Wait{};
    std::function<void(const Outcome&)> then = {};
};
/// Empty if there is nothing to do or to wait for.
using Next = std::optional<Decision>;

/// The values are the exit codes.
enum class Ending : std::uint8_t { success, stopped, error, interrupted };

/// What became of a VM.
enum class Fate : std::uint8_t { moved, restarted, stopped, skipped, ended, left, recovered, lost };

/// What the parts of the controller share.
struct RunState {
    Task task;
    Host host;
    const migration::CpuMap* map = nullptr;

    SteadyTime now = {};
    WallTime wall = {};
    std::shared_ptr<const cluster::Dump> cluster = {};
    Progress progress = {};  ///< as it should be stored
    bool is_loaded = false;  ///< `progress` was read while the run held its nodes
    std::map<std::string, Fate> fates = {};
    // What the run's disk moves have left, as NAMESPACE/NAME.
    Names old_claims = {};
    Names unused_claims = {};

    SteadyTime deadline = SteadyTime::max();
    std::optional<std::pair<Ending, std::string>> ending = std::nullopt;
    std::string_view ending_code = {};  ///< for scripts, where the exit code is ambiguous
    bool is_window_over = false;        ///< no further node may begin
    Names synced = {};                  ///< the topics of each Sync since the last wait
    SteadyTime synced_at = {};
    Names said = {};
    std::string awaited = {};  ///< for the message at the deadline

    [[nodiscard]] const cluster::Objects& objects() const { return cluster->objects; }
    [[nodiscard]] Record& record(const std::string& node) { return progress.records[node]; }
    [[nodiscard]] std::vector<std::string> nodes_in(Phase phase) const;
    /// Whether an upgraded node cannot take VMs yet.
    [[nodiscard]] bool has_returning_node() const;

    /// A Sync, unless there was one for this topic since the last wait.
    [[nodiscard]] Next sync(const std::string& topic, op::Sync objects);
    /// The same for the open nodes and their VMs.
    [[nodiscard]] Next sync();

    void emit(const Event& event) const { host.emit(event); }
    void emit_once(const Event& event);
    void note(const std::string& node, std::string text);
    /// Says once what the run waits for.
    void waiting(Event event);
    void restart_timeout();
    /// The first reason counts.
    void end(Ending how, std::string text, std::string_view code = {});
};

}  // namespace scout::drain
