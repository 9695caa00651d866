// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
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
                                const Objects& objects);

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
    /// By the UIDs of their VMIs.
    std::unordered_multimap<std::string_view, const migration::scheduling::Pod*> launchers_;
};

/// What kube-scheduler would say of the target pod of a VMI's next migration, beyond the labels
/// that KubeVirt asks for (those are migration/placement/target_pod.h). Refers to the view.
class VmScheduling {
public:
    /// `launcher`: runs it now; null if it is not known.
    VmScheduling(const SchedulingView& view, const kube::Vmi& vmi,
                 const kube::LauncherPod* launcher, const migration::TargetPod& target);
    VmScheduling(const VmScheduling&) = delete;
    VmScheduling& operator=(const VmScheduling&) = delete;
    VmScheduling(VmScheduling&&) = delete;
    VmScheduling& operator=(VmScheduling&&) = delete;
    ~VmScheduling() = default;

    /// Takes into the answer what it says of the node at that place in Objects::nodes. The answer
    /// has judged labels and cordon already. `carries`: the node is known to have those labels of
    /// the node selector that the stock gate reads.
    void judge(std::size_t node, bool carries, migration::Comparison& answer) const;

    /// See migration/scheduler/node_marks.h.
    [[nodiscard]] std::string shape() const;
    [[nodiscard]] migration::scheduling::NodeMarks marks() const;

    /// It may go to nodes that are cordoned.
    [[nodiscard]] bool tolerates_cordons() const;
    /// What it asks for is known, and what nodes have.
    [[nodiscard]] bool knows_resources() const noexcept { return knows_resources_; }

    /// What was not looked at, for it was not told; one sentence each.
    [[nodiscard]] std::vector<std::string> notes() const;

private:
    [[nodiscard]] bool is_told(const migration::Reason& reason, bool labels_refuse,
                               const migration::scheduling::Node& node) const;
    [[nodiscard]] bool is_tolerated_perhaps(const migration::scheduling::Node& node) const;
    [[nodiscard]] bool may_fit(const migration::Reason& reason, std::size_t node) const;
    void add_refusals(const migration::scheduling::Node& node, migration::Comparison& answer) const;
    void add_doubts(const migration::scheduling::Node& node, migration::Comparison& answer) const;

    const SchedulingView& view_;
    RenderedTarget target_;
    migration::scheduling::PodFilters ready_;
    bool gate_judges_;  ///< it looks at no label where those of the source are inconsistent
    bool knows_resources_;
    std::optional<migration::Reason> quota_;                 ///< holds for every node
    std::map<std::string_view, std::string> attach_errors_;  ///< one clause, by node
};

}  // namespace scout::cluster
