// SPDX-License-Identifier: Apache-2.0
#include "agent/report/reporter.h"

#include <algorithm>
#include <exception>
#include <string_view>
#include <utility>

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/this_coro.hpp>
#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <spdlog/spdlog.h>

#include "agent/evacuation/evacuations.h"
#include "agent/pressure/pressure_teller.h"
#include "agent/report/dirty_rate_reader.h"
#include "agent/report/domain_event_log.h"
#include "agent/report/move_watch.h"
#include "agent/report/node_certificate.h"
#include "base/logging.h"

namespace scout::agent {
namespace {

/// A stream that lasted this long was a success; one that ends sooner keeps the back-off growing,
/// even if the aggregator answered: it may refuse this node every time.
constexpr std::chrono::seconds settled{30};

/// With gRPC's own back-off (wire/grpc/credentials.cpp) an agent is back within 25 s of the
/// aggregator, before its node is stale (35 s); drawn from 5 to 10 s, a fleet of 5,000 comes at
/// 1,000 a second.
constexpr BackoffRange again_range{.least = std::chrono::seconds{1},
                                   .most = std::chrono::seconds{10}};

constexpr std::chrono::milliseconds quick_retry{250};
constexpr unsigned quick_retries_per_backoff = 8;
/// For this long, an agent that has no rules yet assumes mode act.
constexpr std::chrono::minutes startup_time{2};

/// Trouble of one kind whose reason is worded anew each time is told no more often.
constexpr std::chrono::minutes tell_again{1};

struct Trouble {
    spdlog::level::level_enum level;  ///< error: it stays so until somebody mends something
    std::string_view text;
    std::string_view what_to_do;
};

constexpr Trouble trouble_here{spdlog::level::err, "this agent cannot report",
                               "fix the error given as the reason; check this agent's "
                               "aggregator-address, tls-ca, tls-cert, tls-key and token-file"};

/// What an end of the stream by the aggregator means to the people who run this agent.
Trouble trouble_of(Errc code) {
    using spdlog::level::err;
    constexpr std::string_view refused = "the aggregator refuses this agent's reports";
    switch (code) {
        case Errc::unavailable:
        case Errc::timed_out:
        case Errc::cancelled:
            return {spdlog::level::warn, "the aggregator is not accepting reports",
                    "no action is needed unless this persists"};
        case Errc::refused:
            return {err, refused, "fix the error given as the reason"};
        case Errc::invalid:
        case Errc::not_found:
            return {err, refused,
                    "check aggregator-address, and that the agent and the aggregator are at most "
                    "one minor version apart"};
        case Errc::internal:
            break;
    }
    return {err, refused, "see the aggregator's log"};
}

}  // namespace

Reporter::Reporter(HelloMessage hello, ReportPolicy policy, Parts parts, std::uint64_t seed)
    : parts_(std::move(parts)),
      state_(std::move(hello), policy, seed),
      backoff_(seed, again_range) {}

Task<> Reporter::run() {
    started_ = parts_.pacer.now();
    for (;;) {
        const auto begun = parts_.pacer.now();
        const Ended ended = co_await session();
        set_connected(false);
        if (parts_.evacuations != nullptr) {
            parts_.evacuations->lost_leader();
        }
        // The aggregator's own "cancelled" is one more reason to come again.
        const auto cancelled = co_await asio::this_coro::cancellation_state;
        if (cancelled.cancelled() != asio::cancellation_type::none) {
            co_return;
        }
        tell(ended);
        if (parts_.pacer.now() - begun >= settled) {
            backoff_.reset();
        }
        auto again = parts_.pacer.now();
        if (retries_quickly(ended)) {
            parts_.link.reconnect();
            again += quick_retry;
        } else {
            again += backoff_.next();
        }
        co_await wait_to_retry(again, ended.error.code);
        parts_.metrics.reconnects.Increment();
    }
}

/// A stopping VM cuts the wait to a second, unless the aggregator has rejected this agent.
Task<> Reporter::wait_to_retry(SteadyTime until, Errc cause) {
    const bool may_shorten = parts_.evacuations != nullptr && cause == Errc::unavailable;
    const auto earliest = parts_.pacer.now() + again_range.least;
    for (auto now = parts_.pacer.now(); now < until; now = parts_.pacer.now()) {
        if (may_shorten && now >= earliest && !parts_.evacuations->followed().empty()) {
            break;
        }
        const SteadyTime next = may_shorten ? std::min(until, now + again_range.least) : until;
        co_await parts_.pacer.wait_until(next);
    }
}

/// The Service sends every second connection to the standby, whose port is closed. With back-off,
/// finding the leader can then take longer than a stopping VM has. A refused connection costs the
/// aggregators nothing, so an agent that has just started or has a stopping VM does not back off.
/// In mode act, any other tries several times after each back-off, because a new leader excludes
/// a node from the Plugin if its agent is late. The back-off still spreads a fleet's handshakes.
bool Reporter::retries_quickly(const Ended& ended) {
    // gRPC reports the cause only as text.
    if (parts_.evacuations == nullptr ||
        ended.error.message.find("Connection refused") == std::string::npos) {
        return false;
    }
    if (quick_retries_ > 0) {
        --quick_retries_;
        return true;
    }
    const auto& rules = parts_.evacuations->rules();
    if (rules ? rules->mode == EvacuationMode::act : parts_.pacer.now() - started_ < startup_time) {
        quick_retries_ = quick_retries_per_backoff;
    }
    return !parts_.evacuations->followed().empty();
}

/// One half of a session that throws must end the other half too, which `||` would wait for.
Task<Reporter::Ended> Reporter::guarded(Task<Error> half) {
    try {
        Error error = co_await std::move(half);
        co_return Ended{.error = std::move(error)};
    } catch (const std::exception& error) {
        co_return Ended{.error = {Errc::internal, error.what()}, .here = true};
    }
}

Task<Reporter::Ended> Reporter::session() {
    using namespace asio::experimental::awaitable_operators;
    auto opened = parts_.link.open();
    if (!opened) {
        co_return Ended{.error = std::move(opened.error()), .here = true};
    }
    const auto stream = std::move(*opened);
    state_.connected();
    if (parts_.pressure != nullptr) {
        parts_.pressure->connected();
    }
    if (parts_.moves != nullptr) {
        parts_.moves->connected();
    }
    if (parts_.domain_events != nullptr) {
        parts_.domain_events->connected();
    }
    auto ended = co_await (guarded(send_all(stream.get())) || guarded(receive_all(stream.get())));
    co_return std::visit([](Ended& half) { return std::move(half); }, ended);
}

/// What a guest waits for goes before reports. A certificate is asked for when there is nothing
/// else to say; both after the hello.
std::optional<Message> Reporter::next() {
    if (parts_.evacuations != nullptr && state_.is_greeted()) {
        if (auto urgent = parts_.evacuations->next()) {
            return urgent;
        }
    }
    const auto now = parts_.pacer.now();
    auto message = state_.next(parts_.snapshot, now);
    if (!message && parts_.pressure != nullptr) {
        if (auto report = parts_.pressure->next(now)) {
            message = PressureMessage{.report = *std::move(report)};
        }
    }
    if (!message && parts_.moves != nullptr) {
        if (auto jobs = parts_.moves->next()) {
            message = *std::move(jobs);
        }
    }
    if (!message && parts_.dirty_rates != nullptr) {
        if (auto rates = parts_.dirty_rates->next()) {
            message = *std::move(rates);
        }
    }
    if (!message && connected_ && parts_.domain_events != nullptr) {
        if (auto events = parts_.domain_events->next()) {
            message = *std::move(events);
        }
    }
    if (!message && parts_.certificate != nullptr) {
        message = parts_.certificate->next();
    }
    return message;
}

Task<Error> Reporter::send_all(ReportStream* stream) {
    for (;;) {
        auto message = next();
        if (!message) {
            co_await parts_.pacer.wait_until(state_.heartbeat_due());
            continue;
        }
        auto sent = co_await stream->send(std::move(*message));
        if (!sent) {
            co_return std::move(sent.error());
        }
        parts_.metrics.messages_sent.Increment();
    }
}

Task<Error> Reporter::receive_all(ReportStream* stream) {
    for (;;) {
        auto request = co_await stream->receive();
        if (!request) {
            co_return std::move(request.error());
        }
        take(*std::move(request));
    }
}

namespace {

/// True if it was about evacuations.
bool take_evacuation(Evacuations& evacuations, Request& request) {
    evacuations.heard_leader();
    if (const auto* rules = std::get_if<EvacuationRules>(&request)) {
        evacuations.take(*rules);
    } else if (const auto* facts = std::get_if<EvacuationFacts>(&request)) {
        evacuations.take(*facts);
    } else if (auto* result = std::get_if<EvacuationResult>(&request)) {
        evacuations.take(std::move(*result));
    } else {
        return false;
    }
    return true;
}

}  // namespace

void Reporter::take(Request request) {
    set_connected(true);
    if (parts_.evacuations != nullptr && take_evacuation(*parts_.evacuations, request)) {
        return;
    }
    if (const auto* wanted = std::get_if<WantProfile>(&request)) {
        state_.wants_profile(wanted->digest);
        parts_.pacer.wake();
    } else if (std::holds_alternative<WantFull>(request)) {
        state_.wants_full();
        parts_.pacer.wake();
    } else if (const auto* answer = std::get_if<SignedCertificate>(&request)) {
        if (parts_.certificate != nullptr) {
            parts_.certificate->take(*answer);
        }
    } else if (const auto* rates = std::get_if<WantDirtyRates>(&request)) {
        if (parts_.dirty_rates != nullptr) {
            parts_.dirty_rates->take(*rates);
        }
    } else if (auto* standings = std::get_if<migration::PodStandings>(&request)) {
        if (parts_.take_standings) {
            parts_.take_standings(std::move(*standings));
        }
    }
}

void Reporter::set_connected(bool connected) {
    if (connected && !connected_) {
        spdlog::info("the aggregator is accepting reports");
        quick_retries_ = 0;
        if (parts_.domain_events != nullptr) {
            parts_.pacer.wake();  // They are sent only to an aggregator that has responded.
        }
        if (told_) {
            told_->reason.clear();
        }
    }
    connected_ = connected;
    parts_.metrics.aggregator_connected.Set(connected ? 1 : 0);
}

/// A failure is worth telling once; the same one again and again is detail.
void Reporter::tell(const Ended& ended) {
    const auto& reason = ended.error.message;
    const auto trouble = ended.here ? trouble_here : trouble_of(ended.error.code);
    const auto now = parts_.pacer.now();
    const bool worth = !told_ || told_->text != trouble.text ||
                       (told_->reason != reason && now - told_->time >= tell_again);
    if (worth) {
        told_ = {.text = trouble.text, .reason = reason, .time = now};
    }
    spdlog::log(worth ? trouble.level : spdlog::level::debug, "{}; retrying reason={} to_do={}",
                trouble.text, log_value(reason), log_value(trouble.what_to_do));
}

}  // namespace scout::agent
