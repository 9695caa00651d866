// SPDX-License-Identifier: Apache-2.0
#include "cluster/platform/upgrade_waits.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text/shell_word.h"
#include "cluster/model/find_vmi.h"
#include "cluster/platform/longhorn_objects.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {
namespace {

/// KubeVirt starts a VMI, or removes an object that has ended.
constexpr std::chrono::minutes usual_cleanup{5};
constexpr std::chrono::minutes usual_step{30};
/// A step whose replicas are being rebuilt, or whose VMs are migrating.
constexpr std::chrono::hours slow_step{2};

bool is_younger(const Objects& objects, std::optional<WallTime> since, std::chrono::seconds age) {
    return since && objects.moment - *since <= age;
}

remedy::Inspect inspect_object(std::string_view verb, const kube::ObjectMeta& meta) {
    return remedy::kubectl(
        fmt::format("{} {} -n {}", verb, shell_word(meta.name), shell_word(meta.space.view())));
}

remedy::Delete delete_object(const char* kind, const kube::ObjectMeta& meta) {
    return {.object = {.kind = kind, .ns = meta.space.str(), .name = meta.name}};
}

/// wait_longhorn_engines. A volume has a running engine while it is attached.
UpgradeHolds volume_waits(const Objects& objects) {
    const auto& read = *objects.scheduling;
    std::map<std::string_view, int> good;
    std::set<std::string_view> rebuilding;
    for (const auto& replica : read.longhorn_replicas) {
        good[replica.volume] += replica.is_healthy && !replica.is_stopped ? 1 : 0;
        if (replica.is_rebuilding()) {
            rebuilding.insert(replica.volume);
        }
    }
    const bool two_suffice = count_harvester_hosts(objects) <= 2;
    UpgradeHolds out;
    for (const auto& volume : read.longhorn_volumes) {
        const auto& name = volume.meta.name;
        if (volume.node.empty() || volume.robustness.empty() || volume.robustness == "healthy" ||
            (two_suffice && good[name] >= (volume.replicas == 1 ? 1 : 2))) {
            continue;
        }
        const bool rebuilds = rebuilding.contains(name);
        auto state = "has the robustness " + volume.robustness.str();
        if (read.knows_replicas) {
            state += rebuilds ? " and is being rebuilt" : " and is not being rebuilt";
        }
        out.push_back(volume_hold(degraded_volume_cause, volume, state));
        out.back().may_pass = rebuilds || !read.knows_replicas;
    }
    return out;
}

UpgradeHold leftover_vmi_hold(const Objects& objects, const kube::Vmi& vmi) {
    const auto name = full_name(vmi.meta);
    const auto since = std::max({vmi.creation, vmi.ended, vmi.deletion});
    const auto grace = (vmi.deletion ? vmi.grace : std::nullopt).value_or(std::chrono::seconds{0});
    UpgradeHold hold{
        .cause = "leftover-vmi",
        .object = "vmi/" + name,
        .text = fmt::format("the VMI {}, which is in the phase {}{}", name, vmi.phase.view(),
                            vmi.deletion ? " and is being deleted" : ""),
        .may_pass = is_younger(objects, since, usual_cleanup + grace),
        .actions = {remedy::scoutctl("why " + shell_word(name))}};
    if (vmi.phase != "Failed" || vmi.deletion) {
        hold.actions.emplace_back(remedy::Manual{});
    }
    hold.actions.emplace_back(delete_object("VirtualMachineInstance", vmi.meta));
    return hold;
}

/// wait_vms_out_or_shutdown. It selects by the label, and counts every phase but Succeeded.
UpgradeHolds vm_waits(const Objects& objects) {
    std::set<std::string_view> emptying;
    for (const auto& vmi : objects.vmis) {
        if (const auto& last = vmi.migration;
            last && !last->failed &&
            (!last->completed || is_younger(objects, last->end, usual_cleanup))) {
            emptying.insert(last->source_node.view());
        }
    }
    UpgradeHolds out;
    for (const auto& vmi : objects.vmis) {
        const auto node = vmi.labels.find("kubevirt.io/nodeName").value_or("");
        if (node.empty() || vmi.phase.empty() || vmi.phase == "Succeeded") {
            continue;
        }
        if (is_running(vmi)) {
            const auto name = full_name(vmi.meta);
            const auto* migratable = kube::find_condition(vmi.conditions, "LiveMigratable");
            const bool stays = migratable != nullptr && !kube::is_true(migratable);
            out.push_back(
                {.cause = remaining_vm_cause,
                 .object = "vmi/" + name,
                 .text = fmt::format("the VM {}, which {}", name,
                                     stays ? "cannot migrate (" + migratable->reason.str() + ")"
                                           : "still runs there"),
                 .may_pass = !stays && emptying.contains(node),
                 .actions = {remedy::scoutctl("drain-plan " + shell_word(node) +
                                              " --platform harvester")}});
        } else {
            out.push_back(leftover_vmi_hold(objects, vmi));
        }
        out.back().node = node;
    }
    return out;
}

/// wait_evacuation_pdb_gone. It matches the name in all namespaces, whatever the budget allows.
UpgradeHolds budget_waits(const Objects& objects) {
    UpgradeHolds out;
    for (const auto& budget : objects.scheduling->budgets) {
        const auto& meta = budget.meta;
        if (meta.name.find("kubevirt-migration-pdb-kubevirt-evacuation-") == std::string::npos) {
            continue;
        }
        const auto is_migrating = [&budget](const kube::Vmi& vmi) {
            return vmi.migration && vmi.migration->is_under_way() && budget.pods &&
                   std::ranges::any_of(budget.pods->labels, [&vmi](const auto& label) {
                       return label.second == vmi.meta.uid;
                   });
        };
        const bool is_in_use =
            std::ranges::any_of(objects.vmis, is_migrating) ||
            std::ranges::any_of(objects.migrations, [&meta, &objects](const auto& each) {
                return each.meta.space == meta.space && meta.name.ends_with(each.meta.name) &&
                       (!each.is_final() ||
                        is_younger(objects, std::max(each.failed_at, each.succeeded_at),
                                   usual_cleanup));
            });
        out.push_back({.cause = "evacuation-budget",
                       .object = "pdb/" + full_name(meta),
                       .text = fmt::format(
                           "the PodDisruptionBudget {}, which KubeVirt made for an evacuation",
                           full_name(meta)),
                       .may_pass = is_in_use,
                       .actions = {inspect_object("describe pdb", meta)}});
        if (!is_in_use) {
            out.back().actions = {delete_object("PodDisruptionBudget", meta)};
        }
    }
    return out;
}

/// The script sets this taint when the first wait is over.
bool has_upgrade_taint(const kube::Node& node) {
    return std::ranges::any_of(node.taints, [](const kube::Taint& each) {
        return each.key == "kubevirt.io/drain" && each.value == "draining";
    });
}

/// The jobs download from the upgrade's repository, and wait until it is ready.
UpgradeHolds repository_waits(const Objects& objects) {
    UpgradeHolds out;
    for (const auto& each : objects.scheduling->pods) {
        if (each.pod.labels.find("harvesterhci.io/upgradeComponent") == "repo" && each.pending &&
            !each.deletion && !is_younger(objects, each.creation, usual_step)) {
            const auto name = full_name(each.meta);
            out.push_back(
                {.cause = "upgrade-job",
                 .object = "pod/" + name,
                 .text = fmt::format("the repository's pod {}, which has not started", name),
                 .actions = {inspect_object("describe pod", each.meta)}});
        }
    }
    return out;
}

constexpr std::array pre_drain_waits{&volume_waits, &vm_waits, &budget_waits};

/// The first wait that is not over. Empty if the input does not show it.
UpgradeHolds present_wait(const Objects& objects, const std::string& name) {
    const auto node = find_node(objects, name);
    const bool is_tainted = node && has_upgrade_taint(**node);
    // The wait for volumes then comes last: only a job that was started again repeats it.
    auto waits = pre_drain_waits;
    std::ranges::rotate(waits, waits.begin() + (is_tainted ? 1 : 0));
    const auto& read = *objects.scheduling;
    const bool vms_are_due =
        is_tainted ||
        (read.knows_replicas && read.longhorn_volumes.empty() == read.longhorn_replicas.empty());
    for (const auto wait : waits) {
        auto holds = wait(objects);
        std::erase_if(holds, [&name, vms_are_due](const UpgradeHold& each) {
            return (!each.node.empty() && each.node != name) ||
                   (each.cause == remaining_vm_cause && !vms_are_due);
        });
        if (!holds.empty()) {
            return holds;
        }
    }
    return {};
}

}  // namespace

