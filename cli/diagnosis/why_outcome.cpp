// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/why_outcome.h"

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "cli/diagnosis/why_answers.h"
#include "kube/objects/meta.h"
#include "migration/diagnosis/cause.h"

namespace scout::cli {
namespace {

using migration::Cause;

bool is_guest_down(const VmWhy& answer) {
    const auto& story = answer.story;
    if (answer.not_started || kube::is_final_phase(story.vmi_phase) ||
        (answer.present && (answer.present->down || answer.present->stopped))) {
        return true;
    }
    const auto cause = story.answer.cause;
    if (story.answer.ended) {
        // Without a VMI or a cause, the input may only lack the VMI.
        const bool is_known = !story.vmi_phase.empty() || !story.pod.empty() || story.ended ||
                              cause != Cause::unknown;
        // A VMI stays Running for some seconds after its launcher has ended.
        const bool lags = answer.present && answer.present->stopping && !story.replaced;
        return (story.vmi_phase != "Running" || lags) && is_known && !story.survived;
    }
    return cause == Cause::io_error || cause == Cause::node_unresponsive ||
           cause == Cause::start_failure;
}

}  // namespace

std::string_view to_string(GuestOutcome outcome) {
    constexpr std::array names{"survived", "restarted", "down"};
    return names.at(static_cast<std::size_t>(outcome));
}

std::optional<GuestOutcome> outcome_of(const VmWhy& answer) {
    const auto& story = answer.story;
    if (is_guest_down(answer)) {
        return GuestOutcome::down;
    }
    if (story.vmi_phase != "Running") {
        return std::nullopt;
    }
    if (story.survived) {
        return GuestOutcome::survived;
    }
    // A guest that failed to start has not run before.
    if (story.replaced && story.answer.cause != Cause::start_failure) {
        return GuestOutcome::restarted;
    }
    return std::nullopt;
}

}  // namespace scout::cli
