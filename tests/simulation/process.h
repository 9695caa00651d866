// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "base/async/task.h"
#include "simulation/scheduler.h"

namespace scout::simulation {

struct VirtualLoop;

/// One start of a program: an event loop whose Timers run in virtual time.
///
/// Its ports to the outside (transport, launchers, files) are destroyed before it. They have no
/// effect once it is not alive(), and no scheduled event may own one of its Timers.
class Process {
public:
    Process(Scheduler& scheduler, std::string name);
    ~Process();
    Process(const Process&) = delete;
    Process& operator=(const Process&) = delete;
    Process(Process&&) = delete;
    Process& operator=(Process&&) = delete;

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] Scheduler& scheduler() const { return *scheduler_; }
    [[nodiscard]] asio::any_io_executor loop() const;
    [[nodiscard]] bool alive() const { return alive_; }
    [[nodiscard]] bool paused() const { return paused_; }

    /// Runs the action inside the process, after any pause. A kill drops it.
    void post(std::function<void()> action);
    /// SIGSTOP and SIGCONT. Timers expire meanwhile, but nothing runs.
    void set_paused(bool paused);

    /// SIGKILL. The owner then cancels the coroutines, and calls unwind() to free them.
    void kill() { alive_ = false; }
    /// Runs only this process until `done` is true, and aborts its waits. No time passes.
    void unwind(const std::function<bool()>& done);

private:
    friend class Scheduler;

    /// Returns whether anything ran.
    bool poll();

    Scheduler* scheduler_;
    std::string name_;
    bool alive_ = true;
    bool paused_ = false;
    std::unique_ptr<VirtualLoop> loop_;
};

}  // namespace scout::simulation
