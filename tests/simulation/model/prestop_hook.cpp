// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/prestop_hook.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <string>
#include <utility>

namespace scout::simulation {
namespace {

constexpr Duration first_line_timeout{3'000};
constexpr double plain_hold_seconds = 4;
constexpr Duration virsh_time{100};
constexpr Duration virsh_timeout{2'000};
constexpr Duration armed_virsh_timeout{5'000};
constexpr unsigned max_shutdown_tries = 6;

}  // namespace

PreStopHook::PreStopHook(Scheduler& scheduler, LauncherProcess& launcher, unsigned version,
                         std::function<void()> on_exit)
    : scheduler_(scheduler),
      launcher_(launcher),
      version_(version),
      on_exit_(std::move(on_exit)),
      began_(scheduler.now()),
      fifo_changed_(scheduler.wall()) {
    launcher_.record(Happened::hook_started);
    wait_until(began_ + first_line_timeout);
}

void PreStopHook::wait_until(SteadyTime end) {
    end_ = end;
    scheduler_.cancel(timer_);
    timer_ = scheduler_.at(end, [this] { stop_reading(Happened::hook_lapsed, "lease", true); });
}

bool PreStopHook::write_fifo(std::string_view line) {
    if (state_ != State::reading) {
        return runs();
    }
    fifo_changed_ = scheduler_.wall();
    std::string word;
    auto seconds = plain_hold_seconds;
    std::istringstream{std::string{line}} >> word >> seconds;
    const auto end =
        scheduler_.now() + std::chrono::round<Duration>(std::chrono::duration<double>{seconds});
    if (word == "arm" && version_ >= 3) {
        wait_until(std::exchange(armed_, true) ? std::min(end, end_) : end);
    } else if (word != "hold") {
        then(Duration{20}, [this, shuts_down = armed_ || word != "release"] {
            stop_reading(Happened::hook_released, "agent", shuts_down);
        });
    } else if (!armed_) {
        wait_until(end);
    }
    return true;
}

void PreStopHook::stop_reading(Happened what, std::string_view detail, bool shuts_down) {
    if (state_ != State::reading) {
        return;
    }
    launcher_.record(what, detail);
    state_ = State::shutting_down;
    if (shuts_down && version_ >= 3) {
        then(3 * virsh_time, [this] { shut_down(); });
    } else {
        exit();
    }
}

void PreStopHook::shut_down() {
    if (launcher_.is_receiving() || launcher_.is_in_post_copy()) {
        then(7 * virsh_time, [this] { shut_down(); });
        return;
    }
    const bool has_older_copy = launcher_.is_copying() && launcher_.copy_began() < began_;
    if (!launcher_.has_guest() || (has_older_copy && !armed_) || ++tries_ > max_shutdown_tries) {
        exit();
        return;
    }
    launcher_.abort_copy("hook");
    then(virsh_time, [this] {
        press_button(scheduler_.now() + (armed_ ? armed_virsh_timeout : virsh_timeout));
    });
}

/// virsh waits while a migration runs. That can be one which started after the abort.
void PreStopHook::press_button(SteadyTime timeout) {
    if (!launcher_.is_copying()) {
        launcher_.begin_shutdown("hook");
        exit();
    } else if (scheduler_.now() < timeout) {
        then(Duration{50}, [this, timeout] { press_button(timeout); });
    } else {
        then(5 * virsh_time, [this] { shut_down(); });
    }
}

void PreStopHook::kill(Happened what, std::string_view detail) {
    stop_reading(what, detail, false);
    exit();
}

void PreStopHook::exit() {
    if (std::exchange(state_, State::exited) != State::exited) {
        on_exit_();
    }
}

void PreStopHook::then(Duration delay, std::function<void()> step) {
    scheduler_.after(delay, [this, step = std::move(step)] {
        if (runs()) {
            step();
        }
    });
}

}  // namespace scout::simulation
