// SPDX-License-Identifier: Apache-2.0
#include "probe/protocol.h"

#include <algorithm>
#include <vector>

#include <netinet/tcp.h>
#include <openssl/rand.h>

namespace scout::probe {
namespace {

constexpr std::size_t block_bytes = std::size_t{128} << 10U;
constexpr int cold_part = 5;

/// Random, for a path may compress.
std::span<const char> block() {
    static const auto made = [] {
        std::vector<char> bytes(block_bytes);
        RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), block_bytes);
        return bytes;
    }();
    return made;
}

/// A part for one thread that asks the whole now and then, not for each block: that may take a
/// system call.
Budget glancing(const Budget& whole, std::chrono::milliseconds limit) {
    return {whole.clock(), limit, [&whole, next = SteadyTime{}]() mutable {
                if (const auto now = whole.clock().steady(); now >= next) {
                    if (whole.over()) {
                        return true;
                    }
                    next = now + Budget::glance;
                }
                return false;
            }};
}

}  // namespace

bool Run::count(std::size_t bytes, SteadyTime now, std::chrono::milliseconds limit) {
    const std::lock_guard guard(lock_);
    first_ = moved_ == 0 ? now : first_;
    if (moved_ + bytes > bytes_ || now - first_ > limit) {
        return false;
    }
    moved_ += bytes;
    last_ = std::max(last_, now);
    if (now - first_ <= time_ / cold_part && moved_ <= bytes_ / cold_part) {
        moved_cold_ = moved_;
        warm_ = last_;
    }
    return true;
}

void Run::send(Link& link, const Budget& budget) {
    // Full segments, as long as there is more.
    const int off = 0;
    ::setsockopt(link.descriptor(), IPPROTO_TCP, TCP_NODELAY, &off, sizeof off);
    const auto sending = glancing(budget, time_);
    while (count(block_bytes, budget.clock().steady(), time_) && link.write(block(), sending)) {
    }
    ::shutdown(link.descriptor(), SHUT_WR);
}

void Run::receive(Link& link, const Budget& budget) {
    std::array<char, SSL3_RT_MAX_PLAIN_LENGTH> room{};
    const auto receiving = glancing(budget, time_ + answer_limit);
    while (const auto bytes =
               link.tls() == nullptr ? link.skip(receiving) : link.read_some(room, receiving)) {
        if (!count(bytes, budget.clock().steady(), time_)) {
            return;
        }
    }
}

std::uint64_t Run::bits_per_second() const {
    const std::lock_guard guard(lock_);
    const std::chrono::duration<double> time = last_ - warm_;
    return time.count() <= 0 ? 0
                             : static_cast<std::uint64_t>(
                                   8.0 * static_cast<double>(moved_ - moved_cold_) / time.count());
}

std::uint64_t Run::moved() const {
    const std::lock_guard guard(lock_);
    return moved_;
}

}  // namespace scout::probe
