// SPDX-License-Identifier: Apache-2.0
#include "drain/stop_review.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "migration/remedy/remedy.h"

namespace scout::drain {
namespace {

namespace remedy = migration::remedy;

bool forbids_stop(const remedy::Risk& risk) {
    return !allows_stop(risk.cost);
}

}  // namespace

remedy::Review review_stop(const cluster::Guard& guard, const Request& request,
                           const std::string& vm, const std::vector<std::string>& others) {
    remedy::Remedy stops;
    for (const auto& other : others) {
        stops.actions.emplace_back(remedy::Stop{.vm = other});
    }
    stops.actions.emplace_back(remedy::Stop{.vm = vm});
    remedy::Review out{.cost = remedy::Cost::downtime};
    auto all = guard.review(stops);
    for (auto& risk : all.risks) {
        if (risk.action != others.size()) {
            continue;
        }
        if (risk.code == cluster::disruption_budget_rule && request.stop.contains(vm)) {
            risk.cost = remedy::Cost::downtime;
        }
        out.cost = std::max(out.cost, risk.cost);
        out.risks.push_back(std::move(risk));
    }
    return out;
}

bool is_transient(const PlannedVm& vm, const Request& request) {
    constexpr std::string_view kubevirt_down = "kubevirt-down";
    const auto passes = [kubevirt_down](const remedy::Risk& risk) {
        return !forbids_stop(risk) || risk.code == cluster::disruption_budget_rule ||
               risk.code == kubevirt_down;
    };
    const bool may_stop = request.stop.contains(vm.vmi) || request.accepted_stops.contains(vm.vmi);
    return may_stop ? std::ranges::all_of(vm.stop_risks, passes)
                    : vm.cause == kubevirt_down || vm.disk_issue == "busy";
}

bool destroys_data(const std::vector<remedy::Risk>& risks) {
    return std::ranges::any_of(risks, [](const remedy::Risk& risk) {
        return forbids_stop(risk) && (risk.code == "claim-deleted" || risk.code == "disk-change");
    });
}

std::string why_left(const PlannedVm& vm) {
    auto reasons = vm.reasons;
    if (std::ranges::any_of(vm.stop_risks, forbids_stop)) {
        reasons.push_back("it must not be stopped. " + risks_text(vm.stop_risks));
    }
    return fmt::format("{}", fmt::join(reasons, "; "));
}

std::string risks_text(const std::vector<remedy::Risk>& risks) {
    const bool is_forbidden = std::ranges::any_of(risks, forbids_stop);
    std::vector<std::string_view> sentences;
    for (const auto& risk : risks) {
        if (forbids_stop(risk) == is_forbidden) {
            sentences.emplace_back(risk.text);
        }
        if (forbids_stop(risk) && !risk.way_out.empty()) {
            sentences.emplace_back(risk.way_out);
        }
    }
    return fmt::format("{}", fmt::join(sentences, " "));
}

}  // namespace scout::drain
