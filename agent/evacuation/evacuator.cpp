// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/evacuator.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "agent/host/node_reading.h"
#include "base/logging.h"

namespace scout::agent {
namespace {

/// Launchers that are asked at once for what they know, and for a dirty rate, which takes each a
/// second; and how long one waits for its turn.
constexpr std::size_t asked_at_once = 8;
constexpr std::size_t measured_at_once = 8;
constexpr std::chrono::seconds turn_limit{3};
/// So exactly the next agent knows when this one was there.
constexpr std::chrono::seconds alive_every{3};
/// A launcher in its preStop hook has no mark, so LauncherTable polls it only every ten seconds.
constexpr std::chrono::milliseconds hooked_poll_interval{900};

}  // namespace

Evacuator::Evacuator(Evacuations::Options options, Parts parts)
    : parts_(std::move(parts)),
      pacer_(parts_.loop, parts_.clock),
      marks_pacer_(parts_.loop, parts_.clock),
      evacuations_(std::move(options), parts_.clock, parts_.metrics, [this] { pacer_.wake(); }),
      numbers_(std::make_shared<Places>(parts_.loop, asked_at_once)),
      dirty_rates_(std::make_shared<Places>(parts_.loop, measured_at_once)),
      scope_(parts_.loop) {
    news_ =
        parts_.launchers.watch_launchers([this](const launcher::LauncherTable&) { pacer_.wake(); });
    if (parts_.fifos) {
        stop_hooks_.emplace(StopHooks::Parts{.fifos = *parts_.fifos,
                                             .clock = parts_.clock,
                                             .launchers = parts_.launchers,
                                             .on_new_hook = [this] { pacer_.wake(); }});
    }
}

Task<> Evacuator::run() {
    co_await remember();
    scope_.spawn("marks", [this] { return keep_marks(); });
    if (stop_hooks_) {
        scope_.spawn("preStop hooks", [this] { return stop_hooks_->run(); });
    }
    for (;;) {
        turn();
        co_await pacer_.wait_until(
            std::min(evacuations_.wake(), parts_.clock.steady() + alive_every));
    }
}

void Evacuator::turn() {
    evacuations_.note_running();
    const auto& launchers = parts_.launchers.launchers();
    if (stop_hooks_) {
        const auto hooks = stop_hooks_->running();
        evacuations_.saw_stop_hooks(hooks);
        poll_hooked(hooks);
    }
    evacuations_.turn(launchers);
    if (stop_hooks_) {
        stop_hooks_->answer([this, &launchers](const std::string& pod) {
            return evacuations_.stop_hook_reply(pod, launchers);
        });
    }
    marks_pacer_.wake();
    for (auto& pod : evacuations_.to_measure()) {
        scope_.spawn("launcher numbers", [this, pod] { return measure(pod); });
    }
    for (auto& pod : evacuations_.to_cancel()) {
        scope_.spawn("cancel migration", [this, pod] { return cancel_migration(pod); });
    }
    for (auto& pod : evacuations_.to_shut_down(launchers)) {
        scope_.spawn("power button", [this, pod] { return shut_down(pod); });
    }
    if (evacuations_.has_next()) {
        parts_.tell();
    }
}

void Evacuator::poll_hooked(const RunningStopHooks& hooks) {
    const auto now = parts_.clock.steady();
    const auto pods = evacuations_.to_poll();
    bool due = now - polled_at_ >= hooked_poll_interval;
    for (const auto& [pod, hook] : hooks) {
        due = due || hook.found > polled_at_;
    }
    if (due && !pods.empty()) {
        polled_at_ = now;
        scope_.spawn("launchers in preStop", [this, pods] { return poll(pods); });
    }
}

Task<> Evacuator::poll(std::vector<std::string> pods) {
    co_await parts_.launchers.ask_now(std::move(pods), hooked_poll_interval);
    pacer_.wake();
}

Task<> Evacuator::cancel_migration(std::string pod_uid) {
    const auto cancelled = co_await parts_.launchers.cancel_migration(pod_uid);
    if (cancelled) {
        spdlog::info(
            "aborting the migration of a stopped VM so that its guest can shut down pod={}",
            log_value(pod_uid));
    } else {
        spdlog::warn("failed to abort the migration of a stopped VM pod={} error={}",
                     log_value(pod_uid), log_value(cancelled.error().message));
    }
}

Task<> Evacuator::shut_down(std::string pod_uid) {
    const auto pressed = co_await parts_.launchers.shut_down(pod_uid);
    if (pressed) {
        parts_.metrics.pressed_power_button();
        spdlog::info("pressed the power button of a stopped VM in place of virt-handler pod={}",
                     log_value(pod_uid));
    } else {
        spdlog::warn("failed to press the power button of a stopped VM pod={} error={}",
                     log_value(pod_uid), log_value(pressed.error().message));
    }
}

Task<> Evacuator::remember() {
    if (parts_.state) {
        auto work = [state = parts_.state, now = parts_.clock.steady()] {
            return state->read_marks(now);
        };
        auto marks = co_await offload(parts_.pool, file_limit, std::move(work));
        if (!marks) {
            spdlog::warn("failed to read the saved launcher stop times reason={}",
                         log_value(marks.error().message));
        }
        evacuations_.remember(std::move(marks).value_or(KeptMarks{}));
    }
    remembers_ = true;
}

Task<> Evacuator::keep_marks() {
    std::optional<std::uint64_t> kept;  // that of the agent before is as old as it was alive
    std::string told;
    while (parts_.state) {
        const bool same = kept == evacuations_.marks_revision();
        kept = evacuations_.marks_revision();
        auto work = [same, state = parts_.state, marks = evacuations_.marks()] {
            return same ? state->note_alive() : state->write_marks(marks);
        };
        const auto written = co_await offload(parts_.pool, file_limit, std::move(work));
        if (!written) {
            kept.reset();
        }
        auto fault = written ? std::string{} : written.error().message;
        if (!fault.empty() && fault != told) {
            spdlog::warn("failed to save the launcher stop times reason={}", log_value(fault));
        }
        told = std::move(fault);
        const auto next = parts_.clock.steady() + alive_every;
        do {
            co_await marks_pacer_.wait_until(next);
        } while ((!kept || kept == evacuations_.marks_revision()) && parts_.clock.steady() < next);
    }
}

/// None: it tells none.
Task<std::optional<launcher::DomainStats>> Evacuator::numbers_of(std::string pod_uid) {
    const auto place = co_await numbers_->enter(turn_limit);
    if (!place) {
        co_return std::nullopt;
    }
    auto stats = co_await parts_.launchers.stats(pod_uid);
    if (!stats) {
        spdlog::debug("failed to get statistics from the launcher pod={} error={}",
                      log_value(pod_uid), log_value(stats.error().message));
        co_return std::nullopt;
    }
    co_return *std::move(stats);
}

Task<> Evacuator::measure(std::string pod_uid) {
    const auto numbers = co_await numbers_of(pod_uid);
    if (!numbers) {
        co_return;
    }
    evacuations_.measured(pod_uid, *numbers);
    if (!evacuations_.take_dirty_rate_turn(pod_uid)) {
        co_return;
    }
    const auto place = co_await dirty_rates_->enter(turn_limit);
    if (place) {
        // The reply is an old measurement. The new one arrives with the next statistics.
        static_cast<void>(co_await parts_.launchers.dirty_rate(pod_uid));
    }
}

std::optional<migration::HookAnswer> Evacuator::answer_now(const StopQuestion& question) {
    evacuations_.note_running();
    return evacuations_.answer(question, parts_.launchers.launchers());
}

Task<std::optional<migration::HookAnswer>> Evacuator::answer(
    std::shared_ptr<const StopQuestion> question) {
    auto pods = Evacuations::launchers_of(*question, parts_.launchers.launchers());
    if (pods.empty()) {
        co_return std::nullopt;
    }
    const auto asked = parts_.clock.steady();
    co_await parts_.launchers.ask_now(std::move(pods), ask_limit);
    auto answer = answer_now(*question);
    if (!answer) {
        answer = evacuations_.answer_unheard(*question, parts_.launchers.launchers(), asked);
    }
    co_return answer;
}

}  // namespace scout::agent
