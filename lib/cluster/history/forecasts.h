// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "cluster/history/durations.h"
#include "cluster/history/migration_history.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/policy/tune_advice.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"
#include "migration/policy/convergence.h"
#include "migration/policy/dirty_rate.h"
#include "migration/policy/migration_policy.h"

namespace scout::cluster {

/// How a VM's next migration goes. Times include the start of the target pod.
struct Forecast {
    Basis basis = Basis::assumed;
    std::optional<std::int64_t> seconds = {};  ///< none: it times out, or the memory is not known
    TimeRange range = {};
    bool converges = true;

    // What explains the forecast, in bytes per second. Zero if it is only assumed.
    std::uint64_t speed = 0;
    std::uint64_t dirty_rate = 0;

    // Of a migration that does not converge.
    bool certain = false;  ///< no assumption about the guest or the network is involved
    std::string evidence = {};
    TuneAdvice advice = {};

    std::uint64_t disk_bytes = 0;  ///< of the claims that it copies
    /// Of the VM's last migration under the same settings.
    std::optional<migration::MigrationStats> last = {};
};

/// Forecasts each VM from the best evidence that the objects have. Refers to the objects. Pure.
class Forecasts {
public:
    explicit Forecasts(const Objects& objects);
    /// The history replaces the objects' VMIs and migrations.
    Forecasts(const Objects& objects, MigrationHistory history);

    [[nodiscard]] const MigrationHistory& history() const { return history_; }
    /// `disk_bytes`: of the claims that a planned move copies. Those of a volume migration that
    /// KubeVirt has accepted count by themselves.
    [[nodiscard]] Forecast of(const kube::Vmi& vmi, std::uint64_t disk_bytes = 0) const;
    /// If false, the forecast's basis is `assumed`. This is much faster than of().
    [[nodiscard]] bool has_evidence(const kube::Vmi& vmi) const;
    /// The evidence that the VM's next migration is certain to time out, or nothing.
    [[nodiscard]] std::string certain_timeout(const kube::Vmi& vmi) const;

private:
    struct Settings {
        MigrationNumbers numbers;
        std::string_view policy;
    };
    /// A VM's migrations that are comparable to its next one.
    struct Past {
        std::vector<std::chrono::seconds> transfers;     ///< of those that succeeded, sorted
        const Attempt* timeout = nullptr;                ///< the last one, if it timed out
        std::optional<migration::MigrationStats> stats;  ///< the latest
    };

    void learn_speeds();
    [[nodiscard]] Past past_of(const kube::Vmi& vmi, const Settings& next) const;
    [[nodiscard]] Settings settings_of(const kube::Vmi& vmi) const;
    [[nodiscard]] Basis add_evidence(const kube::Vmi& vmi, std::string_view policy,
                                     migration::MigrationLoad& load) const;
    [[nodiscard]] Forecast from_model(const migration::MigrationLoad& load,
                                      const MigrationNumbers& numbers, Basis basis) const;
    [[nodiscard]] Forecast from_transfers(const std::vector<std::chrono::seconds>& times,
                                          std::uint64_t bytes) const;
    [[nodiscard]] Forecast from_timeout(std::chrono::seconds length, WallTime ended) const;

    const Objects* objects_;
    std::vector<migration::MigrationPolicy> policies_;
    MigrationHistory history_;
    std::unordered_map<std::string_view, const kube::Labels*> namespaces_;
    std::unordered_map<std::string_view, const migration::DirtyRate*> dirty_rates_;  ///< by UID
    /// Bytes of guest memory per second in the cluster's recent migrations, by policy.
    std::map<std::string_view, migration::Range> speeds_;
};

}  // namespace scout::cluster
