// SPDX-License-Identifier: Apache-2.0
#include "agent/events/listener_server.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <utility>
#include <variant>

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/multiple_exceptions.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/events/socket_offers.h"
#include "base/logging.h"
#include "base/os/system_text.h"
#include "libvirt_glue/events/listener_protocol.h"
#include "libvirt_glue/events/unix_sockets.h"
#include "wire/grpc/unix_socket.h"

namespace scout::agent {
namespace {

constexpr auto readable = asio::posix::stream_descriptor::wait_read;
constexpr const char* no_listener = "no-listener";
constexpr uid_t qemu_user = 107;
constexpr std::chrono::milliseconds packet_interval{1};
constexpr std::chrono::seconds accept_interval{1};
constexpr std::chrono::seconds listen_interval{30};
constexpr std::chrono::seconds max_silence = listener_protocol::heartbeat * 7 / 2;
/// Long, so that a hanging file system takes only one of the pool's threads.
constexpr std::chrono::hours scan_timeout{24};

Task<> pause_for(asio::any_io_executor loop, std::chrono::milliseconds time) {
    asio::steady_timer timer(loop, time);
    co_await timer.async_wait(as_result);
}

Result<UniqueFd> listen_at(wire::UnixSocketPlace& place) {
    auto server = listener_protocol::listen_unix(place.private_name(), SOCK_SEQPACKET);
    if (!server) {
        return server;
    }
    // The listener shares neither the user nor the group. is_listener() checks each peer.
    if (::chmod(place.private_name().c_str(), 0666) != 0) {
        return fail(Errc::unavailable, system_text(errno));
    }
    return place.publish().map([&server] { return std::move(*server); });
}

bool is_listener(const ucred& peer) {
    return peer.uid == qemu_user || peer.uid == 0 || peer.uid == ::geteuid();
}

}  // namespace

ListenerServer::ListenerServer(Parts parts)
    : parts_(std::move(parts)),
      connected_(prometheus::BuildGauge()
                     .Name("virt_scout_listener_connected")
                     .Help("1 while the listener for libvirt's events reports to this agent.")
                     .Register(parts_.registry)
                     .Add({})),
      sockets_(prometheus::BuildGauge()
                   .Name("virt_scout_listener_sockets")
                   .Help("Launchers' libvirt sockets, by the state of the listener's connection.")
                   .Register(parts_.registry)),
      gaps_(prometheus::BuildCounter()
                .Name("virt_scout_listener_gaps_total")
                .Help("Times that domain events may have been lost.")
                .Register(parts_.registry)
                .Add({})),
      listener_(parts_.loop),
      received_{.state = no_listener} {
    publish_health();
}

Task<> ListenerServer::run() {
    for (;;) {
        const auto error = co_await serve();
        spdlog::warn("failed to open events-socket; domain events are missing error={}",
                     log_value(error.message));
        co_await pause_for(parts_.loop, listen_interval);
    }
}

Task<Error> ListenerServer::serve() {
    using namespace asio::experimental::awaitable_operators;
    auto place = wire::UnixSocketPlace::claim(parts_.socket);
    auto socket = place.and_then(listen_at);
    if (!socket) {
        co_return socket.error();
    }
    asio::posix::stream_descriptor server(parts_.loop, socket->release());
    for (;;) {
        co_await server.async_wait(readable, as_result);
        if (auto peer = listener_protocol::accept_unix(server.native_handle());
            peer && is_listener(peer->credentials)) {
            listener_.assign(peer->socket.release());
            last_packet_ = parts_.clock.steady();
            try {
                co_await (receive() || offer_sockets());
            } catch (const asio::multiple_exceptions& both) {
                std::rethrow_exception(both.first_exception());  // a cancellation ends both
            }
            listener_.close();
            received_ = {.state = no_listener};
            publish_health();
        }
        co_await pause_for(parts_.loop, accept_interval);
    }
}

Task<> ListenerServer::receive() {
    std::array<char, listener_protocol::max_packet_bytes + 1> packet{};
    for (;;) {
        co_await listener_.async_wait(readable, as_result);
        const auto size = ::recv(listener_.native_handle(), packet.data(), packet.size(), 0);
        if (size > 0) {
            if (const auto taken = take({packet.data(), static_cast<std::size_t>(size)}); !taken) {
                spdlog::warn("the listener sent an invalid packet; disconnecting it error={}",
                             log_value(taken.error().message));
                co_return;
            }
        } else if (size == 0 || (errno != EAGAIN && errno != ECONNRESET)) {
            // ECONNRESET comes once, before the last packets of a peer that left offers unread.
            co_return;
        }
        co_await pause_for(parts_.loop, packet_interval);
    }
}

Task<> ListenerServer::offer_sockets() {
    const auto offers = std::make_shared<SocketOffers>(
        parts_.pods_dir, UniqueFd{::fcntl(listener_.native_handle(), F_DUPFD_CLOEXEC, 0)});
    while (parts_.clock.steady() - last_packet_ < max_silence) {
        auto scan = [offers, now = parts_.clock.steady()] { return offers->scan(now); };
        const auto next = co_await offload(parts_.pool, scan_timeout, std::move(scan));
        if (!next &&
            (next.error().code == Errc::timed_out || next.error().code == Errc::cancelled)) {
            co_return;  // the scan may still be running
        }
        pods_readable_ = next.has_value();
        publish_health();  // here and not for each packet, which limits the rate of reports
        co_await pause_for(parts_.loop, next.value_or(SocketOffers::scan_interval));
    }
    spdlog::warn("the listener is silent; disconnecting it");
}

Status ListenerServer::take(std::string_view packet) {
    auto message = listener_protocol::decode(packet);
    if (!message) {
        return fail(message.error());
    }
    last_packet_ = parts_.clock.steady();
    if (auto* const health = std::get_if<migration::ListenerHealth>(&*message)) {
        received_ = std::move(*health);
        return {};
    }
    auto& event = std::get<migration::DomainEvent>(*message);
    const auto now = parts_.clock.wall();
    event.at = std::min(event.at, now);
    const bool stale = now - event.at > migration::event_replay_period;
    if (stale || event.kind == migration::DomainEventKind::gap) {
        gaps_.Increment();
    }
    if (!stale) {
        parts_.on_event(std::move(event));
    }
    return {};
}

void ListenerServer::publish_health() {
    auto health = received_;
    health.gaps = static_cast<std::uint64_t>(gaps_.Value());
    if (!pods_readable_ && health.state != no_listener) {
        health.state = "pods-unreadable";
    }
    if (health == published_) {
        return;
    }
    connected_.Set(health.state == no_listener ? 0 : 1);
    for (const auto state : listener_protocol::socket_states) {
        const auto found =
            std::ranges::find(health.launchers, state, &migration::LauncherConnections::state);
        sockets_.Add({{"state", std::string{state}}})
            .Set(found == health.launchers.end() ? 0 : found->count);
    }
    published_ = health;
    parts_.on_health(std::move(health));
}

}  // namespace scout::agent
