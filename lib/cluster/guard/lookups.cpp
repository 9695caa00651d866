// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/lookups.h"

#include <algorithm>

#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_history.h"
#include "cluster/guard/disk_state.h"
#include "cluster/model/find_vmi.h"

namespace scout::cluster::guarding {

namespace {

std::pair<std::string_view, std::string_view> split_vm_name(std::string_view vm) {
    const auto slash = vm.find('/');
    return {slash == std::string_view::npos ? "" : vm.substr(0, slash), vm.substr(slash + 1)};
}

}  // namespace

std::span<const kube::LauncherPod* const> Lookups::launchers_of(const kube::Vmi& vmi) {
    constexpr auto owner = &kube::LauncherPod::vmi_uid;
    if (launchers_.empty()) {
        for (const auto& pod : objects_->launchers) {
            launchers_.push_back(&pod);
        }
        std::ranges::stable_sort(launchers_, {}, owner);
    }
    return std::ranges::equal_range(launchers_, vmi.meta.uid, {}, owner);
}

std::span<const kube::SeenEvent* const> Lookups::events_of(const Name& vm) {
    const auto about = [](const kube::SeenEvent* event) {
        return Name{event->space.view(), event->name.view()};
    };
    if (events_.empty() && objects_->guard != nullptr) {
        for (const auto& event : objects_->guard->vmi_events) {
            events_.push_back(&event);
        }
        std::ranges::stable_sort(events_, {}, about);
    }
    return std::ranges::equal_range(events_, vm, {}, about);
}

bool Lookups::may_mount_other_claims(const kube::Vmi& vmi) {
    const auto& all = *objects_->scheduling;
    const auto ns = vmi.meta.space.view();
    const auto* wishes = named(all.wishes, ns, vmi.meta.name);
    if (wishes == nullptr || vmi.meta.uid.empty() || !wishes->moved_away.empty()) {
        return true;
    }
    for (const auto& name : wishes->pod.claims) {
        const auto* claim = named(all.claims, ns, name);
        const auto lacks_it = [&all, ns, &name](const kube::LauncherPod* launcher) {
            const auto* pod = named(all.pods, ns, launcher->meta.name);
            return pod != nullptr && std::ranges::count(pod->pod.claims, name) == 0;
        };
        if ((claim != nullptr && claim->labels.contains(disk_move::role_label)) ||
            std::ranges::any_of(launchers_of(vmi), lacks_it)) {
            return true;
        }
    }
    return false;
}

bool Lookups::may_have_disk_change(std::string_view vm) {
    if (!has_parts()) {
        return true;
    }
    const auto [ns, name] = split_vm_name(vm);
    const auto* next = named(objects_->guard->vms, ns, name);
    const auto* running = named(objects_->guard->vmis, ns, name);
    const auto* vmi = named(objects_->vmis, ns, name);
    if (next == nullptr || running == nullptr || vmi == nullptr || !is_running(*vmi)) {
        return true;
    }
    return next->fields.find("/spec/template/spec/volumes") !=
               running->fields.find("/spec/volumes") ||
           next->fields.contains(recorded_copies) ||
           next->annotations.contains(disk_move::record_annotation) ||
           next->conditions.contains("VolumesChange") ||
           next->conditions.contains("ManualRecoveryRequired") ||
           kube::find_condition(vmi->conditions, "VolumesChange") != nullptr || is_migrating(vmi) ||
           std::ranges::any_of(events_of({ns, name}),
                               [vmi](const auto* event) { return event->uid != vmi->meta.uid; }) ||
           may_mount_other_claims(*vmi);
}

Lookups::ClaimUsers Lookups::claim_users(const std::string& ns) {
    ClaimUsers out;
    for (const auto& pod : in_namespace(objects_->scheduling->pods, ns)) {
        for (const auto& claim : pod.pod.claims) {
            if (!pod.final) {
                out.emplace(claim, pod.meta.name);
            }
        }
    }
    for (const auto& vmi : in_namespace(objects_->scheduling->wishes, ns)) {
        for (const auto& claim : vmi.pod.claims) {
            out.emplace(claim, vmi.meta.name);
        }
    }
    for (const auto& each : in_namespace(objects_->guard->vms, ns)) {
        const auto vm = subject(full_name(each.meta));
        for (const auto& volumes : {vm.next_volumes(), vm.running_volumes()}) {
            for (const auto& volume : volumes) {
                out.emplace(volume.claim, vm.name);
            }
        }
        for (const auto& change : compare_disks(vm).changes) {
            out.emplace(change.current, vm.name);
        }
    }
    return out;
}

std::string Lookups::user_of_claim(const std::string& ns, const std::string& claim) {
    const auto [users, is_new] = claim_users_.try_emplace(ns);
    if (is_new) {
        users->second = claim_users(ns);
    }
    return users->second[claim];
}

Subject Lookups::subject(std::string_view vm) {
    const auto name = split_vm_name(vm);
    auto out = find_subject(*objects_, name.first, name.second);
    out.events = events_of(name);
    if (out.vmi == nullptr) {
        return out;
    }
    const auto scheduled = [this, &out](const kube::LauncherPod* pod) {
        return pod == nullptr || objects_->scheduling == nullptr
                   ? nullptr
                   : named(objects_->scheduling->pods, out.ns, pod->meta.name);
    };
    const auto& state = out.vmi->migration;
    for (const auto* pod : launchers_of(*out.vmi)) {
        if (runs(*pod, *out.vmi)) {
            out.launcher = preferred_launcher(out.launcher, *pod);
        } else if (state && is_migrating(out.vmi) && pod->migration_uid == state->uid) {
            out.target_pod = scheduled(pod);
        } else if (!pod->unschedulable.empty()) {
            out.unschedulable = pod->unschedulable.view();
        }
    }
    if (out.vmi->meta.uid.empty()) {
        out.launcher = launcher_of(*objects_, *out.vmi);
    }
    out.pod = scheduled(out.launcher);
    return out;
}

const SchedulingView& Lookups::view() {
    return view_ ? *view_ : view_.emplace(*objects_);
}

TargetResult Lookups::find_target(const Subject& vm, std::string_view target) {
    if (target.empty() && with_target_.contains(vm.ns + "/" + vm.name)) {
        return {};
    }
    auto& search = targets_ ? *targets_
                            : targets_.emplace(*objects_, map_,
                                               objects_->scheduling == nullptr ? nullptr : &view());
    return search.find(vm, target);
}

void Lookups::reuse(const ClusterReach& reach) {
    for (const auto& vm : reach.vms) {
        if (vm.can > 0 && named(objects_->nodes, "", vm.node) != nullptr) {
            with_target_.insert(vm.vmi);
        }
    }
}

const NetworkSigns& Lookups::network_signs() {
    return network_signs_ ? *network_signs_ : network_signs_.emplace(find_network_signs(*objects_));
}

const Census& Lookups::census() {
    if (census_) {
        return *census_;
    }
    auto& out = census_.emplace();
    for (const auto& vmi : objects_->vmis) {
        const auto add_if = [&vmi](bool holds, std::vector<std::string>& names) {
            if (holds && is_running(vmi)) {
                names.push_back(full_name(vmi.meta));
            }
        };
        const auto has = [&vmi](std::string_view type) {
            return kube::is_true(kube::find_condition(vmi.conditions, type));
        };
        const bool is_outdated =
            is_running(vmi) && vmi.labels.contains("kubevirt.io/outdatedLauncherImage");
        out.outdated += is_outdated ? 1 : 0;
        add_if(is_migrating(&vmi), out.migrating);
        add_if(is_in_post_copy(&vmi), out.in_post_copy);
        add_if(is_outdated && !has("LiveMigratable"), out.outdated_unmovable);
        add_if(has("VolumesChange"), out.changing_volumes);
    }
    return out;
}

}  // namespace scout::cluster::guarding
