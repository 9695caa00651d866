// SPDX-License-Identifier: Apache-2.0
#include "fleet/collected_kubelets.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <set>
#include <string>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "fleet/status.h"

namespace scout::fleet {
namespace {

/// The limit keeps sums of milliseconds in range.
std::chrono::seconds bounded_seconds(std::int64_t value) {
    return std::chrono::seconds{
        std::clamp<std::int64_t>(value, 0, std::numeric_limits<std::int32_t>::max())};
}

std::shared_ptr<const migration::PressureReport> report_in(const KubeletStatus& kubelet) {
    auto report = std::make_shared<migration::PressureReport>();
    report->graces = graces_in(kubelet);
    if (const auto& delay = kubelet.shutdown_delay) {
        auto& reported = report->shutdown_delay.emplace();
        reported.kubelet = bounded_seconds(delay->kubelet_seconds);
        reported.logind = bounded_seconds(delay->logind_seconds);
        reported.has_lock = delay->has_lock;
    }
    return report;
}

}  // namespace

migration::KubeletGraces graces_in(const KubeletStatus& kubelet) {
    migration::KubeletGraces graces;
    graces.handler_stops = kubelet.handler_stops_with_vms;
    if (kubelet.eviction_max_pod_grace_seconds) {
        graces.soft = bounded_seconds(*kubelet.eviction_max_pod_grace_seconds);
    }
    if (kubelet.shutdown_grace_seconds) {
        graces.shutdown = bounded_seconds(*kubelet.shutdown_grace_seconds);
    }
    // An aggregator of 0.7.0 omits an unmeasured signal from hard_only_thresholds.
    std::set<std::string> hard(kubelet.hard_thresholds.begin(), kubelet.hard_thresholds.end());
    hard.insert(kubelet.hard_only_thresholds.begin(), kubelet.hard_only_thresholds.end());
    for (const auto& name : hard) {
        const auto signal = migration::signal_named(name);
        if (signal && std::ranges::count(kubelet.soft_thresholds, name) == 0) {
            graces.hard_alone.push_back(*signal);
        }
    }
    return graces;
}

ToldPressures collected_kubelets(const cluster::Dump& dump) {
    boost::system::error_code error;
    const auto object = boost::json::parse(dump.aggregator_status, error);
    const auto* const body = object.find_pointer("/status", error);
    if (body == nullptr) {
        return {};
    }
    const auto status = parse_status(boost::json::serialize(*body));
    if (!status || !status->hears_agents) {
        return {};
    }
    ToldPressures kubelets;
    for (const auto& agent : status->agents) {
        if (agent.fresh && agent.kubelet) {
            kubelets[agent.node] = {
                .report = report_in(*agent.kubelet), .freshness = "fresh", .age_ms = 0};
        }
    }
    return kubelets;
}

}  // namespace scout::fleet
