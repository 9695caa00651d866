// SPDX-License-Identifier: Apache-2.0
#include "listener/listener.h"

#include <array>
#include <cstdint>
#include <stdexcept>
#include <utility>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>
#include <sys/socket.h>

#include "base/logging.h"
#include "libvirt_glue/events/unix_sockets.h"

namespace scout::listener {

using listener_protocol::socket_states;

Listener::Listener(Options options, const asio::any_io_executor& loop, const Clock& clock)
    : options_(std::move(options)), loop_(loop), clock_(clock), agent_(loop) {
    try {
        event_thread_ = libvirt_glue::EventThread::share();
    } catch (const std::runtime_error& error) {
        spdlog::error("failed to load libvirt error={}", log_value(error.what()));
    }
}

void Listener::tick() {
    if (!agent_.is_open()) {
        connect_to_agent();
    }
    for (auto& [pod_uid, launcher] : launchers_) {
        const auto before = launcher.state();
        launcher.tick();
        if (launcher.state() != before) {
            spdlog::info("libvirt socket changed pod_uid={} state={}", log_value(pod_uid),
                         socket_states.at(static_cast<std::size_t>(launcher.state())));
        }
    }
    std::erase_if(launchers_, [](const auto& each) { return each.second.expired(); });
    send_health();
    outbox_.expire(clock_.steady());
    flush();
}

void Listener::connect_to_agent() {
    auto socket = listener_protocol::connect_unix(options_.agent_socket, SOCK_SEQPACKET);
    if (!socket) {
        if (connect_error_ != socket.error().message) {
            connect_error_ = socket.error().message;
            spdlog::info("waiting for the agent error={}", log_value(connect_error_));
        }
        return;
    }
    spdlog::info("connected to the agent");
    connect_error_.clear();
    agent_.assign(socket->release());
    health_due_ = {};
    await_offers();
}

void Listener::await_offers() {
    const auto receive = [this](const boost::system::error_code& /*error*/) {
        if (auto offer = listener_protocol::receive_offer(agent_.native_handle())) {
            watch(std::move(*offer));
        } else if (offer.error().code != Errc::not_found) {
            agent_.close();
            outbox_.rewind();
            return;
        }
        await_offers();
    };
    agent_.async_wait(asio::posix::stream_descriptor::wait_read, receive);
}

void Listener::watch(listener_protocol::Offer offer) {
    const bool full = launchers_.size() >= listener_protocol::max_sockets;
    if (!event_thread_ || (full && !launchers_.contains(offer.pod_uid))) {
        return;
    }
    const auto sink = [this, pod_uid = offer.pod_uid](migration::DomainEvent event) {
        event.pod_uid = pod_uid;
        event.at = clock_.wall();
        asio::post(loop_, [this, stamped = std::move(event)] { publish(stamped); });
    };
    const LauncherWatch::Parts parts{
        .loop = loop_, .clock = clock_, .poll_interval = options_.poll_interval, .sink = sink};
    launchers_.try_emplace(offer.pod_uid, parts).first->second.offer(std::move(offer.socket_file));
}

void Listener::publish(migration::DomainEvent event) {
    if (event.kind == migration::DomainEventKind::copy_progress) {
        send(listener_protocol::encode(event));  // the next one replaces it, so it is not kept
        return;
    }
    outbox_.add(std::move(event), clock_.steady());
    flush();
}

void Listener::send_health() {
    std::array<std::uint32_t, socket_states.size()> counts{};
    for (const auto& [pod_uid, launcher] : launchers_) {
        counts.at(static_cast<std::size_t>(launcher.state())) += launcher.gone() ? 0U : 1U;
    }
    migration::ListenerHealth health{.state = event_thread_ ? "listening" : "no-libvirt"};
    for (std::size_t state = 0; state < counts.size(); ++state) {
        if (counts.at(state) > 0) {
            health.launchers.push_back(
                {.state = std::string{socket_states.at(state)}, .count = counts.at(state)});
        }
    }
    const auto now = clock_.steady();
    if ((health != sent_health_ || now >= health_due_) && send(listener_protocol::encode(health))) {
        sent_health_ = std::move(health);
        health_due_ = now + listener_protocol::heartbeat;
    }
}

void Listener::flush() {
    outbox_.flush([this](const auto& event) { return send(listener_protocol::encode(event)); });
}

bool Listener::send(std::string_view packet) {
    return agent_.is_open() &&
           ::send(agent_.native_handle(), packet.data(), packet.size(), MSG_NOSIGNAL) > 0;
}

}  // namespace scout::listener
