// SPDX-License-Identifier: Apache-2.0
#include "listener/launcher_watch.h"

#include <algorithm>
#include <random>
#include <string>
#include <system_error>

#include <sys/stat.h>

#include "libvirt_glue/events/unix_sockets.h"

namespace scout::listener {
namespace {

using libvirt_glue::Subscription;

constexpr std::chrono::milliseconds min_backoff{200};
/// Each refusal puts two errors in the launcher's log.
constexpr std::chrono::milliseconds max_backoff = std::chrono::minutes{5};
constexpr std::chrono::minutes stable_after{1};
/// libvirt itself lets a query wait 30 s for a busy domain.
constexpr int polls_until_hanging = 4;

}  // namespace

void LauncherWatch::offer(UniqueFd socket_file) {
    socket_file_ = std::move(socket_file);
    if (!reached_) {
        retry_at_ = {};
        backoff_ = {};
    }
    tick();
}

bool LauncherWatch::gone() const {
    struct stat info{};
    return !relay_ && ::fstat(socket_file_.get(), &info) == 0 && info.st_nlink == 0;
}

void LauncherWatch::tick() {
    const auto now = parts_.clock.steady();
    if (relay_) {
        check_connection(now);
    } else if (now >= retry_at_ && !gone()) {
        connect(now);
    }
}

void LauncherWatch::connect(SteadyTime now) {
    attempted_at_ = now;
    const auto path = "/proc/self/fd/" + std::to_string(socket_file_.get());
    auto daemon = listener_protocol::connect_unix(path, SOCK_STREAM);
    reached_ = daemon.has_value();
    if (!daemon) {
        const auto code = socket_file_ ? daemon.error().code : Errc::refused;
        const auto other = code == Errc::timed_out ? State::hanging : State::connecting;
        retry_later(code == Errc::refused ? State::permission_denied : other, now);
        return;
    }
    const auto name = "@virt-scout-" + std::to_string(std::random_device{}());
    auto server = listener_protocol::listen_unix(name, SOCK_STREAM);
    if (!server) {
        retry_later(State::connecting, now);
        return;
    }
    relay_ =
        std::make_shared<Relay>(parts_.loop, parts_.clock, std::move(*daemon), std::move(*server));
    relay_->start();
    try {
        subscription_ = std::make_unique<Subscription>(name, parts_.sink);
    } catch (const std::system_error&) {  // the pod's limit of threads
        relay_.reset();
        retry_later(State::connecting, now);
    }
}

void LauncherWatch::check_connection(SteadyTime now) {
    if (relay_->take_loss()) {
        throttled_until_ = now + stable_after;
        report_gap();
    }
    const auto subscription = subscription_->state();
    if (relay_->closed()) {
        disconnect(now);
    } else if (subscription == Subscription::State::failed) {
        relay_->end();
    } else if (relay_->waited(now) > polls_until_hanging * parts_.poll_interval) {
        // It stays connected: a daemon whose QEMU hangs still reports QEMU's end.
        state_ = State::hanging;
    } else if (subscription == Subscription::State::subscribed) {
        state_ = now < throttled_until_ ? State::throttled : State::connected;
        if (std::exchange(interrupted_, false)) {
            report_gap();
        }
        // All launchers are polled in the same tick, so they share the event thread's wake-ups.
        const auto interval = parts_.poll_interval / (subscription_->copies() ? 5 : 1);
        if (now - now.time_since_epoch() % interval > polled_at_) {
            polled_at_ = now;
            subscription_->poll();
        }
    }
}

void LauncherWatch::disconnect(SteadyTime now) {
    const auto violation = relay_->violation();
    const bool subscribed = subscription_->state() == Subscription::State::subscribed;
    relay_.reset();
    subscription_.reset();
    if (violation == RpcFilter::Violation::none) {
        // This is how every launcher ends. It is a gap only if the daemon returns.
        interrupted_ = interrupted_ || subscribed;
        retry_later(subscribed ? State::connecting : State::refused, now);
        return;
    }
    report_gap();
    retry_later(violation == RpcFilter::Violation::flood ? State::throttled : State::invalid, now);
}

void LauncherWatch::retry_later(State state, SteadyTime now) {
    state_ = state;
    backoff_ = now - attempted_at_ > stable_after
                   ? min_backoff
                   : std::clamp(2 * backoff_, min_backoff, max_backoff);
    retry_at_ = now + backoff_;
}

}  // namespace scout::listener
