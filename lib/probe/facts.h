// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What probes see of a network. Plain data; each name tells its unit.
namespace scout::probe {

/// How a connection went.
enum class Reach : std::uint8_t {
    untried,  ///< not allowed, or there was no time
    open,
    refused,   ///< nobody listens, or a firewall says so
    filtered,  ///< no answer at all
    reset,     ///< taken, and then broken off
    silent,    ///< taken, and then nothing came, or something else
    unroutable,
    unresolved,
};
[[nodiscard]] std::string_view to_string(Reach reach) noexcept;

/// One address of a synchronization controller, as a client without a key sees it (dossier §16).
struct Dial {
    std::string address;
    Reach reach = Reach::untried;
    std::string detail;
    std::string certificate;               ///< that it serves, PEM
    std::vector<std::string> authorities;  ///< subjects of those whose clients it takes
};

struct SyncPort {
    std::string name;         ///< "host:port"
    bool consistent = true;   ///< asked twice, the name had the same addresses
    std::vector<Dial> dials;  ///< of each of them
};

struct RoundTrips {
    std::uint32_t sent = 0;
    std::uint32_t lost = 0;
    std::uint32_t min_us = 0;
    std::uint32_t p50_us = 0;
    std::uint32_t p99_us = 0;
    std::uint32_t jitter_us = 0;  ///< mean difference between one and the next
};

/// Sizes of IP packets in one direction. Where less passes than is sent, the path is a black hole.
struct PathMtu {
    std::uint32_t sent_bytes = 0;  ///< by TCP, after all that interfaces, MSS and ICMP have told it
    std::uint32_t passed_bytes = 0;  ///< the largest that came through whole; 0: not known

    [[nodiscard]] bool is_black_hole() const noexcept { return passed_bytes < sent_bytes; }
};

struct Throughput {
    bool back = false;  ///< from the target to the source
    bool tls = false;
    std::uint32_t streams = 1;
    std::uint64_t bits_per_second = 0;
};

struct PortReach {
    std::uint16_t port = 0;
    Reach reach = Reach::untried;
};

/// The path between two agents. What is none, or has zeros, was not measured.
struct Path {
    std::string source_interface;
    std::string target_interface;
    std::vector<PortReach> ports;
    RoundTrips udp;
    RoundTrips stream;
    PathMtu mtu;
    PathMtu mtu_back;
    std::uint32_t source_pod_mtu_bytes = 0;  ///< of the pod network, which need not be this path
    std::uint32_t target_pod_mtu_bytes = 0;
    std::optional<std::int64_t> clock_ahead_ms;  ///< the target's
    std::vector<Throughput> throughput;
    std::optional<std::uint64_t> dirty_bytes_per_second;  ///< of the guest that was named
    std::optional<std::uint64_t> resident_bytes;          ///< likewise
    std::string cut_short;  ///< why something that was asked for is missing
};

/// What the probed side allows one prober.
struct Ticket {
    std::string address;  ///< a literal one
    std::string interface;
    std::uint32_t pod_mtu_bytes = 0;
    std::string token;  ///< shown with each connection and datagram
    std::vector<std::uint16_t> ports;
    std::uint16_t udp_port = 0;
    std::uint64_t run_bytes = 0;  ///< of each run of throughput; 0: there is none
    std::uint32_t run_ms = 0;
    std::string withheld;  ///< why there is none though it was asked for
};

/// As KubeVirt calls the interface of a dedicated migration network (dossier §8).
inline constexpr std::string_view migration_interface = "migration0";

}  // namespace scout::probe
