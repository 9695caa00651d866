// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/cause_domain.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>

#include "migration/diagnosis/cause_order.h"
#include "migration/diagnosis/causes.h"

namespace scout::migration {
namespace {
namespace domain_end {

using Kind = DomainEventKind;

/// The first event after which the guest did not run on, or null.
const DomainEvent* deciding_event(const CauseFacts& facts) {
    constexpr std::chrono::minutes longest_shutdown{5};
    const DomainEvent* fatal = nullptr;
    for (const auto& each : facts.domain_events) {
        if (each.kind == Kind::watchdog && each.detail == "poweroff") {
            return &each;
        }
        if (each.kind == Kind::shutdown || each.kind == Kind::stopped) {
            // With rebootPolicy Terminate, QEMU turns a reset into a shutdown.
            const bool follows =
                fatal != nullptr &&
                each.at - fatal->at <=
                    (fatal->detail == "reset" ? std::chrono::seconds{2} : longest_shutdown) &&
                (fatal->kind == Kind::crashed || each.kind == Kind::shutdown);
            return follows ? fatal : &each;
        }
        if (each.kind != Kind::io_error) {
            const bool may_end =
                each.detail == "panicked" || each.detail == "shutdown" || each.detail == "reset";
            fatal = may_end ? &each : nullptr;
        }
    }
    const bool panicked = fatal != nullptr && fatal->kind == Kind::crashed &&
                          end_of_guest(facts) - fatal->at <= longest_shutdown;
    return panicked ? fatal : nullptr;
}

/// A guest that obeys the power button also powers off by its own request. Deletions have whole
/// seconds, and KubeVirt deletes an ended VMI within the same one.
bool was_asked(const CauseFacts& facts, const DomainEvent& end) {
    const auto second = std::chrono::floor<std::chrono::seconds>(end.at);
    const auto* stop = launcher_stop(facts);
    const auto is_request = [&end](const Evidence& each) {
        return each.object == EvidenceObject::vmi && each.reason == "ShuttingDown" &&
               (is_dated(each.first) ? each.first : each.at) <= end.at;
    };
    return end.detail == "asked" || facts.told_to_stop || (stop != nullptr && stop->at <= end.at) ||
           (facts.vmi_deleting && facts.vmi_deleted_at < second) ||
           (is_pod_deleted_first(facts) && facts.pod_deleted_at < second) ||
           std::ranges::any_of(facts.events, is_request);
}

/// Whether the answer says why the guest ended in this way, as an OOM kill does for QEMU's death.
bool is_deeper(const Testimony& said, const CauseAnswer& answer, const DomainEvent& end) {
    using enum Cause;
    const auto cause = answer.cause.value_or(unknown);
    if (cause == unknown || cause == guest_crash || cause == guest_shutdown) {
        return false;
    }
    const auto came_first = [&end](const Vote& vote) {
        return vote.at <= (vote.cause == owner_delete ? end.at : end.at + clocks_differ);
    };
    constexpr std::array kill_qemu{own_limit, node_pressure, node_shutdown, launcher_crash,
                                   migration_failure};
    return std::ranges::any_of(said.told, came_first) ||
           (end.kind != Kind::shutdown && cause == volume_failure) ||
           (end.kind == Kind::stopped && std::ranges::count(kill_qemu, cause) > 0);
}

std::string_view code_of(const DomainEvent& end) {
    const auto kind = end.kind;
    if (end.detail == "guest-or-reboot") {
        return "powered-off-or-rebooted";
    }
    if (kind == Kind::shutdown || kind == Kind::stopped) {
        return kind == Kind::shutdown ? "powered-off" : "qemu-died";
    }
    return kind == Kind::crashed ? "panic" : "watchdog";
}

}  // namespace domain_end
}  // namespace

void weigh_domain_events(const CauseFacts& facts, const Testimony& said, CauseAnswer& answer) {
    const auto* end = domain_end::deciding_event(facts);
    if (end == nullptr || !answer.cause || !is_ending(facts) || has_left(facts) ||
        !facts.held_guest) {
        return;
    }
    auto sentence = cite("libvirt reported", {}, describe_event(*end).text, end->at);
    if (domain_end::was_asked(facts, *end) || domain_end::is_deeper(said, answer, *end)) {
        answer.evidence.push_back(std::move(sentence));
        if (end->detail == "asked" && answer.cause == Cause::guest_shutdown) {
            answer.cause = Cause::unknown;
            answer.certain = false;
        }
        return;
    }
    auto evidence = std::move(answer.evidence);
    for (const auto& each : answer.contradictions) {
        std::erase(evidence, each);
    }
    evidence.insert(evidence.begin(), std::move(sentence));
    answer = {.cause = end->kind == DomainEventKind::shutdown ? Cause::guest_shutdown
                                                              : Cause::guest_crash,
              .evidence = std::move(evidence),
              .certain = true,
              .ended = answer.ended,
              .guest_end = std::string{domain_end::code_of(*end)}};
    if (end->kind == DomainEventKind::stopped) {
        answer.advice = variant_fix(Cause::guest_crash, answer.guest_end, facts.memory_limit);
    }
}

}  // namespace scout::migration
