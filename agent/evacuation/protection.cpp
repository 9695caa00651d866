// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/protection.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "agent/evacuation/handover.h"
#include "agent/evacuation/hook_server.h"
#include "base/async/timer.h"
#include "base/logging.h"

namespace scout::agent {
namespace {

/// An agent that has just started knows neither launchers nor rules, and would let go what the one
/// before held. So long nobody can call it, as if it had started that much later.
constexpr std::chrono::seconds rules_limit{3};
constexpr std::chrono::seconds launchers_limit{10};
constexpr std::chrono::milliseconds poll_interval{20};
/// No agent answers preStop hooks during a handover, and they wait only 3 s.
constexpr std::chrono::milliseconds handover_timeout{500};
/// A leader's rules are better than saved ones, so it gets this long to respond after a start.
constexpr std::chrono::seconds handover_interval{2};
using HandoverAge = std::chrono::duration<std::int64_t, std::deca>;

Protection::Ports real_ports(const Protection::Options& options, const Protection::Parts& parts) {
    Protection::Ports ports{.state = state_files_in(options.state_dir),
                            .fifos = stop_hook_fifos_in(options.pods_dir, parts.loop, parts.pool)};
    if (!options.hook_socket.empty()) {
        ports.make_socket = [loop = parts.loop, path = options.hook_socket](HookService& hook) {
            return std::make_unique<HookServer>(loop, path, hook.service());
        };
    }
    return ports;
}

}  // namespace

Protection::Protection(Options options, Parts parts)
    : Protection(options.evacuations, parts, real_ports(options, parts)) {}

Protection::Protection(const Evacuations::Options& options, Parts parts, Ports ports)
    : state_(std::move(ports.state)),
      parts_(std::move(parts)),
      metrics_(parts_.registry),
      evacuator_(options, {.loop = parts_.loop,
                           .clock = parts_.clock,
                           .launchers = parts_.launchers,
                           .pool = parts_.pool,
                           .metrics = metrics_,
                           .state = state_,
                           .tell = parts_.tell,
                           .fifos = std::move(ports.fifos)}),
      service_({.loop = parts_.loop,
                .clock = parts_.clock,
                .evacuator = evacuator_,
                .metrics = metrics_,
                .node = options.node}) {
    if (ports.make_socket) {
        server_ = ports.make_socket(service_);
        server_->on_change([this](bool served) { evacuations().set_hook_served(served); });
    }
}

void Protection::spawn(TaskScope& scope) {
    scope.spawn("evacuations", [this] { return evacuator_.run(); });
    if (state_) {
        scope.spawn("handover", [this] { return keep_handover(); });
    }
    if (server_) {
        scope.spawn("node hook", [this] { return serve_hook(); });
    }
}

Task<> Protection::serve_hook() {
    const auto begun = parts_.clock.steady();
    Timer timer(parts_.loop);
    const auto knows_enough = [this, begun] {
        const auto since = parts_.clock.steady() - begun;
        const bool rules = !parts_.has_leader || evacuator_.evacuations().rules().has_value();
        return evacuator_.remembers() && (rules || since >= rules_limit) &&
               (parts_.launchers.looked() || since >= launchers_limit);
    };
    while (!knows_enough()) {
        timer.expires_after(poll_interval);
        co_await timer.wait();
    }
    if (server_) {
        co_await server_->run();
    }
}

Task<> Protection::take_over() {
    if (!state_) {
        co_return;
    }
    auto work = [state = state_, now = parts_.clock.steady()] { return state->take_handover(now); };
    const auto handover = co_await offload(parts_.pool, handover_timeout, std::move(work));
    if (handover) {
        evacuations().take(*handover);
    } else if (handover.error().code != Errc::not_found) {
        spdlog::warn("failed to read the previous agent's evacuation rules reason={}",
                     log_value(handover.error().message));
    }
}

Task<> Protection::hand_over() {
    const auto handover = evacuations().handover();
    if (!handover || !state_) {
        co_return;
    }
    auto work = [state = state_, kept = *handover] { return state->write_handover(kept); };
    const auto written = co_await offload(parts_.pool, handover_timeout, std::move(work));
    if (!written) {
        spdlog::warn("failed to save the evacuation rules for the next agent reason={}",
                     log_value(written.error().message));
    }
}

/// Keeps the file current, so that an agent that is killed also leaves its rules behind.
Task<> Protection::keep_handover() {
    Timer timer(parts_.loop);
    timer.expires_after(handover_interval);
    co_await timer.wait();
    co_await take_over();
    std::string saved;
    for (;;) {
        auto handover = evacuations().handover();
        if (handover) {
            // An idle agent then writes only every ten seconds.
            handover->leader_heard = std::chrono::floor<HandoverAge>(handover->leader_heard);
        }
        const auto text = handover ? format_handover(*handover) : std::string{};
        if (text != saved) {
            auto work = [state = state_, handover] {
                return handover ? state->write_handover(*handover)
                                : state->take_handover({}).map([](const Handover&) {});
            };
            // Evacuator already warns about a state folder that cannot be written.
            const auto written = co_await offload(parts_.pool, handover_timeout, std::move(work));
            saved = written || !handover ? text : saved;
        }
        timer.expires_after(handover_interval);
        co_await timer.wait();
    }
}

Task<> Protection::stop() {
    // The next agent starts as soon as the hook's socket is gone.
    co_await hand_over();
    co_await service_.stop();
    if (server_) {
        co_await server_->stop(&parts_.pool);
    }
    co_await evacuator_.stop();
}

void Protection::tell(daemon::Health& health) const {
    const auto what = evacuator_.evacuations().text();
    if (!server_) {
        health.note("evacuation", "VM stops are not delayed: hook-socket is not set");
        return;
    }
    const bool served = server_->trouble().empty();
    health.note("evacuation",
                served ? what : "VM stops are not delayed: the node hook is not running");
    health.set("node hook", server_->trouble());
}

}  // namespace scout::agent
