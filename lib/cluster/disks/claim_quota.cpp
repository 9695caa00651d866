// SPDX-License-Identifier: Apache-2.0
#include "cluster/disks/claim_quota.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "cluster/disks/storage_index.h"
#include "cluster/guard/by_name.h"
#include "migration/scheduler/node_use.h"

namespace scout::cluster::disks {
namespace {

using migration::scheduling::amount_of;
using migration::scheduling::Resources;

void count_claim(const std::string& storage_class, std::int64_t request, Resources& use) {
    constexpr std::int64_t max_sum = std::int64_t{1} << 60U;
    ++use["count/persistentvolumeclaims"];
    for (const auto& prefix : {std::string{}, storage_class + ".storageclass.storage.k8s.io/"}) {
        ++use[prefix + "persistentvolumeclaims"];
        auto& sum = use[prefix + "requests.storage"];
        sum = std::min(sum + request, max_sum);
    }
}

}  // namespace

void add_quota_use(const DiskPlan& plan, const std::vector<ClaimBinding>& bindings,
                   Resources& use) {
    for (std::size_t i = 0; i < plan.disks.size(); ++i) {
        const auto& disk = plan.disks[i];
        if (i < bindings.size() ? bindings[i].reused_claim.empty() : disk.reusable.empty()) {
            count_claim(disk.storage_class, disk.request, use);
        }
    }
}

void check_claim_quota(const SchedulingObjects& objects, const DiskPlan& plan,
                       const std::vector<ClaimBinding>& bindings, const Resources& earlier,
                       DiskIssues& out) {
    const auto quotas = guarding::in_namespace(objects.quotas, plan.ns);
    if (quotas.empty()) {
        return;
    }
    Resources needs;
    add_quota_use(plan, bindings, needs);
    if (const auto* state = guarding::named(objects.claims, plan.ns, plan.state_claim)) {
        count_claim(state->storage_class, state->request, needs);
    }
    for (const auto& quota : quotas) {
        for (const auto& [name, needed] : needs) {
            const auto unused = amount_of(quota.hard, name) - amount_of(quota.used, name);
            const auto left = unused - std::min(unused, amount_of(earlier, name));
            if (quota.scopes.empty() && quota.hard.contains(name) && needed > left) {
                const bool is_size = name.ends_with("requests.storage");
                out.refuse(
                    "quota",
                    fmt::format("the new claims need {} of {}, and the ResourceQuota {} leaves {}",
                                is_size ? size_text(needed) : std::to_string(needed), name,
                                quota.meta.name, is_size ? size_text(left) : std::to_string(left)),
                    "raise the quota, in which the old claims count until you delete them");
            }
        }
    }
}

}  // namespace scout::cluster::disks