remedy::Remedy UpgradeHold::fix() const {
    remedy::Remedy out{.text = std::string{remedy::cause_row(remedy::Situation::drain, cause)->fix},
                       .actions = actions};
    if (cause == remaining_vm_cause) {
        out.alternatives = {remedy::or_stop(object.substr(object.find('/') + 1))};
    }
    return out;
}

UpgradeHold volume_hold(std::string_view cause, const LonghornVolume& volume,
                        std::string_view state) {
    auto text = fmt::format("the Longhorn volume {}, which {}", volume_title(volume), state);
    if (const auto* scheduled = kube::find_condition(volume.conditions, "Scheduled");
        scheduled != nullptr && scheduled->status == "False") {
        text += fmt::format(
            " ({})", (scheduled->message.empty() ? scheduled->reason : scheduled->message).view());
    }
    return {.cause = cause,
            .object = volume.claim.empty() ? "volumes.longhorn.io/" + full_name(volume.meta)
                                           : "pvc/" + volume.claim,
            .text = std::move(text),
            .actions = {inspect_object("describe volumes.longhorn.io", volume.meta)}};
}

std::size_t count_harvester_hosts(const Objects& objects) {
    return static_cast<std::size_t>(std::ranges::count_if(objects.nodes, [](const auto& node) {
        return node.labels.find("node-role.harvesterhci.io/witness") != "true";
    }));
}

