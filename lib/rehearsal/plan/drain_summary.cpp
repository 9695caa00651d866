// SPDX-License-Identifier: Apache-2.0
// A drain plan in words.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "rehearsal/plan/drain_plan.h"
#include "rehearsal/time_text.h"

namespace scout::rehearsal {

using cluster::InDrain;
using std::chrono::seconds;

namespace {

/// "; 1 would be shut down by a drain; 1 stays"
std::string others_text(std::size_t untimed, std::map<InDrain, std::size_t> others,
                        std::map<migration::Verdict, std::size_t> number) {
    std::string text;
    const auto add = [&text](std::size_t many, const std::string& what) {
        text += many > 0 ? "; " + what : "";
    };
    add(untimed, std::to_string(untimed) + " with unknown duration");
    const auto unknown = others[InDrain::unknown];
    add(unknown, std::to_string(unknown) + " with unknown eviction strategy");
    const auto awaited = others[InDrain::awaited];
    add(awaited, std::to_string(awaited) + " would wait for an external controller");
    const auto shut_down = others[InDrain::shut_down];
    add(shut_down, std::to_string(shut_down) + " would be shut down by a drain");
    const auto stay = number[migration::Verdict::cannot];
    add(stay, std::to_string(stay) + " cannot migrate");
    const auto open = number[migration::Verdict::unknown];
    add(open, std::to_string(open) + " unknown");
    return text;
}

}  // namespace

std::string summary(const DrainPlan& plan) {
    if (plan.steps.empty()) {
        return "no VM runs on " + plan.node;
    }
    std::map<migration::Verdict, std::size_t> number;  // of those that a drain moves or waits for
    std::map<InDrain, std::size_t> others;
    std::size_t untimed = 0;
    seconds takes{0};
    for (const auto& step : plan.steps) {
        const bool goes_by_others =
            step.in_drain == InDrain::awaited && step.verdict == migration::Verdict::can;
        if (goes_by_others || step.in_drain == InDrain::unknown ||
            step.in_drain == InDrain::shut_down) {
            ++others[step.in_drain];
            continue;
        }
        ++number[step.verdict];
        if (step.verdict == migration::Verdict::can && !step.takes) {
            ++untimed;
        }
        takes = std::max(takes, step.begins.value_or(seconds{0}) + step.takes.value_or(seconds{0}));
    }
    const auto leave = number[migration::Verdict::can];
    auto text = "a drain migrates " + std::to_string(leave) + " of " +
                std::to_string(plan.steps.size()) + (plan.steps.size() == 1 ? " VM" : " VMs");
    if (leave > untimed) {
        text += ", in about " + estimate_text(takes.count()) + " with " +
                std::to_string(plan.at_once) + " in parallel";
    }
    text += others_text(untimed, std::move(others), std::move(number));
    return text + (plan.none_begins.empty() ? "" : "; " + plan.none_begins);
}

}  // namespace scout::rehearsal
