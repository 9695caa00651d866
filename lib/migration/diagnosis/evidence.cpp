// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/evidence.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace scout::migration {
namespace {

std::string evidence_label(const Evidence& evidence) {
    constexpr std::array objects{
        "pod", "VMI", "node", "VM", "migration", "attachment pod", "virt-handler", "volume"};
    constexpr std::array sources{" event", " condition", " status"};
    if (evidence.source == EvidenceSource::failure_reason) {
        return "failureReason";
    }
    return std::string{objects.at(static_cast<std::size_t>(evidence.object))} +
           sources.at(static_cast<std::size_t>(evidence.source));
}

std::string_view take_alternative(std::string_view& list) {
    const auto first = list.substr(0, list.find('|'));
    list.remove_prefix(std::min(first.size() + 1, list.size()));
    return first;
}

bool matches_reason(std::string_view list, std::string_view reason) {
    bool found = list.empty();
    while (!found && !list.empty()) {
        const auto wanted = take_alternative(list);
        found = wanted.ends_with('*') ? reason.starts_with(wanted.substr(0, wanted.size() - 1))
                                      : reason == wanted;
    }
    return found;
}

}  // namespace

std::string cite(std::string_view what, std::string_view reason, std::string_view message,
                 WallTime at) {
    std::string out{what};
    if (!reason.empty()) {
        out += " " + std::string{reason};
    }
    if (at != WallTime{}) {
        out += " at " + rfc3339(at);
    }
    if (!message.empty()) {
        out += ": " + std::string{message.substr(0, message.find_last_not_of(" \n") + 1)};
    }
    return out;
}

std::string cite(const Evidence& evidence) {
    if (evidence.first != WallTime{} && evidence.first < evidence.at) {
        return cite(
            evidence_label(evidence),
            evidence.reason + " from " + rfc3339(evidence.first) + " to " + rfc3339(evidence.at),
            evidence.message);
    }
    return cite(evidence_label(evidence), evidence.reason, evidence.message, evidence.at);
}

std::string cite_without_time(const Evidence& evidence) {
    return cite(evidence_label(evidence), evidence.reason, {}) +
           (evidence.message.empty() ? "" : ": " + evidence.message);
}

std::optional<std::string_view> EvidencePattern::match(const Evidence& evidence) const {
    if (place.object != evidence.object ||
        place.source.value_or(evidence.source) != evidence.source ||
        !matches_reason(reason, evidence.reason)) {
        return std::nullopt;
    }
    const std::string_view message = evidence.message;
    for (auto list = phrase; !list.empty();) {
        auto wanted = take_alternative(list);
        const bool at_start = wanted.starts_with('^');
        wanted.remove_prefix(at_start ? 1 : 0);
        const auto found = message.find(wanted);
        if (at_start ? found == 0 : found != std::string_view::npos) {
            return message.substr(found + wanted.size());
        }
    }
    return phrase.empty() ? std::optional{message} : std::nullopt;
}

}  // namespace scout::migration
