// SPDX-License-Identifier: Apache-2.0
#include "simulation/scheduler.h"

#include <algorithm>

#include "simulation/process.h"

namespace scout::simulation {

std::uint64_t Random::next() {
    state_ += 0x9e3779b97f4a7c15U;
    auto mixed = (state_ ^ (state_ >> 30U)) * 0xbf58476d1ce4e5b9U;
    mixed = (mixed ^ (mixed >> 27U)) * 0x94d049bb133111ebU;
    return mixed ^ (mixed >> 31U);
}

std::int64_t Random::between(std::int64_t low, std::int64_t high) {
    return low + static_cast<std::int64_t>(below(static_cast<std::uint64_t>(high - low) + 1));
}

bool Random::chance(double probability) {
    return static_cast<double>(next() >> 11U) * 0x1p-53 < probability;
}

Scheduler::EventId Scheduler::at(SteadyTime time, std::function<void()> action) {
    const EventId id{std::max(time, now_), ++last_event_};
    events_.emplace(id, std::move(action));
    return id;
}

void Scheduler::run_processes() {
    // One process may give work to another, so all must be found idle in a row.
    for (std::size_t idle = 0, next = 0; idle < processes_.size(); ++next) {
        auto* const process = processes_[next % processes_.size()];
        idle = !process->paused() && process->poll() ? 1 : idle + 1;
    }
}

bool Scheduler::step(SteadyTime limit) {
    if (events_.empty() || events_.begin()->first.first > limit) {
        now_ = std::max(now_, limit);
        return false;
    }
    const auto event = events_.extract(events_.begin());
    now_ = event.key().first;
    ++steps_;
    event.mapped()();
    run_processes();
    return true;
}

void Scheduler::run_until(SteadyTime limit) {
    run_processes();
    while (step(limit)) {
    }
}

}  // namespace scout::simulation
