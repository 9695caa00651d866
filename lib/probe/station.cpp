// SPDX-License-Identifier: Apache-2.0
#include "probe/station.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/logging.h"
#include "probe/measure.h"
#include "probe/responder.h"

namespace scout::probe {
namespace {

using namespace std::chrono_literals;

constexpr unsigned at_once = 4;
constexpr int in_a_row = 3;
constexpr auto refill = 1min;
constexpr auto session_limit = 50s;

tl::unexpected<Error> too_many() {
    return fail(Errc::unavailable, "the agent has too many probes at once: try again");
}

}  // namespace

Station::Station(Allowance allowance, const Clock& clock)
    : allowance_(allowance), clock_(clock), refilled_(clock.steady()) {}

Station::~Station() = default;

bool Station::any_fills() const {
    return filling_ || std::ranges::any_of(responders_, [](const auto& each) {
               return !each->ended() && each->ticket().run_bytes > 0;
           });
}

bool Station::fills_path() {
    const std::lock_guard guard(lock_);
    return any_fills();
}

void Station::allow(Ticket& ticket) {
    const auto now = clock_.steady();
    if (allowance_.bytes == 0) {
        ticket.withheld = "throughput probes are disabled on one of the agents";
    } else if (migrating_) {
        ticket.withheld = "throughput is not measured while a VM migrates on one of the nodes";
    } else if (any_fills()) {
        ticket.withheld = "another throughput probe is running on one of the nodes: try again";
    } else if (refilled_ > now + (in_a_row - 1) * refill) {
        ticket.withheld = "throughput was measured too often: try again in a minute";
    } else {
        refilled_ = std::max(refilled_, now) + refill;
    }
    ticket.run_bytes = ticket.withheld.empty() ? std::min(ticket.run_bytes, allowance_.bytes) : 0;
    ticket.run_ms = std::min(ticket.run_ms, static_cast<std::uint32_t>(allowance_.time.count()));
}

Result<Ticket> Station::admit(const std::string& pod_address, bool throughput,
                              const std::string& asker) {
    const auto of_pod = parse_address(pod_address);
    if (!of_pod) {
        return fail(of_pod.error());
    }
    const auto address = migration_address().value_or(*of_pod);
    Ticket terms{.address = address.to_string(),
                 .interface = interface_of(address),
                 .pod_mtu_bytes = mtu_of(*of_pod)};
    const std::lock_guard guard(lock_);
    std::erase_if(responders_, [](const auto& each) { return each->ended(); });
    if (responders_.size() == at_once) {
        return too_many();
    }
    if (throughput) {
        terms.run_bytes = allowance_.bytes;
        terms.run_ms = static_cast<std::uint32_t>(allowance_.time.count());
        allow(terms);
    }
    const Budget budget(clock_, session_limit,
                        [this, fills = terms.run_bytes > 0] { return fills && migrating_; });
    return Responder::open(std::move(terms), asker, budget).map([this](auto&& responder) {
        return responders_.emplace_back(std::forward<decltype(responder)>(responder))->ticket();
    });
}

Result<Path> Station::probe(Ticket ticket, const std::string& asker, const Budget& budget) {
    std::unique_lock guard(lock_);
    if (probing_ == at_once) {
        return too_many();
    }
    if (ticket.run_bytes > 0) {
        allow(ticket);
    }
    const bool fills = ticket.run_bytes > 0;
    ++probing_;
    filling_ = filling_ || fills;
    guard.unlock();
    auto path = measure(ticket, {clock_, budget.left(), [this, fills, &budget] {
                                     return (fills && migrating_) || budget.over();
                                 }});
    spdlog::info("probe completed asker={} to={} throughput={} cut_short={}", log_value(asker),
                 log_value(ticket.address), fills,
                 log_value(path ? path->cut_short : path.error().message));
    guard.lock();
    --probing_;
    filling_ = filling_ && !fills;
    return path;
}

}  // namespace scout::probe
