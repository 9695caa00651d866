// SPDX-License-Identifier: Apache-2.0
// Fills a problem in from the table of causes.
#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "base/text/shell_word.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/messages.h"

namespace scout::assess {
namespace {

void put_deciding_evidence_first(const remedy::Match& match, Problem& problem) {
    if (match.evidence < problem.evidence.size()) {
        const auto first = problem.evidence.begin() + static_cast<std::ptrdiff_t>(match.evidence);
        std::rotate(problem.evidence.begin(), first, first + 1);
    }
}

}  // namespace

remedy::Match start_cause(std::string_view key, std::string name) {
    return {.cause = remedy::cause_row(remedy::Situation::start, key), .name = std::move(name)};
}

std::string apply_cause(const remedy::Match& match, const kube::PodRecord* pod, Problem& problem) {
    const remedy::Names names{.name = match.name,
                              .node = pod == nullptr ? "" : pod->node.view(),
                              .ns = pod == nullptr ? "" : pod->meta.space.view()};
    put_deciding_evidence_first(match, problem);
    problem.cause = match.cause->name();
    problem.summary = start_cause(problem.cause).cause->summary;
    problem.remedy.text = remedy::fill(match.cause->fix, names);
    return remedy::fill(match.cause->summary, names);
}

bool apply_signature(Problem& problem) {
    const auto match = remedy::match_messages(remedy::Situation::start, problem.evidence);
    if (match) {
        apply_cause(*match, nullptr, problem);
    }
    return match.has_value();
}

void refine_fix(const VmFacts& vm, Problem& problem, remedy::Situation situation) {
    const auto match = remedy::match_messages(situation, problem.evidence);
    if (!match || (match->cause->is_general && match->cause->lookup == remedy::Lookup::none)) {
        return;
    }
    put_deciding_evidence_first(*match, problem);
    auto fix = remedy::remedy_of(
        *match->cause, vm.name(),
        remedy::fill(match->cause->fix, {.name = match->name, .ns = vm.meta().space.view()}));
    fix.actions.insert(fix.actions.begin(), problem.remedy.actions.begin(),
                       problem.remedy.actions.end());
    problem.remedy = std::move(fix);
}

void add_log_command(const kube::PodRecord& pod, Problem& problem) {
    for (const auto* containers : {&pod.init_containers, &pod.containers}) {
        for (const auto& each : *containers) {
            if (each.exit_code.value_or(0) != 0 || each.restarts > 0 ||
                each.waiting == "CrashLoopBackOff") {
                problem.remedy.actions.emplace_back(remedy::kubectl(
                    fmt::format("logs {} -c {}{}", kubectl_name(pod.meta),
                                shell_word(each.name.view()), each.running ? " --previous" : "")));
                return;
            }
        }
    }
}

}  // namespace scout::assess
