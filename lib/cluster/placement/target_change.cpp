// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/target_change.h"

#include <algorithm>

#include "cluster/model/kubevirt_version.h"
#include "cluster/model/node_profile.h"
#include "kube/json/timestamps.h"

namespace scout::cluster {
namespace {

bool has_profile_changed(const Objects& objects, const kube::Node& node, WallTime since) {
    const auto former_name = named_profile(node, former_profile_annotation);
    if (former_name.empty() || former_name == named_profile(node)) {
        return false;
    }
    const auto* present = find_profile(objects, named_profile(node));
    return present != nullptr && present->creation > since;
}

/// The former profile also falls out of use when the last of the other nodes leaves it. Without the
/// present profile, the time of the change is not known.
bool may_profile_have_changed(const Objects& objects, const kube::Node& node, WallTime since) {
    const auto former_name = named_profile(node, former_profile_annotation);
    if (former_name.empty()) {
        return false;
    }
    const auto* former = find_profile(objects, former_name);
    return find_profile(objects, named_profile(node)) == nullptr ||
           (former != nullptr && kube::parse_time(former->unused_since) > since);
}

/// The target's libvirt and QEMU are those of the launcher image.
bool has_launcher_changed(const Objects& objects, const Attempt& move) {
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    const auto pod = std::ranges::find_if(objects.launchers, [&move](const auto& each) {
        return !each.migration_uid.empty() && each.migration_uid == move.state->uid;
    });
    if (kubevirt == nullptr || pod == objects.launchers.end()) {
        return false;
    }
    const auto image = pod->image.view().substr(0, pod->image.view().find('@'));
    const auto then = parse_kubevirt_version(image.substr(image.rfind(':') + 1));
    const auto now = parse_kubevirt_version(kubevirt->observed_version.view());
    return then && now && *then < *now;
}

}  // namespace

std::optional<TargetChange> change_since(const Objects& objects, const Attempt& move,
                                         const kube::Node& target) {
    const auto since = move.ended == WallTime{} ? WallTime::max() : move.ended;
    if (has_launcher_changed(objects, move)) {
        return TargetChange{true, "KubeVirt was updated"};
    }
    if (target.creation > since) {
        return TargetChange{true, "the node was replaced"};
    }
    if (has_profile_changed(objects, target, since)) {
        return TargetChange{true, "the node's CPU profile has changed"};
    }
    if (may_profile_have_changed(objects, target, since)) {
        return TargetChange{false, "the node's CPU profile may have changed"};
    }
    const auto* ready = kube::find_condition(target.conditions, "Ready");
    if (kube::is_true(ready) && ready->since > since) {
        return TargetChange{false, "the node may have been rebooted"};
    }
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    if (kubevirt != nullptr && kubevirt->deployed > since) {
        return TargetChange{false, "KubeVirt was rolled out again"};
    }
    return std::nullopt;
}

}  // namespace scout::cluster