UpgradeHolds upgrade_waits(const Objects& objects) {
    if (objects.nodes.size() == 1) {
        return vm_waits(objects);  // command_single_node_upgrade has no other wait.
    }
    UpgradeHolds out;
    for (const auto wait : pre_drain_waits) {
        std::ranges::move(wait(objects), std::back_inserter(out));
    }
    return out;
}

std::string_view upgrade_step_of(const ScheduledPod& pod) {
    const auto type = pod.pod.labels.find("harvesterhci.io/upgradeJobType").value_or("");
    if (type.empty() && pod.pod.labels.find("harvesterhci.io/upgradeComponent") == "node") {
        for (const std::string_view step : {"pre-drain", "post-drain"}) {
            if (pod.meta.name.find(step) != std::string::npos) {
                return step;
            }
        }
    }
    return type == "restore-vm" ? "" : type;
}

UpgradeHolds holds_of_stuck_step(const Objects& objects, const ScheduledPod& job) {
    const auto step = upgrade_step_of(job);
    if (step.empty() || job.final || !job.creation ||
        is_younger(objects, job.creation, usual_step)) {
        return {};
    }
    UpgradeHolds holds;
    if (!job.pending && step != "post-drain") {
        holds = step == "pre-drain" ? present_wait(objects, job.pod.node) : vm_waits(objects);
    } else if (!job.pending) {
        holds = repository_waits(objects);
    }
    if (holds.empty()) {
        const auto name = full_name(job.meta);
        holds.push_back(
            {.cause = "upgrade-job",
             .object = "pod/" + name,
             .text = fmt::format(
                 "the pod {}, which {}", name,
                 job.pending ? "has not started" : "is held by nothing that the input shows"),
             .may_pass = !job.pending,
             .actions = {
                 inspect_object(job.pending ? "describe pod" : "logs --tail=20", job.meta)}});
    }
    if (is_younger(objects, job.creation, slow_step)) {
        // Longhorn rebuilds only a few replicas at a time, and the other volumes wait their turn.
        const bool rebuilds = holds.front().cause == degraded_volume_cause &&
                              std::ranges::any_of(holds, &UpgradeHold::may_pass);
        std::erase_if(holds, [rebuilds](const auto& each) { return rebuilds || each.may_pass; });
    }
    for (auto& each : holds) {
        each.node = job.pod.node;
        each.may_pass = false;
    }
    return holds;
}

bool is_upgrade_under_way(const Objects& objects) {
    const auto is_sign = [&objects](const ScheduledPod& each) {
        return each.final ? !upgrade_step_of(each).empty() &&
                                is_younger(objects, each.creation, usual_step)
                          : !upgrade_step_of(each).empty() ||
                                each.pod.labels.contains("harvesterhci.io/upgrade") ||
                                each.pod.labels.find("harvesterhci.io/upgradeComponent") == "node";
    };
    const auto reboots = [](const NodeRoom& node) {
        return std::ranges::any_of(node.annotation_keys, [](const auto& key) {
            return key == "harvesterhci.io/pendingOSImage";
        });
    };
    return std::ranges::any_of(objects.scheduling->pods, is_sign) ||
           std::ranges::any_of(objects.nodes, has_upgrade_taint) ||
           std::ranges::any_of(objects.scheduling->rooms, reboots);
}

}  // namespace scout::cluster
