// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/cause_order.h"

#include <algorithm>

#include "migration/diagnosis/signatures.h"

namespace scout::migration {
namespace {

/// How long KubeVirt may take to complete a migration after the guest has reached the target.
constexpr std::chrono::seconds handover_window{15};

bool is_probe_failure(const Evidence& event) {
    return find_signature(event, Weighing::probe) != nullptr;
}

bool is_handover(const Evidence& event) noexcept {
    return event.object == EvidenceObject::vmi && event.reason == "Migrated" &&
           is_dated(event.at) && event.message.find("migrated to node") != std::string::npos;
}

/// When the launcher began to end. The epoch: not known.
WallTime begin_of_end(const CauseFacts& facts) noexcept {
    if (const auto* stop = launcher_stop(facts)) {
        return stop->at;
    }
    const auto ended = end_of_guest(facts);
    return is_dated(ended) ? ended : facts.pod_deleted_at;
}

bool was_stopping_at(const CauseFacts& facts, WallTime time) noexcept {
    const auto* stop = launcher_stop(facts);
    return (stop != nullptr && stop->at + clocks_differ < time) ||
           (is_dated(facts.pod_deleted_at) && facts.pod_deleted_at + clocks_differ < time);
}

}  // namespace

WallTime end_of_guest(const CauseFacts& facts) noexcept {
    if (facts.vmi_ended_at != WallTime{}) {
        return facts.vmi_ended_at;
    }
    for (const auto& end : facts.ends) {
        if (end.is_launcher()) {
            return end.at;
        }
    }
    return {};
}

bool began_after_stop(const CauseFacts& facts, WallTime time) noexcept {
    const auto begin = begin_of_end(facts);
    return is_dated(begin) && time > begin + clocks_differ;
}

const Evidence* launcher_stop(const CauseFacts& facts) noexcept {
    const auto& events = facts.events;
    const auto stop = std::find_if(events.begin(), events.end(), [](const Evidence& event) {
        return event.object == EvidenceObject::pod && event.reason == "Killing" &&
               is_dated(event.at) && event.message.find("ontainer compute") != std::string::npos;
    });
    if (stop == events.end()) {
        return nullptr;
    }
    // The kubelet and virt-handler share the node's clock.
    const auto ended = end_of_guest(facts);
    const bool probed =
        stop->at == ended && std::any_of(events.begin(), events.end(), is_probe_failure);
    // After a forced deletion, virt-controller may fail the VMI before the kubelet acts.
    const bool forced =
        !facts.pod_there && facts.vmi_there && !facts.vmi_deleting &&
        stop->at <= (facts.vmi_phase == "Succeeded" ? ended : ended + clocks_differ);
    return !is_dated(ended) || stop->at < ended || probed || forced ? &*stop : nullptr;
}

std::string time_mismatch(const CauseFacts& facts, WallTime first, WallTime last,
                          std::chrono::seconds window) {
    const auto begin = begin_of_end(facts);
    if (!is_dated(begin) || !is_dated(last)) {
        return "its timing cannot be checked";
    }
    const auto what =
        (begin == end_of_guest(facts) ? "the end at " : "the stop at ") + rfc3339(begin);
    if (began_after_stop(facts, is_dated(first) ? first : last)) {
        return "after " + what;
    }
    if (last < facts.guest_started) {
        return "before the guest started at " + rfc3339(facts.guest_started);
    }
    return last < begin - window ? "too long before " + what : std::string{};
}

const Evidence* handover_near(const CauseFacts& facts, WallTime time) noexcept {
    const auto found = std::ranges::find_if(facts.events, [time](const Evidence& event) {
        return is_handover(event) && std::chrono::abs(event.at - time) <= handover_window;
    });
    return found == facts.events.end() ? nullptr : &*found;
}

bool migrated_after_stop(const CauseFacts& facts) noexcept {
    const auto* stop = launcher_stop(facts);
    const auto ended = is_dated(facts.vmi_ended_at) ? facts.vmi_ended_at : facts.vmi_deleted_at;
    const auto is_between = [stop, ended](WallTime at) {
        return at > stop->at && at + handover_window < ended;
    };
    return stop != nullptr &&
           std::ranges::any_of(facts.events, [&is_between](const Evidence& event) {
               return is_handover(event) && (is_between(event.first) || is_between(event.at));
           });
}

bool was_stopped_before_leaving(const CauseFacts& facts) noexcept {
    const auto* stop = launcher_stop(facts);
    const auto stopped = stop != nullptr ? stop->at : facts.pod_deleted_at;
    if (!is_dated(stopped) || (facts.moved_to.empty() && facts.runs_on.empty())) {
        return false;
    }
    if (is_dated(facts.moved_at)) {
        return stopped <= facts.moved_at;
    }
    // KubeVirt keeps only the last five migrations.
    return std::ranges::any_of(facts.events, [stopped](const Evidence& event) {
        return event.reason == "EvacuationBegan" && event.at >= stopped &&
               event.at <= stopped + handover_window;
    });
}

Deletion deletion_of(const CauseFacts& facts) noexcept {
    const auto ended = end_of_guest(facts);
    const auto deleted = facts.vmi_deleted_at;
    const bool after = is_dated(ended) && ended + clocks_differ < deleted;
    if (!after && was_stopping_at(facts, deleted)) {
        return Deletion::while_stopping;
    }
    // virt-controller records no time when it fails a running VMI whose pod is missing.
    if (facts.vmi_controlled && !is_dated(facts.vmi_ended_at)) {
        if (facts.vmi_phase == "Failed" && !is_dated(ended)) {
            return Deletion::perhaps_after;
        }
        if (!after && handover_near(facts, deleted) != nullptr) {
            return Deletion::perhaps_owners;
        }
    }
    if (deleted == WallTime{} || ended == WallTime{} || ended > deleted + clocks_differ) {
        return Deletion::owners;
    }
    if (after) {
        return Deletion::after_the_end;
    }
    if (ended < deleted) {
        return Deletion::perhaps_after;
    }
    if (!facts.vmi_controlled) {
        return Deletion::owners;
    }
    return ended == deleted ? Deletion::perhaps_after : Deletion::perhaps_owners;
}

bool is_pod_deleted_first(const CauseFacts& facts) noexcept {
    const auto deleted = facts.pod_deleted_at;
    const auto ended = end_of_guest(facts);
    const bool with_vmi =
        is_dated(deleted) && is_dated(facts.vmi_deleted_at) && deleted >= facts.vmi_deleted_at;
    const bool in_time = !is_dated(deleted) || !is_dated(ended) || deleted < ended ||
                         (deleted == ended && !facts.vmi_deleting && !facts.deletion_rewritten);
    return facts.pod_deleting && !with_vmi && in_time;
}

bool is_kubelets_stop(const CauseFacts& facts) noexcept {
    const auto* stop = launcher_stop(facts);
    if (stop == nullptr || !facts.pod_there) {
        return false;
    }
    return !facts.pod_deleting ||
           (!facts.deletion_rewritten && stop->at + clocks_differ < facts.pod_deleted_at);
}

}  // namespace scout::migration
