// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/platform_holds.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/advice/adviser.h"
#include "cluster/guard/by_name.h"
#include "cluster/guard/subject.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/name_list.h"
#include "cluster/platform/upgrade_failures.h"
#include "cluster/platform/upgrade_waits.h"
#include "rehearsal/causes.h"
#include "rehearsal/model/blockers.h"

namespace scout::rehearsal {
namespace {

using cluster::UpgradeHold;
using cluster::UpgradeHolds;

UpgradeHold node_hold(const kube::Node& node, std::string_view state) {
    const auto& name = node.meta.name;
    return {.cause = "unavailable-node",
            .object = "node/" + name,
            .text = fmt::format("the node {}, which {}", name, state),
            .actions = {remedy::kubectl("describe node " + shell_word(name))}};
}

/// checkStaleHotplugVolumes(), since Harvester 1.8.2.
void add_hotplug_refusals(const cluster::Objects& objects, UpgradeHolds& out) {
    using cluster::guarding::GuestVolume;
    const auto& rooms = objects.scheduling->rooms;
    const auto image = rooms.empty() ? "" : rooms.front().os_image.view();
    const auto version = cluster::parse_kubevirt_version(image.substr(image.find(' ') + 1));
    constexpr cluster::KubeVirtVersion since{.major = 1, .minor = 8, .patch = 2};
    if (version.value_or(since) < since || cluster::count_harvester_hosts(objects) < 2) {
        return;
    }
    for (const auto& vmi : objects.vmis) {
        const auto vm =
            cluster::guarding::find_subject(objects, vmi.meta.space.view(), vmi.meta.name);
        for (const auto& volume : vm.running_volumes()) {
            if (volume.is_hotplugged && volume.kind != "memoryDump" && vm.has_template() &&
                std::ranges::count(vm.next_volumes(), volume.name, &GuestVolume::name) == 0) {
                const auto name = cluster::full_name(vmi.meta);
                out.push_back(
                    {.cause = "hotplugged-disk",
                     .object = "vmi/" + name,
                     .text = fmt::format("the hotplugged volume {} (claim {}) that only the VMI {} "
                                         "lists, unless the setting restoreVM is on",
                                         volume.name, volume.claim, name),
                     .may_pass = !version});
            }
        }
    }
}

/// checkResources() in Harvester's pkg/webhook/resources/upgrade/validator.go. It counts witnesses.
UpgradeHolds harvester_refusals(const cluster::Objects& objects) {
    UpgradeHolds out;
    for (const auto& volume : objects.scheduling->longhorn_volumes) {
        if (volume.is_degraded && objects.nodes.size() >= 3) {
            out.push_back(volume_hold(cluster::degraded_volume_cause, volume, "is degraded"));
        } else if (volume.replicas == 1 && objects.nodes.size() >= 2) {
            out.push_back(volume_hold("single-replica", volume, "has one replica"));
        }
    }
    for (const auto& node : objects.nodes) {
        if (const auto state = unavailability(node, false); !state.empty()) {
            out.push_back(node_hold(node, state));
        }
    }
    add_hotplug_refusals(objects, out);
    return out;
}

/// Reports each object once for each cause.
class HoldWriter {
public:
    HoldWriter(const Model& model, const Options& options, Rehearsal& result)
        : platform_(model.procedure().platform),
          adviser_(model.objects(), options.commands),
          result_(&result) {}

