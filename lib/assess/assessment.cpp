// SPDX-License-Identifier: Apache-2.0
#include "assess/assessment.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "assess/facts.h"
#include "cluster/advice/adviser.h"

namespace scout::assess {
namespace {

std::pair<Kind, std::string_view> sort_key(const Subject& subject) {
    return {subject.kind, subject.name()};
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

Assessment assess(const cluster::Dump& dump, WallTime now,
                  const migration::PrintedCommands& commands) {
    const Facts facts(dump, now, commands);
    Roots roots;
    Assessment out;
    assess_nodes(facts, roots, out.subjects);
    assess_components(facts, roots, out.subjects);
    assess_vms(facts, roots, out.subjects);
    assess_migrations(facts, roots, out.subjects);
    std::ranges::sort(out.subjects, {}, sort_key);
    const cluster::Adviser adviser(dump.objects, commands);
    for (auto& subject : out.subjects) {
        for (auto& problem : subject.problems) {
            problem.advice = adviser.advise(problem.remedy);
        }
    }
    return out;
}

}  // namespace scout::assess
