// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/migration_history.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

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
bool has_launcher_changed(const Objects& objects, const EndedMigration& move) {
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

std::vector<EndedMigration> ended_migrations(const Objects& objects) {
    std::vector<EndedMigration> out;
    std::set<std::string_view> seen;
    std::map<std::pair<std::string_view, std::string_view>, const kube::Vmi*> vmis;
    for (std::size_t i = 0; !objects.migrations.empty() && i < objects.vmis.size(); ++i) {
        const auto& meta = objects.vmis[i].meta;
        vmis.emplace(std::pair{meta.space.view(), std::string_view{meta.name}}, &objects.vmis[i]);
    }
    const auto is_new = [&seen](const kube::MigrationState& state) {
        return state.completed && !state.target_node.empty() &&
               (state.uid.empty() || seen.insert(state.uid).second);
    };
    for (const auto& move : objects.migrations) {
        if (!move.state || !is_new(*move.state)) {
            continue;
        }
        const auto found = vmis.find({move.meta.space.view(), move.vmi_name.view()});
        const auto* vmi = found == vmis.end() ? nullptr : found->second;
        const auto ended =
            move.state->end.value_or(move.failed_at.value_or(move.creation.value_or(WallTime{})));
        const bool restarted = vmi != nullptr && ended != WallTime{} && vmi->creation > ended;
        // The VMI's copy of the state may be the only one with the reason.
        const bool copied = vmi != nullptr && vmi->migration && vmi->migration->completed &&
                            vmi->migration->uid == move.state->uid && move.state->failure.empty();
        out.push_back({copied ? &*vmi->migration : &*move.state, move.meta.space.view(),
                       move.meta.name, vmi, restarted, ended});
    }
    for (const auto& vmi : objects.vmis) {
        if (const auto& last = vmi.migration; last && is_new(*last)) {
            out.push_back({&*last,
                           vmi.meta.space.view(),
                           {},
                           &vmi,
                           false,
                           last->end.value_or(last->start.value_or(WallTime{}))});
        }
    }
    std::ranges::stable_sort(out, {}, &EndedMigration::ended);
    return out;
}

std::optional<TargetChange> change_since(const Objects& objects, const EndedMigration& move,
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