    /// `effect` stands between "Harvester's upgrade" and the hold's text.
    void add(const UpgradeHold& hold, std::string_view effect) {
        auto& steps = result_->steps;
        const auto step = std::ranges::find_if(steps, [&hold](const Step& each) {
            return hold.node.empty() || std::ranges::count(each.nodes, hold.node) > 0;
        });
        if (step == steps.end() || !seen_.emplace(hold.cause, hold.object).second) {
            return;
        }
        auto text = fmt::format("{}'s upgrade {} {}", platform_->title, effect, hold.text);
        if (hold.may_pass) {
            const auto cause = cause_of(hold.cause);
            result_->warnings.push_back({.code = "may-hang",
                                         .subjects = {},
                                         .text = std::move(text),
                                         .cause = std::string{hold.cause},
                                         .summary = std::string{cause.summary},
                                         .fix = std::string{cause.fix}});
            return;
        }
        const auto name = hold.object.substr(hold.object.find('/') + 1);
        result_->blockers.push_back({.vmi = hold.object.starts_with("vmi/") ? name : "",
                                     .node = hold.node.empty() ? step->nodes.front() : hold.node,
                                     .reasons = {std::move(text)},
                                     .fix = {},
                                     .step = static_cast<std::size_t>(step - steps.begin()),
                                     .cause = std::string{hold.cause},
                                     .object = hold.object});
        remedy::set_advice(result_->blockers.back(), adviser_.advise(hold.fix()));
        result_->verdict = step->verdict = Verdict::blocks;
    }

private:
    const cluster::Platform* platform_;
    cluster::Adviser adviser_;
    Rehearsal* result_;
    std::set<std::pair<std::string_view, std::string>> seen_;
};

void add_harvester_holds(const cluster::Objects& objects, bool is_whole, const Rehearsal& result,
                         HoldWriter& out) {
    const auto& read = *objects.scheduling;
    for (const auto& pod : read.pods) {
        for (const auto& hold : holds_of_stuck_step(objects, pod)) {
            const auto is_same = [&hold](const Blocker& each) {
                return "vmi/" + each.vmi == hold.object;
            };
            if (std::ranges::none_of(result.blockers, is_same)) {
                out.add(hold, fmt::format("is stuck on {}, and waits for", hold.node));
            }
        }
    }
    const auto failed = failed_upgrade_job(objects);
    if (failed) {
        out.add(*failed, fmt::format("has stopped on {}, at", failed->node));
    }
    // Without the pods, a cordon or a degraded volume may be the upgrade's own doing.
    const bool may_have_begun =
        failed || read.pods.empty() || !read.all_pods || is_upgrade_under_way(objects);
    if (is_whole && !may_have_begun) {
        for (const auto& hold : harvester_refusals(objects)) {
            out.add(hold, hold.may_pass ? "may be refused because of" : "is refused because of");
        }
    }
    for (const auto& hold : unschedulable_volume_waits(objects)) {
        out.add(hold, "waits for");
    }
    for (auto& hold : upgrade_waits(objects)) {
        const bool is_volume = hold.cause == cluster::degraded_volume_cause;
        // Each reboot degrades volumes for a while. The simulation has dealt with the running VMs.
        hold.may_pass = hold.may_pass || (is_volume && may_have_begun);
        if (is_volume || (!hold.may_pass && hold.cause != cluster::remaining_vm_cause)) {
            out.add(hold, "waits for");
        }
    }
}

/// DrainPossible() in Harvester's pkg/util/drainhelper. The nodes of a step enter one by one.
bool spares_control_plane(const cluster::Objects& objects, std::ptrdiff_t entered) {
    const auto is_available = [&objects](const kube::Node& node) {
        const auto* room = cluster::guarding::named(objects.scheduling->rooms, "", node.meta.name);
        const auto is_status = [](const auto& key) {
            return key == "harvesterhci.io/maintain-status";
        };
        return is_control_plane(node) &&
               (room == nullptr || std::ranges::none_of(room->annotation_keys, is_status));
    };
    return std::ranges::count_if(objects.nodes, is_available) - entered == 3;
}

std::vector<std::string> unmovable_vms_on(const Model& model, std::size_t node) {
    std::vector<std::string> out;
    for (const auto& vm : model.workloads()) {
        if (vm.vmi == nullptr || vm.home != node) {
            continue;
        }
        const auto is_lasting = [](const std::string& name) {
            return cause_of(cause_of_obstacle(name)).is_not_migratable;
        };
        if (std::ranges::any_of(vm.obstacle_names, is_lasting) ||
            vm.vmi->node_selector.contains(hostname_label) || has_pinning_affinity(model, vm)) {
            out.push_back(vm.name);
        }
    }
    return out;
}

}  // namespace

void add_platform_holds(const Model& model, const UpgradeSteps& steps, const Options& options,
                        Rehearsal& result) {
    if (!model.procedure().is_upgrade) {
        return;
    }
    const auto& platform = *model.procedure().platform;
    HoldWriter out(model, options, result);
    if (platform.has_upgrade_jobs) {
        add_harvester_holds(model.objects(), options.is_upgrade, result, out);
    }
    for (const auto& [index, pool, stalls, missing] : steps.unavailable) {
        const auto& node = model.objects().nodes[index];
        auto hold = node_hold(node, unavailability(node, true));
        hold.may_pass = !stalls;
        if (stalls && !missing.empty()) {
            result.unknowns.push_back(
                fmt::format("the pool {} may not be updated because of {}; the input lacks {}",
                            pool, hold.text, missing));
            result.verdict = worse(result.verdict, Verdict::unknown);
        } else {
            hold.node = stalls ? node.meta.name : "";
            out.add(hold,
                    stalls
                        ? fmt::format(
                              "updates no node of the pool {}, whose maxUnavailable is used up by",
                              pool)
                        : "leaves out");
        }
    }
    for (auto& blocker : result.blockers) {
        if (const auto remark = blocker.object ? platform.unchecked : platform.if_blocked;
            !remark.empty()) {
            blocker.reasons.emplace_back(remark);
        }
    }
}

void note_maintenance_refusals(const Model& model, const Steps& steps, Rehearsal& result) {
    const auto& procedure = model.procedure();
    if (procedure.is_upgrade || procedure.platform->maintenance_label.empty()) {
        return;
    }
    const auto note = [&result, &procedure, &model](std::size_t node, const std::string& why,
                                                    std::vector<std::string> vms) {
        result.warnings.push_back(
            {.code = "maintenance-refused",
             .subjects = std::move(vms),
             .text = fmt::format("{}'s maintenance mode refuses node {}{}",
                                 procedure.platform->title, model.node_name(node), why)});
    };
    for (const auto& step : steps) {
        std::ptrdiff_t entered = 0;
        for (const auto node : step) {
            if (is_control_plane(model.objects().nodes[node]) &&
                !spares_control_plane(model.objects(), entered++)) {
                note(node,
                     ", because it needs three control-plane nodes that are not in maintenance",
                     {});
            }
            if (const auto vms = unmovable_vms_on(model, node); !vms.empty()) {
                note(node,
                     " unless it is forced, because these VMs cannot migrate: " +
                         cluster::first_names(vms, 3),
                     vms);
            }
        }
    }
}

}  // namespace scout::rehearsal
