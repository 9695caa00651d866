// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/why_history.h"

#include <algorithm>
#include <chrono>
#include <functional>

#include "migration/diagnosis/cause_order.h"

namespace scout::cli {
namespace {

bool names_cause(const migration::CauseAnswer& answer) {
    return answer.cause && answer.cause != migration::Cause::unknown;
}

bool names_cause(const cluster::PastMove& move) {
    return move.diagnosis && move.diagnosis->cause != migration::MoveCause::unknown;
}

bool history_knows_better(const cluster::CauseStory& story, const cluster::CauseStory& history,
                          std::optional<WallTime> vmi_created) {
    const auto& seen = story.answer;
    const auto& kept = history.answer;
    if (!kept.cause || !kept.ended) {
        return false;
    }
    if (!seen.cause) {
        return true;
    }
    if (story.pod == history.pod) {
        // The aggregator records what stopped the pod, which the guest may have left alive.
        if (seen.cause == migration::Cause::migration_failure || seen.lost_at_handover ||
            seen.by_neighbour) {
            return false;
        }
        if (seen.guest_end == "qemu-died" && kept.resource == "memory") {
            return true;  // Only the pod showed the OOM kill.
        }
        // The aggregator saw the pod while it existed.
        const bool pod_gone = story.pod_phase.empty();
        return names_cause(kept) &&
               (!names_cause(seen) || (!seen.certain && (kept.certain || pod_gone)));
    }
    // An earlier launcher's end must not stand in for a later one that is unexplained.
    if (story.ended) {
        return history.ended > story.ended;
    }
    if (names_cause(seen) || !story.pod.empty()) {
        return false;
    }
    if (!kube::is_final_phase(story.vmi_phase)) {
        return true;
    }
    // No pod of the ended VMI could be read, so the end counts if it is this VMI's.
    const bool of_this_vmi = vmi_created && history.ended ? history.ended >= vmi_created
                                                          : history.vmi_phase == story.vmi_phase;
    return names_cause(kept) && of_this_vmi;
}

/// Whether a migration took the guest off the launcher's node just before the launcher ended. For a
/// user who may not read nodes, both node names are empty.
bool migrated_before_end(const cluster::CauseStory& history) {
    constexpr std::chrono::seconds longest_exit{60};
    constexpr std::chrono::seconds latest_report{15};
    for (const auto& move : history.moves) {
        const bool is_later =
            history.ended && (!move.ended || *move.ended > *history.ended + latest_report);
        if (!is_later) {
            return move.phase == "Succeeded" && move.source == history.node && move.ended &&
                   (history.ended ? *move.ended + longest_exit >= *history.ended
                                  : move.request.requester != migration::Requester::user);
        }
    }
    return false;
}

/// A VMI never starts again. If it is older than the end and still runs, its guest survived.
void take_fate(cluster::CauseStory& story, const cluster::CauseStory& history,
               std::optional<WallTime> vmi_created) {
    const auto inferred = with_inferred_fate(history);
    const bool is_dated = vmi_created && history.ended;
    const bool is_same_vmi = is_dated && *vmi_created + migration::clocks_differ < *history.ended;
    story.survived = inferred.survived ||
                     (is_same_vmi && story.vmi_phase == "Running" && story.pod != history.pod);
    story.replaced = is_dated ? !is_same_vmi : inferred.replaced;
}

}  // namespace

cluster::CauseStory with_inferred_fate(cluster::CauseStory history) {
    if (!history.answer.ended || history.vmi_phase.empty() ||
        kube::is_final_phase(history.vmi_phase)) {
        return history;
    }
    const bool runs = history.vmi_phase == "Running";
    history.survived = runs && (!history.answer.cause || migrated_before_end(history));
    // KubeVirt deletes a VMI's pods before it creates the next VMI.
    history.replaced = !history.survived && history.pod_phase.empty() && !history.pod.empty();
    return history;
}

void add_history(cluster::PastMove& move, const cluster::CauseStory& history) {
    const auto kept = std::ranges::find(history.moves, move.name, &cluster::PastMove::name);
    if (kept != history.moves.end() && move.phase == "Failed" && !names_cause(move) &&
        names_cause(*kept)) {
        move.diagnosis = kept->diagnosis;
    }
}

void add_history(cluster::CauseStory& story, const cluster::CauseStory& history,
                 std::optional<WallTime> vmi_created) {
    if (history_knows_better(story, history, vmi_created)) {
        if (story.pod != history.pod || !story.answer.cause) {
            take_fate(story, history, vmi_created);
        }
        story.pod = history.pod;
        story.pod_phase = history.pod_phase;
        story.node = history.node;
        story.ended = history.ended;
        story.answer = history.answer;
    }
    for (auto& move : story.moves) {
        add_history(move, history);
    }
    for (const auto& kept : history.moves) {
        if (std::ranges::count(story.moves, kept.name, &cluster::PastMove::name) == 0) {
            story.moves.push_back(kept);
        }
    }
    std::ranges::stable_sort(story.moves, std::greater{}, &cluster::PastMove::created);
}

}  // namespace scout::cli
