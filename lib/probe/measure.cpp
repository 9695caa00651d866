// SPDX-License-Identifier: Apache-2.0
#include "probe/measure.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <future>
#include <optional>
#include <string>
#include <utility>

#include "probe/protocol.h"

namespace scout::probe {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t most_ports = 8;
constexpr std::uint32_t least_trips = 5;
constexpr std::uint32_t most_trips = 100;
constexpr auto trips_time = 300ms;
/// A size is too large when it is lost so often while small ones behind it come back.
constexpr int losses_of_a_size = 6;

/// `trip`: false if it was lost.
template <class Trip>
RoundTrips time_trips(const Budget& budget, Trip trip) {
    std::vector<std::uint32_t> times;
    std::uint32_t sent = 0;
    for (const auto enough = budget.part(trips_time);
         sent < least_trips || (sent < most_trips && !enough.over()); ++sent) {
        const auto begin = budget.clock().steady();
        if (trip()) {
            times.push_back(static_cast<std::uint32_t>((budget.clock().steady() - begin) / 1us));
        }
    }
    return round_trips(std::move(times), sent);
}

/// The datagrams of one probe.
class Pinger {
public:
    Pinger(Link link, const Ticket& ticket, std::chrono::milliseconds patience,
           const Budget& budget)
        : link_(std::move(link)),
          ticket_(ticket),
          patience_(patience),
          budget_(budget),
          ip_header_(link_.local().address().is_v6() ? 40 : 20) {}

    [[nodiscard]] bool ping() {
        send(0, 0);
        return hear(number_).has_value();
    }
    [[nodiscard]] std::optional<std::int64_t> clock_ahead_ms() const { return ahead_ms_; }
    /// Makes a hundred of them, the rest at once: on a long path few were timed.
    void count_losses(RoundTrips& trips);
    [[nodiscard]] PathMtu mtu(bool back, std::uint32_t segment_bytes);

private:
    void send(std::uint32_t packet_bytes, std::uint32_t answer_packet_bytes);
    /// The number of the next answer from that one on.
    [[nodiscard]] std::optional<std::uint32_t> hear(std::uint32_t from);
    /// None: nothing comes back any more.
    [[nodiscard]] std::optional<bool> passes(bool back, std::uint32_t packet_bytes);
    [[nodiscard]] std::uint32_t headers() const { return ip_header_ + 8; }
    [[nodiscard]] std::uint32_t smallest() const {
        return headers() + std::uint32_t{sizeof(Datagram)};
    }

    Link link_;
    const Ticket& ticket_;
    std::chrono::milliseconds patience_;
    const Budget& budget_;
    std::uint32_t ip_header_;
    std::vector<char> packet_ = std::vector<char>(largest_packet);
    std::uint32_t number_ = 0;
    std::uint32_t far_mtu_ = 0;
    std::optional<std::int64_t> ahead_ms_;
};

void Pinger::send(std::uint32_t packet_bytes, std::uint32_t answer_packet_bytes) {
    Datagram head{};
    ticket_.token.copy(head.token.data(), token_bytes);
    head.number = ++number_;
    head.answer_bytes = std::max(answer_packet_bytes, smallest()) - headers();
    std::memcpy(packet_.data(), &head, sizeof head);
    ::send(link_.descriptor(), packet_.data(), std::max(packet_bytes, smallest()) - headers(), 0);
}

std::optional<std::uint32_t> Pinger::hear(std::uint32_t from) {
    const auto begin = budget_.clock().wall();
    for (const auto waiting = budget_.part(patience_); !waiting.over();) {
        Datagram head{};
        if (link_.read_some(bytes_of(head), waiting) == sizeof head && head.number >= from) {
            const auto middle = begin + (budget_.clock().wall() - begin) / 2;
            ahead_ms_ = head.wall_ms - middle.time_since_epoch().count();
            far_mtu_ = head.path_mtu;
            return head.number;
        }
    }
    return std::nullopt;
}

void Pinger::count_losses(RoundTrips& trips) {
    const auto first = number_ + 1;
    auto awaited = most_trips - trips.sent;
    for (; trips.sent < most_trips; ++trips.sent) {
        send(0, 0);
    }
    while (awaited > 0 && hear(first)) {
        --awaited;
    }
    trips.lost += awaited;
}

/// A small one follows each large one: its answer tells at once, however slow the path is.
std::optional<bool> Pinger::passes(bool back, std::uint32_t packet_bytes) {
    const auto first = number_ + 1;
    int lost = 0;
    for (int silent = 0; lost < losses_of_a_size;) {
        send(back ? 0 : packet_bytes, back ? packet_bytes : 0);
        send(0, 0);
        const auto heard = hear(first);
        if (heard && (*heard - first) % 2 == 0) {
            return true;
        }
        ++(heard ? lost : silent);
        if (silent == losses_of_a_size) {
            return std::nullopt;
        }
    }
    return false;
}

PathMtu Pinger::mtu(bool back, std::uint32_t segment_bytes) {
    const auto believed = [this, back, segment_bytes] {
        return std::min(
            {segment_bytes + ip_header_, back ? far_mtu_ : link_.path_mtu(), largest_packet});
    };
    auto good = smallest();
    auto bad = believed() + 1;
    for (auto size = bad - 1; good + 1 < bad; size = (good + bad) / 2) {
        const auto passed = passes(back, size);
        if (!passed) {
            return {};
        }
        (*passed ? good : bad) = size;
    }
    return {.sent_bytes = believed(), .passed_bytes = good};
}

class Prober {
public:
    Prober(const Ticket& ticket, Address address, const Budget& budget)
        : ticket_(ticket), address_(std::move(address)), budget_(budget) {}

