// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "check/evaluation.h"
#include "check/findings.h"

namespace scout::check {
namespace {

/// A node's pressure is reported with the agents' signals, and a stuck or failed migration with its
/// VM's other migrations.
bool is_reported_elsewhere(const assess::Subject& subject, const Problem& problem) {
    return problem.root == subject.id || problem.code == Code::migration_failing ||
           (subject.kind == assess::Kind::migration && problem.root.starts_with("vmi/"));
}

}  // namespace

void find_assessed_problems(const Evaluation& input, Findings& out) {
    for (const auto& subject : input.assessment().subjects) {
        for (const auto& problem : subject.problems) {
            if (!is_reported_elsewhere(subject, problem)) {
                out.add(problem, subject.id);
            }
        }
        if (subject.status == assess::not_created) {
            out.add({.code = Code::not_checked,
                     .cause = "not-created",
                     .summary = "a manifest without a status",
                     .text = "The input has only the VM's manifest. This VM has not been created, "
                             "or was exported without its status, and was not checked.",
                     .remedy = {.text = "check again with the VM as the cluster has it"}},
                    subject.id);
        } else if (subject.state == assess::State::unknown && input.missing.empty()) {
            // Missing input has a finding of its own.
            out.add(with_complete_input(
                        input, {.code = Code::not_checked,
                                .cause = "state",
                                .summary = "a state that the input does not show",
                                .text = fmt::format("The state is unknown, because the input "
                                                    "lacks {}.",
                                                    subject.missing)}),
                    subject.id);
        }
    }
}

}  // namespace scout::check
