// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/protection_advice.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "cluster/evacuation/launcher_grace.h"
#include "kube/kubevirt/new_pod.h"

namespace scout::cluster {
namespace {

using migration::ProtectionAnswer;
using migration::ProtectionFacts;
using migration::ProtectionVerdict;
using std::chrono::seconds;

constexpr const char* speed_advice =
    "raise the bandwidth or completionTimeoutPerGiB, or allow auto-converge, in a "
    "MigrationPolicy or the KubeVirt object";
constexpr const char* escalation_advice =
    ", or set spec.evacuation.escalation in the ScoutConfig to affect only evacuations";
constexpr const char* doctor_advice =
    "run 'scoutctl doctor' for the fixes for KubeVirt and the kubelet";
constexpr const char* hotplug_advice =
    "migrate the VM before its node comes under pressure, is shut down or gets a NoExecute taint, "
    "or list its hotplugged disk in the VM's template without hotpluggable: true (effective at its "
    "next start)";

std::string kubelet_advice(seconds needed) {
    return fmt::format(
        "configure the kubelet on its node with soft thresholds (evictionSoft, "
        "evictionSoftGracePeriod; for memory, both memory.available and "
        "allocatableMemory.available) and an evictionMaxPodGracePeriod of at least {0}; also "
        "replace shutdownGracePeriod and shutdownGracePeriodCriticalPods (the kubelet does not "
        "start with both forms) with a shutdownGracePeriodByPodPriority of at least {0} s for VMs "
        "and a separate step for virt-handler (1000000000)",
        needed.count());
}

std::string reserve_advice(seconds needed, seconds reserve) {
    return fmt::format(
        "give its kubelet an evictionMaxPodGracePeriod and a shutdown period for VMs of at least "
        "{0} s, or annotate the VMI and the VM's template with {1}: \"{2}\" (if a migration then "
        "fails, the guest may be killed {2} s into its shutdown)",
        needed.count(), kube::reserve_key, reserve.count());
}

/// The launcher's grace period with which a new pod has `needed`. Under the hook, the pod's longer
/// period counts.
seconds launcher_grace_for(const ProtectionFacts& facts, seconds needed) {
    const auto longer = migration::pod_patience - migration::launcher_patience +
                        migration::added_grace(std::chrono::floor<seconds>(facts.reserve));
    return facts.subject.times.prestop ? needed - longer : needed;
}

std::string raise_advice(const ProtectionFacts& facts, seconds launcher_grace) {
    auto in_template = fmt::format(
        "set terminationGracePeriodSeconds: {} in the VM's template (effective at its next start)",
        std::max(launcher_grace - migration::launcher_patience, seconds{1}).count());
    if (launcher_grace > seconds{most_grace_seconds}) {
        return in_template;
    }
    // A longer reserve would need more time from the kubelet too.
    return fmt::format(
        "{}set {}: \"{}\" as a VMI annotation or namespace label (effective for its next launcher, "
        "including a migration target)",
        facts.whole_grace ? "" : in_template + "; or ", kube::grace_key, launcher_grace.count());
}

/// For a launcher pod whose own grace period is too short.
std::string launcher_advice(const ProtectionFacts& facts, seconds needed, bool next_is_enough) {
    const auto& times = facts.subject.times;
    const auto raise = raise_advice(facts, launcher_grace_for(facts, needed));
    const auto present =
        times.launcher_grace.value_or(times.vmi_grace + migration::launcher_patience);
    if (!facts.next_grace || *facts.next_grace <= present) {
        return next_is_enough ? "migrate it once, to give its pod a longer grace period" : raise;
    }
    const auto set = std::string{kube::grace_key} + " is set to " +
                     std::to_string(facts.next_grace->count()) +
                     " and takes effect with its next launcher: migrate it once";
    return next_is_enough ? set : set + "; that is not enough: " + raise;
}

/// Both the pod and the kubelet must allow the time.
std::string time_advice(const ProtectionFacts& facts, const ProtectionAnswer& answer,
                        seconds needed) {
    std::string for_pod;
    if (stop_budget(facts.subject.times).ends < needed) {
        for_pod = launcher_advice(facts, needed, needs_new_launcher(facts, answer));
    }
    std::string for_kubelet;
    if (const auto reserve = fitting_reserve(facts, answer)) {
        for_kubelet = reserve_advice(needed, *reserve);
    } else if (facts.kubelet && longest_grace(*facts.kubelet, needed) < needed) {
        for_kubelet = kubelet_advice(needed);
    }
    return for_pod + (for_pod.empty() || for_kubelet.empty() ? "" : "; also ") + for_kubelet;
}

bool fits_in_time(const ProtectionAnswer& answer) {
    return answer.forecast && answer.forecast->expected.moved() &&
           answer.forecast->expected.duration <= answer.left();
}

/// Whether a longer time limit would let its migration finish.
bool needs_more_time(const ProtectionAnswer& answer) {
    return (answer.verdict == ProtectionVerdict::guarded ||
            answer.verdict == ProtectionVerdict::too_big) &&
           !fits_in_time(answer) && answer.needed && *answer.needed > answer.budget.ends;
}

}  // namespace

bool has_invalid_reserve(const kube::Vmi& vmi) {
    return !vmi.wanted_reserve.empty() && !wanted_reserve(vmi.wanted_reserve.view());
}

bool needs_new_launcher(const ProtectionFacts& facts, const ProtectionAnswer& answer) {
    const auto& times = facts.subject.times;
    const auto next = std::max(times.vmi_grace + migration::launcher_patience,
                               facts.next_grace.value_or(seconds{0}));
    return answer.needed && needs_more_time(answer) && stop_budget(times).ends < *answer.needed &&
           next >= launcher_grace_for(facts, *answer.needed);
}

std::optional<seconds> fitting_reserve(const ProtectionFacts& facts,
                                       const ProtectionAnswer& answer) {
    const bool time_decides = answer.verdict == ProtectionVerdict::guarded
                                  ? fits_in_time(answer)
                                  : needs_more_time(answer);
    if (!facts.kubelet || !answer.needed || !time_decides) {
        return std::nullopt;
    }
    const auto soft = facts.kubelet->soft.value_or(seconds{0});
    const auto shutdown =
        facts.kubelet->handler_stops ? soft : facts.kubelet->shutdown.value_or(soft);
    for (const auto period : {std::min(soft, shutdown), std::max(soft, shutdown)}) {
        const auto rest = std::chrono::floor<seconds>(period + facts.reserve - *answer.needed);
        if (period < *answer.needed && rest >= migration::base_reserve) {
            const auto slow_start = facts.overhead.worst - facts.overhead.typical;
            return std::clamp(rest - slow_start, migration::base_reserve,
                              seconds{most_grace_seconds});
        }
    }
    return std::nullopt;
}

std::string protection_advice(const ProtectionFacts& facts, const ProtectionAnswer& answer,
                              bool is_own) {
    switch (answer.verdict) {
        case ProtectionVerdict::guarded:
        case ProtectionVerdict::too_big:
            if (answer.needed && (fits_in_time(answer) || needs_more_time(answer))) {
                return time_advice(facts, answer, *answer.needed);
            }
            return facts.subject.escalation == migration::Escalation::none
                       ? std::string{speed_advice} + escalation_advice
                       : speed_advice;
        case ProtectionVerdict::strategy:
            return facts.strategy == migration::EvictionStrategy::external
                       ? std::string{}
                       : "set evictionStrategy: LiveMigrate in the VM's template" +
                             std::string{is_own ? ", which overrides the cluster default"
                                                : ", or in the KubeVirt object"};
        case ProtectionVerdict::kubevirt_down:
            return "run 'scoutctl doctor', which shows how to inspect KubeVirt's pods";
        case ProtectionVerdict::not_migratable:
        case ProtectionVerdict::no_hook:
        case ProtectionVerdict::no_target:
        case ProtectionVerdict::node_not_ready:
        case ProtectionVerdict::unknown:
            break;
    }
    return {};
}

std::string causes_advice(const ProtectionAnswer& answer, bool hotplugged) {
    if (answer.verdict != ProtectionVerdict::guarded || answer.not_against.empty()) {
        return {};
    }
    // None of doctor's fixes keeps the disk's pod running.
    return hotplugged ? hotplug_advice : doctor_advice;
}

std::string with_logind_advice(std::string advice, const ProtectionAnswer& answer,
                               const migration::KubeletGraces& kubelet,
                               const migration::ShutdownDelay& delay) {
    const auto warning = logind_warning(delay);
    if (warning.empty() || answer.budget.limit != migration::StopLimit::kubelet ||
        !needs_more_time(answer)) {
        return advice;
    }
    // A grace period below logind's limit is the kubelet's own step for VMs.
    const bool short_step = kubelet.shutdown && *kubelet.shutdown < delay.logind;
    const bool kubelet_too = kubelet.handler_stops || short_step || delay.kubelet < answer.needed;
    return "on its node, " + warning + (kubelet_too ? "; also " + advice : "");
}

}  // namespace scout::cluster
