// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "migration/pressure/eviction_thresholds.h"
#include "migration/pressure/kubelet_graces.h"
#include "migration/pressure/node_pressure.h"
#include "migration/pressure/node_shutdown.h"
#include "migration/pressure/pressure_trend.h"

/// What a node's agent tells others of its pressure, and when it is worth telling. Pure; any
/// thread; nothing here fails.
namespace scout::migration {

/// The signals that need a soft threshold, so that VMs have time to migrate.
inline constexpr std::array memory_and_disk_signals{
    PressureSignal::memory_available, PressureSignal::allocatable_memory_available,
    PressureSignal::nodefs_available, PressureSignal::imagefs_available};

/// One threshold of the kubelet. Times are ages, so that they mean something elsewhere.
struct PressureLine {
    PressureSignal signal{};
    /// None: a hard one. Else a soft one, that acts when it was passed for so long.
    std::optional<std::chrono::milliseconds> soft_grace;
    std::optional<SignalRoom> room;        ///< none: could not be read
    std::uint64_t at = 0;                  ///< where it lies, in the unit of the signal
    std::optional<TrendForecast> reached;  ///< none: it is not being approached, as far as known
    std::optional<std::chrono::milliseconds> passed_for;
    std::optional<std::chrono::milliseconds> evicts_in;
    bool warned = false;  ///< expected or passed within the last minutes
    std::optional<std::uint64_t> minimum_reclaim = {};  ///< in the unit of the signal

    friend bool operator==(const PressureLine&, const PressureLine&) = default;
};
[[nodiscard]] PressureLine line_of(const ThresholdOutlook& outlook, SteadyTime now);
/// Signals with a hard threshold and no soft one.
[[nodiscard]] std::vector<PressureSignal> hard_alone(const std::vector<PressureLine>& lines);

struct PressedLauncher {
    std::string vmi;  ///< "NAMESPACE/NAME"; empty: not known
    std::string pod_uid;
    std::optional<std::uint64_t> usage;            ///< in the unit of the signal; none: not known
    std::optional<std::uint64_t> request = {};     ///< none: not known, and counts as 0
    std::optional<std::int64_t> priority = {};     ///< likewise
    std::optional<std::chrono::seconds> vm_grace;  ///< what its owner lets it take to shut down
    /// For pid.available, where `usage` counts threads. None: the order is by `usage`.
    std::optional<std::uint64_t> processes = {};

    friend bool operator==(const PressedLauncher&, const PressedLauncher&) = default;
};

/// Launchers in the order in which the kubelet is expected to evict them for one signal, and those
/// that are ranked as it.
struct EvictionLine {
    PressureSignal signal{};
    std::vector<PressedLauncher> first;
    std::size_t others = 0;  ///< that come behind

    friend bool operator==(const EvictionLine&, const EvictionLine&) = default;
};

/// Why the order may differ from the kubelet's; empty if it should not.
[[nodiscard]] std::string_view order_caveat(const EvictionLine& order);

struct PressureReport {
    std::vector<PressureLine> lines;
    std::vector<EvictionLine> order;
    std::optional<KubeletGraces> graces;  ///< none: the kubelet's configuration is not known
    std::size_t short_guests = 0;         ///< VMs that want more time at a shutdown than it gives
    std::chrono::seconds longest_wanted{0};  ///< of them
    std::string trouble;                     ///< what is not known in full, and why; empty: all is
    NodeRoom without_threshold = {};         ///< those of memory_and_disk_signals that have no line
    std::optional<ShutdownDelay> shutdown_delay = {};
    /// The VMs ("NAMESPACE/NAME") with less than min_launcher_headroom below their memory limit.
    std::vector<std::string> near_limit = {};
    bool limits_checked = false;  ///< every launcher was compared with its limit

    friend bool operator==(const PressureReport&, const PressureReport&) = default;
};

/// A guest that has touched all its memory is close to the limit in percent, so this is absolute.
inline constexpr std::uint64_t min_launcher_headroom = std::uint64_t{32} << 20U;

/// So many launchers of an order are told; of a signal of which a threshold is near, so that those
/// are among them that can be moved, more.
inline constexpr std::size_t told_launchers = 5;
inline constexpr std::size_t told_near = 50;
/// So many lines are taken of what is told: nine signals, each with a hard and a soft threshold.
inline constexpr std::size_t most_lines = 18;

/// A threshold is expected, or passed.
[[nodiscard]] bool is_near(const PressureReport& report) noexcept;

/// Whether `now` is worth a message, so long after `told`: warnings at once, all else every ten
/// seconds at most; while nothing is near only steps of a twentieth, and what is not measured; who
/// would go first then every ten minutes at most.
[[nodiscard]] bool is_worth_telling(const PressureReport& told, const PressureReport& now,
                                    std::chrono::milliseconds since);

/// Thresholds of which a warning began with `now`; `before` may be null.
[[nodiscard]] std::vector<const PressureLine*> begun_warnings(const PressureReport* before,
                                                              const PressureReport& now);

}  // namespace scout::migration
