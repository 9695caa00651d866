// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <tuple>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/execution_context.hpp>
#include <boost/system/error_code.hpp>

#include "base/async/task.h"
#include "base/clock.h"

namespace scout {

/// An asio::steady_timer that runs on its loop's TimeSource, if the loop has one. Code that
/// tests/simulation runs must wait with it. Loop thread.
class Timer {
public:
    using Wait = Task<std::tuple<boost::system::error_code>>;

    class Backend {
    public:
        Backend() = default;
        virtual ~Backend() = default;
        Backend(const Backend&) = delete;
        Backend& operator=(const Backend&) = delete;
        Backend(Backend&&) = delete;
        Backend& operator=(Backend&&) = delete;

        virtual void expires_at(SteadyTime time) = 0;
        virtual void expires_after(SteadyTime::duration delay) = 0;
        virtual void cancel() = 0;
        [[nodiscard]] virtual Wait wait() = 0;
    };

    explicit Timer(const asio::any_io_executor& loop);
    Timer(const asio::any_io_executor& loop, SteadyTime::duration delay);

    /// These three, and the destructor, end the pending waits with operation_aborted.
    void expires_at(SteadyTime time) { backend_->expires_at(time); }
    void expires_after(SteadyTime::duration delay) { backend_->expires_after(delay); }
    void cancel() { backend_->cancel(); }

    /// The same as async_wait(as_result).
    [[nodiscard]] Wait wait() { return backend_->wait(); }

private:
    std::unique_ptr<Backend> backend_;
};

/// Replaces real time for a loop's Timers. Add it first, with asio::add_service<TimeSource>().
class TimeSource : public asio::execution_context::service {
public:
    using key_type = TimeSource;
    static inline asio::execution_context::id id;

    explicit TimeSource(asio::execution_context& context) : service(context) {}

    /// By default, a timer in real time.
    [[nodiscard]] virtual std::unique_ptr<Timer::Backend> make_timer(
        const asio::any_io_executor& loop);

private:
    void shutdown() override {}
};

}  // namespace scout
