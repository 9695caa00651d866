// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "base/clock.h"

namespace scout::simulation {

using Duration = std::chrono::milliseconds;

/// SplitMix64, which gives the same numbers everywhere. Never draw twice in one argument list:
/// compilers evaluate it in different orders.
class Random {
public:
    explicit Random(std::uint64_t seed) : state_(seed) {}

    std::uint64_t next();
    /// From 0 to `count` - 1.
    std::uint64_t below(std::uint64_t count) { return next() % count; }
    /// Both bounds are included.
    std::int64_t between(std::int64_t low, std::int64_t high);
    Duration between(Duration low, Duration high) {
        return Duration{between(low.count(), high.count())};
    }
    bool chance(double probability);
    /// An independent sequence, so that one part's draws do not shift another's.
    Random fork() { return Random{next()}; }

private:
    std::uint64_t state_;
};

class Process;

/// Virtual time. Events run in the order of their times, and then of their creation. After each
/// event, every process that is not paused runs until it waits. It must outlive the processes.
class Scheduler final : public Clock {
public:
    using EventId = std::pair<SteadyTime, std::uint64_t>;
    static constexpr SteadyTime start{std::chrono::hours{24}};
    static constexpr WallTime wall_start{std::chrono::seconds{1'800'000'000}};

    explicit Scheduler(std::uint64_t seed) : random_(seed) {}

    [[nodiscard]] SteadyTime now() const { return now_; }
    [[nodiscard]] Duration elapsed() const { return std::chrono::floor<Duration>(now_ - start); }
    [[nodiscard]] SteadyTime steady() const override { return now_; }
    [[nodiscard]] WallTime wall() const override { return wall_start + elapsed(); }
    [[nodiscard]] Random& random() { return random_; }

    /// A time in the past means now. The action never runs inside this call.
    EventId at(SteadyTime time, std::function<void()> action);
    EventId after(SteadyTime::duration delay, std::function<void()> action) {
        return at(now_ + delay, std::move(action));
    }
    /// Does nothing if the event has run.
    void cancel(const EventId& event) { events_.erase(event); }

    /// Runs the next event. If none is due by `limit`, advances to `limit` and returns false.
    bool step(SteadyTime limit);
    void run_until(SteadyTime limit);
    void run_for(SteadyTime::duration time) { run_until(now_ + time); }
    [[nodiscard]] std::uint64_t steps() const { return steps_; }
    /// The process whose code runs now, or null.
    [[nodiscard]] const Process* current() const { return current_; }

private:
    friend class Process;

    void run_processes();

    Random random_;
    SteadyTime now_ = start;
    std::uint64_t last_event_ = 0;
    std::uint64_t steps_ = 0;
    std::map<EventId, std::function<void()>> events_;
    std::vector<Process*> processes_;
    const Process* current_ = nullptr;
};

}  // namespace scout::simulation
