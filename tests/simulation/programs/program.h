// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/async/task.h"
#include "simulation/process.h"
#include "simulation/scheduler.h"

namespace scout::simulation {

/// A daemon that can be started again and again. Control it from scheduled events or between
/// steps, never from inside a process. A call that does not apply to its state does nothing.
class Program {
public:
    /// The objects of one start.
    class Instance {
    public:
        Instance() = default;
        virtual ~Instance() = default;
        Instance(const Instance&) = delete;
        Instance& operator=(const Instance&) = delete;
        Instance(Instance&&) = delete;
        Instance& operator=(Instance&&) = delete;

        /// The product's own way to stop. After a kill it only frees the coroutines.
        [[nodiscard]] virtual Task<> stop() = 0;
    };

    Program(Scheduler& scheduler, std::string name, std::uint64_t seed);
    /// A derived class calls kill() in its destructor.
    virtual ~Program() = default;
    Program(const Program&) = delete;
    Program& operator=(const Program&) = delete;
    Program(Program&&) = delete;
    Program& operator=(Program&&) = delete;

    /// If it is stopping, it starts again when it has exited.
    void start();
    /// SIGTERM.
    void stop();
    /// SIGKILL.
    void kill();
    /// A rolling update: the next process is already waiting when this one gets SIGTERM.
    void replace();
    void pause() { set_paused(true); }
    void resume() { set_paused(false); }

    [[nodiscard]] const std::string& name() const { return name_; }
    /// Also while it is paused or stopping.
    [[nodiscard]] bool running() const { return process_ != nullptr; }
    [[nodiscard]] bool paused() const { return running() && process_->paused(); }

protected:
    /// `takes_over`: it has waited for the previous process to exit.
    [[nodiscard]] virtual std::unique_ptr<Instance> launch(Process& process, Random random,
                                                           bool takes_over) = 0;
    [[nodiscard]] const Instance* instance() const { return instance_.get(); }

private:
    enum class State : std::uint8_t { running, stopping, stopped };
    enum class Successor : std::uint8_t { none, starts, takes_over };

    void begin(bool takes_over);
    void exit();
    void set_paused(bool paused);

    Scheduler& scheduler_;
    std::string name_;
    Random random_;
    State state_ = State::stopped;
    Successor successor_ = Successor::none;
    Scheduler::EventId exit_;
    std::unique_ptr<Process> process_;
    std::unique_ptr<Instance> instance_;
};

}  // namespace scout::simulation
