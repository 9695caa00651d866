// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/scheduler/scheduling_objects.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"

namespace scout::rehearsal {

/// What a Longhorn volume means for the drain of a node, from the worst to the mildest.
enum class VolumeNeed : std::uint8_t {
    last_replica,  ///< blocks: the node has its last healthy replica
    attached,      ///< blocks: a pod that no drain evicts keeps it attached
    uncertain,
    offline,     ///< the node has its last healthy replica, and the policy allows the drain
    copied,      ///< Longhorn moves its replica to another node first
    unattended,  ///< it is attached to the node, but not for a pod
};

/// The volumes that need a node, each with a sentence that names it.
using VolumeNeeds = std::map<VolumeNeed, std::map<std::string, std::string>>;

/// Longhorn's rule for the budget of an instance manager during one simulation. It follows
/// canDeleteInstanceManagerPDB() in longhorn-manager. Refers to the state.
class LonghornDrain {
public:
    explicit LonghornDrain(const State& state);

    /// Whether the input has the volumes, the replicas and the drain policy.
    [[nodiscard]] bool is_complete() const;
    [[nodiscard]] VolumeNeeds needs(std::size_t node) const;
    /// Whether the node is cordoned in the input, and Longhorn has kept its budget for no reason
    /// that the input shows.
    [[nodiscard]] bool is_left_behind(std::size_t node) const;

    void begin_step(const std::vector<std::size_t>& nodes);
    void note_eviction(const Workload& one);
    void end_step();

private:
    using Volume = cluster::LonghornVolume;
    using Replica = cluster::LonghornReplica;
    template <class Object>
    using Groups = std::unordered_map<std::string_view, std::vector<const Object*>>;

    enum class Policy : std::uint8_t {
        unknown,
        block_last,
        allow_stopped,
        always_allow,
        evict_last,
        evict_all,
    };

    void index_users();
    [[nodiscard]] const Volume* volume_of(const Replica& replica) const;
    [[nodiscard]] std::string title_of(const Replica& replica) const;
    [[nodiscard]] bool is_open(std::size_t node) const;
    [[nodiscard]] bool protects(const Replica& replica) const;
    [[nodiscard]] bool keeps_running(const Replica& replica) const;
    void add_attached(std::size_t node, VolumeNeeds& out) const;
    void add_last_replica(const Replica& replica, std::size_t open_nodes, VolumeNeeds& out) const;

    const State* state_;
    Policy policy_ = Policy::unknown;
    std::string_view policy_name_;
    std::vector<std::size_t> storage_nodes_;  ///< they have an instance manager
    std::unordered_map<std::string_view, const Volume*> volumes_;
    Groups<Volume> attached_;            ///< by node
    Groups<Replica> on_node_;            ///< by node
    Groups<Replica> of_volume_;          ///< by volume
    Groups<Workload> users_;             ///< by claim, as NAMESPACE/NAME
    std::set<const Workload*> evicted_;  ///< users of claims, in this step
    std::set<std::size_t> draining_;     ///< the nodes of this step
    std::vector<bool> is_done_;          ///< by node: its step is over
};

}  // namespace scout::rehearsal
