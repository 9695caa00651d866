// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/move_diagnosis.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <initializer_list>
#include <utility>

#include "migration/cpu/libvirt_refusal.h"
#include "migration/diagnosis/causes.h"
#include "migration/diagnosis/signatures.h"

namespace scout::migration {
namespace {

using MaybeDiagnosis = std::optional<MoveDiagnosis>;

bool mentions(std::string_view text, std::initializer_list<std::string_view> phrases) {
    return std::ranges::any_of(
        phrases, [text](auto phrase) { return text.find(phrase) != std::string_view::npos; });
}

MoveDiagnosis diagnosis_of(MoveCause cause, std::string summary, std::string evidence) {
    return {.cause = cause,
            .summary = std::move(summary),
            .evidence = {std::move(evidence)},
            .next_step = {}};
}

MoveDiagnosis diagnosis_of(const MoveSignature& row, const Evidence& report) {
    return {.cause = row.cause,
            .summary = std::string{row.summary},
            .evidence = {cite_without_time(report)}};
}

Evidence failure_of(const MoveInputs& move) {
    return {.source = EvidenceSource::failure_reason,
            .object = EvidenceObject::migration,
            .message = move.failure};
}

const Evidence* find_clue(const MoveInputs& move, const EvidencePattern& pattern) {
    const auto found = std::ranges::find_if(
        move.clues, [&pattern](const Evidence& clue) { return pattern.match(clue).has_value(); });
    return found == move.clues.end() ? nullptr : &*found;
}

const Evidence* own_clue(const MoveInputs& move, std::string_view reason,
                         std::string_view phrase = {}) {
    return find_clue(
        move, {.place = {.object = EvidenceObject::migration}, .reason = reason, .phrase = phrase});
}

MaybeDiagnosis by_role(const MoveInputs& move, MoveRole role) {
    const auto failure = failure_of(move);
    for (const auto& row : move_signatures()) {
        if (row.role != role || move.stage > row.until) {
            continue;
        }
        if (const auto* clue =
                row.pattern.match(failure) ? &failure : find_clue(move, row.pattern)) {
            return diagnosis_of(row, *clue);
        }
    }
    return std::nullopt;
}

/// A timeout, or an abort that hung. Only their times tell them apart.
MaybeDiagnosis timed_transfer(const MoveInputs& move) {
    const auto transfer = move.transfer();
    if (const auto delay = abort_delay(transfer)) {
        return diagnosis_of(MoveCause::network, "the connection between source and target hung",
                            "the transfer ended " + std::to_string(delay->count()) +
                                " s after its completion timeout; on a sound network, KubeVirt's "
                                "abort takes seconds");
    }
    const auto end = transfer_end(transfer);
    if (end != TransferEnd::timeout && end != TransferEnd::stalled) {
        return std::nullopt;
    }
    auto found = diagnosis_of(MoveCause::timeout, "the transfer did not converge in time",
                              cite_without_time(failure_of(move)));
    found.stalled = end == TransferEnd::stalled;
    if (found.stalled) {
        found.summary = "the transfer made no progress and timed out";
    } else if (move.stall_detection && move.ended_before_timeouts()) {
        found.summary = "the transfer stalled, and switching over would pause the guest too long";
    }
    return found;
}

MaybeDiagnosis stated_failure(const MoveInputs& move) {
    const auto refusal = find_libvirt_refusal(move.failure);
    if (refusal) {
        return diagnosis_of(
            refusal->is_about_cpu() ? MoveCause::cpu_refused : MoveCause::device_refused,
            describe(*refusal), cite_without_time(failure_of(move)));
    }
    auto found = by_role(move, MoveRole::stated);
    if (found && found->cause == MoveCause::timeout) {
        return timed_transfer(move);
    }
    return found ? found : diagnose_message(failure_of(move));
}

MaybeDiagnosis cancellation(const MoveInputs& move) {
    auto found = by_role(move, MoveRole::cancellation);
    if (!found && move.deleted) {
        return diagnosis_of(MoveCause::cancelled, "the migration was cancelled",
                            "the migration object was deleted before it ended");
    }
    return found;
}

MaybeDiagnosis interruption(const MoveInputs& move) {
    return by_role(move, MoveRole::interruption);
}

/// Such a migration never starts its transfer, and its target pod times out.
MaybeDiagnosis target_on_source(const MoveInputs& move) {
    if (!move.targets_source || move.stage == MoveStage::transferring) {
        return std::nullopt;
    }
    auto found = diagnosis_of(MoveCause::same_host, "the target pod was placed on the source node",
                              "migrationState.targetNode equals sourceNode");
    found.next_step =
        "find what overrides the target pod's anti-affinity, such as the VM's schedulerName, a "
        "mutating webhook or a node without the label kubernetes.io/hostname; then migrate to "
        "another node";
    return found;
}

MaybeDiagnosis start_obstacle(const MoveInputs& move) {
    auto found = by_role(move, MoveRole::obstacle);
    const auto* expired = own_clue(move, "SuccessfulDelete", "timeout");
    if (found && expired != nullptr) {
        found->summary += " and timed out";
        found->evidence.push_back(cite_without_time(*expired));
    }
    return found;
}

/// Since KubeVirt 1.9 a timeout and a cancellation have the same failureReason. An abort that
/// nobody requested is virt-launcher's own, unless it came before any timeout could.
MaybeDiagnosis aborted_transfer(const MoveInputs& move) {
    const auto* requested = own_clue(move, "SuccessfulAbortMigration");
    if (move.abort_requested || requested != nullptr) {
        return diagnosis_of(MoveCause::cancelled, "the migration was cancelled",
                            requested == nullptr ? "migrationState.abortRequested is true"
                                                 : cite_without_time(*requested));
    }
    auto found = timed_transfer(move);
    if (found && found->cause == MoveCause::timeout) {
        found->evidence.push_back(
            "nobody requested the abort" +
            (move.ran ? ", which came after " + std::to_string(move.ran->count()) + " s" : ""));
    }
    return found;
}

/// The source sees only a broken connection, and KubeVirt may not have noticed the pod's end.
MaybeDiagnosis stopped_target(const MoveInputs& move) {
    const auto transfer = move.transfer();
    if (move.target_stopped.empty() || by_role(move, MoveRole::aborted) || abort_delay(transfer) ||
        transfer_end(transfer) == TransferEnd::timeout) {
        return std::nullopt;
    }
    return diagnosis_of(MoveCause::target_pod_died,
                        "the target pod was stopped during the transfer", move.target_stopped);
}

/// An error that virt-handler reported on the VMI meanwhile.
MaybeDiagnosis sync_failure(const MoveInputs& move) {
    for (const auto& clue : move.clues) {
        if (auto found = clue.reason == "SyncFailed" ? diagnose_message(clue) : std::nullopt) {
            return found;
        }
    }
    return std::nullopt;
}

MaybeDiagnosis lost_target(const MoveInputs& move) {
    return by_role(move, MoveRole::lost_target);
}

MaybeDiagnosis lost_connection(const MoveInputs& move) {
    // The target's QEMU also exits when its stream breaks.
    const bool crashed = mentions(move.failure, {"monitor"}) &&
                         !mentions(move.failure, {"load of migration failed: Input/output error"});
    auto found = crashed ? std::nullopt : by_role(move, MoveRole::connection);
    if (found && !move.handler_restarted.empty()) {
        found->summary = "virt-handler, which relays the transfer, restarted during it";
        found->evidence.insert(found->evidence.begin(), move.handler_restarted);
        found->next_step =
            "migrate again when virt-handler is ready on both nodes; if nobody replaced it, read "
            "the log of its previous container";
    }
    return found;
}

std::string_view awaited_step(const MoveInputs& move) {
    switch (move.stage) {
        case MoveStage::created:
            return "KubeVirt created its target pod";
        case MoveStage::pod_created:
        case MoveStage::pod_scheduled:
            return "its target pod was ready";
        case MoveStage::pod_ready:
            return "virt-controller handed it over to virt-handler";
        case MoveStage::handed_over:
            return "virt-handler started the transfer";
        case MoveStage::transferring:
            break;
    }
    return "the transfer finished";
}

/// The cause is what the migration was waiting for.
MoveDiagnosis own_cancellation(const MoveInputs& move) {
    auto found = by_role(move, MoveRole::obstacle);
    found = found ? found : by_role(move, MoveRole::retried);
    if (!found) {
        return diagnosis_of(
            MoveCause::cancelled_by_scout,
            "virt-scout cancelled the migration before " + std::string{awaited_step(move)},
            move.given_up);
    }
    found->summary += ", so virt-scout cancelled the migration";
    found->evidence.push_back(move.given_up);
    return *std::move(found);
}

MaybeDiagnosis failure_cause(const MoveInputs& move) {
    if (is_own_cancellation(move)) {
        return own_cancellation(move);
    }
    for (const auto step :
         {&stated_failure, &cancellation, &interruption, &target_on_source, &start_obstacle,
          &lost_target, &stopped_target, &aborted_transfer, &lost_connection, &sync_failure}) {
        if (auto found = step(move)) {
            return found;
        }
    }
    return std::nullopt;
}

MaybeDiagnosis hang_cause(const MoveInputs& move) {
    auto found = target_on_source(move);
    found = found ? found : start_obstacle(move);
    found = found ? found : by_role(move, MoveRole::retried);
    return found ? found : sync_failure(move);
}

/// Adds the other warnings, which may matter although they did not decide.
void add_other_evidence(const MoveInputs& move, std::vector<std::string>& evidence) {
    constexpr std::size_t max_items = 8;
    const auto add = [&evidence](std::string text) {
        if (evidence.size() < max_items && std::ranges::count(evidence, text) == 0) {
            evidence.push_back(std::move(text));
        }
    };
    const bool cancelled_by_us = is_own_cancellation(move);
    if (!move.failure.empty() && !cancelled_by_us) {
        add(cite_without_time(failure_of(move)));
    }
    for (const auto& clue : move.clues) {
        if (cancelled_by_us && (clue.reason == "FailedMigration" || clue.reason == "Error")) {
            continue;  // effects of the cancellation
        }
        if (mentions(clue.reason, {"Failed", "Error", "Unschedulable", "NoSuitable", "Rejected"})) {
            add(cite_without_time(clue));
        }
    }
}

}  // namespace

Transfer MoveInputs::transfer() const {
    return {.failure = failure,
            .abort_status = abort_status,
            .abort_requested = abort_requested,
            .mode = mode,
            .ran = ran,
            .settings = settings,
            .memory = memory,
            .copies_disks = copies_disks,
            .stall_detection = stall_detection};
}

std::string MoveDiagnosis::text() const {
    if (cause == MoveCause::unknown) {
        return {};
    }
    return summary + (evidence.empty() ? "" : " (" + evidence.front() + ")");
}

/// virt-scout also gives up after a migration has failed by itself, so that alone proves nothing.
bool is_own_cancellation(const MoveInputs& move) {
    if (!move.failed || move.given_up.empty() || stated_failure(move)) {
        return false;
    }
    if (cancellation(move)) {
        return true;
    }
    if (interruption(move)) {
        return false;
    }
    // Between the hand-over and the start, only the deletion of the target pod ends a migration.
    if (lost_target(move)) {
        return move.target_deleted;
    }
    return move.abort_requested || own_clue(move, "SuccessfulAbortMigration") != nullptr;
}

MoveDiagnosis diagnose_move(const MoveInputs& move, const PrintedCommands& commands) {
    auto diagnosis = (move.failed ? failure_cause(move) : hang_cause(move))
                         .value_or(MoveDiagnosis{.summary = "the evidence does not show a cause"});
    add_other_evidence(move, diagnosis.evidence);
    if (diagnosis.next_step.empty()) {
        set_next_step(diagnosis, move, commands);
    }
    return diagnosis;
}

std::optional<MoveDiagnosis> diagnose_first_start(const Evidence& report) {
    for (const auto& row : move_signatures()) {
        if (row.role == MoveRole::first_start && row.pattern.match(report)) {
            return diagnosis_of(row, report);
        }
    }
    return std::nullopt;
}

}  // namespace scout::migration
