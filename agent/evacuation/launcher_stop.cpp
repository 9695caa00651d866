// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/launcher_stop.h"

#include <algorithm>

namespace scout::agent {
namespace {

using std::chrono::seconds;

/// The kubelet checks its thresholds every 10 s, and the agent every 5 s.
constexpr seconds pressure_poll_lag{15};
constexpr seconds pod_watch_lag{3};
/// How long the deadline of an inherited stop stays open. A new leader takes up to 20 s.
constexpr seconds grace_periods_timeout{25};

}  // namespace

LauncherStop::LauncherStop(const Start& start, SteadyTime now)
    : phase_(start.phase), began_(start.at), noticed_(now) {
    if (start.listed_pod) {
        pod_ = Listed{*start.listed_pod};
    } else if (start.inherited) {
        pod_ = Assumed{.extra = std::chrono::ceil<seconds>(now - began_) + grace_periods_timeout};
    }
}

void LauncherStop::on_hook(bool running, SteadyTime now) {
    if (phase_ == Phase::in_hook || phase_ == Phase::hook_ended) {
        phase_ = running ? Phase::in_hook : Phase::hook_ended;
    }
    if (is_in_hook()) {
        signal_delay_ = std::chrono::floor<seconds>(now - began_);
    }
}

void LauncherStop::on_domain(bool signalled, std::optional<seconds> grace) {
    domain_grace_ = grace;
    if (signalled && phase_ != Phase::observed) {
        phase_ = Phase::signalled;
    }
}

void LauncherStop::on_pod(const ToldPod& pod, SteadyTime now) {
    const bool early = !std::holds_alternative<Reported>(pod_) || now - noticed_ <= pod_watch_lag;
    if (std::holds_alternative<Deleted>(pod_) || (pod.deletion_grace && early)) {
        pod_ = Deleted{pod};
    } else {
        pod_ = Reported{pod};
    }
}

/// The kubelet fixes the grace period when it starts the eviction, so later pressure is ignored.
void LauncherStop::on_pressure(std::optional<seconds> crossed, std::optional<seconds> soft,
                               SteadyTime now) {
    if (now - noticed_ <= pressure_poll_lag && crossed > migration::minimum_grace) {
        pressure_grace_ = crossed;
    }
    if (now == noticed_) {
        eviction_grace_ = crossed ? crossed : soft;
    }
}

void LauncherStop::step(bool vmi_reported, SteadyTime now) {
    if (pod() == nullptr && (vmi_reported || now - noticed_ >= grace_periods_timeout)) {
        pod_ = Assumed{};
    }
}

const ToldPod* LauncherStop::pod() const {
    struct Known {
        const ToldPod* operator()(const Assumed&) const { return nullptr; }
        const ToldPod* operator()(const ToldPod& pod) const { return &pod; }
    };
    return std::visit(Known{}, pod_);
}

/// Probes also fail on a node that is under pressure or shutting down.
bool LauncherStop::is_probe_kill() const {
    return cause_ == migration::KubeletStop::failed_probe && !pressure_grace_ && !node_ends_;
}

seconds LauncherStop::grace(std::optional<seconds> ToldPod::* period, seconds fallback) const {
    const auto* assumed = std::get_if<Assumed>(&pod_);
    return assumed != nullptr ? fallback + assumed->extra : (pod()->*period).value_or(fallback);
}

seconds LauncherStop::default_pod_grace() const {
    return domain_grace_.value_or(migration::StopTimes{}.vmi_grace) + migration::pod_patience;
}

seconds LauncherStop::launcher_grace() const {
    return grace(&ToldPod::launcher_grace, guest_grace() + migration::launcher_patience);
}

/// The agent's own measurement is no proof of an eviction. A wrong short deadline loses the VM,
/// while a wrong long one costs the guest a second or two that it could not have used.
std::optional<seconds> LauncherStop::kubelet_grace(SteadyTime now) const {
    if (cause_ == migration::KubeletStop::immediate) {
        return migration::minimum_grace;
    }
    if (cause_ == migration::KubeletStop::evicted) {
        return pressure_grace_ ? pressure_grace_ : eviction_grace_;
    }
    // A deletion through the API has its own grace period, and the leader may report it late.
    const bool settled = phase_ == Phase::observed || now - noticed_ >= pod_watch_lag;
    return settled && !std::holds_alternative<Deleted>(pod_) ? pressure_grace_ : std::nullopt;
}

migration::StopTimes LauncherStop::times(SteadyTime now, seconds added) const {
    const auto pod_grace = grace(&ToldPod::grace, default_pod_grace()) + added;
    const auto capped = [pod_grace](std::optional<seconds> period) {
        return period > pod_grace ? pod_grace : period;
    };
    migration::StopTimes times{.launcher_grace = launcher_grace() + signal_delay_,
                               .pod_grace = pod_grace,
                               .kubelet_grace = capped(kubelet_grace(now)),
                               .prestop = is_in_hook()};
    if (const auto* deleted = std::get_if<Deleted>(&pod_)) {
        times.deletion_grace =
            deleted->deletion_grace == pod_grace - added ? pod_grace : deleted->deletion_grace;
    } else if (const auto* reported = std::get_if<Reported>(&pod_)) {
        times.deletion_grace = capped(reported->deletion_grace);  // It cannot extend the stop.
    }
    if (node_ends_) {
        const auto ends = std::chrono::floor<seconds>(*node_ends_ - began_);
        times.kubelet_grace = std::min(times.kubelet_grace.value_or(ends), ends);
    }
    return times;
}

seconds LauncherStop::shortest_grace(SteadyTime now) const {
    auto period = migration::stop_budget(times(now)).ends;
    if (pressure_grace_ && !std::holds_alternative<Deleted>(pod_)) {
        period = std::min(period, *pressure_grace_);
    }
    return pod() != nullptr ? period : std::min(period, default_pod_grace());
}

ToldPod LauncherStop::grace_periods(SteadyTime now) const {
    auto periods = times(now);
    periods.prestop = true;  // leaves out the launcher's own limit
    return {.grace = migration::stop_budget(periods).ends, .launcher_grace = launcher_grace()};
}

}  // namespace scout::agent
