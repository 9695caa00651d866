// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <variant>

#include "agent/state/messages.h"
#include "migration/evacuation/eviction.h"

namespace scout::agent {

/// The kubelet's stop of one launcher pod: how far it is, and which grace periods apply.
class LauncherStop {
public:
    using Seconds = std::chrono::seconds;
    enum class Phase : std::uint8_t {
        in_hook,     ///< the preStop hook delays SIGTERM, so the launcher's own timer does not run
        hook_ended,  ///< SIGTERM is due, unless a restarted kubelet runs the hook again
        signalled,
        observed,  ///< nothing is held, and the times are those that a hook would give
    };
    struct Start {
        Phase phase = Phase::signalled;
        SteadyTime at;
        bool inherited = false;             ///< it began before this agent did
        std::optional<ToldPod> listed_pod;  ///< as the leader listed it before the stop
        WallTime wall_at = {};
        bool hook_ends_alone = false;
    };

    LauncherStop(const Start& start, SteadyTime now);

    void on_hook(bool running, SteadyTime now);
    void on_domain(bool signalled, std::optional<Seconds> grace);
    void on_vmi(Seconds grace) { vmi_grace_ = grace; }
    void on_listed(const ToldPod& listed) { pod_ = pod() == nullptr ? Listed{listed} : pod_; }
    void on_pod(const ToldPod& pod, SteadyTime now);
    void on_cause(migration::KubeletStop cause) { cause_ = cause; }
    void on_memory(bool is_exhausted) { out_of_memory_ = is_exhausted; }
    void on_node_shutdown(std::optional<SteadyTime> ends) { node_ends_ = ends; }
    /// The grace periods of an eviction at the thresholds that are crossed now, and of a soft one.
    void on_pressure(std::optional<Seconds> crossed, std::optional<Seconds> soft, SteadyTime now);
    /// Ends the wait for an inherited stop's grace periods. The leader sends them with the VMI.
    void step(bool vmi_reported, SteadyTime now);

    [[nodiscard]] SteadyTime began() const { return began_; }
    [[nodiscard]] SteadyTime noticed() const { return noticed_; }
    [[nodiscard]] bool is_observed() const { return phase_ == Phase::observed; }
    [[nodiscard]] bool is_in_hook() const { return phase_ == Phase::in_hook || is_observed(); }
    [[nodiscard]] bool is_signalled() const { return phase_ == Phase::signalled; }
    /// A held eviction keeps the kubelet from freeing memory that the node needs now.
    [[nodiscard]] bool starves_node() const {
        return out_of_memory_ && cause_ == migration::KubeletStop::evicted;
    }
    /// Null while KubeVirt's default grace periods are assumed.
    [[nodiscard]] const ToldPod* pod() const;
    [[nodiscard]] bool is_probe_kill() const;
    /// `added` extends the pod's grace period.
    [[nodiscard]] migration::StopTimes times(SteadyTime now, Seconds added = {}) const;
    /// The pod's time if everything that is still unknown turns out badly.
    [[nodiscard]] Seconds shortest_grace(SteadyTime now) const;
    /// The domain's period is in force. The VMI's may have been edited since the start.
    [[nodiscard]] Seconds guest_grace() const { return domain_grace_.value_or(vmi_grace_); }
    [[nodiscard]] Seconds default_pod_grace() const;
    [[nodiscard]] Seconds launcher_grace() const;
    /// The periods that apply to this stop, for the next agent.
    [[nodiscard]] ToldPod grace_periods(SteadyTime now) const;

private:
    struct Assumed {
        Seconds extra;  ///< for an inherited stop, whose default periods may have run out already
    };
    struct Listed : ToldPod {};
    struct Reported : ToldPod {};
    /// Its deletion through the API is what started the stop.
    struct Deleted : ToldPod {};

    [[nodiscard]] Seconds grace(std::optional<Seconds> ToldPod::* period, Seconds fallback) const;
    [[nodiscard]] std::optional<Seconds> kubelet_grace(SteadyTime now) const;

    Phase phase_;
    std::variant<Assumed, Listed, Reported, Deleted> pod_;
    migration::KubeletStop cause_ = migration::KubeletStop::unknown;
    SteadyTime began_;
    SteadyTime noticed_;
    Seconds signal_delay_{0};
    std::optional<Seconds> domain_grace_;
    Seconds vmi_grace_ = migration::StopTimes{}.vmi_grace;
    std::optional<Seconds> pressure_grace_;  ///< from the agent's own measurement
    std::optional<Seconds> eviction_grace_;  ///< applies if an Event proves an eviction
    std::optional<SteadyTime> node_ends_;
    bool out_of_memory_ = false;
};

}  // namespace scout::agent
