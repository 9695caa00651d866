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
    "raise the bandwidth or completionTimeoutPerGiB, or allow auto-converge or post-copy, in a "
    "MigrationPolicy or the KubeVirt object";
constexpr const char* escalation_advice =
    ", or set spec.evacuation.escalation in the ScoutConfig to affect only evacuations";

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

}  // namespace

std::string protection_advice(const migration::ProtectionFacts& facts,
                              const migration::ProtectionAnswer& answer, bool is_own) {
    const bool fits = answer.forecast && answer.forecast->expected.moved() &&
                      answer.forecast->expected.duration <= answer.left();
    switch (answer.verdict) {
        case ProtectionVerdict::guarded:
        case ProtectionVerdict::too_big:
            if (fits) {
                return {};
            }
            if (answer.needed && *answer.needed > answer.budget.ends) {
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
            return "run 'scoutctl doctor', which names the pod and its node";
        case ProtectionVerdict::not_migratable:
        case ProtectionVerdict::no_hook:
        case ProtectionVerdict::unknown:
            break;
    }
    return {};
}

}  // namespace scout::cluster
