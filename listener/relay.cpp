// SPDX-License-Identifier: Apache-2.0
#include "listener/relay.h"

#include <array>
#include <cerrno>
#include <optional>
#include <string_view>

#include <sys/socket.h>
#include <unistd.h>

#include "libvirt_glue/events/unix_sockets.h"

namespace scout::listener {
namespace {

using Socket = asio::posix::stream_descriptor;
/// Holds any call of the client, which writes each at once.
using ReadBuffer = std::array<char, 20'480>;

/// Nothing at the stream's end. Descriptors that a peer attaches are discarded.
std::optional<std::string_view> read_from(Socket& socket, ReadBuffer& buffer) {
    const auto size = ::recv(socket.native_handle(), buffer.data(), buffer.size(), 0);
    if (size == 0 || (size < 0 && errno != EAGAIN)) {
        return std::nullopt;
    }
    return std::string_view{buffer.data(), size < 0 ? 0 : static_cast<std::size_t>(size)};
}

/// False if the peer's buffer is full. A peer that has left is no error: its last events are
/// unread.
bool write_to(Socket& socket, std::string_view bytes) {
    if (bytes.empty() || !socket.is_open()) {
        return true;
    }
    const auto size = ::send(socket.native_handle(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    return size < 0 ? errno != EAGAIN : size == std::ssize(bytes);
}

}  // namespace

Relay::Relay(const asio::any_io_executor& loop, const Clock& clock, UniqueFd daemon,
             UniqueFd server)
    : clock_(clock),
      daemon_(loop, daemon.release()),
      server_(loop, server.release()),
      client_(loop) {}

void Relay::when_readable(Socket& socket, void (Relay::*read)()) {
    socket.async_wait(Socket::wait_read, [weak = weak_from_this(), &socket,
                                          read](const boost::system::error_code& /*error*/) {
        const auto self = weak.lock();
        if (self && socket.is_open()) {
            ((*self).*read)();
            self->when_readable(socket, read);
        }
    });
}

void Relay::end() {
    daemon_.close();
    server_.close();
    // After a full close, libvirt would read one more message and discard the others.
    if (client_.is_open()) {
        ::shutdown(client_.native_handle(), SHUT_WR);
    }
}

void Relay::accept_client() {
    auto peer = listener_protocol::accept_unix(server_.native_handle());
    // An abstract socket is open to the whole network namespace.
    if (!peer || peer->credentials.pid != ::getpid()) {
        end();
        return;
    }
    server_.close();
    client_.assign(peer->socket.release());
    when_readable(client_, &Relay::read_client);
    when_readable(daemon_, &Relay::read_daemon);
}

void Relay::read_client() {
    ReadBuffer buffer;
    const auto call = read_from(client_, buffer);
    if (!call) {
        client_.close();
        end();
    } else if (!write_to(daemon_, *call)) {
        violation_ = RpcFilter::Violation::flood;
        end();
    } else if (!call->empty()) {
        filter_.from_client(*call, clock_.steady());
    }
}

void Relay::read_daemon() {
    ReadBuffer buffer;
    const auto bytes = read_from(daemon_, buffer);
    if (!bytes) {
        end();
        return;
    }
    const auto output = filter_.from_daemon(*bytes, clock_.steady());
    const bool written = write_to(client_, output.to_client) && write_to(daemon_, output.to_daemon);
    lost_events_ = lost_events_ || output.lost_events;
    violation_ = written ? output.violation : RpcFilter::Violation::flood;
    if (violation_ != RpcFilter::Violation::none) {
        end();
    }
}

}  // namespace scout::listener
