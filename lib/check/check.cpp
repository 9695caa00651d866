// SPDX-License-Identifier: Apache-2.0
#include "check/check.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "check/findings.h"
#include "cluster/policy/move_policy.h"
#include "cluster/policy/policy_lint.h"

namespace scout::check {
namespace {

void find_missing_input(const Input& input, Findings& out) {
    for (const auto& text : input.missing) {
        out.add({.code = Code::missing_input,
                 .text = fmt::format("The input is incomplete: {}.", text),
                 .fix = input.dump.files > 0
                            ? "make a complete dump with: scoutctl collect -o FILE"
                            : "run the check as a user who may list these objects cluster-wide"});
    }
    for (const auto* unknowns : {&input.drain.unknowns, &input.failover.unknowns}) {
        for (const auto& text : *unknowns) {
            // Both rehearsals return the items of input.missing unchanged.
            if (std::ranges::count(input.missing, text) == 0) {
                out.add(
                    {.code = Code::not_checked,
                     .text = fmt::format("Drains and failover are not fully checked: {}.", text),
                     .command = "drain-plan --all"});
            }
        }
    }
}

void find_policy_problems(const cluster::Objects& objects, Findings& out) {
    std::set<std::string_view> temporary;
    for (const auto& policy : objects.policies) {
        if (cluster::is_move_policy(policy)) {
            temporary.insert(policy.meta.name);
        }
    }
    std::map<std::string, std::vector<std::string>> defects;
    for (const auto& finding : cluster::lint_policies(objects).findings) {
        if (temporary.contains(finding.policy)) {
            continue;
        }
        if (finding.code == "chooses-none") {
            out.add({.code = Code::policy_unused,
                     .text = "The policy matches no VM.",
                     .fix = "correct its selectors, or delete it"},
                    "migrationpolicy", finding.policy);
        } else {
            defects[finding.policy].push_back(finding.text);
        }
    }
    for (const auto& [policy, texts] : defects) {
        out.add({.code = Code::policy_ineffective,
                 .text = fmt::format("The policy does not do what it says: {}.",
                                     fmt::join(texts, "; ")),
                 .fix = "correct it, and check the manifest with: scoutctl policy lint FILE"},
                "migrationpolicy", policy);
    }
}

}  // namespace

Report examine(const Input& input) {
    Findings findings(input);
    find_missing_input(input, findings);
    find_assessed_problems(input, findings);
    find_vm_problems(input, findings);
    find_node_problems(input, findings);
    find_policy_problems(input.dump.objects, findings);
    return findings.report();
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
