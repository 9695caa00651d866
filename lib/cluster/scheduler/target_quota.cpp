// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/target_quota.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/byte_text.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "migration/scheduler/node_use.h"

namespace scout::cluster {
namespace {

namespace scheduling = migration::scheduling;

/// What a new pod like this one adds, under the names that quotas use.
scheduling::Resources quota_usage(const ScheduledPod& pod) {
    scheduling::Resources usage{{"pods", 1}, {"count/pods", 1}};
    for (const auto& [name, amount] : pod.when_new) {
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

std::optional<migration::Reason> quota_refusal(const ResourceQuota& quota,
                                               const ScheduledPod& pod) {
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
        if (needed > 0 && needed > hard - used) {
            keys.push_back(name);
            amounts += name + ": needs " + quota_amount_text(name, needed) + ", " +
                       quota_amount_text(name, used) + " of " + quota_amount_text(name, hard) +
                       " used; ";
        }
    }
    if (keys.empty()) {
        return std::nullopt;
    }
    return migration::Reason{.code = migration::ReasonCode::resources,
                             .layer = migration::Layer::stock,
                             .text = "ResourceQuota " + quota.meta.name +
                                     " has no room for the target pod: " + amounts +
                                     "the migration would wait without a time-out",
                             .keys = std::move(keys)};
}

}  // namespace

bool knows_quotas(const Objects& objects, const kube::Vmi& vmi) {
    return objects.scheduling != nullptr &&
           std::ranges::any_of(objects.scheduling->quotas, [&vmi](const ResourceQuota& quota) {
               return quota.meta.space == vmi.meta.space && !quota.hard.empty();
           });
}

std::optional<migration::Reason> exceeded_quota(const Objects& objects, const kube::Vmi& vmi,
                                                const kube::LauncherPod* launcher) {
    if (launcher == nullptr || !knows_quotas(objects, vmi)) {
        return std::nullopt;
    }
    const ScheduledPod* source = nullptr;
    for (const auto& pod : objects.scheduling->pods) {
        if (pod.final || pod.meta.space != vmi.meta.space) {
            continue;
        }
        if (is_target_of(pod.pod, vmi, objects)) {
            return std::nullopt;
        }
        source = pod.meta.name == launcher->meta.name ? &pod : source;
    }
    for (const auto& quota : objects.scheduling->quotas) {
        if (source != nullptr && quota.meta.space == vmi.meta.space) {
            if (auto reason = quota_refusal(quota, *source)) {
                return reason;
            }
        }
    }
    return std::nullopt;
}

}  // namespace scout::cluster
