// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/stop_hooks.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "agent/evacuation/stop_hook_times.h"
#include "base/async/task.h"
#include "base/logging.h"

namespace scout::agent {
namespace {

constexpr std::chrono::milliseconds hook_timeout = default_hook_lease;
/// inotify is only a hint, and a node can run out of watches.
constexpr std::chrono::milliseconds scan_interval{1'500};
/// A hook opens its FIFO a moment after it creates it.
constexpr std::chrono::milliseconds reopen_delay{100};
constexpr std::chrono::milliseconds min_hold_interval{250};

std::string hook_line(StopHookReply reply, unsigned version) {
    using Word = StopHookReply::Word;
    if (!reply.holds()) {
        return reply.word == Word::release ? "release\n" : "shutdown\n";
    }
    return version == 1 ? "hold\n"
                        : fmt::format("{} {}\n", reply.word == Word::arm ? "arm" : "hold",
                                      std::chrono::duration<double>{reply.lease}.count());
}

}  // namespace

StopHooks::StopHooks(Parts parts) : parts_(std::move(parts)) {}

Task<> StopHooks::run() {
    auto delay = reopen_delay;
    for (;;) {
        const bool unopened = co_await scan();
        const bool soon = unopened || !parts_.launchers.looked();
        const bool changed = co_await parts_.fifos.wait(soon ? delay : scan_interval);
        delay = changed ? reopen_delay : std::min(2 * delay, scan_interval);
    }
}

/// Returns the pods that have no open FIFO.
std::vector<std::string> StopHooks::watch_launchers() {
    std::vector<std::string> pods;
    for (const auto& [pod, launcher] : parts_.launchers.launchers().launchers()) {
        pods.push_back(pod);
    }
    if (pods != watched_) {
        parts_.fifos.watch(pods);
        watched_ = pods;
    }
    std::erase_if(pods, [this](const auto& pod) { return pipes_.contains(pod); });
    return pods;
}

Task<bool> StopHooks::scan() {
    auto pods = watch_launchers();
    auto found = co_await parts_.fifos.open(std::move(pods));
    const auto& error = found.error;
    if (!error.empty() && error != last_error_) {
        spdlog::info("cannot open a preStop hook yet; retrying error={}", log_value(error));
    }
    last_error_ = error;
    if (!found.opened.empty()) {
        const auto now = parts_.clock.steady();
        for (auto& [pod, fifo] : found.opened) {
            const auto age = std::clamp(parts_.clock.wall() - fifo.changed,
                                        std::chrono::milliseconds{0}, hook_timeout);
            const RunningStopHook times{
                .started = now - age, .found = now, .ends_alone = fifo.version >= 3};
            pipes_[pod] = {.fifo = std::move(fifo), .times = times};
        }
        parts_.on_new_hook();
    }
    co_return !error.empty();
}

RunningStopHooks StopHooks::running() const {
    RunningStopHooks hooks;
    for (const auto& [pod, pipe] : pipes_) {
        hooks.emplace(pod, pipe.times);
    }
    return hooks;
}

bool StopHooks::write_line(const std::string& pod_uid, Pipe& pipe, StopHookReply reply,
                           SteadyTime now) {
    if (reply.holds() && pipe.fifo.version == 1) {
        reply.lease = default_hook_lease;
    }
    const bool ended = !pipe.fifo.write(hook_line(reply, pipe.fifo.version));
    // A shorter lease ended at a deadline, as it should.
    if (ended && pipe.written.lease >= default_hook_lease && now >= pipe.times.lease_ends) {
        spdlog::warn(
            "a preStop hook lapsed because the agent did not run in time, so the launcher got "
            "SIGTERM; check the agent's CPU request pod={} silent_ms={}",
            log_value(pod_uid),
            std::chrono::floor<std::chrono::milliseconds>(now - pipe.written_at).count());
    }
    pipe.written_at = now;
    pipe.written = reply;
    pipe.times.lease_ends = now + reply.lease;
    return !ended;
}

void StopHooks::answer(const std::function<StopHookReply(const std::string&)>& reply_to) {
    const auto now = parts_.clock.steady();
    for (auto entry = pipes_.begin(); entry != pipes_.end();) {
        auto& [pod, pipe] = *entry;
        const auto reply = reply_to(pod);
        const bool is_urgent = !reply.holds() || reply.word != pipe.written.word ||
                               now + reply.lease + min_hold_interval < pipe.times.lease_ends;
        const bool due = is_urgent || now - pipe.written_at >= min_hold_interval;
        const bool runs =
            !due || reply.word == StopHookReply::Word::none || write_line(pod, pipe, reply, now);
        entry = runs ? std::next(entry) : pipes_.erase(entry);
    }
}

}  // namespace scout::agent
