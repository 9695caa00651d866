// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/move_numbers.h"

#include <random>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include "kube/client/api_error.h"

namespace scout::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto ask_every = 3s;
constexpr auto ask_limit = 2s;
constexpr auto good_for = 15s;
/// An agent finds a migration within 10 s and reads it within 5 s more; and one of two replicas
/// hears no agents.
constexpr unsigned misses_until_told = 6;

std::string why_none(const kube::ApiError& failure) {
    constexpr unsigned not_found = 404;
    // Of what nobody serves there is no Status object with a reason.
    return failure.status == not_found && failure.reason.empty()
               ? "the query API of virt-scout is not installed; see 'scoutctl doctor'"
               : failure.error.message;
}

kube::ClientConfig asking() {
    kube::ClientConfig config;
    config.attempt_limit = ask_limit;
    config.attempts = 1;
    config.seed = std::random_device{}();
    return config;
}

}  // namespace

void HeardNumbers::heard(const cluster::RunningMove& told, SteadyTime now) {
    const bool mine = told.job && (told.job->move_uid.empty() || told.job->move_uid == move_uid_);
    if (!mine) {
        miss(told.job ? "the launcher pod reports another migration" : told.why);
        return;
    }
    job_ = told.job;
    job_at_ = now - told.age;
    misses_ = 0;
}

void HeardNumbers::failed(std::string why, bool may_pass) {
    hopeless_ = hopeless_ || !may_pass;
    miss(std::move(why));
}

void HeardNumbers::miss(std::string why) {
    ++misses_;
    trouble_ = why.empty() ? "the aggregator reports no reason" : std::move(why);
}

std::optional<migration::MoveJob> HeardNumbers::job(SteadyTime now) const {
    return job_ && now - job_at_ < good_for ? job_ : std::nullopt;
}

std::string HeardNumbers::take_trouble(SteadyTime now) {
    const bool due = hopeless_ || misses_ >= misses_until_told;
    if (!due || job(now) || std::exchange(told_, true)) {
        return {};
    }
    return trouble_;
}

MoveNumbers::MoveNumbers(kube::Transport& transport, const Clock& clock, const std::string& space,
                         const std::string& vmi, std::string move_uid)
    : clock_(clock),
      client_(transport, clock, asking()),
      path_(cluster::running_move_path(space, vmi)),
      heard_(std::move(move_uid)) {}

Task<> MoveNumbers::run() {
    asio::steady_timer timer(co_await asio::this_coro::executor);
    while (!heard_.is_hopeless()) {
        if (running_) {
            co_await ask();
        }
        timer.expires_after(running_ ? ask_every : 1s);
        const auto [error] = co_await timer.async_wait(as_result);
        if (error) {
            co_return;
        }
    }
}

Task<> MoveNumbers::ask() {
    kube::CallOptions options;
    options.limit = ask_limit;
    auto answer = co_await client_.get_path(path_, options);
    if (!answer) {
        heard_.failed(why_none(answer.error()), kube::may_pass(answer.error()));
        co_return;
    }
    const auto told = cluster::read_running_move(*std::move(answer));
    if (told) {
        heard_.heard(*told, clock_.steady());
    } else {
        heard_.failed(told.error().message, false);
    }
}

}  // namespace scout::cli
