// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/async/budget.h"
#include "base/result.h"
#include "probe/facts.h"

namespace scout::probe {

class Responder;

/// What a node gives to each of the eight runs of a probe of throughput.
struct Allowance {
    std::uint64_t bytes = std::uint64_t{2} << 30U;  ///< 0: there are none
    std::chrono::milliseconds time{1000};
};

/// Both ends of probes on one node, as a polite guest: four of each at once, of which one measures
/// throughput; of those three in a row, then one a minute, and none while a VM migrates here. Any
/// thread; the clock outlives it.
class Station {
public:
    Station(Allowance allowance, const Clock& clock);
    ~Station();
    Station(const Station&) = delete;
    Station& operator=(const Station&) = delete;
    Station(Station&&) = delete;
    Station& operator=(Station&&) = delete;

    /// Lets somebody probe this node. `pod_address`: counts unless there is migration0. Errors:
    /// unavailable (too many), invalid.
    [[nodiscard]] Result<Ticket> admit(const std::string& pod_address, bool throughput,
                                       const std::string& asker);
    /// Probes another node. Blocking. Errors: unavailable (too many), those of measure().
    [[nodiscard]] Result<Path> probe(Ticket ticket, const std::string& asker, const Budget& budget);

    /// True ends probes of throughput at once.
    void set_migrating(bool migrating) noexcept { migrating_ = migrating; }
    /// One of them runs, or is admitted.
    [[nodiscard]] bool fills_path();

private:
    /// Cuts the ticket's throughput down to what may be. Under the lock.
    void allow(Ticket& ticket);
    /// Under the lock.
    [[nodiscard]] bool any_fills() const;

    Allowance allowance_;
    const Clock& clock_;
    std::atomic<bool> migrating_ = false;
    std::mutex lock_;
    SteadyTime refilled_;  ///< when the bucket is full again
    unsigned probing_ = 0;
    bool filling_ = false;  ///< one of those measures throughput
    std::vector<std::unique_ptr<Responder>> responders_;
};

}  // namespace scout::probe