    /// A connection to an open port, if there is one.
    [[nodiscard]] std::optional<Link> try_ports(Path& path);
    void time(Link& echo, Path& path) const;
    void fill(Path& path) const;
    /// Also when the budget is over: the responder has its place again.
    void say_done() const { static_cast<void>(greet(port_, ask_end, {budget_.clock(), 500ms})); }

private:
    [[nodiscard]] tl::expected<Link, Reach> greet(std::uint16_t port, char asked,
                                                  const Budget& budget) const;
    /// The rate of all streams of the run when this one ended; 0: it failed.
    [[nodiscard]] std::uint64_t stream(std::size_t number, Run* run, SSL_CTX* tls) const;

    const Ticket& ticket_;
    Address address_;
    const Budget& budget_;
    std::uint16_t port_ = 0;
};

tl::expected<Link, Reach> Prober::greet(std::uint16_t port, char asked,
                                        const Budget& budget) const {
    auto link = Link::dial({address_, port}, SOCK_STREAM, budget.part(answer_limit));
    const auto waiting = budget.part(answer_limit);
    char said = 0;
    if (link &&
        !(link->write(ticket_.token + asked, waiting) && link->read(bytes_of(said), waiting))) {
        return tl::unexpected(waiting.over() ? Reach::silent : Reach::reset);
    }
    if (link && said != asked) {
        return tl::unexpected(Reach::silent);
    }
    return link;
}

std::optional<Link> Prober::try_ports(Path& path) {
    std::vector<std::future<tl::expected<Link, Reach>>> tries;
    tries.reserve(ticket_.ports.size());
    for (const auto port : ticket_.ports) {
        tries.push_back(std::async(&Prober::greet, this, port, ask_echo, budget_));
    }
    std::optional<Link> open;
    for (std::size_t i = 0; i < tries.size(); ++i) {
        auto link = tries[i].get();
        path.ports.push_back({ticket_.ports[i], link ? Reach::open : link.error()});
        if (link) {
            port_ = ticket_.ports[i];
            open = *std::move(link);
        }
    }
    return open;
}

void Prober::time(Link& echo, Path& path) const {
    const auto waiting = budget_.part(answer_limit);
    path.stream = time_trips(budget_, [&echo, &waiting] {
        char byte = 0;
        return echo.write(bytes_of(byte), waiting) && echo.read(bytes_of(byte), waiting);
    });
    auto link = Link::dial({address_, ticket_.udp_port}, SOCK_DGRAM, budget_);
    if (!link) {
        return;
    }
    Pinger pinger(*std::move(link), ticket_, 200ms + 2ms * (path.stream.p50_us / 1000), budget_);
    path.udp = time_trips(budget_, [&pinger] { return pinger.ping(); });
    path.clock_ahead_ms = pinger.clock_ahead_ms();
    if (path.udp.lost < path.udp.sent) {
        pinger.count_losses(path.udp);
        path.mtu = pinger.mtu(false, echo.segment_bytes());
        path.mtu_back = pinger.mtu(true, echo.segment_bytes());
    } else if (path.stream.lost == 0) {
        // Migrations need TCP alone, which tells whether full packets pass, though not what would.
        const auto sent =
            std::min(echo.segment_bytes() + (address_.is_v6() ? 40 : 20), largest_packet);
        std::vector<char> full(largest_packet);
        const auto stalling = budget_.part(answer_limit);
        const bool passes = echo.write(full, stalling) && echo.read(full, stalling);
        if (passes || stalling.over()) {
            path.mtu = path.mtu_back = {sent, passes ? sent : 0};
        }
    }
}

std::uint64_t Prober::stream(std::size_t number, Run* run, SSL_CTX* tls) const {
    auto link = greet(port_, static_cast<char>(number), budget_);
    if (!link || (runs.at(number).tls && !link->shake_hands(tls, budget_.part(answer_limit)))) {
        return 0;
    }
    if (runs.at(number).back) {
        run->receive(*link, budget_);
        return run->bits_per_second();
    }
    // What is still queued in the end is dropped: it would slow the next run down.
    const linger at_once{.l_onoff = 1, .l_linger = 0};
    ::setsockopt(link->descriptor(), SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    run->send(*link, budget_);
    link->drop_tls();
    Rate rate = 0;
    return link->read(bytes_of(rate), budget_.part(answer_limit)) ? rate.value() : 0;
}

void Prober::fill(Path& path) const {
    const auto tls = make_tls_context();
    // Slow start takes some ten round trips, and a fifth of a run is left out.
    if (path.stream.p50_us / 1000 * 50 > ticket_.run_ms) {
        path.cut_short =
            "the path has high latency, so its throughput may be higher than measured: raise "
            "throughput-time on both agents";
    }
    for (std::size_t number = 0; number < runs.size(); ++number) {
        Run run(ticket_);
        auto measured = runs.at(number);
        std::vector<std::future<std::uint64_t>> streams(measured.streams);
        for (auto& each : streams) {
            each = std::async(&Prober::stream, this, number, &run, tls.get());
        }
        for (auto& each : streams) {
            measured.bits_per_second = std::max(measured.bits_per_second, each.get());
        }
        if (measured.bits_per_second == 0 || budget_.over()) {
            path.cut_short =
                "the throughput measurement was aborted: a migration started on one of the nodes, "
                "the path stalled, or the time limit was reached";
            return;
        }
        path.throughput.push_back(measured);
    }
}

}  // namespace

RoundTrips round_trips(std::vector<std::uint32_t> times_us, std::uint32_t sent) {
    const auto count = times_us.size();
    RoundTrips out{.sent = sent, .lost = sent - static_cast<std::uint32_t>(count)};
    if (count == 0) {
        return out;
    }
    std::uint64_t steps = 0;
    for (std::size_t i = 1; i < count; ++i) {
        steps += std::max(times_us[i], times_us[i - 1]) - std::min(times_us[i], times_us[i - 1]);
    }
    out.jitter_us = static_cast<std::uint32_t>(steps / std::max<std::size_t>(count - 1, 1));
    std::ranges::sort(times_us);
    out.min_us = times_us.front();
    out.p50_us = times_us[(count - 1) / 2];
    out.p99_us = times_us[(count * 99 - 1) / 100];
    return out;
}

Result<Path> measure(const Ticket& ticket, const Budget& budget) {
    const auto address = parse_address(ticket.address);
    if (!address || ticket.token.size() != token_bytes ||
        ticket.token.find_first_not_of("0123456789abcdef") != std::string::npos ||
        ticket.ports.empty() || ticket.ports.size() > most_ports) {
        return fail(Errc::invalid, "expected a ticket with an address, a token and 1 to 8 ports");
    }
    Path path{.target_interface = ticket.interface,
              .target_pod_mtu_bytes = ticket.pod_mtu_bytes,
              .cut_short = ticket.withheld};
    if (const auto route = Link::dial({*address, ticket.ports.front()}, SOCK_DGRAM, budget)) {
        path.source_interface = interface_of(route->local().address());
    }
    Prober prober(ticket, *address, budget);
    auto echo = prober.try_ports(path);
    if (echo) {
        prober.time(*echo, path);
    }
    const bool whole = !budget.over();
    if (echo && ticket.run_bytes > 0 && !path.mtu.is_black_hole() &&
        !path.mtu_back.is_black_hole()) {
        prober.fill(path);
    }
    if (echo) {
        prober.say_done();
    }
    return whole
               ? Result<Path>{std::move(path)}
               : fail(Errc::cancelled,
                      "the probe was aborted: a migration started, or the time limit was reached");
}

}  // namespace scout::probe
