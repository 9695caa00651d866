// SPDX-License-Identifier: Apache-2.0
#include "check/roots.h"

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "check/evaluation.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::check {

Roots::Roots(const Evaluation& input) {
    for (const auto& subject : input.assessment().subjects) {
        for (const auto& problem : subject.problems) {
            troubled_.emplace(subject.id, &subject);
            first_.emplace(problem.code, subject.id);
        }
    }
    const auto& scheduling = input.dump.objects.scheduling;
    if (scheduling == nullptr || !first_.contains(assess::Code::node_lost)) {
        return;
    }
    for (const auto& each : scheduling->pods) {
        if (auto node = lost_node(each.pod.node); !node.empty()) {
            lost_pods_.emplace(fmt::format("{}/{}", each.pod.space, each.pod.name), node);
        }
    }
}

const assess::Subject* Roots::find(std::string_view id) const {
    const auto found = troubled_.find(id);
    return found == troubled_.end() ? nullptr : found->second;
}

Roots::Root Roots::root_of(std::string_view subject) const {
    constexpr int longest_chain = 4;
    for (int step = 0; step < longest_chain; ++step) {
        const auto* found = find(subject);
        if (found == nullptr) {
            break;
        }
        const auto problem = std::ranges::find_if(
            found->problems,
            [subject](const assess::Problem& each) { return each.root != subject; });
        if (problem == found->problems.end()) {
            break;
        }
        if (problem->root.empty()) {
            return {.subject = found->id, .problem = &*problem};
        }
        subject = problem->root;
    }
    return {};
}

std::string Roots::lost_node(std::string_view node) const {
    const auto is_down = [](const assess::Problem& each) {
        return each.code == assess::Code::node_lost || each.cause == "not-ready";
    };
    const auto* found = find(fmt::format("node/{}", node));
    return found != nullptr && std::ranges::any_of(found->problems, is_down) ? found->id
                                                                             : std::string{};
}

std::string Roots::of_node(std::string_view node) const {
    const auto* found = find(fmt::format("node/{}", node));
    return found == nullptr ? std::string{} : found->id;
}

std::string Roots::lost_node_of(const std::string& name) const {
    if (const auto* vm = find("vmi/" + name)) {
        return lost_node(vm->node);
    }
    const auto pod = lost_pods_.find(name);
    return pod == lost_pods_.end() ? std::string{} : pod->second;
}

std::string Roots::of_workload(const std::string& name) const {
    if (const auto* vm = find("vmi/" + name)) {
        const auto effect = std::ranges::find_if(
            vm->problems, [](const assess::Problem& each) { return !each.root.empty(); });
        if (effect != vm->problems.end()) {
            return effect->root;
        }
    }
    auto node = lost_node_of(name);
    const auto* controller = find(assess::controller_id);
    return node.empty() && controller != nullptr && controller->status == "down" ? controller->id
                                                                                 : node;
}

std::string Roots::with_code(assess::Code code) const {
    const auto found = first_.find(code);
    return found == first_.end() ? std::string{} : std::string{found->second};
}

}  // namespace scout::check
