// SPDX-License-Identifier: Apache-2.0
#include "check/check.h"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "check/finding_keys.h"
#include "check/findings.h"
#include "cluster/policy/move_policy.h"
#include "cluster/policy/policy_lint.h"
#include "migration/remedy/remedy.h"

namespace scout::check {
namespace {

std::set<std::string_view> move_policies(const cluster::Objects& objects) {
    std::set<std::string_view> temporary;
    for (const auto& policy : objects.policies) {
        if (cluster::is_move_policy(policy)) {
            temporary.insert(policy.meta.name);
        }
    }
    return temporary;
}

void find_policy_problems(const Evaluation& input, Findings& out) {
    const auto& objects = input.dump.objects;
    const auto temporary = move_policies(objects);
    std::map<std::string, Problem> defects;  // The first defect of a policy is its cause.
    for (const auto& finding : cluster::lint_policies(objects).findings) {
        if (temporary.contains(finding.policy)) {
            continue;
        }
        if (finding.code == "chooses-none") {
            out.add({.code = Code::policy_unused,
                     .cause = std::string{finding.code},
                     .summary = "selectors that match no VM",
                     .text = "The policy matches no VM.",
                     .remedy = {.text = "correct its selectors, or delete it",
                                .actions = {remedy::Delete{.object = {.kind = "MigrationPolicy",
                                                                      .ns = {},
                                                                      .name = finding.policy}}}},
                     .needs = finding.needs},
                    "migrationpolicy/" + finding.policy);
            continue;
        }
        const Problem first{
            .code = Code::policy_ineffective,
            .cause = std::string{finding.code},
            .summary = "an ineffective setting",
            .text = fmt::format("The policy does not do what it says: {}.", finding.text),
            .remedy = {.text = "correct the policy",
                       .actions = {remedy::Run{.arguments = "edit migrationpolicy " +
                                                            shell_word(finding.policy)}}}};
        if (const auto [known, is_new] = defects.try_emplace(finding.policy, first); !is_new) {
            known->second.evidence.push_back(finding.text);
        }
    }
    for (auto& [policy, problem] : defects) {
        out.add(std::move(problem), "migrationpolicy/" + policy);
    }
}

std::string_view subject_noun(std::string_view subject) {
    const auto kind = subject.substr(0, subject.find('/'));
    if (kind == "vmi" || kind == "vm") {
        return "VM";
    }
    if (kind == "pvc" || kind == "volumes.longhorn.io") {
        return "volume";
    }
    if (kind == "pdb") {
        return "budget";
    }
    if (kind == "vmim") {
        return "migration";
    }
    return kind == "migrationpolicy" ? "policy object" : kind;
}

}  // namespace

void find_missing_input(const Evaluation& input, Findings& out) {
    for (const auto& text : input.missing) {
        out.add(with_complete_input(input,
                                    {.code = Code::missing_input,
                                     .cause = "incomplete",
                                     .summary = "input that is incomplete",
                                     .text = fmt::format("The input is incomplete: {}.", text)}));
    }
}

Report examine(const Evaluation& input, const Options& options) {
    Findings findings(input, options);
    find_missing_input(input, findings);
    find_assessed_problems(input, findings);
    find_drain_problems(input, findings);
    find_not_converging(input, findings);
    find_vm_problems(input, findings);
    find_drain_unknowns(input, findings);
    find_node_problems(input, findings);
    find_policy_problems(input, findings);
    find_old_claims(input, findings);
    auto report = findings.take_report(Topic::cluster);
    report.platform = input.drain().platform;
    return report;
}

std::string count_subjects_text(const std::vector<std::string>& subjects) {
    std::map<std::string_view, std::size_t> counts;
    for (const auto& subject : subjects) {
        ++counts[subject_noun(subject)];
    }
    std::string text;
    auto left = counts.size();
    for (const auto& [noun, count] : counts) {
        const auto* separator = --left == 0 ? " and " : ", ";
        text += fmt::format("{}{} {}{}", text.empty() ? "" : separator, count, noun,
                            count == 1 ? "" : "s");
    }
    return text;
}

std::size_t count_subjects(const Report& report, Code code) {
    std::set<std::string_view> subjects;
    for (const auto& finding : report.findings) {
        if (finding.code == info_of(code).name) {
            subjects.insert(finding.subjects.begin(), finding.subjects.end());
            if (finding.subjects.empty()) {
                subjects.emplace();
            }
        }
    }
    return subjects.size();
}

}  // namespace scout::check
