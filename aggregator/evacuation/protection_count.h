// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>

#include <boost/asio/any_io_executor.hpp>

#include "aggregator/registry/registry.h"
#include "aggregator/runtime/cluster_objects.h"
#include "assess/codes.h"
#include "base/async/alarm.h"
#include "base/async/offload.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "cluster/evacuation/vm_protection.h"
#include "migration/evacuation/vm_protection.h"

namespace scout::aggregator {

/// How many of the VMs that run would be moved if their nodes told their launchers to stop, and how
/// many would not for which reason. Counted anew after changes, all at once and in the pool: every
/// ten seconds, and less often where there are so many VMs that it would take more than half a
/// percent of a core. Only the leader counts. The same pass counts those findings of
/// `scoutctl check` that need neither all pods nor a simulation.
///
/// Loop thread. Everything that the constructor takes by reference must outlive it; it adds
/// handlers to the informers, which run elsewhere.
class ProtectionCount {
public:
    /// By migration::ProtectionVerdict.
    using Counts = std::array<std::size_t, migration::protection_verdicts>;
    /// The number of subjects by code; a finding about the whole cluster counts as one.
    using FindingCounts = std::map<assess::Code, std::size_t>;

    ProtectionCount(const asio::any_io_executor& loop, ClusterObjects& objects,
                    std::function<bool()> leads, BlockingPool& pool, const Clock& clock);

    /// What agents report of their kubelets counts too. Before run(); the registry outlives this.
    void hear(const Registry& registry);

    /// Counts until it is cancelled.
    [[nodiscard]] Task<> run();

    /// As of the last count; none: not counted yet, or another process leads.
    [[nodiscard]] const std::optional<Counts>& counts() const noexcept { return counts_; }
    /// Empty while counts() is.
    [[nodiscard]] const FindingCounts& findings() const noexcept { return findings_; }

    static constexpr std::chrono::milliseconds count_every{10'000};

private:
    [[nodiscard]] Task<> turn();
    [[nodiscard]] bool may_count() const;

    ClusterObjects& objects_;
    const Registry* registry_ = nullptr;
    std::function<bool()> leads_;
    BlockingPool& pool_;
    const Clock& clock_;
    Alarm alarm_;
    bool changed_ = true;
    std::optional<SteadyTime> not_before_;
    std::optional<Counts> counts_;
    FindingCounts findings_;
};

}  // namespace scout::aggregator
