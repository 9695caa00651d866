// SPDX-License-Identifier: Apache-2.0
#include "check/findings.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/codes.h"
#include "base/clock.h"
#include "check/check.h"
#include "check/finding_keys.h"
#include "check/needs.h"
#include "check/report.h"
#include "migration/remedy/advice.h"
#include "rehearsal/causes.h"

namespace scout::check {
namespace {

bool has_drain_causes(Code code) {
    return code == Code::drain_blocked || code == Code::drain_shuts_down ||
           code == Code::platform_stops_vm || code == Code::no_failover ||
           code == Code::vm_cannot_migrate;
}

bool all_agree(const std::vector<Detail>& details, std::string Detail::* member) {
    return std::ranges::all_of(details, [&details, member](const Detail& each) {
        return each.*member == details.front().*member;
    });
}

std::string common_text(Code code, const Finding& finding) {
    const auto& details = finding.details;
    if (all_agree(details, &Detail::text)) {
        return details.front().text;
    }
    if (const auto count = finding.subjects.size(); count > 1) {
        return has_drain_causes(code)
                   ? fmt::format("{} {}.", count_subjects_text(finding.subjects),
                                 rehearsal::predicate(finding.cause, count))
                   : fmt::format("{} have this problem: {}.", count_subjects_text(finding.subjects),
                                 finding.summary);
    }
    constexpr std::size_t max_sentences = 8;
    std::string text = details.front().text;
    for (std::size_t i = 1; i < std::min(details.size(), max_sentences); ++i) {
        text += " " + details[i].text;
    }
    return details.size() > max_sentences
               ? fmt::format("{} There are {} more.", text, details.size() - max_sentences)
               : text;
}

remedy::Advice finding_advice(Code code, const Finding& finding, bool evicts_vms) {
    std::vector<remedy::SubjectAdvice> all;
    all.reserve(finding.details.size());
    for (const auto& each : finding.details) {
        all.push_back({.subject = each.subject, .advice = remedy::advice_of(each)});
    }
    if (code == Code::drain_blocked) {
        return remedy::common_advice(all, rehearsal::general_fix(finding.cause, evicts_vms));
    }
    return remedy::common_advice(
        all, has_drain_causes(code) ? rehearsal::cause_of(finding.cause).fix : "");
}

}  // namespace

void summarize(Finding& finding, Code code, const Evaluation& input) {
    finding.text = common_text(code, finding);
    remedy::set_advice(finding, finding_advice(code, finding, input.drain().follows_strategies()));
}

bool Findings::is_selected(const Problem& problem) const {
    return options_->selects(problem.code, problem.cause);
}

bool Findings::is_in_namespace(std::string_view subject) const {
    return check::is_in_namespace(subject, input_->ns);
}

const Problem* Findings::reported_root(const Problem& problem) const {
    if (options_->lists_effects) {
        return nullptr;
    }
    const auto [subject, root] = roots_.root_of(problem.root);
    // A milder or accepted root must not hide its effect, or the exit code would change.
    return root != nullptr && info_of(root->code).severity <= info_of(problem.code).severity &&
                   is_selected(*root) && !acceptor_.accepts(*root, subject)
               ? root
               : nullptr;
}

void Findings::add(Problem problem, const std::string& subject) {
    if (!is_in_namespace(subject)) {
        return;
    }
    subjects_[problem.code].insert(subject);
    const auto missing = coverage_.first_missing(needs_of(problem));
    if (!missing) {
        add_to_group(std::move(problem), subject);
    } else if (input_->missing.empty()) {
        add_to_group(
            with_complete_input(
                *input_, {.code = Code::not_checked,
                          .cause = "incomplete",
                          .summary = "a check that needs more input",
                          .text = fmt::format(
                              "The check for {} was left out, because the input lacks {}.",
                              info_of(problem.code).name, cluster::input_info(*missing).text)}),
            subject);
    }
}

void Findings::add_to_group(Problem problem, const std::string& subject) {
    if (acceptor_.take(problem, subject, is_selected(problem))) {
        return;
    }
    if (const auto* root = reported_root(problem)) {
        if (!subject.empty()) {
            groups_[{root->code, root->cause}].affected.insert(subject);
        }
        return;
    }
    if (!is_selected(problem)) {
        hides_unknown_ = hides_unknown_ || info_of(problem.code).severity == Severity::unknown;
        return;
    }
    auto& group = groups_[{problem.code, problem.cause}];
    if (!subject.empty()) {
        group.subjects.insert(subject);
    }
    if (group.details.empty()) {
        group.summary = std::move(problem.summary);
    } else if (!options_->with_details) {
        return;
    }
    group.details.push_back(
        {.subject = subject,
         .text = std::move(problem.text),
         .since = problem.since ? std::optional{rfc3339(*problem.since)} : std::nullopt,
         .evidence = std::move(problem.evidence)});
    if (options_->with_details) {
        remedy::set_advice(group.details.back(),
                           problem.advice.fix.empty()
                               ? input_->adviser().advise(std::move(problem.remedy))
                               : std::move(problem.advice));
    }
}

bool Findings::has(Code code, const std::string& vmi) const {
    const auto found = subjects_.find(code);
    return found != subjects_.end() && found->second.contains("vmi/" + vmi);
}

Finding Findings::finding_of(Code code, const std::string& cause, Group group) const {
    Finding finding;
    finding.code = info_of(code).name;
    finding.severity = info_of(code).severity;
    finding.subjects.assign(group.subjects.begin(), group.subjects.end());
    finding.cause = cause;
    finding.summary = std::move(group.summary);
    std::ranges::set_difference(group.affected, group.subjects,
                                std::back_inserter(finding.affected));
    finding.details = std::move(group.details);
    std::ranges::stable_sort(finding.details, {}, &Detail::subject);
    summarize(finding, code, *input_);
    return finding;
}

Report Findings::take_report(Topic topic) {
    Report report{.findings = {},
                  .hides_unknown = hides_unknown_,
                  .accepted = acceptor_.take_accepted(),
                  .unused_accepts = acceptor_.unused(topic)};
    if (input_->now() > WallTime{}) {
        report.time = rfc3339(input_->now());
    }
    auto& findings = report.findings;
    for (auto& [key, group] : groups_) {
        if (group.details.empty()) {
            continue;  // The root is outside the namespace.
        }
        auto finding = finding_of(key.first, key.second, std::move(group));
        // Among the findings of one code, the largest comes first.
        const auto place = std::ranges::find_if(findings, [&finding](const Finding& each) {
            return each.code == finding.code && each.subjects.size() < finding.subjects.size();
        });
        findings.insert(place, std::move(finding));
    }
    return report;
}

Problem with_complete_input(const Evaluation& input, Problem problem) {
    if (input.dump.files == 0) {
        problem.remedy.text = "run the check as a user who may list these objects cluster-wide";
    } else {
        problem.remedy.text = "make a complete dump, and check that";
        problem.remedy.actions = {remedy::Inspect{.tool = remedy::Inspect::Tool::live_scoutctl,
                                                  .arguments = "collect -o dump.json"}};
    }
    return problem;
}

bool is_known_to_stay(const Findings& findings, const std::string& vmi) {
    return findings.has(Code::drain_blocked, vmi) || findings.has(Code::drain_shuts_down, vmi) ||
           findings.has(Code::platform_stops_vm, vmi) || findings.has(Code::vm_cannot_migrate, vmi);
}

}  // namespace scout::check
