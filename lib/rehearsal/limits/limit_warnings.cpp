// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/limits/limit_warnings.h"

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"
#include "cluster/platform/operators.h"
#include "rehearsal/ignored_budgets.h"
#include "rehearsal/limits/longhorn_drain.h"
#include "rehearsal/model/model.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {
namespace {

std::vector<std::string> as_list(const std::set<std::string>& names) {
    return {names.begin(), names.end()};
}

void add_wait(const cluster::Operator& owner, const std::set<std::string>& pods, bool is_checked,
              std::vector<Warning>& out) {
    if (!pods.empty()) {
        out.push_back(
            {.code = is_checked ? "operator-waits" : "may-hang",
             .subjects = as_list(pods),
             .text = fmt::format("the drain waits until {}{}", owner.waits_for,
                                 is_checked ? "" : "; that was not checked"),
             .cause = std::string{owner.cause},
             .summary = fmt::format("a budget that {} lifts during the drain", owner.name),
             .fix = std::string{is_checked ? "nothing to do for these pods; keep their budgets"
                                           : owner.precaution}});
    }
}

Warning volume_warning(VolumeNeed need, const std::vector<std::string>& volumes) {
    const auto names = cluster::first_names(volumes, 3);
    if (need == VolumeNeed::offline) {
        return {.code = "may-hang",
                .subjects = {},
                .text =
                    "Longhorn's node-drain-policy lets the drain take the last healthy replica "
                    "of volumes in use, which then do not work until the node is back: " +
                    names,
                .cause = "volume-offline",
                .summary = "a volume in use that loses its last replica",
                .fix = "give each volume a healthy replica on another node, or stop its workload"};
    }
    if (need == VolumeNeed::copied) {
        return {.code = "may-hang",
                .subjects = {},
                .text =
                    "the drain waits until Longhorn has moved the replicas of these volumes; "
                    "free disk space was not checked: " +
                    names,
                .cause = "replica-eviction",
                .summary = "replicas that Longhorn moves during the drain",
                .fix = "make sure that Longhorn can schedule the replicas on other nodes"};
    }
    return {
        .code = "may-hang",
        .subjects = {},
        .text = "the drain waits for Longhorn volumes that are attached without a pod: " + names,
        .cause = "attached-volume",
        .summary = "a Longhorn volume that is attached without a pod",
        .fix = "detach the volume, or wait until its backup or restore has finished"};
}

void add_ignored(const Model& model, std::vector<Warning>& out) {
    std::vector<std::string> names;
    for (const auto& budget : model.objects().scheduling->budgets) {
        if (is_ignored(model.procedure().ignored_budgets, budget)) {
            names.push_back(cluster::full_name(budget.meta));
        }
    }
    if (!names.empty()) {
        auto text = "the rehearsal passes over these PodDisruptionBudgets, as --ignore-pdb asks: " +
                    cluster::first_names(names, 10);
        out.push_back({.code = "budget-ignored",
                       .subjects = std::move(names),
                       .text = std::move(text),
                       .cause = "budget-ignored",
                       .summary = "a budget that --ignore-pdb passes over",
                       .fix = "make sure that an operator lifts each budget during a drain"});
    }
}

}  // namespace

void add_limit_warnings(const Model& model, const LonghornDrain& longhorn,
                        const PassedLimits& passed, std::vector<Warning>& out) {
    add_wait(cluster::longhorn_operator, passed.instance_managers, longhorn.is_complete(), out);
    add_wait(cluster::rook_operator, passed.osds, false, out);
    // A guard pod is ready exactly when its component is, so the input shows their health.
    add_wait(cluster::guard_operator, passed.guards, true, out);
    for (const auto& [need, each] : passed.volumes) {
        out.push_back(volume_warning(need, as_list(each.volumes)));
        out.back().subjects = as_list(each.pods);
    }
    add_ignored(model, out);
}

void add_quota_warning(const Model& model, Rehearsal& result) {
    std::set<std::string_view> raised;
    for (const auto& one : model.workloads()) {
        if (one.needs_raised_quota) {
            raised.insert(one.name);
        }
    }
    std::set<std::string> vms;
    for (const auto& step : result.steps) {
        for (const auto& migration : step.migrations) {
            if (raised.contains(migration.vmi)) {
                vms.insert(migration.vmi);
            }
        }
    }
    if (!vms.empty()) {
        result.warnings.push_back(
            {.code = "quota-raised",
             .subjects = as_list(vms),
             .text = "Harvester raises a full ResourceQuota while these VMs migrate: " +
                     cluster::first_names(as_list(vms), 3),
             .cause = "quota-raised",
             .summary = "a full ResourceQuota that Harvester raises",
             .fix = "nothing to do, unless the quota still rejects a migration; then raise it, in "
                    "Rancher if Rancher manages it"});
    }
}

}  // namespace scout::rehearsal
