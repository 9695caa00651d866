// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/scheduler/object_index.h"
#include "cluster/scheduler/target_rendering.h"
#include "migration/placement/comparison.h"
#include "migration/scheduler/filters.h"

namespace scout::cluster {

/// The pod is the target of a migration of that VMI that is under way. One that a migration left
/// behind is none: it takes its place for as long as it is there.
[[nodiscard]] bool is_target_of(const migration::scheduling::Pod& pod, const kube::Vmi& vmi,
                                const ObjectIndex& index);

/// The objects of one moment as the scheduler sees them, made ready for many VMIs. Refers to them;
/// they must have their `scheduling`.
class SchedulingView {
public:
    explicit SchedulingView(const Objects& objects);
    explicit SchedulingView(const Objects&& objects) = delete;
    /// Without the targets of migrations of that VMI that are under way: where it could go is asked
    /// as if they were not there. For a VMI that has no node: without any of its pods.
    SchedulingView(const Objects& objects, const kube::Vmi& vmi);
    SchedulingView(const Objects&& objects, const kube::Vmi& vmi) = delete;
    SchedulingView(const SchedulingView&) = delete;
    SchedulingView& operator=(const SchedulingView&) = delete;
    SchedulingView(SchedulingView&&) = delete;
    SchedulingView& operator=(SchedulingView&&) = delete;
    ~SchedulingView() = default;

    [[nodiscard]] const Objects& objects() const noexcept { return index_.objects(); }
    [[nodiscard]] const ObjectIndex& index() const noexcept { return index_; }
    [[nodiscard]] const migration::scheduling::Cluster& cluster() const noexcept {
        return cluster_;
    }
    [[nodiscard]] const migration::scheduling::Filters& filters() const noexcept {
        return filters_;
    }

    /// The index in Objects::nodes.
    [[nodiscard]] std::optional<std::size_t> node_index(std::string_view name) const;

    /// Whether it has the target of a migration of that VMI.
    [[nodiscard]] bool has_target_of(const kube::Vmi& vmi) const;

    /// Why what is taken on the node is not known; empty if it is known.
    [[nodiscard]] std::string_view why_use_unknown(std::string_view node) const;
    /// One sentence on the launchers that were rendered from their VMIs; empty if there are none.
    [[nodiscard]] const std::string& missing_launchers_note() const noexcept { return note_; }

private:
    SchedulingView(const Objects& objects, const kube::Vmi* without);
    [[nodiscard]] migration::scheduling::Cluster make_cluster(const kube::Vmi* without);

    ObjectIndex index_;
    std::set<std::string, std::less<>> unmeasured_nodes_;
    std::string note_;
    migration::scheduling::Cluster cluster_;
    migration::scheduling::Filters filters_;
    mutable std::unordered_map<std::string_view, std::size_t> nodes_;  ///< filled on first use
    /// By the UIDs of their VMIs.
    std::unordered_multimap<std::string_view, const migration::scheduling::Pod*> launchers_;
};

/// What the scheduler's filters cannot check for this pod, because the input lacks it.
[[nodiscard]] std::vector<migration::Note> scheduling_notes(const SchedulingView& view,
                                                            const RenderedTarget& target);

}  // namespace scout::cluster
