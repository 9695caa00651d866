// SPDX-License-Identifier: Apache-2.0
#include "probe/link.h"

#include <algorithm>
#include <cerrno>

#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <sys/syscall.h>

#include "base/os/system_text.h"

namespace scout::probe {
namespace {

void set_option(int socket, int level, int name, int value) {
    ::setsockopt(socket, level, name, &value, sizeof value);
}

template <class T = int>
T option(int socket, int level, int name) {
    T value{};
    socklen_t size = sizeof value;
    ::getsockopt(socket, level, name, &value, &size);
    return value;
}

UniqueFd open_socket(const Endpoint& like, int type) {
    UniqueFd made{::socket(like.protocol().family(), type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
    if (type == SOCK_STREAM) {
        set_option(made.get(), IPPROTO_TCP, TCP_NODELAY, 1);
    } else if (like.address().is_v6()) {
        set_option(made.get(), IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_DO);
    } else {
        set_option(made.get(), IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO);
    }
    return made;
}

Reach reach_of(int error) {
    switch (error) {
        case ECONNREFUSED:
            return Reach::refused;
        case ECONNRESET:
        case EPIPE:
            return Reach::reset;
        case ETIMEDOUT:
        case EACCES:
        case EPERM:
            return Reach::filtered;
        case EBADF:
            return Reach::untried;
        default:
            return Reach::unroutable;
    }
}

}  // namespace

TlsContext make_tls_context() {
    TlsContext context{SSL_CTX_new(TLS_method())};
    SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
    SSL_CTX_set_ciphersuites(
        context.get(),
        "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
    SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_num_tickets(context.get(), 0);
    SSL_CTX_set_read_ahead(context.get(), 1);
    return context;
}

tl::expected<Link, Reach> Link::dial(const Endpoint& peer, int type, const Budget& budget) {
    if (budget.over()) {
        return tl::unexpected(Reach::untried);
    }
    Link link{open_socket(peer, type)};
    int error = ::connect(link.descriptor(), peer.data(), static_cast<socklen_t>(peer.size())) == 0
                    ? 0
                    : errno;
    if (error == EINPROGRESS) {
        error = link.wait(POLLOUT, budget) ? option(link.descriptor(), SOL_SOCKET, SO_ERROR)
                                           : ETIMEDOUT;
    }
    if (error != 0) {
        return tl::unexpected(reach_of(error));
    }
    return link;
}

Result<Link> Link::listen(bool ipv6, int type) {
    constexpr int backlog = 32;
    const Endpoint any{ipv6 ? boost::asio::ip::tcp::v6() : boost::asio::ip::tcp::v4(), 0};
    Link link{open_socket(any, type)};
    if (::bind(link.descriptor(), any.data(), static_cast<socklen_t>(any.size())) != 0 ||
        (type == SOCK_STREAM && ::listen(link.descriptor(), backlog) != 0)) {
        const int error = errno;
        return fail(Errc::unavailable, "failed to open a probe port: " + system_text(error));
    }
    return link;
}

bool Link::wait(short events, const Budget& budget) const {
    pollfd asked{.fd = descriptor(), .events = events, .revents = 0};
    while (!budget.over()) {
        if (::poll(&asked, 1, static_cast<int>(std::min(budget.left(), Budget::glance).count())) >
            0) {
            return true;
        }
    }
    return false;
}

template <class Call>
std::size_t Link::persist(short events, const Budget& budget, Call call) {
    while (!budget.over()) {
        const ssize_t done = call();
        if (done > 0) {
            return static_cast<std::size_t>(done);
        }
        bool again = done < 0 && (errno == EAGAIN || errno == EINTR);
        if (tls_) {
            const int error = SSL_get_error(tls(), static_cast<int>(done));
            again = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
            events = error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
        }
        if (!again || !wait(events, budget)) {
            break;
        }
    }
    return 0;
}

bool Link::shake_hands(SSL_CTX* context, const Budget& budget) {
    ERR_clear_error();
    tls_.reset(SSL_new(context));
    SSL_set_fd(tls(), descriptor());
    const auto step = SSL_CTX_get0_certificate(context) != nullptr ? &SSL_accept : &SSL_connect;
    return persist(POLLIN, budget, [this, step] { return step(tls()); }) > 0;
}

std::size_t Link::read_some(std::span<char> into, const Budget& budget) {
    return persist(POLLIN, budget, [this, into]() -> ssize_t {
        return tls_ ? SSL_read(tls(), into.data(), static_cast<int>(into.size()))
                    : ::recv(descriptor(), into.data(), into.size(), 0);
    });
}

std::size_t Link::skip(const Budget& budget) {
    // Not recv(), which sanitizers take to write to its buffer.
    return persist(POLLIN, budget, [this] {
        return ::syscall(SYS_recvfrom, descriptor(), nullptr, std::size_t{1} << 20U, MSG_TRUNC,
                         nullptr, nullptr);
    });
}

bool Link::read(std::span<char> into, const Budget& budget) {
    for (std::size_t done = 1; done > 0 && !into.empty(); into = into.subspan(done)) {
        done = read_some(into, budget);
    }
    return into.empty();
}

bool Link::write(std::span<const char> bytes, const Budget& budget) {
    for (std::size_t done = 1; done > 0 && !bytes.empty(); bytes = bytes.subspan(done)) {
        done = persist(POLLOUT, budget, [this, bytes]() -> ssize_t {
            return tls_ ? SSL_write(tls(), bytes.data(), static_cast<int>(bytes.size()))
                        : ::send(descriptor(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
        });
    }
    return bytes.empty();
}

Endpoint Link::local() const {
    Endpoint own;
    auto size = static_cast<socklen_t>(own.capacity());
    ::getsockname(descriptor(), own.data(), &size);
    return own;
}

std::uint32_t Link::path_mtu() const {
    return local().address().is_v6() ? option<std::uint32_t>(descriptor(), IPPROTO_IPV6, IPV6_MTU)
                                     : option<std::uint32_t>(descriptor(), IPPROTO_IP, IP_MTU);
}

std::uint32_t Link::segment_bytes() const {
    const auto info = option<tcp_info>(descriptor(), IPPROTO_TCP, TCP_INFO);
    const std::uint32_t header = (info.tcpi_options & TCPI_OPT_TIMESTAMPS) != 0 ? 32 : 20;
    return info.tcpi_snd_mss + header;
}

}  // namespace scout::probe
