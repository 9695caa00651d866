// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "aggregator/query/cause_stories.h"
#include "aggregator/query/questions.h"
#include "aggregator/registry/registry.h"
#include "aggregator/runtime/cluster_objects.h"
#include "aggregator/runtime/live_settings.h"
#include "base/async/offload.h"
#include "base/clock.h"
#include "cluster/levels/levels.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/client/client.h"
#include "migration/cpu/cpu_map.h"

namespace scout::aggregator {

struct ClusterQuestion;

/// Answers users of the cluster from its objects, as scoutctl does from a dump of them: what an
/// answer says is what `scoutctl --live` would say now, to somebody who may read them all.
///
/// Loop thread; the work is done in the pool, on the objects of the moment of the question.
/// Everything that the constructor takes by reference must outlive it.
class ClusterQuestions final : public Questions {
public:
    struct Sources {
        ClusterObjects& objects;
        LiveSettings& settings;
        const CauseHistory& history;
        std::function<bool()> leads;
        kube::Client& client;  ///< by which single objects are read
    };

    /// `levels`: with the settings that are in force; its cpu_map is copied.
    ClusterQuestions(Sources sources, cluster::LevelOptions levels, BlockingPool& pool,
                     const Clock& clock);

    /// What agents report counts while this process leads, for they report to the leader. Before
    /// the first question; the registry outlives this.
    void hear(const Registry& registry) { registry_ = &registry; }

    /// The message of the Fleet service that answers it, as JSON. Errors: unavailable until what it
    /// needs has been listed, and while the pool takes no more; timed_out; not_found and invalid
    /// name what is wrong with the question.
    [[nodiscard]] Task<Result<std::string>> answer(Question question) override;
    [[nodiscard]] bool hears_agents() const override { return heard() != nullptr; }

private:
    [[nodiscard]] Status listed(Question::Kind kind) const;
    [[nodiscard]] ClusterQuestion gather(Question question) const;
    [[nodiscard]] Result<std::string> tell_move(const Question& question) const;
    /// Null: agents report to another replica, or none is heard.
    [[nodiscard]] const Registry* heard() const;
    void gather_guests(ClusterQuestion& asked) const;
    void gather_protection(ClusterQuestion& asked) const;
    void gather_guest(ClusterQuestion& asked) const;
    /// Of the VMI that is asked about, if there is one, and its launchers.
    [[nodiscard]] Task<std::shared_ptr<const cluster::SchedulingObjects>> read_scheduling(
        std::vector<std::shared_ptr<const kube::Vmi>> vmis,
        std::vector<std::shared_ptr<const kube::LauncherPod>> launchers);

    Sources sources_;
    const Registry* registry_ = nullptr;  ///< null: no agent is heard
    cluster::LevelOptions levels_;
    std::shared_ptr<const migration::CpuMap> map_;  ///< of levels_; work may outlive this
    BlockingPool& pool_;
    const Clock& clock_;
    CauseStories stories_;
    std::optional<Errc>
        unread_;  ///< why nothing could be read of the VMI that was asked about last
};

}  // namespace scout::aggregator
