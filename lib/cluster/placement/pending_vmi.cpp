// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/pending_vmi.h"

#include <cstddef>
#include <string>
#include <utility>

#include "cluster/model/find_vmi.h"
#include "cluster/placement/rules.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/vm_scheduling.h"

namespace scout::cluster {
namespace {

/// A first launcher of a host-model guest selects no CPU model: the guest takes that of its node.
migration::TargetPod first_selectors(migration::MovingVm vm) {
    const bool host_model = vm.cpu_model == "host-model";
    if (host_model) {
        vm.cpu_model = "host-passthrough";
    }
    auto out = migration::target_pod(vm);
    if (host_model) {
        out.absent.emplace_back(migration::label::obsolete);
    }
    return out;
}

/// A dump may have the claims of other namespaces only, so an absent claim proves nothing.
void doubt_absent_claims(const migration::scheduling::Cluster& cluster, RenderedTarget& first) {
    std::erase_if(first.pod.claims, [&cluster, &first](const std::string& name) {
        const auto* claim = cluster.find_claim(first.pod.space, name);
        const bool absent = claim == nullptr || (claim->bound && cluster.volumes &&
                                                 !cluster.volumes->contains(claim->volume));
        if (absent) {
            first.open.push_back("the claim " + name + " or its volume is missing from the input");
        }
        return absent;
    });
}

}  // namespace

bool waits_for_node(const kube::Vmi& vmi) {
    return vmi.node.empty() &&
           (vmi.phase.empty() || vmi.phase == "Pending" || vmi.phase == "Scheduling");
}

RenderedTarget render_restart(const SchedulingView& view, const kube::Vmi& vmi,
                              const VmiWishes* spec) {
    auto vm = moving_vm(view.objects(), vmi, nullptr, nullptr);
    vm.moved = false;
    vm.machine_type = vmi.machine_asked.str();
    auto first = render_first_launcher(view.index(), vmi, first_selectors(std::move(vm)), spec);
    doubt_absent_claims(view.cluster(), first);
    return first;
}

migration::Placement place_pending_vmi(const Objects& objects, const kube::Vmi& vmi,
                                       migration::MovingVm vm) {
    const SchedulingView view(objects, vmi);
    migration::Placement placement{.subject = full_name(vmi.meta)};
    RenderedTarget first;
    const auto pods = view.index().pods_of(vmi);
    if (pods.empty()) {
        first = render_first_launcher(view.index(), vmi, first_selectors(std::move(vm)));
    } else {
        first.pod = pods.back()->pod;
    }
    if (!first.pod.node.empty()) {
        add_note(
            placement, migration::NoteKind::warning, "already-scheduled",
            "its launcher pod " + first.pod.name + " is already scheduled to " + first.pod.node);
    }
    doubt_absent_claims(view.cluster(), first);
    if (!view.index().knows_room() || first.pod.requests.empty()) {
        first.open.emplace_back("free resources are not checked");
    }
    const auto filters = view.filters().prepare(first.pod);
    const auto* launcher = launcher_of(objects, vmi);
    const NodeRules rules({.situation = Case::first_start,
                           .vmi = &vmi,
                           .priority = launcher == nullptr ? 0 : launcher->priority,
                           .view = &view,
                           .target = &first,
                           .filters = &filters});
    for (std::size_t i = 0; i < objects.nodes.size(); ++i) {
        constexpr auto can = migration::Verdict::can;
        migration::Comparison answer{.verdict = can, .gate = can, .truth = can};
        rules.check(
            {.index = i, .object = &objects.nodes[i], .scheduled = &view.cluster().nodes[i]},
            answer);
        placement.nodes.push_back(
            {.node = objects.nodes[i].meta.name, .comparison = std::move(answer)});
    }
    apply_obstacles(Obstacles(objects, &view.index()).of_start(vmi), placement);
    return placement;
}

}  // namespace scout::cluster
