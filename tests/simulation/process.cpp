// SPDX-License-Identifier: Apache-2.0
#include "simulation/process.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/asio/async_result.hpp>
#include <boost/asio/cancellation_type.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "base/async/timer.h"

namespace scout::simulation {

using WaitResult = std::tuple<boost::system::error_code>;
using WaitHandler = asio::async_result<asio::use_awaitable_t<>, void(WaitResult)>::handler_type;

/// Time must pass in every wait, or a loop that waits for the present would never end.
constexpr Duration shortest_wait{1};

class VirtualTimer;

struct VirtualLoop {
    Scheduler* scheduler = nullptr;
    std::vector<VirtualTimer*> timers;
    asio::io_context context{BOOST_ASIO_CONCURRENCY_HINT_UNSAFE};
    asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
};

struct TimerWait {
    void finish(boost::system::error_code error) {
        if (handler) {
            auto resume = [taken = *std::move(handler), error]() mutable {
                taken(WaitResult{error});
            };
            handler.reset();
            loop->scheduler->cancel(event);
            asio::post(loop->context, std::move(resume));
        }
    }

    VirtualLoop* loop = nullptr;
    std::optional<WaitHandler> handler;
    Scheduler::EventId event;
};

class VirtualTimer final : public Timer::Backend {
public:
    explicit VirtualTimer(VirtualLoop& loop) : loop_(loop) { loop_.timers.push_back(this); }
    ~VirtualTimer() override {
        cancel();
        std::erase(loop_.timers, this);
    }
    VirtualTimer(const VirtualTimer&) = delete;
    VirtualTimer& operator=(const VirtualTimer&) = delete;
    VirtualTimer(VirtualTimer&&) = delete;
    VirtualTimer& operator=(VirtualTimer&&) = delete;

    void expires_at(SteadyTime time) override {
        cancel();
        expiry_ = time;
    }

    void expires_after(SteadyTime::duration delay) override {
        const auto now = loop_.scheduler->now();
        expires_at(now + std::min(delay, SteadyTime::max() - now));
    }

    void cancel() override {
        for (const auto& pending : waits_) {
            pending->finish(asio::error::operation_aborted);
        }
        waits_.clear();
    }

    Timer::Wait wait() override {
        return asio::async_initiate<const asio::use_awaitable_t<>&, void(WaitResult)>(
            [this](WaitHandler handler) { begin(std::move(handler)); }, asio::use_awaitable);
    }

    [[nodiscard]] bool expires() const { return expiry_ != SteadyTime::max(); }

private:
    void begin(WaitHandler handler) {
        const auto& pending = waits_.emplace_back(std::make_shared<TimerWait>());
        if (auto slot = handler.get_cancellation_slot(); slot.is_connected()) {
            slot.assign([pending](asio::cancellation_type /*type*/) {
                pending->finish(asio::error::operation_aborted);
            });
        }
        pending->loop = &loop_;
        pending->handler.emplace(std::move(handler));
        if (expires()) {
            const auto due = std::max(expiry_, loop_.scheduler->now() + shortest_wait);
            pending->event =
                loop_.scheduler->at(due, [expired = pending.get()] { expired->finish({}); });
        }
    }

    VirtualLoop& loop_;
    SteadyTime expiry_;
    std::vector<std::shared_ptr<TimerWait>> waits_;
};

namespace {

class VirtualTime final : public TimeSource {
public:
    VirtualTime(asio::execution_context& context, VirtualLoop* loop)
        : TimeSource(context), loop_(loop) {}

    std::unique_ptr<Timer::Backend> make_timer(const asio::any_io_executor& /*loop*/) override {
        return std::make_unique<VirtualTimer>(*loop_);
    }

private:
    VirtualLoop* loop_;
};

}  // namespace

Process::Process(Scheduler& scheduler, std::string name)
    : scheduler_(&scheduler), name_(std::move(name)), loop_(std::make_unique<VirtualLoop>()) {
    loop_->scheduler = scheduler_;
    // make_service() would register it under its own type. The context owns it.
    asio::add_service<TimeSource>(loop_->context, new VirtualTime(loop_->context, loop_.get()));
    scheduler_->processes_.push_back(this);
    set_paused(false);
}

Process::~Process() {
    std::erase(scheduler_->processes_, this);
}

asio::any_io_executor Process::loop() const {
    return loop_->context.get_executor();
}

void Process::post(std::function<void()> action) {
    asio::post(loop_->context, [this, action = std::move(action)] {
        if (alive_) {
            action();
        }
    });
}

void Process::set_paused(bool paused) {
    paused_ = paused;
    scheduler_->after({}, [] {});  // processes run only after an event
}

bool Process::poll() {
    const auto* const outer = std::exchange(scheduler_->current_, this);
    const bool ran = loop_->context.poll() != 0;
    scheduler_->current_ = outer;
    return ran;
}

void Process::unwind(const std::function<bool()>& done) {
    constexpr int max_rounds = 1000;
    for (int round = 0; round < max_rounds; ++round) {
        poll();
        if (done()) {
            return;
        }
        for (auto* const timer : loop_->timers) {
            if (timer->expires()) {
                timer->cancel();
            }
        }
    }
    std::cerr << "a coroutine of " << name_ << " ignores its cancellation\n";
    std::abort();
}

}  // namespace scout::simulation
