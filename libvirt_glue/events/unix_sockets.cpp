// SPDX-License-Identifier: Apache-2.0
#include "libvirt_glue/events/unix_sockets.h"

#include <cerrno>

#include <sys/un.h>

#include "base/os/system_text.h"

namespace scout::listener_protocol {
namespace {

/// `attach` is connect or bind.
Result<UniqueFd> attached(const std::string& path, int type,
                          int (*attach)(int, const sockaddr*, socklen_t)) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    if (path.copy(address.sun_path, sizeof(address.sun_path) - 1) != path.size()) {
        return fail(Errc::unavailable, path + ": " + system_text(ENAMETOOLONG));
    }
    if (path.starts_with('@')) {
        address.sun_path[0] = '\0';
    }
    UniqueFd socket{::socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
    if (socket &&
        attach(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0) {
        return socket;
    }
    const int error = errno;
    const auto other = error == EAGAIN ? Errc::timed_out : Errc::unavailable;
    return fail(error == EACCES || error == EPERM ? Errc::refused : other,
                path + ": " + system_text(error));
}

}  // namespace

Result<UniqueFd> connect_unix(const std::string& path, int type) {
    return attached(path, type, ::connect);
}

Result<UniqueFd> listen_unix(const std::string& path, int type) {
    auto server = attached(path, type, ::bind);
    if (server && ::listen(server->get(), 4) != 0) {
        return fail(Errc::unavailable, system_text(errno));
    }
    return server;
}

std::optional<Peer> accept_unix(int server) {
    Peer peer{.socket =
                  UniqueFd{::accept4(server, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK)}};
    socklen_t size = sizeof(peer.credentials);
    if (::getsockopt(peer.socket.get(), SOL_SOCKET, SO_PEERCRED, &peer.credentials, &size) != 0) {
        return std::nullopt;
    }
    return peer;
}

}  // namespace scout::listener_protocol
