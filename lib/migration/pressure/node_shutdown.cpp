// SPDX-License-Identifier: Apache-2.0
#include "migration/pressure/node_shutdown.h"

#include <algorithm>

#include "migration/pressure/eviction_order.h"

namespace scout::migration {

namespace {

/// There must be one.
const ShutdownPriority& step_of(const NodeShutdown& shutdown, std::int64_t priority) {
    const auto lower = [](const ShutdownPriority& a, const ShutdownPriority& b) {
        return a.priority < b.priority;
    };
    // The highest one that the pod reaches, or else the lowest of all.
    auto chosen = std::min_element(shutdown.by_priority.begin(), shutdown.by_priority.end(), lower);
    for (auto one = shutdown.by_priority.begin(); one != shutdown.by_priority.end(); ++one) {
        if (one->priority <= priority && one->priority > chosen->priority) {
            chosen = one;
        }
    }
    return *chosen;
}

}  // namespace

std::optional<std::chrono::seconds> shutdown_grace(const NodeShutdown& shutdown,
                                                   std::int64_t priority) {
    using std::chrono::seconds;
    if (shutdown.by_priority.empty()) {
        if (shutdown.total <= std::chrono::milliseconds{0}) {
            return std::nullopt;
        }
        const auto own =
            priority >= critical_priority ? shutdown.critical : shutdown.total - shutdown.critical;
        return std::chrono::floor<seconds>(std::max(own, std::chrono::milliseconds{0}));
    }
    return step_of(shutdown, priority).grace;
}

std::chrono::milliseconds delay_of(const NodeShutdown& shutdown) {
    std::chrono::milliseconds steps{0};
    for (const auto& step : shutdown.by_priority) {
        steps += step.grace;
    }
    return shutdown.by_priority.empty() ? shutdown.total : steps;
}

std::string_view how_to_give_more(const NodeShutdown& shutdown) noexcept {
    return shutdown.by_priority.empty()
               ? "raise the kubelet's shutdownGracePeriod"
               : "raise the step for priority 0 in the kubelet's shutdownGracePeriodByPodPriority";
}

std::optional<ShutdownDelay> shutdown_delay(const NodeShutdown& shutdown,
                                            const std::optional<LoginManager>& manager) {
    using std::chrono::seconds;
    const auto wanted = std::chrono::floor<seconds>(delay_of(shutdown));
    if (!manager || manager->shutting_down || wanted <= seconds{0}) {
        return std::nullopt;
    }
    return ShutdownDelay{.kubelet = wanted,
                         .logind = std::chrono::floor<seconds>(manager->longest_delay),
                         .has_lock = manager->kubelet_delays};
}

std::string logind_warning(const std::optional<ShutdownDelay>& delay) {
    if (!delay || (delay->has_lock && delay->logind >= delay->kubelet)) {
        return {};
    }
    const auto start = "the kubelet is set to delay a shutdown by " +
                       std::to_string(delay->kubelet.count()) + " s";
    if (delay->logind >= delay->kubelet) {
        return start +
               ", but holds no logind delay lock, so pods get no time; search the kubelet's log "
               "for \"shutdown manager\"";
    }
    // A kubelet that cannot raise the limit at its start takes no lock, and does not try again.
    return start + ", but logind waits " + std::to_string(delay->logind.count()) +
           " s at most: raise InhibitDelayMaxSec in the drop-in that sets it last (see "
           "systemd-analyze cat-config systemd/logind.conf)" +
           (delay->has_lock ? "" : ", and restart the kubelet, which holds no logind delay lock");
}

bool handler_stops_with_vms(const NodeShutdown& shutdown) {
    static_assert(handler_priority < critical_priority);
    return shutdown.by_priority.empty() ||
           &step_of(shutdown, 0) == &step_of(shutdown, handler_priority);
}

std::optional<std::chrono::seconds> shutdown_grace(const NodeShutdown& shutdown,
                                                   const std::optional<LoginManager>& manager,
                                                   std::int64_t priority) {
    const auto given = shutdown_grace(shutdown, priority);
    if (!given || !manager) {
        return given;
    }
    if (!manager->kubelet_delays) {
        return std::nullopt;
    }
    return std::min(*given, std::chrono::floor<std::chrono::seconds>(manager->longest_delay));
}

}  // namespace scout::migration
