// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/assessment.h"
#include "check/findings.h"

namespace scout::check {

void find_assessed_problems(const Input& input, Findings& out) {
    for (const auto& subject : input.assessment.subjects) {
        const auto kind = subject.id.substr(0, subject.id.find('/'));
        const std::string name{subject.name()};
        for (const auto& problem : subject.problems) {
            if (problem.root.empty()) {
                out.add(
                    {.code = problem.code,
                     .text = fmt::format("{} [{}] {}", problem.text, problem.cause,
                                         fmt::join(problem.evidence, "; ")),
                     .fix = fmt::format("{}: {}", problem.fix, fmt::join(problem.commands, "; "))},
                    kind, name);
            }
        }
        if (subject.state == assess::State::unknown && input.missing.empty()) {
            out.add({.code = Code::not_checked,
                     .text = fmt::format("Its state is unknown, because the input lacks {}.",
                                         subject.missing),
                     .fix = "make a complete dump with: scoutctl collect -o FILE"},
                    kind, name);
        }
    }
}

}  // namespace scout::check
