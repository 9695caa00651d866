// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/disks/disk_planner.h"
#include "cluster/guard/by_name.h"
#include "cluster/placement/not_migratable.h"

namespace scout::cluster {
namespace disks {
namespace {

template <class Object>
Object* to_change(std::vector<Object>& all, std::string_view ns, std::string_view name) {
    const auto* found = guarding::named(all, ns, name);
    return found == nullptr ? nullptr : all.data() + (found - all.data());
}

void accept_plan(const DiskPlan& plan, const kube::KubeVirt* kubevirt, kube::Vmi& vmi) {
    for (const auto& disk : plan.disks) {
        std::erase(vmi.traits.unshared_claims, SharedText{disk.swap.old_claim});
        vmi.copied_disks.push_back({.name = SharedText{disk.swap.volume},
                                    .size = SharedText{std::to_string(disk.bytes)},
                                    .claimed = true});
    }
    const auto condition = std::ranges::find_if(vmi.conditions, [](const kube::Condition& each) {
        return each.type == "LiveMigratable" && each.reason == "DisksNotLiveMigratable";
    });
    if (condition == vmi.conditions.end() || plan.disks.empty()) {
        return;
    }
    // Without a status, only the reasons that the condition hides are left.
    condition->status = condition->message = condition->reason = SharedText{};
    const auto others = not_migratable_reasons(vmi, kubevirt);
    condition->status = SharedText{others.empty() ? "True" : "False"};
    condition->reason = SharedText{others.empty() ? "" : others.front().reason};
}

std::vector<migration::NodeSelectorTerm> nodes_with_storage(const Objects& objects,
                                                            const DiskPlan& plan,
                                                            const StorageLedger& ledger) {
    migration::NodeRequirement hosts{
        .key = std::string{migration::hostname_label}, .op = "In", .values = {}};
    for (const auto& node : objects.nodes) {
        if (ledger.check(plan, node.meta.name).verdict() != migration::Verdict::cannot) {
            hosts.values.emplace_back(node.labels.find(hosts.key).value_or(node.meta.name));
        }
    }
    return {{.expressions = {std::move(hosts)}, .fields = {}}};
}

/// The old claims stand for the new ones.
void relocate_volumes(const DiskPlan& plan,
                      const std::optional<std::vector<migration::NodeSelectorTerm>>& nodes,
                      SchedulingObjects& objects) {
    for (const auto& disk : plan.disks) {
        auto* claim = to_change(objects.claims, plan.ns, disk.swap.old_claim);
        if (claim == nullptr) {
            continue;
        }
        claim->claim.one_pod = false;
        if (auto* found = to_change(objects.volumes, "", claim->claim.volume)) {
            found->volume.labels.clear();
            found->volume.node_terms = nodes;
            if (const auto* storage = guarding::named(objects.classes, "", disk.storage_class);
                storage != nullptr && disk.storage_class != claim->storage_class) {
                found->volume.driver = storage->provisioner;
                found->volume.handle = disk.swap.new_claim;
            }
        }
    }
}

}  // namespace
}  // namespace disks

Objects assume_disks_move(const Objects& objects, std::span<const DiskPlan> plans,
                          const StorageLedger* ledger) {
    auto out = objects;
    if (objects.scheduling == nullptr) {
        return out;
    }
    const auto scheduling = std::make_shared<SchedulingObjects>(*objects.scheduling);
    out.scheduling = scheduling;
    for (const auto& plan : plans) {
        if (auto* vmi = disks::to_change(out.vmis, plan.ns, plan.name)) {
            disks::accept_plan(plan, kubevirt_in_force(objects.kubevirts), *vmi);
            disks::relocate_volumes(plan,
                                    ledger == nullptr ? std::nullopt
                                                      : std::optional{disks::nodes_with_storage(
                                                            objects, plan, *ledger)},
                                    *scheduling);
        }
    }
    return out;
}

}  // namespace scout::cluster
