// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/stop_review.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "migration/remedy/remedy.h"

namespace scout::rehearsal {

namespace remedy = migration::remedy;

remedy::Review review_stop(const cluster::Guard& guard, const std::string& vm, bool is_named,
                           const std::vector<std::string>& others) {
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
        if (risk.code == cluster::disruption_budget_rule && is_named) {
            risk.cost = remedy::Cost::downtime;
        }
        out.cost = std::max(out.cost, risk.cost);
        out.risks.push_back(std::move(risk));
    }
    return out;
}

bool destroys_data(const std::vector<remedy::Risk>& risks) {
    return std::ranges::any_of(risks, [](const remedy::Risk& risk) {
        return forbids_stop(risk) && (risk.code == "claim-deleted" || risk.code == "disk-change");
    });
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

}  // namespace scout::rehearsal
