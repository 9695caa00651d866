// SPDX-License-Identifier: Apache-2.0
#include "doctor/soft_thresholds.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/byte_text.h"
#include "fleet/status.h"
#include "migration/pressure/eviction_thresholds.h"
#include "migration/pressure/pressure_report.h"

namespace scout::doctor {
namespace {

constexpr double mebibyte = 1 << 20U;
constexpr std::int64_t wanted_pod_grace_seconds = 300;

/// A soft threshold is a whole number of units, so that similar nodes get the same one.
struct Scale {
    double unit;  ///< in bytes
    double gap;   ///< above the hard threshold, in units
    double step;  ///< it is a multiple of this many units
    std::string_view suffix;
};

Scale scale_of(const fleet::SignalStatus& status) {
    const auto capacity = static_cast<double>(status.capacity);
    if (status.signal.ends_with("fs.available")) {
        return {.unit = capacity / 100, .gap = 3, .step = 1, .suffix = "%"};
    }
    const bool small = capacity < 8 * 1024 * mebibyte;
    return {.unit = mebibyte, .gap = small ? 256.0 : 1024.0, .step = 128, .suffix = "Mi"};
}

void plan_signal(const fleet::SignalStatus& status, ThresholdPlan& plan) {
    const auto scale = scale_of(status);
    const auto units = [&scale](std::uint64_t bytes) {
        return static_cast<double>(bytes) / scale.unit;
    };
    const auto hard = units(status.hard_threshold.value_or(0));
    constexpr double rounding_error = 1e-6;
    const auto soft = std::ceil((hard + scale.gap - rounding_error) / scale.step) * scale.step;
    auto value = fmt::format("{:.0f}{}", soft, scale.suffix);
    // The reported usage can be out of date by a twentieth of the capacity.
    const auto available = units(status.available);
    if (available < soft + (units(status.capacity) / 20)) {
        plan.omitted.push_back(
            {.signal = status.signal,
             .reason = fmt::format("with {} of {} available, the node is {} the proposed soft "
                                   "threshold of {}; free some first",
                                   byte_text(status.available), byte_text(status.capacity),
                                   available < soft ? "already past" : "close to", value)});
        return;
    }
    // The kubelet adds the minimum reclaim to soft thresholds too. An eviction should end where it
    // ends today. The kubelet refuses 0%.
    const auto reclaim = std::round(hard + units(status.minimum_reclaim.value_or(0)) - soft);
    plan.add.push_back(
        {.signal = status.signal,
         .value = std::move(value),
         .minimum_reclaim = reclaim < 1 ? "0Mi" : fmt::format("{:.0f}{}", reclaim, scale.suffix)});
}

bool lists_signal(const std::vector<std::string>& signals, std::string_view signal) {
    return std::ranges::find(signals, signal) != signals.end();
}

}  // namespace

bool ThresholdPlan::omits(std::string_view signal) const {
    return unknown_node || std::ranges::count(omitted, signal, &OmittedSignal::signal) > 0;
}

bool has_memory_threshold(const fleet::KubeletStatus& kubelet) {
    return lists_signal(kubelet.hard_thresholds, "memory.available") ||
           lists_signal(kubelet.soft_thresholds, "memory.available");
}

std::vector<std::string> signals_without_soft_threshold(const fleet::KubeletStatus& kubelet) {
    std::vector<std::string> signals;
    for (const auto signal : migration::memory_and_disk_signals) {
        const auto name = migration::to_string(signal);
        // Not hard_only_thresholds: an aggregator of 0.7.0 omits an unmeasured signal there.
        const bool needed =
            lists_signal(kubelet.hard_thresholds, name) ||
            (!migration::is_of_filesystem(signal) && !has_memory_threshold(kubelet));
        if (needed && !lists_signal(kubelet.soft_thresholds, name)) {
            signals.emplace_back(name);
        }
    }
    return signals;
}

ThresholdPlan plan_thresholds(const fleet::KubeletStatus& kubelet,
                              const std::vector<OmittedSignal>& unusable) {
    ThresholdPlan plan;
    if (kubelet.eviction_max_pod_grace_seconds.value_or(0) < wanted_pod_grace_seconds) {
        plan.max_pod_grace_seconds = wanted_pod_grace_seconds;
    }
    for (const auto& signal : signals_without_soft_threshold(kubelet)) {
        const auto obstacle = std::ranges::find(unusable, signal, &OmittedSignal::signal);
        const auto status =
            std::ranges::find(kubelet.signals, signal, &fleet::SignalStatus::signal);
        if (obstacle != unusable.end()) {
            plan.omitted.push_back(*obstacle);
        } else if (status == kubelet.signals.end() || status->capacity == 0) {
            plan.omitted.push_back({.signal = signal,
                                    .reason = "its usage is unknown, because the agent cannot read "
                                              "it or virt-scout is older than 0.8.0"});
        } else {
            plan_signal(*status, plan);
        }
    }
    return plan;
}

}  // namespace scout::doctor
