// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "simulation/api/gate.h"
#include "simulation/api/http.h"

namespace scout::simulation {

/// The events of one watch, on their way to the client. Each has its own lag, but they keep
/// their order.
class ApiWatch : public std::enable_shared_from_this<ApiWatch> {
public:
    enum class Next : std::uint8_t { nothing, line, ended, broken };

    /// What can delay the events. All of it must outlive the watch.
    struct Path {
        const ApiGate* server = nullptr;
        const ApiGate* link = nullptr;
        const SteadyTime* stalled_until = nullptr;
        const Duration* max_lag = nullptr;
    };

    ApiWatch(Scheduler& scheduler, const ApiStore& store, ApiQuery query, Path path, Random random);

    /// Queues the initial events, or 410 if the requested version is older than `oldest_version`.
    void start(std::uint64_t oldest_version);
    void add(const ApiChange& change);
    /// Replaces the undelivered events with 410.
    void expire();
    /// Tells the reader to call take() again.
    void wake() const;

    [[nodiscard]] Next take(std::string& line);

    std::function<void()> on_readable;

private:
    struct Line {
        const char* type = nullptr;  ///< null: the end of the response
        ApiObjectPtr object;
        std::string text;  ///< in place of an object
        SteadyTime due;
    };

    void push(Line line);
    void push_bookmark(bool ends_list);
    void schedule_bookmark(Duration left);

    Scheduler& scheduler_;
    const ApiStore& store_;
    ApiQuery query_;
    Path path_;
    Random random_;
    std::uint64_t epoch_;
    std::deque<Line> lines_;
};

}  // namespace scout::simulation
