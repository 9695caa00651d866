// SPDX-License-Identifier: Apache-2.0
#include "migration/remedy/advice.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "migration/remedy/review.h"

namespace scout::migration::remedy {
namespace {

/// How much a subject's advice differs from that of a subject without hazards.
int deviation(const SubjectAdvice& each) {
    const auto& risks = each.advice.risks;
    if (std::ranges::count(risks, Cost::refused, &Risk::cost) > 0) {
        return each.advice.cost == Cost::refused ? 3 : 2;
    }
    return risks.empty() ? 0 : 1;
}

std::string first_and_count(const std::set<std::string_view>& names) {
    return std::string{*names.begin()} +
           (names.size() == 1 ? "" : " and " + std::to_string(names.size() - 1) + " more");
}

std::string common_fix(std::span<const SubjectAdvice> all, std::string_view general) {
    const auto& example = *std::ranges::min_element(all, {}, deviation);
    const auto& fix = example.advice.fix;
    std::set<std::string_view> excepted;
    std::set<std::string_view> at_risk;
    bool differs = false;
    for (const auto& each : all) {
        if (each.advice.fix == fix || each.subject == example.subject) {
            continue;
        }
        if (deviation(each) == 0) {
            differs = true;
        } else {
            (deviation(each) == 1 ? at_risk : excepted).insert(each.subject);
        }
    }
    if (!differs && excepted.empty() && at_risk.empty()) {
        return fix;
    }
    const bool is_example = deviation(example) > 0 || (differs && general.empty());
    auto text = is_example ? "for " + std::string{example.subject} + ", " + fix
                           : std::string{differs ? general : fix};
    if (!excepted.empty()) {
        text += ". Not for " + first_and_count(excepted) + ": see the details";
    }
    if (!at_risk.empty()) {
        text += ". First see the risks for " + first_and_count(at_risk) + " in the details";
    }
    return text;
}

}  // namespace

std::string_view cost_text(const Advice& advice) {
    const auto& actions = advice.actions;
    const auto is_change = [](const PrintedAction& each) {
        return each.type != "inspect" && each.type != "manual";
    };
    const auto is_warning = [](const Risk& each) {
        return each.cost == Cost::none && each.code != "owner";
    };
    const bool restarts = std::ranges::any_of(
        actions, [](const PrintedAction& each) { return each.type == "restart"; });
    const auto* safe =
        std::ranges::none_of(advice.risks, is_warning) ? "no downtime" : "no downtime, but a risk";
    switch (advice.cost) {
        case Cost::none:
            return std::ranges::any_of(actions, is_change) ? safe : "";
        case Cost::downtime:
            return restarts ? "a restart" : "downtime";
        case Cost::loses_state:
            return restarts ? "a restart that loses state" : "loses state";
        case Cost::unknown:
            return "cost unknown";
        case Cost::refused:
            break;
    }
    return "another step first";
}

Advice common_advice(std::span<const SubjectAdvice> all, std::string_view general) {
    Advice out{.fix = common_fix(all, general), .cost = Cost::refused};
    std::unordered_set<std::string> seen;
    for (const auto& [subject, advice] : all) {
        if (advice.cost != Cost::refused) {
            out.cost = out.cost == Cost::refused ? advice.cost : std::max(out.cost, advice.cost);
        }
        for (const auto& action : advice.actions) {
            if (!seen.insert(action.command.value_or(action.type + action.object.value_or("")))
                     .second) {
                continue;
            }
            out.actions.push_back(action);
            if (action.command) {
                out.commands.push_back(*action.command);
            }
        }
        out.risks.insert(out.risks.end(), advice.risks.begin(), advice.risks.end());
    }
    return out;
}

}  // namespace scout::migration::remedy
