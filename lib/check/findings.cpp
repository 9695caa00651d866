// SPDX-License-Identifier: Apache-2.0
#include "check/findings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"

namespace scout::check {

void Findings::add(const Problem& problem) {
    groups_.try_emplace({problem.code, problem.text, problem.fix, problem.command});
}

void Findings::add(const Problem& problem, std::string_view kind, const std::string& name) {
    const auto slash = name.find('/');
    if (!input_->ns.empty() && slash != std::string::npos && name.substr(0, slash) != input_->ns) {
        return;
    }
    auto subject = fmt::format("{}/{}", kind, name);
    subjects_[problem.code].insert(subject);
    groups_[{problem.code, problem.text, problem.fix, problem.command}].insert(std::move(subject));
}

bool Findings::has(Code code, const std::string& vmi) const {
    const auto found = subjects_.find(code);
    return found != subjects_.end() && found->second.contains("vmi/" + vmi);
}

Report Findings::report() const {
    std::map<Code, std::vector<Finding>> by_code;
    for (const auto& [key, subjects] : groups_) {
        const auto& [code, text, advice, command] = key;
        auto fix = advice;
        if (!command.empty()) {
            std::string words{command};
            if (!subjects.empty()) {
                const auto& first = *subjects.begin();
                words =
                    fmt::format("{} {}", command, shell_word(first.substr(first.find('/') + 1)));
            }
            fix += fmt::format("{}for details, run: {}", fix.empty() ? "" : "; ",
                               input_->commands.query(words));
        }
        by_code[code].push_back({.code = std::string{info_of(code).name},
                                 .severity = info_of(code).severity,
                                 .subjects = {subjects.begin(), subjects.end()},
                                 .text = text,
                                 .fix = std::move(fix)});
    }
    Report report;
    report.findings.reserve(groups_.size());
    for (auto& [code, findings] : by_code) {
        std::ranges::stable_sort(findings, std::greater{},
                                 [](const Finding& each) { return each.subjects.size(); });
        std::ranges::move(findings, std::back_inserter(report.findings));
    }
    return report;
}

}  // namespace scout::check
