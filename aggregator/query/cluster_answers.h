// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "aggregator/query/questions.h"
#include "aggregator/registry/node.h"
#include "base/clock.h"
#include "base/result.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/levels/levels.h"
#include "cluster/model/cpu_profile.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "fleet/answers.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/migration_policy.h"
#include "kube/kubevirt/plugin.h"
#include "kube/kubevirt/scout_config.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/labelled.h"
#include "kube/objects/node.h"
#include "migration/cpu/cpu_map.h"

// What ClusterQuestions answers, once the objects are gathered. Pure; in the pool.

namespace scout::aggregator {

/// A question with the objects that its answer rests on, as they are now.
struct ClusterQuestion {
    Question question;
    cluster::LevelOptions levels;
    std::shared_ptr<const migration::CpuMap> map;
    WallTime moment;
    std::vector<std::shared_ptr<const kube::Node>> nodes;
    std::vector<kube::KubeVirt> kubevirts;
    std::vector<std::shared_ptr<const kube::Vmi>> vmis;
    std::vector<std::shared_ptr<const kube::Migration>> migrations;
    std::vector<std::shared_ptr<const kube::LauncherPod>> launchers;
    std::vector<std::shared_ptr<const cluster::CpuProfile>> profiles;
    std::vector<std::shared_ptr<const kube::MigrationPolicy>> policies;
    std::vector<std::shared_ptr<const kube::LabelledObject>> namespaces;
    std::vector<std::shared_ptr<const kube::Plugin>> plugins;
    std::vector<std::shared_ptr<const kube::ScoutConfig>> configs;
    /// Of the VMI whose places are asked for; null: not read.
    std::shared_ptr<const cluster::SchedulingObjects> scheduling;
    std::optional<fleet::ToldPressures> pressures;  ///< none: agents report to another replica
    /// What agents report of the VMIs that are listed, by NAMESPACE/NAME; none: as above.
    std::optional<std::map<std::string, Guest>> guests;
};

/// Errors: invalid and refused, for parameters that cannot be.
[[nodiscard]] Status check_parameters(const Question& question);

/// The first of that name; empty: there is none.
[[nodiscard]] std::string option_of(const Question& question, const std::string& key);

/// Of one VMI, or of many.
[[nodiscard]] bool is_about_protection(Question::Kind kind) noexcept;

/// The message of such a story, as JSON.
[[nodiscard]] Result<std::string> tell_story(Result<cluster::CauseStory> story);

/// The message that answers it, as JSON. Errors: as Questions::answer().
[[nodiscard]] Result<std::string> respond(const ClusterQuestion& asked);

}  // namespace scout::aggregator
