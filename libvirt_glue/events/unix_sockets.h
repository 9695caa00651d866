// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include <sys/socket.h>

#include "base/os/unique_fd.h"
#include "base/result.h"

/// Non-blocking Unix sockets. `type` is SOCK_STREAM or SOCK_SEQPACKET.
namespace scout::listener_protocol {

/// Errors: refused (no permission), timed_out (the server's backlog is full), unavailable.
[[nodiscard]] Result<UniqueFd> connect_unix(const std::string& path, int type);

/// As in libvirt, "@" begins an abstract name, which is padded to the full address.
[[nodiscard]] Result<UniqueFd> listen_unix(const std::string& path, int type);

struct Peer {
    UniqueFd socket;
    ucred credentials{};
};
[[nodiscard]] std::optional<Peer> accept_unix(int server);

}  // namespace scout::listener_protocol
