// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/program.h"

#include <chrono>
#include <exception>
#include <utility>

#include <boost/asio/co_spawn.hpp>

namespace scout::simulation {
namespace {

/// A daemon that has not stopped by then exits anyway.
constexpr std::chrono::seconds stop_timeout{5};

}  // namespace

Program::Program(Scheduler& scheduler, std::string name, std::uint64_t seed)
    : scheduler_(scheduler), name_(std::move(name)), random_(seed) {}

void Program::start() {
    if (!running()) {
        begin(false);
    } else if (state_ != State::running && successor_ == Successor::none) {
        successor_ = Successor::starts;
    }
}

void Program::begin(bool takes_over) {
    process_ = std::make_unique<Process>(scheduler_, name_);
    instance_ = launch(*process_, random_.fork(), takes_over);
    state_ = State::running;
}

void Program::stop() {
    if (state_ != State::running) {
        return;
    }
    state_ = State::stopping;
    exit_ = scheduler_.after(stop_timeout, [this] { exit(); });
    asio::co_spawn(process_->loop(), instance_->stop(), [this](const std::exception_ptr& thrown) {
        if (thrown) {
            std::rethrow_exception(thrown);
        }
        state_ = State::stopped;
        scheduler_.cancel(exit_);
        exit_ = scheduler_.after({}, [this] { exit(); });
    });
}

void Program::replace() {
    if (running()) {
        successor_ = Successor::takes_over;
        stop();
    }
}

void Program::exit() {
    const auto successor = successor_;
    kill();
    if (successor != Successor::none) {
        begin(successor == Successor::takes_over);
    }
}

void Program::kill() {
    if (!running()) {
        return;
    }
    process_->kill();
    stop();
    process_->unwind([this] { return state_ == State::stopped; });
    scheduler_.cancel(exit_);
    successor_ = Successor::none;
    instance_.reset();
    process_.reset();
}

void Program::set_paused(bool paused) {
    if (running()) {
        process_->set_paused(paused);
    }
}

}  // namespace scout::simulation
