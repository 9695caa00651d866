// SPDX-License-Identifier: Apache-2.0
#include "probe/responder.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <future>
#include <list>
#include <numeric>
#include <span>

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <poll.h>
#include <spdlog/spdlog.h>

#include "base/crypto/certificates.h"
#include "base/crypto/digest.h"
#include "base/crypto/openssl_handles.h"
#include "base/logging.h"

namespace scout::probe {
namespace {

using namespace std::chrono_literals;

/// A hole for one port proves nothing of the next one that virt-handler gets.
constexpr std::size_t listeners = 4;
constexpr std::size_t most_connections = 24;
constexpr std::size_t most_echoed = std::size_t{4} * largest_packet;
constexpr unsigned most_datagrams = 2000;
/// A prober that is kept out cannot say that it is done.
constexpr auto first_visit_limit = 10s;

}  // namespace

Result<std::unique_ptr<Responder>> Responder::open(Ticket terms, std::string asker,
                                                   const Budget& budget) {
    const auto address = parse_address(terms.address);
    std::array<unsigned char, token_bytes> secret{};
    if (!address || RAND_bytes(secret.data(), secret.size()) != 1) {
        return address ? fail(Errc::unavailable, "failed to generate random numbers")
                       : fail(address.error());
    }
    std::unique_ptr<Responder> made{new Responder(std::move(terms))};
    auto& ticket = made->ticket_;
    ticket.token = sha256_hex({bytes_of(secret).data(), secret.size()}).substr(0, token_bytes);
    for (std::size_t i = 0; i <= listeners; ++i) {
        auto link = Link::listen(address->is_v6(), i < listeners ? SOCK_STREAM : SOCK_DGRAM);
        if (!link) {
            return fail(std::move(link.error()));
        }
        (i < listeners ? ticket.ports.emplace_back() : ticket.udp_port) = link->local().port();
        made->listeners_.push_back(*std::move(link));
    }
    if (auto certified = made->certify(budget.clock().wall()); !certified) {
        return fail(std::move(certified.error()));
    }
    while (ticket.run_bytes > 0 && made->runs_.size() < runs.size()) {
        made->runs_.emplace_back(ticket);
    }
    made->thread_ =
        std::jthread([self = made.get(), asker = std::move(asker), budget](std::stop_token stop) {
            self->serve({budget.clock(), budget.left(), [self, &stop, &budget] {
                             return self->ended_ || stop.stop_requested() || budget.over();
                         }});
            const auto bytes =
                std::accumulate(self->runs_.begin(), self->runs_.end(), std::uint64_t{0},
                                [](auto sum, const Run& run) { return sum + run.moved(); });
            spdlog::info("probe answered asker={} reached={} bytes={} cut_short={}",
                         log_value(asker), self->visited_.load(), bytes, budget.over());
        });
    return made;
}

Status Responder::certify(WallTime now) {
    return make_authority("probe", {now, now + 1h}).map([this](const CertifiedKey& pair) {
        const auto both = pair.chain + pair.key;
        const openssl::Bio text{BIO_new_mem_buf(both.data(), static_cast<int>(both.size()))};
        const openssl::Certificate certificate{
            PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)};
        const openssl::Key key{PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, nullptr)};
        tls_ = make_tls_context();
        SSL_CTX_use_cert_and_key(tls_.get(), certificate.get(), key.get(), nullptr, 1);
    });
}

void Responder::serve(const Budget& budget) {
    std::array<pollfd, listeners + 1> asked{};
    std::ranges::transform(listeners_, asked.begin(),
                           [](const Link& each) { return pollfd{each.descriptor(), POLLIN, 0}; });
    std::list<std::future<void>> connections;
    const auto waiting = budget.part(first_visit_limit);
    while (!(visited_ ? budget : waiting).over()) {
        ::poll(asked.data(), asked.size(), static_cast<int>(Budget::glance.count()));
        if (asked.back().revents != 0) {
            answer_datagram(budget.clock());
        }
        connections.remove_if(
            [](const auto& each) { return each.wait_for(0s) != std::future_status::timeout; });
        for (const auto& each : std::span{asked}.first(listeners)) {
            UniqueFd peer{each.revents == 0
                              ? -1
                              : ::accept4(each.fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
            if (peer && connections.size() < most_connections) {
                // Where no thread is to be had it is deferred, and dropped above.
                connections.push_back(
                    std::async(&Responder::converse, this, Link{std::move(peer)}, budget));
            }
        }
    }
    ended_ = true;
    listeners_.clear();
}

bool Responder::is_token(const char* shown) const {
    return CRYPTO_memcmp(shown, ticket_.token.data(), token_bytes) == 0;
}

/// Answers are few, and for one sender: nobody is flooded in another's name.
void Responder::answer_datagram(const Clock& clock) {
    const auto& link = listeners_.back();
    Datagram head{};
    Endpoint sender;
    auto size = static_cast<socklen_t>(sender.capacity());
    if (::recvfrom(link.descriptor(), &head, sizeof head, 0, sender.data(), &size) != sizeof head ||
        !is_token(head.token.data()) || datagrams_ == most_datagrams) {
        return;
    }
    if (datagrams_++ == 0 && ::connect(link.descriptor(), sender.data(), size) != 0) {
        return;
    }
    head.path_mtu = link.path_mtu();
    head.wall_ms = clock.wall().time_since_epoch().count();
    std::memcpy(packet_.data(), &head, sizeof head);
    ::send(link.descriptor(), packet_.data(),
           std::clamp<std::size_t>(head.answer_bytes, sizeof head, packet_.size()), 0);
}

void Responder::converse(Link link, const Budget& budget) {
    std::array<char, token_bytes + 1> greeting{};
    if (!link.read(greeting, budget.part(answer_limit)) || !is_token(greeting.data())) {
        return;
    }
    visited_ = true;
    char asked = greeting.back();
    if (asked == ask_end) {
        ended_ = true;
    } else if (asked == ask_echo) {
        std::vector<char> room(largest_packet, asked);
        for (std::size_t size = 1; size > 0 && (echoed_ += size) < most_echoed &&
                                   link.write(std::span{room}.first(size), budget);) {
            size = link.read_some(room, budget);
        }
    } else if (const auto number = static_cast<unsigned char>(asked);
               number < runs_.size() && link.write(bytes_of(asked), budget)) {
        take_run(number, link, budget);
    }
}

void Responder::take_run(std::size_t number, Link& link, const Budget& budget) {
    if (runs.at(number).tls && !link.shake_hands(tls_.get(), budget.part(answer_limit))) {
        return;
    }
    auto& run = runs_[number];
    if (runs.at(number).back) {
        run.send(link, budget);
        return;
    }
    run.receive(link, budget);
    link.drop_tls();
    Rate rate = run.bits_per_second();
    if (link.write(bytes_of(rate), budget)) {
        // To close with bytes unread would reset the connection, perhaps before the rate is there.
        pollfd gone{link.descriptor(), POLLRDHUP, 0};
        for (const auto waiting = budget.part(answer_limit);
             !waiting.over() && ::poll(&gone, 1, static_cast<int>(Budget::glance.count())) == 0;) {
        }
    }
}

}  // namespace scout::probe
