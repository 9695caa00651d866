// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/pending_vmi.h"

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "cluster/model/find_vmi.h"
#include "cluster/model/node_state.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/target_quota.h"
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

migration::Comparison judge_first_launcher(const SchedulingView& view, const RenderedTarget& first,
                                           const migration::scheduling::PodFilters& filters,
                                           std::size_t at) {
    constexpr auto can = migration::Verdict::can;
    migration::Comparison answer{.verdict = can, .gate = can, .truth = can};
    const auto doubt = [&answer](std::string text) {
        migration::leave_open(
            answer,
            {migration::ReasonCode::not_comparable, migration::Layer::stock, std::move(text), {}});
    };
    for (auto& finding : filters.judge(at)) {
        (finding.verdict == migration::Verdict::cannot ? migration::refuse : migration::leave_open)(
            answer, std::move(finding.reason));
    }
    const auto& node = view.objects().nodes[at];
    for (auto& closed : why_closed(node)) {
        if (!closed.keys.empty()) {  // The filters have judged a cordon.
            migration::refuse(answer, std::move(closed));
        }
    }
    if (answer.verdict == migration::Verdict::cannot) {
        return answer;
    }
    for (const auto& why : first.open) {
        doubt(why);
    }
    if (const auto why = view.why_use_unknown(node.meta.name); !why.empty()) {
        doubt(std::string{why});
    }
    if (!view.cluster().nodes[at].allocatable || first.pod.requests.empty()) {
        doubt("free resources are not checked");
    }
    return answer;
}

}  // namespace

bool waits_for_node(const kube::Vmi& vmi) {
    return vmi.node.empty() &&
           (vmi.phase.empty() || vmi.phase == "Pending" || vmi.phase == "Scheduling");
}

RenderedTarget render_restart(const SchedulingView& view, const kube::Vmi& vmi) {
    auto vm = moving_vm(view.objects(), vmi, nullptr, nullptr);
    vm.moved = false;
    vm.machine_type = vmi.machine_asked.str();
    auto first = render_first_launcher(view.index(), vmi, first_selectors(std::move(vm)));
    doubt_absent_claims(view.cluster(), first);
    return first;
}

migration::Placement place_pending_vmi(const Objects& objects, const kube::Vmi& vmi,
                                       migration::MovingVm vm) {
    const SchedulingView view(objects, vmi);
    migration::Placement placement{.subject = full_name(vmi.meta)};
    RenderedTarget first;
    std::optional<migration::Reason> quota;
    const auto pods = view.index().pods_of(vmi);
    if (pods.empty()) {
        first = render_first_launcher(view.index(), vmi, first_selectors(std::move(vm)));
        quota = exceeded_quota(view.index(), vmi, nullptr);
    } else {
        first.pod = pods.back()->pod;
    }
    if (!first.pod.node.empty()) {
        placement.notes.push_back("its launcher pod " + first.pod.name +
                                  " is already scheduled to " + first.pod.node);
    }
    doubt_absent_claims(view.cluster(), first);
    const auto filters = view.filters().prepare(first.pod);
    for (std::size_t i = 0; i < objects.nodes.size(); ++i) {
        auto answer = judge_first_launcher(view, first, filters, i);
        if (quota) {
            migration::refuse(answer, *quota);
        }
        placement.nodes.push_back(
            {.node = objects.nodes[i].meta.name, .comparison = std::move(answer)});
    }
    return placement;
}

}  // namespace scout::cluster
