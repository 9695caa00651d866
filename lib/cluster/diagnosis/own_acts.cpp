// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/own_acts.h"

#include <algorithm>
#include <array>
#include <utility>

namespace scout::cluster {

std::vector<OwnAct> own_acts(const Records& records, std::string_view space,
                             std::string_view vmi_name) {
    std::vector<OwnAct> acts;
    for (const auto& event : records.events) {
        if (event.kind == "VirtualMachineInstance" && event.space == space &&
            event.name == vmi_name && event.domain_event.empty() &&
            event.reporter.view().starts_with("virt-scout")) {
            acts.push_back(
                {.at = event.at, .reason = event.reason.str(), .text = event.message.str()});
        }
    }
    std::stable_sort(acts.begin(), acts.end(),
                     [](const OwnAct& a, const OwnAct& b) { return a.at > b.at; });
    acts.resize(std::min(acts.size(), most_own_acts));
    return acts;
}

std::vector<GuestEvent> guest_events(const Records& records, std::string_view ns,
                                     std::string_view vmi_name) {
    std::vector<GuestEvent> out;
    for (const auto& event : records.events) {
        if (auto guest =
                event.space == ns && event.name == vmi_name ? guest_event(event) : std::nullopt) {
            out.push_back(*std::move(guest));
        }
    }
    std::ranges::stable_sort(out,
                             [](const auto& a, const auto& b) { return a.event.at > b.event.at; });
    const auto repeats = std::ranges::unique(
        out, [](const auto& a, const auto& b) { return is_repeat(a.event, b.event); });
    out.resize(std::min(out.size() - repeats.size(), most_own_acts));
    return out;
}

std::string_view deed_of(std::string_view reason) noexcept {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 5> deeds{
        {{"EvacuationBegan", "began to migrate it"},
         {"EvacuationGivenUp", "gave up"},
         {"MovedAheadOfPressure", "migrated it ahead of pressure"},
         {"NotMovedAheadOfPressure", "could not migrate it ahead of pressure"},
         {"MoveAheadOfPressureTakenBack", "cancelled a migration ahead of pressure"}}};
    const auto* const found = std::find_if(
        deeds.begin(), deeds.end(), [reason](const auto& each) { return each.first == reason; });
    return found == deeds.end() ? std::string_view{} : found->second;
}

}  // namespace scout::cluster
