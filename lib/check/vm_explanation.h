// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "assess/assessment.h"
#include "check/evaluation.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/guard/disk_state.h"
#include "cluster/source/gaps.h"
#include "migration/diagnosis/move_diagnosis.h"

/// Joins what happened to a VM with its assessed state.
namespace scout::check {

struct PresentProblem {
    std::string subject;  ///< as assess::Subject::id
    assess::Problem problem;
};

struct PresentState {
    std::optional<assess::State> state;  ///< empty if the VM is gone
    std::string status;                  ///< as assess::Subject::status
    std::optional<cluster::Gap> gap;     ///< in the state `unknown`
    bool down = false;                   ///< the guest should run, and does not
    /// The VM's own problems, the most harmful first. Those of its migrations, and of the nodes
    /// and components that cause them, follow.
    std::vector<PresentProblem> problems;
    cluster::DiskComparison disks = {};
};

/// What became of a VM's guest.
enum class GuestOutcome : std::uint8_t { survived, restarted, down };
[[nodiscard]] std::string_view to_string(GuestOutcome outcome);

struct VmExplanation {
    cluster::CauseStory story;
    std::optional<migration::MoveDiagnosis> not_started = std::nullopt;
    std::optional<PresentState> present = std::nullopt;  ///< none if no objects were read

    [[nodiscard]] bool has_status(std::string_view status) const {
        return present && present->status == status;
    }
    /// The problem that keeps the VM down. May be null.
    [[nodiscard]] const assess::Problem* down_problem() const;
    /// Empty if the guest was not stopped, its stop is not over, or the input does not tell.
    [[nodiscard]] std::optional<GuestOutcome> outcome() const;
};

[[nodiscard]] VmExplanation explain_vm(const Evaluation& evaluation, cluster::CauseStory story);

/// Completes the diagnosis of a migration that waits for a failing component or for a volume.
void explain_wait(const Evaluation& evaluation, std::string_view vm, cluster::PastMove& move);

}  // namespace scout::check
