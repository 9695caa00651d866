// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "simulation/model/launcher_process.h"
#include "simulation/scheduler.h"
#include "simulation/trace.h"

namespace scout::simulation {

/// A running preStop hook. Version 3 follows cluster/evacuation/stop_hook_script.cpp, and version 2
/// only waits.
class PreStopHook {
public:
    PreStopHook(Scheduler& scheduler, LauncherProcess& launcher, unsigned version,
                std::function<void()> on_exit);

    [[nodiscard]] unsigned version() const { return version_; }
    [[nodiscard]] bool runs() const { return state_ != State::exited; }
    [[nodiscard]] WallTime fifo_changed() const { return fifo_changed_; }

    /// Returns false if the hook has ended.
    bool write_fifo(std::string_view line);
    /// The kubelet or the container's end stops the script.
    void kill(Happened what, std::string_view detail);

private:
    enum class State : std::uint8_t { reading, shutting_down, exited };

    void wait_until(SteadyTime end);
    void stop_reading(Happened what, std::string_view detail, bool shuts_down);
    void shut_down();
    void press_button(SteadyTime timeout);
    void exit();
    /// Runs the step after a delay, unless the hook has ended by then.
    void then(Duration delay, std::function<void()> step);

    Scheduler& scheduler_;
    LauncherProcess& launcher_;
    unsigned version_;
    std::function<void()> on_exit_;
    State state_ = State::reading;
    bool armed_ = false;
    unsigned tries_ = 0;
    SteadyTime began_;
    SteadyTime end_{};
    Scheduler::EventId timer_;
    WallTime fifo_changed_;
};

}  // namespace scout::simulation
