// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include <openssl/ssl.h>

#include "base/async/budget.h"
#include "base/os/unique_fd.h"
#include "base/releaser.h"
#include "probe/address.h"
#include "probe/facts.h"

namespace scout::probe {

using TlsContext = std::unique_ptr<SSL_CTX, Releaser<SSL_CTX_free>>;

/// Prefers the cipher that virt-handlers agree on, and believes anybody: probes tell no secrets.
[[nodiscard]] TlsContext make_tls_context();

/// A socket on which a thread waits, for no longer than a budget: times that are measured on a
/// loop would hold what else it does. One thread; the process ignores SIGPIPE.
class Link {
public:
    explicit Link(UniqueFd socket) noexcept : socket_(std::move(socket)) {}

    /// `type`: SOCK_STREAM, or SOCK_DGRAM, whose packets must not be fragmented.
    [[nodiscard]] static tl::expected<Link, Reach> dial(const Endpoint& peer, int type,
                                                        const Budget& budget);
    /// On a port that the kernel chooses, of all interfaces, as virt-handler binds (dossier §8).
    /// Errors: unavailable.
    [[nodiscard]] static Result<Link> listen(bool ipv6, int type);

    /// From now on with TLS; a context with a certificate is the server's.
    [[nodiscard]] bool shake_hands(SSL_CTX* context, const Budget& budget);
    /// Null before shake_hands().
    [[nodiscard]] SSL* tls() const noexcept { return tls_.get(); }
    /// Goes on without TLS, of which nothing is under way.
    void drop_tls() noexcept { tls_.reset(); }

    /// 0: the end, a fault, or the budget is over.
    [[nodiscard]] std::size_t read_some(std::span<char> into, const Budget& budget);
    /// The same without a copy, of a stream without TLS.
    [[nodiscard]] std::size_t skip(const Budget& budget);
    [[nodiscard]] bool read(std::span<char> into, const Budget& budget);
    [[nodiscard]] bool write(std::span<const char> bytes, const Budget& budget);

    [[nodiscard]] int descriptor() const noexcept { return socket_.get(); }
    [[nodiscard]] Endpoint local() const;
    /// What the kernel believes of the path to the peer.
    [[nodiscard]] std::uint32_t path_mtu() const;
    /// What TCP makes its packets at most, without the IP header.
    [[nodiscard]] std::uint32_t segment_bytes() const;

private:
    [[nodiscard]] bool wait(short events, const Budget& budget) const;
    /// Repeats the call while it would block; what it answers, or 0.
    template <class Call>
    [[nodiscard]] std::size_t persist(short events, const Budget& budget, Call call);

    UniqueFd socket_;
    std::unique_ptr<SSL, Releaser<SSL_free>> tls_;
};

}  // namespace scout::probe
