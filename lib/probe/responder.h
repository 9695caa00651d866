// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "probe/protocol.h"

namespace scout::probe {

/// The probed side of one probe: ports that are open to whoever shows its ticket, until the prober
/// is done, the budget is over or this is destroyed. Has threads of its own; logs one line.
class Responder {
public:
    /// `terms`: all of the ticket but token and ports. `asker`: for the log. Errors: unavailable;
    /// invalid (the address).
    [[nodiscard]] static Result<std::unique_ptr<Responder>> open(Ticket terms, std::string asker,
                                                                 const Budget& budget);

    [[nodiscard]] const Ticket& ticket() const noexcept { return ticket_; }
    [[nodiscard]] bool ended() const noexcept { return ended_; }

private:
    explicit Responder(Ticket terms) : ticket_(std::move(terms)) {}

    [[nodiscard]] Status certify(WallTime now);
    void serve(const Budget& budget);
    void answer_datagram(const Clock& clock);
    void converse(Link link, const Budget& budget);
    void take_run(std::size_t number, Link& link, const Budget& budget);
    [[nodiscard]] bool is_token(const char* shown) const;

    Ticket ticket_;
    std::vector<Link> listeners_;  ///< that of datagrams last
    TlsContext tls_;
    std::deque<Run> runs_;
    std::vector<char> packet_ = std::vector<char>(largest_packet);
    unsigned datagrams_ = 0;
    std::atomic<std::size_t> echoed_ = 0;
    std::atomic<bool> visited_ = false;
    std::atomic<bool> ended_ = false;
    std::jthread thread_;
};

}  // namespace scout::probe
