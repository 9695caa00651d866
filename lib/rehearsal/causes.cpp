// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/causes.h"

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include <fmt/format.h>

namespace scout::rehearsal {

Cause cause_of(std::string_view key) {
    const auto* found = remedy::cause_row(remedy::Situation::drain, key);
    return found == nullptr ? Cause{.key = key, .summary = "an obstacle to migration"} : *found;
}

std::string general_fix(std::string_view key, bool evicts_vms) {
    const auto cause = cause_of(key);
    const auto advice = evicts_vms ? shutdown_advice : stop_advice;
    return fmt::format("{}{}", cause.fix, cause.is_not_migratable ? advice : "");
}

remedy::Remedy general_remedy(std::string_view key, const std::string& vm,
                              const std::string& text) {
    const auto cause = cause_of(key);
    return remedy::remedy_of(cause, vm, text.empty() ? std::string{cause.fix} : text);
}

std::string predicate(std::string_view key, std::size_t count) {
    const auto cause = cause_of(key);
    return cause.state.empty() ? fmt::format("{} {}", count == 1 ? "has" : "have", cause.summary)
                               : fmt::format("{} {}", count == 1 ? "is" : "are", cause.state);
}

std::string counts_text(std::span<const CauseCount> counts) {
    std::string text;
    for (const auto& [key, count] : counts) {
        text += fmt::format("{}{} {}", text.empty() ? "" : ", ", count, predicate(key, count));
    }
    return text;
}

std::string blockers_text(std::size_t vms, std::size_t pods) {
    auto text = vms == 0 ? std::string{} : fmt::format("{} VM{}", vms, vms == 1 ? "" : "s");
    if (pods > 0) {
        text += fmt::format("{}{} pod{}", vms == 0 ? "" : " and ", pods, pods == 1 ? "" : "s");
    }
    return text + (vms + pods == 1 ? " blocks" : " block");
}

}  // namespace scout::rehearsal
