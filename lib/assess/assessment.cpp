// SPDX-License-Identifier: Apache-2.0
#include "assess/assessment.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/facts.h"
#include "cluster/advice/adviser.h"
#include "cluster/advice/network_context.h"
#include "cluster/advice/storage_context.h"
#include "cluster/source/coverage.h"

namespace scout::assess {
namespace {

std::pair<Kind, std::string_view> sort_key(const Subject& subject) {
    return {subject.kind, subject.name()};
}

void drop_unsupported_problems(const cluster::Coverage& coverage, Subject& subject) {
    std::optional<cluster::Input> missing;
    std::erase_if(subject.problems, [&coverage, &missing](const Problem& problem) {
        const auto input = coverage.first_missing(problem.needs);
        missing = missing ? missing : input;
        return input.has_value();
    });
    if (missing && subject.problems.empty()) {
        subject.state = State::unknown;
        subject.status = "unknown";
        subject.missing = cluster::input_info(*missing).text;
        subject.missing_input = *missing;
    }
}

}  // namespace

std::string_view to_string(State state) {
    constexpr std::array names{"healthy", "changing", "problem", "unknown"};
    return names.at(static_cast<std::size_t>(state));
}

std::string_view Subject::name() const {
    return std::string_view{id}.substr(id.find('/') + 1);
}

void Subject::add(Problem problem) {
    state = State::problem;
    const auto place = std::ranges::upper_bound(problems, problem.code, {}, &Problem::code);
    problems.insert(place, std::move(problem));
}

const Subject* Assessment::find(Kind kind, std::string_view name) const {
    const std::pair key{kind, name};
    const auto found = std::ranges::lower_bound(subjects, key, {}, sort_key);
    return found != subjects.end() && sort_key(*found) == key ? &*found : nullptr;
}

cluster::Gap Subject::gap() const {
    return {.kind = std::string{cluster::input_info(missing_input).kind},
            .text = fmt::format("the state of {} is unknown, because the input lacks {}", name(),
                                missing)};
}

void Assessment::add_roots(std::vector<const Subject*>& list) const {
    for (std::size_t i = 0; i < list.size(); ++i) {
        for (const auto& problem : list[i]->problems) {
            const auto root = std::ranges::find(subjects, problem.root, &Subject::id);
            if (root != subjects.end() && !root->problems.empty() &&
                std::ranges::count(list, root->id, &Subject::id) == 0) {
                list.push_back(&*root);
            }
        }
    }
}

Assessment assess(const cluster::Dump& dump, WallTime now,
                  const migration::PrintedCommands& commands) {
    const Facts facts(dump, now, commands);
    Roots roots;
    Assessment out;
    assess_nodes(facts, roots, out.subjects);
    assess_components(facts, roots, out.subjects);
    assess_vms(facts, roots, out.subjects);
    assess_migrations(facts, roots, out);
    std::ranges::sort(out.subjects, {}, sort_key);
    const cluster::Adviser adviser(dump.objects, commands);
    const cluster::Coverage coverage(dump);
    const cluster::StorageContext storage(dump);
    for (auto& subject : out.subjects) {
        drop_unsupported_problems(coverage, subject);
        for (auto& problem : subject.problems) {
            if (subject.kind == Kind::vm) {
                cluster::qualify_network(dump.objects, subject.name(), problem.evidence,
                                         problem.remedy);
                storage.complete(subject.name(), problem.evidence, problem.remedy);
            }
            problem.advice = adviser.advise(problem.remedy);
        }
    }
    return out;
}

}  // namespace scout::assess
