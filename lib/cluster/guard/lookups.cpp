// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/lookups.h"

#include <algorithm>

#include "cluster/guard/by_name.h"
#include "cluster/model/find_vmi.h"

namespace scout::cluster::guarding {

Subject Lookups::subject(std::string_view vm) {
    const auto slash = vm.find('/');
    auto out = find_subject(*objects_, slash == std::string_view::npos ? "" : vm.substr(0, slash),
                            vm.substr(slash + 1));
    if (out.vmi == nullptr) {
        return out;
    }
    constexpr auto owner = &kube::LauncherPod::vmi_uid;
    if (launchers_.empty()) {
        for (const auto& pod : objects_->launchers) {
            launchers_.push_back(&pod);
        }
        std::ranges::stable_sort(launchers_, {}, owner);
    }
    const auto scheduled = [this, &out](const kube::LauncherPod* pod) {
        return pod == nullptr || objects_->scheduling == nullptr
                   ? nullptr
                   : named(objects_->scheduling->pods, out.ns, pod->meta.name);
    };
    const auto& state = out.vmi->migration;
    for (const auto* pod : std::ranges::equal_range(launchers_, out.vmi->meta.uid, {}, owner)) {
        if (runs(*pod, *out.vmi)) {
            out.launcher = preferred_launcher(out.launcher, *pod);
        } else if (state && is_migrating(out.vmi) && pod->migration_uid == state->uid) {
            out.target_pod = scheduled(pod);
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
