// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/limits/longhorn_drain.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/platform/longhorn_objects.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/objects/meta.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"

namespace scout::rehearsal {
namespace {

template <class Object>
std::span<const Object* const> group_in(
    const std::unordered_map<std::string_view, std::vector<const Object*>>& groups,
    std::string_view key) {
    const auto found = groups.find(key);
    return found == groups.end() ? std::span<const Object* const>{} : found->second;
}

bool is_hotplug_helper(const Workload& one) {
    return one.pod->labels.find("kubevirt.io") == "hotplug-disk";
}

}  // namespace

LonghornDrain::LonghornDrain(const State& state)
    : state_(&state), is_done_(state.model().node_count()) {
    static constexpr auto policies = std::to_array<std::pair<std::string_view, Policy>>({
        {"block-if-contains-last-replica", Policy::block_last},
        {"allow-if-replica-is-stopped", Policy::allow_stopped},
        {"always-allow", Policy::always_allow},
        {"block-for-eviction-if-contains-last-replica", Policy::evict_last},
        {"block-for-eviction", Policy::evict_all},
    });
    const auto& objects = *state.model().objects().scheduling;
    // With only some of the replicas, any of them could look like the last one.
    if (!objects.knows_replicas) {
        return;
    }
    for (const auto& [name, policy] : policies) {
        if (objects.longhorn_settings.size() == 1 && objects.longhorn_settings[0].value == name) {
            policy_ = policy;
            policy_name_ = name;
        }
    }
    for (const auto& volume : objects.longhorn_volumes) {
        volumes_.emplace(volume.meta.name, &volume);
        attached_[volume.node.view()].push_back(&volume);
        if (!volume.claim.empty()) {
            users_.try_emplace(volume.claim);
        }
    }
    for (const auto& replica : objects.longhorn_replicas) {
        on_node_[replica.node.view()].push_back(&replica);
        of_volume_[replica.volume].push_back(&replica);
    }
    if (!of_volume_.empty()) {
        index_users();
    }
}

void LonghornDrain::index_users() {
    std::set<std::size_t> nodes;
    for (const auto& one : state_->model().workloads()) {
        if (one.home != no_node &&
            one.pod->labels.find("longhorn.io/component") == "instance-manager") {
            nodes.insert(one.home);
        }
        for (const auto& claim : one.pod->claims) {
            if (const auto found = users_.find(one.pod->space + "/" + claim);
                found != users_.end()) {
                found->second.push_back(&one);
            }
        }
    }
    storage_nodes_.assign(nodes.begin(), nodes.end());
}

bool LonghornDrain::is_complete() const {
    return policy_ != Policy::unknown && volumes_.empty() == of_volume_.empty();
}

const cluster::LonghornVolume* LonghornDrain::volume_of(const Replica& replica) const {
    const auto found = volumes_.find(replica.volume);
    return found == volumes_.end() ? nullptr : found->second;
}

std::string LonghornDrain::title_of(const Replica& replica) const {
    const auto* volume = volume_of(replica);
    return volume == nullptr ? replica.volume : volume_title(*volume);
}

bool LonghornDrain::is_open(std::size_t node) const {
    if (node == no_node || draining_.contains(node)) {
        return false;
    }
    const auto& object = state_->model().objects().nodes[node];
    const auto* ready = kube::find_condition(object.conditions, "Ready");
    return (ready == nullptr || kube::is_true(ready)) && (!object.unschedulable || is_done_[node]);
}

/// Whether the replica lets Longhorn give up another one of its volume.
bool LonghornDrain::protects(const Replica& replica) const {
    const auto node = state_->model().node_index(replica.node.view());
    // When a new node replaces this one, Longhorn rebuilds the replica only for an attached volume.
    const bool is_lost = node != no_node && is_done_[node] && replica.is_stopped &&
                         state_->model().procedure().surge > 0;
    return replica.is_healthy && is_open(node) && !is_lost;
}

/// Whether the replica's volume stays attached to some node throughout this step.
bool LonghornDrain::keeps_running(const Replica& replica) const {
    const auto* volume = volume_of(replica);
    const auto users = group_in(users_, volume == nullptr ? "" : std::string_view{volume->claim});
    const auto holds = [this](const Workload* one) {
        const auto index = static_cast<std::size_t>(one - state_->model().workloads().data());
        // A VM that migrates keeps its disks attached, unless the platform has stopped it by now.
        const bool migrates =
            one->migrates() && one->home != no_node && !state_->model().procedure().stops_vms();
        return migrates || is_hotplug_helper(*one) ||
               (state_->node_of(index) != no_node && !evicted_.contains(one));
    };
    return !replica.is_stopped && (users.empty() || std::ranges::any_of(users, holds));
}

void LonghornDrain::add_attached(std::size_t node, VolumeNeeds& out) const {
    const auto& name = state_->model().node_name(node);
    for (const auto* volume : group_in(attached_, name)) {
        const auto users = group_in(users_, volume->claim);
        const auto staying = std::ranges::find_if(users, [node](const Workload* one) {
            return one->home == node && one->role == Role::stays && !is_hotplug_helper(*one);
        });
        const auto title = volume_title(*volume);
        if (staying != users.end() && !volume->is_exported) {
            out[VolumeNeed::attached][title] = fmt::format(
                "Longhorn volume {} stays attached to {} for pod {}, which a drain does not evict",
                title, name, (*staying)->name);
        } else if (users.empty() && !volume->has_workload) {
            out[VolumeNeed::unattended][title] = {};
        }
    }
}

void LonghornDrain::add_last_replica(const Replica& replica, std::size_t open_nodes,
                                     VolumeNeeds& out) const {
    const auto all = group_in(of_volume_, replica.volume);
    const auto is_rebuilding = [this](const Replica* each) {
        return each->is_rebuilding() && is_open(state_->model().node_index(each->node.view()));
    };
    const auto* volume = volume_of(replica);
    const bool has_data = std::ranges::any_of(all, &Replica::is_healthy);
    const bool can_copy = (policy_ == Policy::evict_last || policy_ == Policy::evict_all) &&
                          has_data && open_nodes > 0 &&
                          (volume == nullptr || !volume->is_strict_local);
    const auto title = title_of(replica);
    auto text =
        fmt::format("Longhorn volume {} has no healthy replica on a schedulable node other than {}",
                    title, replica.node.view());
    if (policy_ == Policy::always_allow ||
        (policy_ == Policy::allow_stopped && !keeps_running(replica))) {
        if (!replica.is_stopped) {
            out[VolumeNeed::offline][title] = {};
        }
    } else if (can_copy) {
        out[VolumeNeed::copied][title] = {};
    } else if (policy_ == Policy::unknown) {
        out[VolumeNeed::uncertain][title] =
            text + ", and Longhorn's node-drain-policy is not known";
    } else if (has_data && std::ranges::any_of(all, is_rebuilding)) {
        out[VolumeNeed::uncertain][title] = text + " until the rebuild of a replica has finished";
    } else {
        out[VolumeNeed::last_replica][title] =
            fmt::format("{} (node-drain-policy: {})", text, policy_name_);
    }
}

VolumeNeeds LonghornDrain::needs(std::size_t node) const {
    VolumeNeeds out;
    add_attached(node, out);
    const auto open_nodes =
        static_cast<std::size_t>(std::ranges::count_if(
            storage_nodes_, [this](std::size_t each) { return is_open(each); })) +
        state_->model().procedure().surge;
    for (const auto* replica : group_in(on_node_, state_->model().node_name(node))) {
        const auto all = group_in(of_volume_, replica->volume);
        if (!replica->is_unused &&
            std::ranges::none_of(all, [this](const Replica* each) { return protects(*each); })) {
            add_last_replica(*replica, open_nodes, out);
        } else if (policy_ == Policy::evict_all && replica->is_healthy) {
            const auto title = title_of(*replica);
            if (std::cmp_less(open_nodes, std::ranges::count_if(all, &Replica::is_healthy))) {
                out[VolumeNeed::uncertain][title] = fmt::format(
                    "Longhorn's node-drain-policy is block-for-eviction, and each other node has a "
                    "replica of volume {}; the drain hangs unless replicas may share a node",
                    title);
            } else {
                out[VolumeNeed::copied][title] = {};
            }
        }
    }
    return out;
}

bool LonghornDrain::is_left_behind(std::size_t node) const {
    const auto& model = state_->model();
    const auto& nodes = model.objects().nodes;
    if (!nodes[node].unschedulable) {
        return false;
    }
    if (is_complete()) {
        // Longhorn may be moving replicas, or be waiting for another node's uncordon.
        return policy_ != Policy::evict_last && policy_ != Policy::evict_all &&
               group_in(attached_, model.node_name(node)).empty() &&
               std::ranges::count_if(nodes, [](const auto& each) { return each.unschedulable; }) ==
                   1;
    }
    return std::ranges::none_of(model.workloads(), [node](const Workload& one) {
        return one.home == node && one.role != Role::stays &&
               (one.role == Role::vm || !one.pod->claims.empty());
    });
}

void LonghornDrain::begin_step(const std::vector<std::size_t>& nodes) {
    draining_.insert(nodes.begin(), nodes.end());
}

void LonghornDrain::note_eviction(const Workload& one) {
    if (!users_.empty() && !one.pod->claims.empty()) {
        evicted_.insert(&one);
    }
}

void LonghornDrain::end_step() {
    evicted_.clear();
    for (const auto node : std::exchange(draining_, {})) {
        is_done_[node] = true;
    }
}

}  // namespace scout::rehearsal
