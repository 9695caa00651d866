// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/source/records.h"
#include "migration/diagnosis/move_diagnosis.h"

namespace scout::cluster {

/// The migrationState of this migration: the VMI's if it is of this one, else its own. `vmi` and
/// the result may be null.
[[nodiscard]] const kube::MoveState* state_of_move(const kube::MoveRecord& move,
                                                   const kube::VmiRecord* vmi);

/// Collects the Events and statuses that belong to a migration. The records must outlive it.
class MoveEvidence {
public:
    explicit MoveEvidence(const Records& records);

    /// `vmi` may be null.
    [[nodiscard]] migration::MoveInputs inputs(const kube::MoveRecord& move,
                                               const kube::VmiRecord* vmi) const;

    /// The names of its target pod and its attachment pod, as far as they are known.
    [[nodiscard]] std::vector<std::string> pods_of(const kube::MoveRecord& move,
                                                   const kube::VmiRecord* vmi) const;

    using Events = std::vector<const kube::SeenEvent*>;

    /// The Events of one object, the latest first. An empty `uid` matches any.
    [[nodiscard]] Events events_of(std::string_view kind, std::string_view ns,
                                   std::string_view name, std::string_view uid) const;

private:
    [[nodiscard]] Events own_events(const kube::MoveRecord& move) const;
    void add_pod(const kube::MoveRecord& move, const std::string& name,
                 migration::MoveInputs& inputs) const;
    void add_interruptions(const kube::MoveRecord& move, const kube::VmiRecord* vmi,
                           migration::MoveInputs& inputs) const;
    void add_vmi_events(const kube::MoveRecord& move, const kube::VmiRecord* vmi,
                        migration::MoveInputs& inputs) const;

    /// By the namespace and the name of their object.
    std::multimap<std::pair<std::string_view, std::string_view>, const kube::SeenEvent*> events_;
    std::unordered_map<std::string_view, const kube::PodRecord*> targets_;  ///< by migration UID
    std::multimap<std::string_view, const kube::PodRecord*> handlers_;      ///< by node
    bool stall_detection_ = false;
};

}  // namespace scout::cluster
