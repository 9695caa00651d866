// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/target_quota.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/byte_text.h"
#include "cluster/scheduler/launcher_amounts.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "migration/scheduler/node_use.h"

namespace scout::cluster {
namespace {

namespace scheduling = migration::scheduling;

/// What a new pod like this one adds, under the names that quotas use.
scheduling::Resources quota_usage(const ScheduledPod& pod) {
    scheduling::Resources usage{{"pods", 1}, {"count/pods", 1}};
    for (const auto& [name, amount] : pod.when_new()) {
        usage["requests." + name] = amount;
        if (name.find('/') == std::string::npos) {
            usage[name] = amount;
        }
    }
    for (const std::string name : {"cpu", "memory", "ephemeral-storage"}) {
        usage["limits." + name] = scheduling::amount_of(pod.limits, name);
    }
    return usage;
}

/// A launcher always has requests and never has a deadline.
bool in_quota_scope(const migration::NodeRequirement& scope, const ScheduledPod& pod) {
    if (scope.key == "PriorityClass") {
        const bool listed = std::ranges::count(scope.values, pod.priority_class) > 0;
        return scope.op == "In" || scope.op == "NotIn"
                   ? listed == (scope.op == "In")
                   : pod.priority_class.empty() == (scope.op == "DoesNotExist");
    }
    if (scope.key == "CrossNamespacePodAffinity") {
        const auto crosses = [](const scheduling::PodTerm& term) {
            return !term.spaces.empty() || term.space_labels.has_value();
        };
        return std::ranges::any_of(pod.pod.affinity, crosses) ||
               std::ranges::any_of(pod.pod.anti_affinity, crosses);
    }
    return scope.key == "NotTerminating" || scope.key == "NotBestEffort";
}

std::string quota_amount_text(std::string_view name, std::int64_t amount) {
    if (name.ends_with("memory") || name.ends_with("storage") ||
        name.find("hugepages-") != std::string_view::npos) {
        return byte_text(static_cast<std::uint64_t>(amount));
    }
    return std::to_string(amount) + (name == "cpu" || name.ends_with(".cpu") ? "m" : "");
}

/// How much to expect of what is not certain.
enum class QuotaCase : std::uint8_t {
    best,
    worst,
    unraised,  ///< as `worst`, and no quota is raised
};

/// The limits of the quota that Harvester raises while the VMI migrates. It follows
/// scaleResourceQuotaWithVMI() in Harvester's pkg/controller/master/migration/vmim_controller.go.
std::vector<std::string> raised_limits(const ObjectIndex& index, const kube::Vmi& vmi,
                                       const ResourceQuota& quota, QuotaCase assumed) {
    if (!quota.is_scalable || assumed == QuotaCase::unraised || vmi.phase != "Running") {
        return {};
    }
    const auto* ns = index.namespace_of(vmi);
    const auto* wishes = index.wishes_of(vmi);
    std::vector<std::string> names;
    if (wishes != nullptr && (ns == nullptr ? assumed == QuotaCase::best : ns->is_managed)) {
        for (const std::string name : {"cpu", "memory"}) {
            if (scheduling::amount_of(wishes->guest.limits, name) > 0) {
                names.push_back("limits." + name);
            }
        }
    }
    return names;
}

/// `ending` is an earlier launcher of the same VMI, whose share is about to be free. May be null.
std::optional<migration::Reason> quota_refusal(const ResourceQuota& quota, const ScheduledPod& pod,
                                               const ScheduledPod* ending, bool first,
                                               const std::vector<std::string>& raised) {
    if (!std::ranges::all_of(quota.scopes,
                             [&pod](const auto& scope) { return in_quota_scope(scope, pod); })) {
        return std::nullopt;
    }
    const auto usage = quota_usage(pod);
    std::vector<std::string> keys;
    std::string amounts;
    for (const auto& [name, hard] : quota.hard) {
        const auto needed = scheduling::amount_of(usage, name);
        const auto used = scheduling::amount_of(quota.used, name);
        const auto freed =
            ending == nullptr ? 0 : scheduling::amount_of(quota_usage(*ending), name);
        if (needed > 0 && needed - freed > hard - used && std::ranges::count(raised, name) == 0) {
            keys.push_back(name);
            amounts += name + ": needs " + quota_amount_text(name, needed) + ", " +
                       quota_amount_text(name, used) + " of " + quota_amount_text(name, hard) +
                       " used; ";
        }
    }
    if (keys.empty()) {
        return std::nullopt;
    }
    return migration::Reason{
        .code = migration::ReasonCode::resources,
        .layer = migration::Layer::stock,
        .text = "ResourceQuota " + quota.meta.name + " has no capacity for the " +
                (first ? "launcher" : "target") + " pod: " + amounts +
                (first ? "the VMI waits for quota" : "the migration would wait without a timeout"),
        .keys = std::move(keys)};
}

/// The next launcher, with the fields that quotas go by.
ScheduledPod pod_for_quota(const ObjectIndex& index, const kube::Vmi& vmi,
                           const kube::LauncherPod* launcher, bool most) {
    ScheduledPod pod;
    if (const auto* present = index.pod_of(launcher)) {
        pod = *present;
    } else if (const auto* wishes = index.wishes_of(vmi)) {
        pod.pod = wishes->pod;
        pod.priority_class = wishes->guest.priority_class;
    }
    auto amounts = launcher_amounts(index, vmi, launcher);
    pod.spec_requests = std::move(most ? amounts.most : amounts.least);
    pod.limits = std::move(amounts.limits);
    return pod;
}

/// KubeVirt's own word, for when the quotas were not read.
std::optional<migration::Reason> reported_quota_refusal(const ObjectIndex& index,
                                                        const kube::Vmi& vmi) {
    for (const auto* move : index.migrations_of(vmi)) {
        if (move->phase == "Pending" &&
            kube::is_true(
                kube::find_condition(move->conditions, "migrationRejectedByResourceQuota"))) {
            return migration::Reason{.code = migration::ReasonCode::resources,
                                     .layer = migration::Layer::stock,
                                     .text = "ResourceQuota of namespace " + vmi.meta.space.str() +
                                             " rejected the target pod of migration " +
                                             move->meta.name,
                                     .keys = {}};
        }
    }
    return std::nullopt;
}

std::optional<migration::Reason> first_quota_refusal(const ObjectIndex& index, const kube::Vmi& vmi,
                                                     const kube::LauncherPod* launcher,
                                                     QuotaCase assumed) {
    auto quotas = index.quotas_of(vmi);
    std::erase_if(quotas, [](const auto* quota) { return quota->hard.empty(); });
    if (quotas.empty()) {
        return reported_quota_refusal(index, vmi);
    }
    const auto is_target = [&index, &vmi](const ScheduledPod* pod) {
        return is_target_of(pod->pod, vmi, index);
    };
    if ((vmi.migration && vmi.migration->is_under_way()) ||
        std::ranges::any_of(index.pods_of(vmi), is_target)) {
        return std::nullopt;
    }
    const auto pod = pod_for_quota(index, vmi, launcher, assumed != QuotaCase::best);
    for (const auto* quota : quotas) {
        if (auto reason =
                quota_refusal(*quota, pod, index.ending_pod_of(vmi), vmi.phase != "Running",
                              raised_limits(index, vmi, *quota, assumed))) {
            return reason;
        }
    }
    return std::nullopt;
}

}  // namespace

bool knows_quotas(const Objects& objects, const kube::Vmi& vmi) {
    return objects.scheduling != nullptr &&
           std::ranges::any_of(objects.scheduling->quotas, [&vmi](const ResourceQuota& quota) {
               return quota.meta.space == vmi.meta.space && !quota.hard.empty();
           });
}

std::optional<migration::Reason> exceeded_quota(const ObjectIndex& index, const kube::Vmi& vmi,
                                                const kube::LauncherPod* launcher) {
    return first_quota_refusal(index, vmi, launcher, QuotaCase::best);
}

bool may_exceed_quota(const ObjectIndex& index, const kube::Vmi& vmi,
                      const kube::LauncherPod* launcher) {
    return first_quota_refusal(index, vmi, launcher, QuotaCase::worst).has_value();
}

bool needs_raised_quota(const ObjectIndex& index, const kube::Vmi& vmi,
                        const kube::LauncherPod* launcher) {
    return std::ranges::any_of(index.quotas_of(vmi), &ResourceQuota::is_scalable) &&
           first_quota_refusal(index, vmi, launcher, QuotaCase::unraised).has_value();
}

std::optional<migration::Reason> quota_against_restart(const ObjectIndex& index,
                                                       const kube::Vmi& vmi,
                                                       const ScheduledPod& present,
                                                       const ScheduledPod& next) {
    for (const auto* quota : index.quotas_of(vmi)) {
        if (auto reason = quota_refusal(*quota, next, &present, true, {})) {
            return reason;
        }
    }
    return std::nullopt;
}

void raise_quota_limits(const ObjectIndex& index, const kube::Vmi& vmi,
                        const kube::LauncherPod* launcher, QuotaLimits& limits) {
    const auto pod = pod_for_quota(index, vmi, launcher, true);
    const auto usage = quota_usage(pod);
    for (const auto* quota : index.quotas_of(vmi)) {
        const auto raised = raised_limits(index, vmi, *quota, QuotaCase::worst);
        if (const auto refusal = quota_refusal(*quota, pod, nullptr, false, raised)) {
            for (const auto& name : refusal->keys) {
                const auto used = scheduling::amount_of(quota->used, name);
                const auto room =
                    std::numeric_limits<std::int64_t>::max() - std::max<std::int64_t>(used, 0);
                auto& limit = limits[quota][name];
                limit = std::max(limit, used + std::min(scheduling::amount_of(usage, name), room));
            }
        }
    }
}

}  // namespace scout::cluster
