// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "cluster/guard/network_signs.h"
#include "cluster/guard/subject.h"
#include "cluster/guard/target_search.h"
#include "cluster/placement/vm_reach.h"
#include "cluster/scheduler/vm_scheduling.h"

namespace scout::cluster::guarding {

/// The VMIs that a change of KubeVirt's settings affects, as NAMESPACE/NAME.
struct Census {
    std::vector<std::string> migrating;
    std::vector<std::string> in_post_copy;
    std::size_t outdated = 0;
    std::vector<std::string> outdated_unmovable;
    std::vector<std::string> changing_volumes;
};

/// What reviews share. Each part is built on first use.
class Lookups {
public:
    Lookups(const Objects& objects, const migration::CpuMap* map) : objects_(&objects), map_(map) {}

    [[nodiscard]] const Objects& objects() const { return *objects_; }
    [[nodiscard]] const migration::CpuMap* cpu_map() const { return map_; }
    /// Whether the objects have their `guard` and `scheduling`.
    [[nodiscard]] bool has_parts() const {
        return objects_->guard != nullptr && objects_->scheduling != nullptr;
    }

    /// `vm` is NAMESPACE/NAME.
    [[nodiscard]] Subject subject(std::string_view vm);
    /// If not, compare_disks() would find nothing. This is much faster than subject().
    [[nodiscard]] bool may_have_disk_change(std::string_view vm);
    /// The name of a VM or pod that needs the claim, or may; empty for none. Needs has_parts().
    [[nodiscard]] std::string user_of_claim(const std::string& ns, const std::string& claim);
    /// Needs Objects::scheduling.
    [[nodiscard]] const SchedulingView& view();
    /// An empty `target` stands for any node.
    [[nodiscard]] TargetResult find_target(const Subject& vm, std::string_view target);
    void reuse(const ClusterReach& reach);
    [[nodiscard]] const NetworkSigns& network_signs();
    [[nodiscard]] const Census& census();

private:
    using Name = std::pair<std::string_view, std::string_view>;
    using ClaimUsers = std::map<std::string, std::string>;

    [[nodiscard]] std::span<const kube::LauncherPod* const> launchers_of(const kube::Vmi& vmi);
    [[nodiscard]] std::span<const kube::SeenEvent* const> events_of(const Name& vm);
    [[nodiscard]] bool may_mount_other_claims(const kube::Vmi& vmi);
    [[nodiscard]] ClaimUsers claim_users(const std::string& ns);

    const Objects* objects_;
    const migration::CpuMap* map_;
    std::vector<const kube::LauncherPod*> launchers_;  ///< sorted by the UID of their VMI
    std::vector<const kube::SeenEvent*> events_;       ///< sorted by the name of their VMI
    std::map<std::string, ClaimUsers> claim_users_;    ///< by namespace
    std::optional<SchedulingView> view_;
    std::optional<TargetSearch> targets_;
    std::unordered_set<std::string> with_target_;  ///< NAMESPACE/NAME; other VMs may have one too
    std::optional<NetworkSigns> network_signs_;
    std::optional<Census> census_;
};

}  // namespace scout::cluster::guarding
