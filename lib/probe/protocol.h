// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <span>

#include <boost/endian/arithmetic.hpp>

#include "probe/link.h"

/// What prober and responder say on their sockets. A connection begins with the ticket's token and
/// one byte, which the responder sends back: the number of a run, or one of those below.
namespace scout::probe {

inline constexpr std::size_t token_bytes = 32;
inline constexpr char ask_echo = 'e';  ///< each further byte comes back too
inline constexpr char ask_end = 'q';   ///< of the session

/// What a migration does stands first: it has eight streams where it has several (dossier §8).
inline constexpr std::array<Throughput, 8> runs{{{false, true, 1},
                                                 {false, true, 8},
                                                 {false, false, 1},
                                                 {false, false, 8},
                                                 {true, true, 1},
                                                 {true, true, 8},
                                                 {true, false, 1},
                                                 {true, false, 8}}};

/// For a connection, or an answer: a SYN is sent three times by then.
inline constexpr std::chrono::milliseconds answer_limit{3500};
/// No network has larger packets; loopback's are not tried.
inline constexpr std::uint32_t largest_packet = 16384;

/// Heads datagrams of both directions; the rest is padding.
struct Datagram {
    std::array<char, token_bytes> token;
    boost::endian::big_uint32_t number;
    boost::endian::big_uint32_t answer_bytes;
    boost::endian::big_uint32_t path_mtu;  ///< as the responder's kernel believes
    boost::endian::big_int48_t wall_ms;    ///< the responder's
};

/// Bits per second, with which the responder answers the end of what it was sent.
using Rate = boost::endian::big_uint64_t;

template <class T>
[[nodiscard]] std::span<char> bytes_of(T& plain) noexcept {
    return {reinterpret_cast<char*>(&plain), sizeof plain};
}

/// One run of throughput on one side, for all of its streams: they count together, so that one
/// which goes on when another has ended is not taken for more. Any thread.
class Run {
public:
    explicit Run(const Ticket& ticket) : bytes_(ticket.run_bytes), time_(ticket.run_ms) {}

    /// Until bytes or time are used up, and then closes its direction.
    void send(Link& link, const Budget& budget);
    /// Until the sender ends, or goes beyond the bytes.
    void receive(Link& link, const Budget& budget);
    /// Of what was received after the first fifth, in which TCP starts slowly.
    [[nodiscard]] std::uint64_t bits_per_second() const;
    [[nodiscard]] std::uint64_t moved() const;

private:
    /// False: that was too much, or too late.
    [[nodiscard]] bool count(std::size_t bytes, SteadyTime now, std::chrono::milliseconds limit);

    std::uint64_t bytes_;
    std::chrono::milliseconds time_;
    mutable std::mutex lock_;
    std::uint64_t moved_ = 0;
    std::uint64_t moved_cold_ = 0;
    SteadyTime first_;
    SteadyTime warm_;
    SteadyTime last_;
};

}  // namespace scout::probe
