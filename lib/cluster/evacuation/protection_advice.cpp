// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/protection_advice.h"

#include <algorithm>
#include <chrono>

#include "cluster/evacuation/launcher_grace.h"
#include "kube/kubevirt/new_pod.h"

namespace scout::cluster {
namespace {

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

/// How it gets the time that it needs.
std::string raise_advice(migration::StopLimit limit, seconds needed) {
    const auto time = std::to_string(needed.count());
    if (limit == migration::StopLimit::kubelet) {
        return "configure the kubelet on its node with soft thresholds (evictionSoft, "
               "evictionSoftGracePeriod; for memory, both memory.available and "
               "allocatableMemory.available) and an evictionMaxPodGracePeriod of at least " +
               time +
               "; also replace shutdownGracePeriod and shutdownGracePeriodCriticalPods (the "
               "kubelet does not start with both forms) with a shutdownGracePeriodByPodPriority of "
               "at least " +
               time + " s for VMs and a separate step for virt-handler (1000000000)";
    }
    const auto grace = std::max(needed - migration::launcher_patience, seconds{1});
    auto advice = "set terminationGracePeriodSeconds: " + std::to_string(grace.count()) +
                  " in the VM's template (effective at its next start)";
    if (needed <= seconds{most_grace_seconds}) {
        advice += "; or set " + std::string{kube::grace_key} + ": \"" + time +
                  "\" as a VMI annotation or namespace label (effective for its next launcher, "
                  "including a migration target)";
    }
    return advice;
}

/// What was asked for already needs only a new launcher.
std::string time_advice(const migration::ProtectionFacts& facts,
                        const migration::StopBudget& budget, seconds needed) {
    if (budget.limit == migration::StopLimit::kubelet || !facts.next_grace ||
        *facts.next_grace <= budget.ends) {
        return raise_advice(budget.limit, needed);
    }
    const auto set = std::string{kube::grace_key} + " is set to " +
                     std::to_string(facts.next_grace->count()) +
                     " and takes effect with its next launcher: migrate it once";
    return *facts.next_grace >= needed
               ? set
               : set + "; that is not enough: " + raise_advice(budget.limit, needed);
}

bool fits_in_time(const migration::ProtectionAnswer& answer) {
    return answer.forecast && answer.forecast->expected.moved() &&
           answer.forecast->expected.duration <= answer.left();
}

/// Whether a longer time limit would let its migration finish.
bool needs_more_time(const migration::ProtectionAnswer& answer) {
    return (answer.verdict == ProtectionVerdict::guarded ||
            answer.verdict == ProtectionVerdict::too_big) &&
           !fits_in_time(answer) && answer.needed && *answer.needed > answer.budget.ends;
}

}  // namespace

std::string protection_advice(const migration::ProtectionFacts& facts,
                              const migration::ProtectionAnswer& answer, bool is_own) {
    switch (answer.verdict) {
        case ProtectionVerdict::guarded:
        case ProtectionVerdict::too_big:
            if (fits_in_time(answer)) {
                return {};
            }
            if (answer.needed && needs_more_time(answer)) {
                return time_advice(facts, answer.budget, *answer.needed);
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

std::string causes_advice(const migration::ProtectionAnswer& answer, bool hotplugged) {
    if (answer.verdict != ProtectionVerdict::guarded || answer.not_against.empty()) {
        return {};
    }
    // None of doctor's fixes keeps the disk's pod running.
    return hotplugged ? hotplug_advice : doctor_advice;
}

std::string with_logind_advice(std::string advice, const migration::ProtectionAnswer& answer,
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
