// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>

#include "base/async/task_scope.h"
#include "daemon/server/mutual_port.h"
#include "launcher/launchers.h"
#include "probe/station.h"

namespace scout::agent {

struct ProbeOptions {
    wire::Endpoint listen;
    std::filesystem::path authorities;  ///< of the aggregator; read again each minute
    probe::Allowance allowance;
};

/// Asks all launchers now, and twice a second while the station fills the path: their usual round
/// would tell of a migration when the probe is over. Loop thread; both outlive it.
[[nodiscard]] Task<> heed_migrations(launcher::Launchers* launchers, probe::Station* station);

/// Probes of the network, as the cluster's own aggregators order them. They run on gRPC's threads
/// and their own, so that the loop stays free for VMs. Loop thread; what it is given outlives it.
class ProbeService {
public:
    /// `launchers` may be null.
    ProbeService(const asio::any_io_executor& loop, BlockingPool& pool, const Clock& clock,
                 launcher::Launchers* launchers, ProbeOptions options);

    void use(const CertifiedKey& certificate);
    void spawn(TaskScope& scope);

private:
    class Calls;
    [[nodiscard]] Task<> keep_trust();
    [[nodiscard]] Task<> give_way();

    BlockingPool& pool_;
    launcher::Launchers* launchers_;
    ProbeOptions options_;
    std::shared_ptr<Calls> calls_;
    daemon::MutualPort port_;
    Alarm alarm_;
    Alarm throughput_asked_;
    CertifiedKey certificate_;
    hypervisor::Subscription news_;
};

/// A guest's current dirty rate in MiB/s. It takes two calls: each returns the measurement that the
/// call before it started.
[[nodiscard]] Task<Result<std::uint64_t>> measure_dirty_rate(launcher::Launchers* launchers,
                                                             std::string pod_uid);

}  // namespace scout::agent
