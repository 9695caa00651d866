// SPDX-License-Identifier: Apache-2.0
#include "check/acceptor.h"

#include <algorithm>
#include <cstddef>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fnmatch.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "base/text/edit_distance.h"
#include "base/text/trimmed.h"
#include "check/accept_rules.h"
#include "check/evaluation.h"
#include "check/finding_keys.h"
#include "check/known_causes.h"
#include "check/report.h"
#include "cluster/model/guard_objects.h"

namespace scout::check {
namespace {

/// Tenants write the annotation, so it must not fill the report.
constexpr std::size_t max_annotation_bytes = 1024;

std::string source_of(const AcceptRule& rule) {
    return rule.place.empty() ? "annotation" : "file";
}

std::string spelling_hint(const AcceptRule& rule) {
    // Other commands take a VM as NAMESPACE/NAME.
    if (std::ranges::count(rule.subject, '/') == 1 && !rule.subject.starts_with("vm/") &&
        !rule.subject.starts_with("node/") && !rule.subject.starts_with("component/") &&
        !rule.subject.starts_with("migrationpolicy/")) {
        return " A VM is written vm/NAMESPACE/NAME.";
    }
    const auto& cause = rule.cause;
    static const auto known = known_causes();
    const auto near = std::ranges::count(known, cause) > 0 ? std::string{} : nearest(cause, known);
    return near.empty() ? "" : fmt::format(" Did you mean the cause '{}'?", near);
}

UnusedAccept unused_rule(const AcceptRule& rule) {
    const auto finding =
        fmt::format("{}{}{}", info_of(rule.code).name, rule.cause.empty() ? "" : "/", rule.cause);
    const auto which = rule.place.empty()
                           ? fmt::format("The annotation of {} accepts {}", rule.subject, finding)
                           : fmt::format("{} accepts {} for {}", rule.place, finding, rule.subject);
    return {.state = rule.has_expired ? "expired" : "unmatched",
            .finding = finding,
            .subject = rule.subject,
            .source = source_of(rule),
            .text = rule.has_expired
                        ? fmt::format("{}, but it ended on {}.", which, rule.until.value_or(""))
                        : fmt::format("{}, but no such finding was reported.{}", which,
                                      spelling_hint(rule))};
}

UnusedAccept invalid_annotation(std::string_view item, const std::string& subject,
                                std::string_view why) {
    return {.state = "invalid",
            .finding = std::string{item},
            .subject = subject,
            .source = "annotation",
            .text = fmt::format("The annotation of {} is invalid: {}", subject, why)};
}

}  // namespace

Acceptor::Acceptor(const Evaluation& input, const AcceptRules& rules) : input_(&input) {
    for (const auto& rule : rules.from_files) {
        add(rule);
    }
    const auto& objects = input.dump.objects.guard;
    if (!rules.use_annotations || objects == nullptr) {
        return;
    }
    for (const auto& vm : objects->vms) {
        if (const auto value = vm.annotations.find(accept_annotation);
            value && (input.ns.empty() || input.ns == vm.meta.space.view())) {
            add_annotation(*value, fmt::format("vm/{}/{}", vm.meta.space.view(), vm.meta.name));
        }
    }
}

void Acceptor::add(AcceptRule rule) {
    if (!rule.place.empty() && rule.subject.find('*') != std::string::npos) {
        patterns_.push_back(rules_.size());
    } else {
        by_subject_.emplace(rule.subject, rules_.size());
    }
    rules_.push_back(std::move(rule));
}

void Acceptor::add_annotation(std::string_view value, const std::string& subject) {
    if (value.size() > max_annotation_bytes) {
        invalid_.push_back(invalid_annotation(
            "", subject, fmt::format("it has more than {} bytes", max_annotation_bytes)));
        return;
    }
    bool is_reported = false;
    std::string item;
    for (std::istringstream items{std::string{value}}; std::getline(items, item, ',');) {
        auto rule = parse_accepted_finding(item);
        if (rule) {
            rule->subject = subject;
            add(std::move(*rule));
        } else if (!trimmed(item).empty() && !std::exchange(is_reported, true)) {
            invalid_.push_back(invalid_annotation(trimmed(item), subject, rule.error().message));
        }
    }
}

std::vector<std::size_t> Acceptor::matches(const assess::Problem& problem,
                                           std::string_view subject) const {
    std::vector<std::size_t> found;
    const auto applies = [this, &problem](std::size_t index) {
        const auto& rule = rules_[index];
        return !rule.has_expired && rule.code == problem.code &&
               (rule.cause.empty() || rule.cause == problem.cause);
    };
    const auto name = stable_subject(subject);
    for (auto [each, end] = by_subject_.equal_range(name); each != end; ++each) {
        if (applies(each->second)) {
            found.push_back(each->second);
        }
    }
    for (const auto index : patterns_) {
        if (applies(index) &&
            fnmatch(rules_[index].subject.c_str(), name.c_str(), FNM_NOESCAPE) == 0) {
            found.push_back(index);
        }
    }
    std::ranges::sort(found);
    return found;
}

bool Acceptor::accepts(const assess::Problem& problem, std::string_view subject) const {
    return !matches(problem, subject).empty();
}

bool Acceptor::take(const assess::Problem& problem, const std::string& subject, bool is_selected) {
    const auto found = matches(problem, subject);
    used_.insert(found.begin(), found.end());
    if (!found.empty() && is_selected) {
        const auto& rule = rules_[found.front()];
        accepted_.try_emplace({problem.code, problem.cause, subject},
                              Accepted{.code = std::string{info_of(problem.code).name},
                                       .cause = problem.cause,
                                       .severity = info_of(problem.code).severity,
                                       .subject = subject,
                                       .text = problem.text,
                                       .source = source_of(rule),
                                       .reason = rule.reason,
                                       .until = rule.until});
    }
    return !found.empty();
}

std::vector<Accepted> Acceptor::take_accepted() {
    std::vector<Accepted> all;
    all.reserve(accepted_.size());
    for (auto& [key, each] : accepted_) {
        all.push_back(std::move(each));
    }
    return all;
}

bool Acceptor::could_have_matched(const AcceptRule& rule, Topic topic) const {
    // With -n, a pattern may match in another namespace.
    const bool is_in_scope = input_->ns.empty() || (rule.subject.find('*') == std::string::npos &&
                                                    is_in_namespace(rule.subject, input_->ns));
    // A planned stop replaces a VM's findings for this check only.
    const auto& choices = input_->choices;
    const bool plans_stops =
        choices.stop_unmovable || !choices.stop.empty() || !choices.skip.empty();
    if (!is_in_scope || plans_stops || !can_report(topic, rule.code) || !input_->missing.empty()) {
        return false;
    }
    // A stopped VM has no findings about drains, and needs its annotation again when it starts.
    return !rule.place.empty() ||
           input_->targets_of(std::string_view{rule.subject}.substr(rule.subject.find('/') + 1)) !=
               nullptr;
}

std::vector<UnusedAccept> Acceptor::unused(Topic topic) const {
    std::vector<UnusedAccept> all;
    for (std::size_t i = 0; i < rules_.size(); ++i) {
        const auto& rule = rules_[i];
        if (rule.has_expired || (!used_.contains(i) && could_have_matched(rule, topic))) {
            all.push_back(unused_rule(rule));
        }
    }
    all.insert(all.end(), invalid_.begin(), invalid_.end());
    return all;
}

}  // namespace scout::check
