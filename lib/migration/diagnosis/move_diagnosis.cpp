// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/move_diagnosis.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <initializer_list>
#include <span>
#include <utility>

#include "migration/cpu/libvirt_refusal.h"

namespace scout::migration {
namespace {

using ClueAbout = MoveClue::About;
using MaybeDiagnosis = std::optional<MoveDiagnosis>;

bool mentions(std::string_view text, std::initializer_list<std::string_view> phrases) {
    return std::ranges::any_of(
        phrases, [text](auto phrase) { return text.find(phrase) != std::string_view::npos; });
}

std::string clue_text(const MoveClue& clue) {
    return clue.label + " " + clue.reason + (clue.message.empty() ? "" : ": " + clue.message);
}

MoveDiagnosis diagnosis_of(MoveCause cause, std::string summary, std::string evidence) {
    return {.cause = cause,
            .summary = std::move(summary),
            .evidence = {std::move(evidence)},
            .next_step = {}};
}

/// A clue that decides a cause, as long as the migration has not got past `until`.
struct ClueRule {
    ClueAbout about;
    std::string_view reason;
    std::string_view phrase;
    MoveStage until;
    MoveCause cause;
    std::string_view summary;
};

constexpr auto any_stage = MoveStage::transferring;
constexpr std::string_view by_quota = "a ResourceQuota does not admit the target pod";
constexpr std::string_view by_admission = "the API server refused the target pod";
constexpr std::string_view by_scheduler = "the target pod could not be scheduled";
constexpr std::string_view by_volume = "a volume could not be attached or mounted on the target";
constexpr std::string_view by_image = "an image of the target pod could not be pulled";
constexpr std::string_view by_kubelet = "the kubelet of the target node rejected the target pod";

// The messages are those of KubeVirt's pkg/virt-controller/watch/migration/migration.go and
// pkg/virt-handler/migration-target.go. The pod's reasons are those of Kubernetes.

/// Ends from outside. They also explain a broken connection or an abort.
constexpr auto interruptions = std::to_array<ClueRule>({
    {ClueAbout::migration, "FailedMigration", "vmi shutdown", any_stage, MoveCause::vm_stopped,
     "the VM stopped during the migration"},
    {ClueAbout::migration, "FailedMigration", "vmi does not exist", any_stage,
     MoveCause::vm_stopped, "the VM was not running"},
    {ClueAbout::migration, "FailedMigration", "another migration job", any_stage,
     MoveCause::another_migration, "another migration of the VM was in progress"},
    {ClueAbout::target_pod, "OOMKilled", "", any_stage, MoveCause::target_pod_died,
     "the target pod ran out of memory"},
    {ClueAbout::target_pod, "Evicted", "", any_stage, MoveCause::target_pod_died,
     "the target pod was evicted"},
    {ClueAbout::target_pod, "Preempted", "", any_stage, MoveCause::target_pod_died,
     "the target pod was preempted"},
    {ClueAbout::target_pod, "DisruptionTarget", "", any_stage, MoveCause::target_pod_died,
     "Kubernetes terminated the target pod"},
    {ClueAbout::target_pod, "OutOf", "", any_stage, MoveCause::target_pod_died, by_kubelet},
    {ClueAbout::target_pod, "UnexpectedAdmissionError", "", any_stage, MoveCause::target_pod_died,
     by_kubelet},
    {ClueAbout::target_pod, "TopologyAffinityError", "", any_stage, MoveCause::target_pod_died,
     by_kubelet},
    {ClueAbout::target_pod, "SMTAlignmentError", "", any_stage, MoveCause::target_pod_died,
     by_kubelet},
    {ClueAbout::migration, "FailedMigration", "attachment pod shutdown", any_stage,
     MoveCause::volume, "the pod that attaches hotplugged volumes on the target ended"},
});

/// What keeps the transfer from starting.
constexpr auto start_obstacles = std::to_array<ClueRule>({
    {ClueAbout::migration, "FailedMigration", "utility volumes", any_stage, MoveCause::volume,
     "utility volumes did not detach from the VM in time"},
    {ClueAbout::vmi, "FailedCreate", "exceeded quota", MoveStage::created, MoveCause::quota,
     by_quota},
    {ClueAbout::vmi, "FailedCreate", "failed quota", MoveStage::created, MoveCause::quota,
     by_quota},
    {ClueAbout::migration, "migrationRejectedByResourceQuota", "", MoveStage::created,
     MoveCause::quota, by_quota},
    {ClueAbout::vmi, "FailedCreate", "Error creating pod", MoveStage::created,
     MoveCause::target_pod_rejected, by_admission},
    {ClueAbout::vmi, "FailedCreate", "failed to create target pod", MoveStage::created,
     MoveCause::target_pod_rejected, by_admission},
    {ClueAbout::target_pod, "Unschedulable", "", MoveStage::pod_created, MoveCause::no_node_fits,
     by_scheduler},
    {ClueAbout::target_pod, "FailedScheduling", "", MoveStage::pod_created, MoveCause::no_node_fits,
     by_scheduler},
    {ClueAbout::vmi, "NoSuitableNodesForHostModelMigration", "", MoveStage::pod_created,
     MoveCause::no_node_fits, by_scheduler},
    {ClueAbout::migration, "SuccessfulDelete", "unschedulable pod", any_stage,
     MoveCause::no_node_fits, by_scheduler},
    {ClueAbout::migration, "migrationTargetPodUnschedulable", "", MoveStage::pod_created,
     MoveCause::no_node_fits, by_scheduler},
    {ClueAbout::target_pod, "FailedAttachVolume", "", MoveStage::pod_scheduled, MoveCause::volume,
     by_volume},
    {ClueAbout::target_pod, "FailedMapVolume", "", MoveStage::pod_scheduled, MoveCause::volume,
     by_volume},
    {ClueAbout::target_pod, "FailedMount", "", MoveStage::pod_scheduled, MoveCause::volume,
     by_volume},
    {ClueAbout::attachment_pod, "Failed", "olume", MoveStage::pod_scheduled, MoveCause::volume,
     by_volume},
    {ClueAbout::vmi, "FailedCreate", "Error creating attachment pod", MoveStage::pod_scheduled,
     MoveCause::volume, "the pod that attaches hotplugged volumes could not be created"},
    {ClueAbout::target_pod, "FailedCreatePodSandBox", "network", MoveStage::pod_scheduled,
     MoveCause::network, "the network of the target pod could not be set up"},
    {ClueAbout::target_pod, "Failed", "pull image", MoveStage::pod_scheduled,
     MoveCause::target_pod_not_started, by_image},
    {ClueAbout::target_pod, "BackOff", "pulling image", MoveStage::pod_scheduled,
     MoveCause::target_pod_not_started, by_image},
    {ClueAbout::target_pod, "FailedCreatePod", "", MoveStage::pod_scheduled,
     MoveCause::target_pod_not_started, "the target pod did not start"},
    {ClueAbout::target_pod, "Failed", "Error: ", MoveStage::pod_scheduled,
     MoveCause::target_pod_not_started, "a container of the target pod did not start"},
    {ClueAbout::migration, "SuccessfulDelete", "pending pod", any_stage,
     MoveCause::target_pod_not_started, "the target pod did not start"},
    {ClueAbout::vmi, "SyncFailed", "failed to mount hotplug volumes", MoveStage::handed_over,
     MoveCause::volume, by_volume},
    {ClueAbout::vmi, "SyncFailed", "migration proxy", MoveStage::handed_over, MoveCause::network,
     "virt-handler could not set up the migration's connection"},
    {ClueAbout::vmi, "SyncFailed", "network for migration target", MoveStage::handed_over,
     MoveCause::network, "the VM's network could not be set up on the target"},
});

/// virt-controller retries a hand-over without end, so this explains a hang but not a failure.
constexpr auto retried_steps = std::to_array<ClueRule>({
    {ClueAbout::migration, "FailedHandOver", "", MoveStage::pod_ready, MoveCause::hand_over,
     "virt-controller cannot hand the migration over to virt-handler"},
});

/// KubeVirt saw the target pod go first. Its status alone proves nothing: it ends after any
/// failure.
constexpr auto lost_targets = std::to_array<ClueRule>({
    {ClueAbout::migration, "FailedMigration", "target pod shutdown", any_stage,
     MoveCause::target_pod_died, "the target pod ended during the migration"},
    {ClueAbout::migration, "FailedMigration", "target pod was removed", any_stage,
     MoveCause::target_pod_died, "the target pod was deleted during the migration"},
});

const MoveClue* find_clue(const MoveInputs& move, ClueAbout about, std::string_view reason,
                          std::string_view phrase = {}) {
    const auto found =
        std::ranges::find_if(move.clues, [about, reason, phrase](const MoveClue& clue) {
            return clue.about == about && clue.reason.starts_with(reason) &&
                   mentions(clue.message, {phrase});
        });
    return found == move.clues.end() ? nullptr : &*found;
}

MaybeDiagnosis by_rules(const MoveInputs& move, std::span<const ClueRule> rules) {
    for (const auto& rule : rules) {
        const auto* clue = find_clue(move, rule.about, rule.reason, rule.phrase);
        if (clue != nullptr && move.stage <= rule.until) {
            return diagnosis_of(rule.cause, std::string{rule.summary}, clue_text(*clue));
        }
    }
    return std::nullopt;
}

MoveDiagnosis by_failure(const MoveInputs& move, MoveCause cause, std::string summary) {
    return diagnosis_of(cause, std::move(summary), "failureReason: " + move.failure);
}

/// Failure reasons that name their cause.
MaybeDiagnosis stated_failure(const MoveInputs& move) {
    if (const auto refusal = find_libvirt_refusal(move.failure)) {
        return by_failure(
            move, refusal->is_about_cpu() ? MoveCause::cpu_refused : MoveCause::device_refused,
            describe(*refusal));
    }
    if (mentions(move.failure, {"is not completed after"})) {
        return by_failure(move, MoveCause::timeout, "the transfer did not converge in time");
    }
    if (mentions(move.failure, {"migration stuck for"})) {
        return by_failure(move, MoveCause::timeout, "the transfer made no progress and timed out");
    }
    if (mentions(move.failure,
                 {"Volume migration cannot be performed", "Cannot access storage file",
                  "Cannot access backing file", "Unsafe migration", "\" lock", "migration of disk ",
                  "Cannot migrate empty or read-only disk"})) {
        return by_failure(move, MoveCause::volume, "libvirt could not migrate a disk of the VM");
    }
    if (mentions(move.failure, {"TLS handshake", "x509:", "tls: "})) {
        return by_failure(move, MoveCause::network, "TLS between source and target failed");
    }
    return std::nullopt;
}

MaybeDiagnosis cancellation(const MoveInputs& move) {
    const auto* clue = find_clue(move, ClueAbout::migration, "FailedMigration", "being canceled");
    if (clue == nullptr) {
        clue = find_clue(move, ClueAbout::migration, "SuccessfulDelete", "migration canceled");
    }
    if (clue == nullptr) {
        clue = find_clue(move, ClueAbout::migration, "migrationAbortRequested");
    }
    if (clue == nullptr && !move.deleted) {
        return std::nullopt;
    }
    return diagnosis_of(
        MoveCause::cancelled, "the migration was cancelled",
        clue == nullptr ? "the migration object was deleted before it ended" : clue_text(*clue));
}

MaybeDiagnosis start_obstacle(const MoveInputs& move) {
    auto found = by_rules(move, start_obstacles);
    const auto* expired = find_clue(move, ClueAbout::migration, "SuccessfulDelete", "timeout");
    if (found && expired != nullptr) {
        found->summary += " and timed out";
        found->evidence.push_back(clue_text(*expired));
    }
    return found;
}

/// Since KubeVirt 1.9 a timeout and a cancellation have the same failureReason. An abort that
/// nobody requested is virt-launcher's own, unless it came before any timeout could.
MaybeDiagnosis aborted_transfer(const MoveInputs& move) {
    const auto* requested = find_clue(move, ClueAbout::migration, "SuccessfulAbortMigration");
    if (move.abort_requested || requested != nullptr) {
        return diagnosis_of(
            MoveCause::cancelled, "the migration was cancelled",
            requested == nullptr ? "migrationState.abortRequested is true" : clue_text(*requested));
    }
    if (!mentions(move.failure, {"has been aborted", "migration aborted", "canceled by client"})) {
        return std::nullopt;
    }
    if (move.ran && move.settings &&
        *move.ran < std::min(move.settings->progress, move.settings->completion_per_gib)) {
        return std::nullopt;
    }
    auto found = by_failure(move, MoveCause::timeout,
                            "the transfer did not converge or made no progress, and timed out");
    found.evidence.push_back(
        "nobody requested the abort" +
        (move.ran ? ", which came after " + std::to_string(move.ran->count()) + " s" : ""));
    return found;
}

MaybeDiagnosis lost_target(const MoveInputs& move) {
    if (mentions(move.failure, {"Target pod is down"})) {
        return by_failure(move, MoveCause::target_pod_died,
                          "the target pod ended during the migration");
    }
    return by_rules(move, lost_targets);
}

/// The messages of libvirt's RPC layer and QEMU's channels.
MaybeDiagnosis lost_connection(const MoveInputs& move) {
    const bool of_monitor = mentions(move.failure, {"monitor"});
    if (of_monitor ||
        !mentions(move.failure,
                  {"client socket is closed", "End of file while", "Cannot recv data",
                   "Cannot write data", "keepalive timeout", "Lost connection to destination",
                   "Unable to write to socket", "Unable to read from socket",
                   "Failed to connect socket", "unable to connect to server", "Connection refused",
                   "Connection reset by peer", "Connection timed out", "No route to host",
                   "no route to host", "connection refused", "i/o timeout", "Broken pipe"})) {
        return std::nullopt;
    }
    return by_failure(move, MoveCause::network, "the connection between source and target failed");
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
    auto found = by_rules(move, start_obstacles);
    found = found ? found : by_rules(move, retried_steps);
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
    using Step = MaybeDiagnosis (*)(const MoveInputs&);
    const Step interruption = [](const MoveInputs& each) { return by_rules(each, interruptions); };
    for (const Step step : {&stated_failure, &cancellation, interruption, &start_obstacle,
                            &lost_target, &aborted_transfer, &lost_connection}) {
        if (auto found = step(move)) {
            return found;
        }
    }
    return std::nullopt;
}

MaybeDiagnosis hang_cause(const MoveInputs& move) {
    auto found = start_obstacle(move);
    return found ? found : by_rules(move, retried_steps);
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
        add("failureReason: " + move.failure);
    }
    for (const auto& clue : move.clues) {
        if (cancelled_by_us && (clue.reason == "FailedMigration" || clue.reason == "Error")) {
            continue;  // effects of the cancellation
        }
        if (mentions(clue.reason, {"Failed", "Error", "Unschedulable", "NoSuitable", "Rejected"})) {
            add(clue_text(clue));
        }
    }
}

}  // namespace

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
    if (by_rules(move, interruptions)) {
        return false;
    }
    // Between the hand-over and the start, only the deletion of the target pod ends a migration.
    if (lost_target(move)) {
        return move.target_deleted;
    }
    return move.abort_requested ||
           find_clue(move, ClueAbout::migration, "SuccessfulAbortMigration") != nullptr;
}

MoveDiagnosis diagnose_move(const MoveInputs& move, const PrintedCommands& commands) {
    auto diagnosis = (move.failed ? failure_cause(move) : hang_cause(move))
                         .value_or(MoveDiagnosis{.summary = "the evidence does not show a cause"});
    add_other_evidence(move, diagnosis.evidence);
    diagnosis.next_step = next_step_for(diagnosis.cause, move, commands);
    return diagnosis;
}

}  // namespace scout::migration
