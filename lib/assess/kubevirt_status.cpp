// SPDX-License-Identifier: Apache-2.0
// The phase and the conditions of the KubeVirt object.
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/component_pods.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "base/clock.h"
#include "base/text/shell_word.h"
#include "cluster/model/objects.h"
#include "cluster/source/collection.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

/// An installation or an update creates its next pod.
constexpr std::chrono::minutes rollout_step{15};

bool is_good_for_kubevirt(const kube::Condition& condition) {
    const auto& type = condition.type;
    const bool is_good_if_true = type == "Available" || type == "Created" || type == "Synchronized";
    return condition.status == (is_good_if_true ? "True" : "False");
}

/// The latest change of a bad condition, or the creation of the object.
std::optional<WallTime> bad_since(const kube::StatusRecord& status) {
    auto since = std::max(status.creation, status.deletion);
    for (const auto& condition : status.conditions) {
        since = is_good_for_kubevirt(condition) ? since : std::max(since, time_of(condition));
    }
    return since;
}

std::optional<WallTime> newest_kubevirt_pod(const Facts& facts) {
    std::optional<WallTime> newest;
    for (const auto* pods : {&facts.records().handlers, &facts.records().system_pods}) {
        for (const auto& pod : *pods) {
            if (pod.role.view().starts_with("virt-") && is_beside_kubevirt(facts, pod)) {
                newest = std::max(newest, pod.creation);
            }
        }
    }
    return newest;
}

Problem status_problem(const Facts& facts, const kube::StatusRecord& status) {
    const auto* available = kube::find_condition(status.conditions, "Available");
    const bool is_available =
        available == nullptr ? status.phase == "Deployed" : kube::is_true(available);
    const auto since = bad_since(status);
    Problem problem{
        .code = is_available ? Code::kubevirt_degraded : Code::kubevirt_unhealthy,
        .cause = is_available ? "degraded" : "not-available",
        .summary = is_available ? "a KubeVirt object whose status is not a known good one"
                                : "a KubeVirt installation that is not available",
        .text = fmt::format("KubeVirt has been {}{}. Its phase is '{}'.",
                            is_available ? "degraded" : "unavailable", facts.duration_since(since),
                            status.phase.view()),
        .remedy = {.text =
                       "repair what the KubeVirt object's conditions or virt-operator's log name",
                   .actions = {remedy::kubectl("describe kubevirt " + kubectl_name(status.meta))}},
        .since = since};
    for (const auto& condition : status.conditions) {
        if (!is_good_for_kubevirt(condition)) {
            problem.evidence.push_back(quote("KubeVirt", condition));
        }
    }
    return problem;
}

bool is_updating(const kube::KubeVirt& kubevirt, const kube::Condition* progressing) {
    return (kube::is_true(progressing) && progressing->reason == "UpdateInProgress") ||
           (!kubevirt.observed_version.empty() && !kubevirt.target_version.empty() &&
            kubevirt.observed_version != kubevirt.target_version);
}

/// virt-operator waits for all of its pods, including those of jobs.
void blame_failing_pod(const Facts& facts, Problem& problem) {
    for (const auto* pods : {&facts.records().system_pods, &facts.records().handlers}) {
        for (const auto& pod : *pods) {
            if (pod.role.view().starts_with("virt-") && is_beside_kubevirt(facts, pod) &&
                health_of(facts, pod) == PodHealth::failing) {
                auto cause = pod_problem(facts, pod.role.view(), pod);
                problem.text += " " + cause.text;
                problem.remedy.text = std::move(cause.remedy.text);
                problem.remedy.actions = std::move(cause.remedy.actions);
                problem.evidence.insert(problem.evidence.begin(), cause.evidence.begin(),
                                        cause.evidence.end());
                return;
            }
        }
    }
}

/// virt-operator also waits for a ready pod whose annotations are not those of its target.
void suggest_outdated_pod(const kube::StatusRecord& status, Problem& problem) {
    problem.remedy.text +=
        "; if it waits for out-of-date pods, replace those whose kubevirt.io/install-strategy "
        "annotations are missing or differ from the others', but a virt-handler only while no VM "
        "migrates from or to its node";
    problem.remedy.actions.emplace_back(
        remedy::kubectl(fmt::format("get pods -n {} -l kubevirt.io -o "
                                    "'custom-columns=NAME:.metadata.name,ID:.metadata.annotations."
                                    "kubevirt\\.io/install-strategy-identifier'",
                                    shell_word(status.meta.space.view()))));
}

void assess_status(const Facts& facts, const kube::KubeVirt& kubevirt,
                   const kube::StatusRecord& status, const std::string& root, Subject& out) {
    const auto* progressing = kube::find_condition(status.conditions, "Progressing");
    const bool updates = is_updating(kubevirt, progressing);
    auto problem = status_problem(facts, status);
    if (status.phase == "Deployed" && problem.evidence.empty() && !updates && !status.deletion) {
        return;
    }
    const bool rolls_out = updates || kube::is_true(progressing) || status.phase == "Deploying";
    const auto last_step =
        rolls_out ? std::max(problem.since, newest_kubevirt_pod(facts)) : problem.since;
    if (!facts.is_overdue(last_step, rolls_out ? rollout_step : usual::reaction)) {
        out.status = updates ? "updating" : "deploying";
        set_changing(out);
        return;
    }
    out.status = problem.cause;
    if (updates) {
        problem.cause = "update-stalled";
        problem.summary = "an update of KubeVirt that does not finish";
        problem.text = fmt::format("The update of KubeVirt to {} has made no progress{}.",
                                   kubevirt.target_version.view(), facts.duration_since(last_step));
    } else if (rolls_out) {
        problem.root = root;  // virt-operator waits for every pod to be ready.
    }
    facts.add_warnings("KubeVirt", status.meta, problem.since, problem.evidence);
    if (rolls_out) {
        suggest_outdated_pod(status, problem);
    }
    blame_failing_pod(facts, problem);
    out.add(std::move(problem));
}

}  // namespace

void assess_kubevirt_status(const Facts& facts, const std::string& root,
                            std::vector<Subject>& out) {
    const auto* kubevirt = cluster::kubevirt_in_force(facts.records().kubevirts);
    if (kubevirt == nullptr) {
        return;
    }
    const auto& statuses = facts.records().kubevirt_statuses;
    const auto status = std::ranges::find(statuses, kubevirt->meta, &kube::StatusRecord::meta);
    // An export may have no status.
    if (status == statuses.end() || (status->phase.empty() && status->conditions.empty() &&
                                     !cluster::has_whole_lists(facts.dump()))) {
        return;
    }
    Subject subject{.kind = Kind::component,
                    .id = "component/kubevirt",
                    .state = State::healthy,
                    .status = "deployed"};
    assess_status(facts, *kubevirt, *status, root, subject);
    out.push_back(std::move(subject));
}

}  // namespace scout::assess
