// SPDX-License-Identifier: Apache-2.0
#include "base/async/timer.h"

#include <memory>

#include <boost/asio/execution/context.hpp>
#include <boost/asio/query.hpp>
#include <boost/asio/steady_timer.hpp>

namespace scout {
namespace {

class RealTimer final : public Timer::Backend {
public:
    explicit RealTimer(const asio::any_io_executor& loop) : timer_(loop) {}

    void expires_at(SteadyTime time) override { timer_.expires_at(time); }
    void expires_after(SteadyTime::duration delay) override { timer_.expires_after(delay); }
    void cancel() override { timer_.cancel(); }
    Timer::Wait wait() override { return timer_.async_wait(as_result); }

private:
    asio::steady_timer timer_;
};

TimeSource& time_source_of(const asio::any_io_executor& loop) {
    return asio::use_service<TimeSource>(asio::query(loop, asio::execution::context));
}

}  // namespace

std::unique_ptr<Timer::Backend> TimeSource::make_timer(const asio::any_io_executor& loop) {
    return std::make_unique<RealTimer>(loop);
}

Timer::Timer(const asio::any_io_executor& loop) : backend_(time_source_of(loop).make_timer(loop)) {}

Timer::Timer(const asio::any_io_executor& loop, SteadyTime::duration delay) : Timer(loop) {
    expires_after(delay);
}

}  // namespace scout
