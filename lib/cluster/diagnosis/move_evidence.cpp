// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/move_evidence.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "cluster/diagnosis/cause_events.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"
#include "migration/diagnosis/requester.h"

namespace scout::cluster {
namespace {

using migration::EvidenceObject;
using migration::EvidenceSource;
using migration::MoveInputs;
using migration::MoveStage;

/// Allows for the clocks of different nodes, and for Events that are written after the status.
constexpr std::chrono::seconds event_slack{5};

bool in_lifetime(WallTime at, const kube::MoveRecord& move) {
    const auto ended = kube::final_time(move.phases);
    return at != WallTime{} && move.creation && at >= *move.creation &&
           (ended ? at <= *ended + event_slack : !move.is_final());
}

bool after_end(WallTime at, const kube::MoveRecord& move) {
    const auto ended = kube::final_time(move.phases);
    return ended && at > *ended + event_slack;
}

/// virt-scout's Event about its own cancellation. It follows the abort, and so the migration's end.
bool gives_up(const kube::SeenEvent& event, const kube::MoveRecord& move) {
    const bool proactive = move.meta.name.starts_with(migration::forecast_move_prefix);
    const bool cancels = event.reason == "EvacuationGivenUp" ||
                         (proactive && event.reason == "MoveAheadOfPressureTakenBack");
    const auto fits = [&move](WallTime at) {
        return in_lifetime(at, move) || (at != WallTime{} && in_lifetime(at - event_slack, move));
    };
    return cancels && event.reporter.view().starts_with("virt-scout") &&
           (fits(event.at) || fits(event.first));
}

void reach_stage(MoveInputs& inputs, MoveStage stage) {
    inputs.stage = std::max(inputs.stage, stage);
}

MoveStage stage_of_phase(std::string_view phase) {
    if (phase == "Running") {
        return MoveStage::transferring;
    }
    if (phase == "PreparingTarget" || phase == "TargetReady") {
        return MoveStage::handed_over;
    }
    if (phase == "Scheduled") {
        return MoveStage::pod_ready;
    }
    return phase == "Scheduling" ? MoveStage::pod_created : MoveStage::created;
}

void add_move_state(const kube::MoveState& state, MoveInputs& inputs) {
    inputs.failure = state.failure.str();
    inputs.abort_requested = state.abort_requested;
    inputs.abort_status = state.abort_status.str();
    inputs.mode = state.mode.str();
    inputs.target = state.target_node.str();
    if (!state.target_node.empty()) {
        reach_stage(inputs, MoveStage::handed_over);
    }
    // For a failure before the transfer, KubeVirt sets both times at once.
    if (state.start && state.end && *state.end > *state.start) {
        inputs.ran = std::chrono::duration_cast<std::chrono::seconds>(*state.end - *state.start);
        reach_stage(inputs, MoveStage::transferring);
    }
    if (state.settings) {
        inputs.settings = settings_of(*state.settings);
    }
}

void add_move_status(const kube::MoveRecord& move, MoveInputs& inputs) {
    inputs.failed = move.phase == "Failed";
    reach_stage(inputs, stage_of_phase(move.phase.view()));
    for (const auto& phase : move.phases) {
        reach_stage(inputs, stage_of_phase(phase.phase.view()));
    }
    const auto ended = kube::final_time(move.phases);
    inputs.deleted = move.deletion && ended && *move.deletion < *ended;
    for (const auto& condition : move.conditions) {
        if (is_true(&condition)) {
            inputs.clues.push_back({.source = EvidenceSource::condition,
                                    .object = EvidenceObject::migration,
                                    .reason = condition.type.str(),
                                    .message = condition.message.str(),
                                    .at = condition.since});
        }
    }
}

void add_target_status(const kube::PodRecord& pod, const kube::MoveRecord& move,
                       MoveInputs& inputs) {
    const auto add = [&inputs](EvidenceSource source, std::string reason, std::string message) {
        inputs.clues.push_back(
            {.source = source, .reason = std::move(reason), .message = std::move(message)});
    };
    reach_stage(inputs, pod.node.empty() ? MoveStage::pod_created : MoveStage::pod_scheduled);
    inputs.target = pod.node.str();
    inputs.target_deleted =
        pod.deletion &&
        in_lifetime(*pod.deletion - pod.deletion_grace.value_or(std::chrono::seconds{0}), move);
    const auto* scheduled = kube::find_condition(pod.conditions, "PodScheduled");
    if (scheduled != nullptr && scheduled->status == "False") {
        add(EvidenceSource::condition, scheduled->reason.str(), scheduled->message.str());
    }
    const auto* disrupted = kube::find_condition(pod.conditions, "DisruptionTarget");
    if (after_end(kube::end_of_launcher(pod).value_or(WallTime{}), move) ||
        (is_true(disrupted) && after_end(disrupted->since, move))) {
        return;
    }
    if (!pod.reason.empty()) {
        add(EvidenceSource::status, pod.reason.str(), pod.message.str());
    }
    if (is_true(disrupted)) {
        add(EvidenceSource::condition, disrupted->type.str(), disrupted->message.str());
    }
    for (const auto* containers : {&pod.init_containers, &pod.containers}) {
        for (const auto& each : *containers) {
            const auto name = "container " + each.name.str();
            // Side containers are killed when the launcher ends.
            if (each.exit_code.value_or(0) != 0 &&
                (each.name == "compute" || inputs.stage < MoveStage::pod_ready)) {
                add(EvidenceSource::status, each.reason.str(),
                    name + " exited with code " + std::to_string(*each.exit_code));
            } else if (!each.waiting_message.empty()) {
                add(EvidenceSource::status, each.waiting.str(),
                    name + " waits: " + each.waiting_message.str());
            }
        }
    }
}

/// Cites the target pod's deletion or death before `failed`; empty if there was none. After any
/// failure, its launcher exits by itself with the code 0 or 2.
std::string stop_of_target(const kube::PodRecord& pod, WallTime failed) {
    for (const auto& each : pod.containers) {
        const auto code = each.exit_code.value_or(0);
        if (each.name == "compute" && code != 0 && each.finished &&
            *each.finished + (code > 128 ? std::chrono::seconds{0} : event_slack) <= failed) {
            return migration::cite("target pod " + pod.meta.name,
                                   "exited with code " + std::to_string(code), {}, *each.finished);
        }
    }
    const auto deleted =
        pod.deletion && pod.deletion_grace ? *pod.deletion - *pod.deletion_grace : failed;
    return deleted < failed
               ? migration::cite("target pod " + pod.meta.name, "was deleted", {}, deleted)
               : "";
}

/// The first name in double quotes.
std::string_view volume_in(std::string_view message) {
    const auto begin = message.find('"');
    return begin == std::string_view::npos
               ? std::string_view{}
               : message.substr(begin, message.find('"', begin + 1) - begin);
}

/// Whether a later Event of the pod shows that it got past this warning.
bool is_overcome(const kube::SeenEvent& warning, const MoveEvidence::Events& events) {
    const auto reason = warning.reason.view();
    const bool of_setup = reason == "FailedAttachVolume" || reason == "FailedMount" ||
                          reason == "FailedMapVolume" || reason == "FailedCreatePodSandBox";
    return std::ranges::any_of(events, [&warning, reason, of_setup](const kube::SeenEvent* later) {
        const auto step = later->reason.view();
        if (later->at < warning.at) {
            return false;
        }
        if (step == "SuccessfulAttachVolume") {
            return reason == "FailedAttachVolume" &&
                   volume_in(later->message.view()) == volume_in(warning.message.view());
        }
        return (step == "Scheduled" && reason == "FailedScheduling") ||
               (of_setup && (step == "Pulling" || step == "Pulled" || step == "Started"));
    });
}

}  // namespace

const kube::MoveState* state_of_move(const kube::MoveRecord& move, const kube::VmiRecord* vmi) {
    const bool final_copy = move.state && !move.state->failure.empty();
    if (!final_copy && vmi != nullptr && vmi->move && !move.meta.uid.empty() &&
        vmi->move->uid == move.meta.uid) {
        return &*vmi->move;
    }
    return move.state ? &*move.state : nullptr;
}

MoveEvidence::MoveEvidence(const Records& records)
    : stall_detection_(
          gate_enabled(kubevirt_in_force(records.kubevirts), "MigrationStallDetection")) {
    for (const auto& event : records.events) {
        events_.emplace(std::pair{event.space.view(), event.name.view()}, &event);
    }
    for (const auto& pod : records.handlers) {
        handlers_.emplace(pod.node.view(), &pod);
    }
    for (const auto& pod : records.launchers) {
        if (!pod.migration_uid.empty()) {
            targets_.emplace(pod.migration_uid, &pod);
        }
    }
}

MoveEvidence::Events MoveEvidence::events_of(std::string_view kind, std::string_view ns,
                                             std::string_view name, std::string_view uid) const {
    Events found;
    for (auto [at, end] = events_.equal_range({ns, name}); at != end; ++at) {
        const auto& event = *at->second;
        if (event.kind.view() == kind &&
            (uid.empty() || event.uid.empty() || event.uid.view() == uid)) {
            found.push_back(&event);
        }
    }
    std::ranges::sort(found, [](const auto* a, const auto* b) {
        return a->at != b->at ? a->at > b->at : a->meta.name > b->meta.name;
    });
    return found;
}

/// Users reuse the names of migrations, so an Event without a UID must also fit in time.
MoveEvidence::Events MoveEvidence::own_events(const kube::MoveRecord& move) const {
    auto events = events_of("VirtualMachineInstanceMigration", move.meta.space.view(),
                            move.meta.name, move.meta.uid);
    std::erase_if(events, [&move](const kube::SeenEvent* event) {
        return (event->uid.empty() || move.meta.uid.empty()) && move.creation &&
               event->at != WallTime{} && event->at < *move.creation;
    });
    return events;
}

std::vector<std::string> MoveEvidence::pods_of(const kube::MoveRecord& move,
                                               const kube::VmiRecord* vmi) const {
    std::vector<std::string> names;
    const auto add = [&names](std::string_view name) {
        if (!name.empty() && std::ranges::count(names, name) == 0) {
            names.emplace_back(name);
        }
    };
    if (const auto target = targets_.find(move.meta.uid); target != targets_.end()) {
        add(target->second->meta.name);
    }
    if (const auto* state = state_of_move(move, vmi)) {
        add(state->target_pod.view());
    }
    for (const auto* event : own_events(move)) {
        const auto text = event->message.view();
        if (text.starts_with("Created migration target pod ") ||
            text.starts_with("Created attachment pod ")) {
            add(text.substr(text.rfind(' ') + 1));
        } else if (event->reason == "SuccessfulDelete" && text.find('/') != text.npos) {
            const auto rest = text.substr(text.find('/') + 1);  // "… pod NAMESPACE/NAME …"
            add(rest.substr(0, rest.find(' ')));
        }
    }
    return names;
}

void MoveEvidence::add_pod(const kube::MoveRecord& move, const std::string& name,
                           MoveInputs& inputs) const {
    const bool attaches = name.starts_with("hp-volume-");
    reach_stage(inputs, MoveStage::pod_created);
    const auto events = events_of("Pod", move.meta.space.view(), name, {});
    for (const auto* event : events) {
        const auto reason = event->reason.view();
        if (!attaches && (reason == "Scheduled" || reason == "Pulling" || reason == "Pulled" ||
                          (reason.starts_with("Failed") && reason != "FailedScheduling"))) {
            reach_stage(inputs, MoveStage::pod_scheduled);
        }
        if (!attaches && reason == "Killing" && in_lifetime(event->at, move) &&
            event->message.view().ends_with("container compute")) {
            inputs.target_deleted = true;
        }
        // A warning that repeats may be stamped later than the migration's end.
        const bool late = after_end(event->at, move) && !reason.starts_with("Failed");
        if (!late && !is_overcome(*event, events)) {
            inputs.clues.push_back(event_evidence(
                attaches ? EvidenceObject::attachment_pod : EvidenceObject::pod, *event));
        }
    }
}

/// A VMI's Event belongs to the migration if it has its UID, or has none and fits in time.
void MoveEvidence::add_vmi_events(const kube::MoveRecord& move, const kube::VmiRecord* vmi,
                                  MoveInputs& inputs) const {
    const auto own = "migration uid " + move.meta.uid + " failed. reason:";
    const bool same_vmi = vmi != nullptr && vmi->creation <= move.creation;
    for (const auto* event :
         events_of("VirtualMachineInstance", move.meta.space.view(), move.vmi_name.view(),
                   same_vmi ? std::string_view{vmi->meta.uid} : std::string_view{})) {
        const auto text = event->message.view();
        if (event->reason == "Migrating" && in_lifetime(event->at, move) &&
            inputs.stage == MoveStage::handed_over) {
            reach_stage(inputs, MoveStage::transferring);
        }
        if (gives_up(*event, move)) {
            inputs.given_up = "VMI event " + event->reason.str() + ": " + std::string{text};
        } else if (const auto at = text.find(own); at != std::string_view::npos) {
            const auto reason = text.substr(at + own.size());
            if (inputs.failure.empty() || inputs.failure == "Target pod is down") {
                inputs.failure = reason.substr(reason.starts_with(' ') ? 1 : 0);
            }
        } else if (text.find("migration uid ") == text.npos && in_lifetime(event->at, move)) {
            inputs.clues.push_back(event_evidence(EvidenceObject::vmi, *event));
        }
    }
}

/// Adds what happened to the target pod and the virt-handlers before the transfer failed.
void MoveEvidence::add_interruptions(const kube::MoveRecord& move, const kube::VmiRecord* vmi,
                                     MoveInputs& inputs) const {
    const auto* state = state_of_move(move, vmi);
    const auto failed = state != nullptr && state->end ? state->end : kube::final_time(move.phases);
    if (!inputs.failed || !failed || inputs.stage < MoveStage::handed_over) {
        return;
    }
    if (const auto target = targets_.find(move.meta.uid); target != targets_.end()) {
        inputs.target_stopped = stop_of_target(*target->second, *failed);
    }
    for (const auto& clue : inputs.clues) {
        if (clue.object == EvidenceObject::pod && clue.reason == "Killing" &&
            clue.message.ends_with("container compute") && clue.at != WallTime{} &&
            clue.at < *failed) {
            inputs.target_stopped = "target " + cite(clue);
        }
    }
    if (state == nullptr || !state->start) {
        return;
    }
    for (const auto node : {state->source_node.view(), state->target_node.view()}) {
        for (auto [at, end] = handlers_.equal_range(node); at != end; ++at) {
            auto restarted = at->second->creation;
            for (const auto& container : at->second->containers) {
                restarted = std::max(restarted, container.last_finished);
            }
            if (restarted && *restarted > *state->start && *restarted <= *failed + event_slack) {
                inputs.handler_restarted =
                    migration::cite("pod " + at->second->meta.name, "started", {}, *restarted);
            }
        }
    }
}

MoveInputs MoveEvidence::inputs(const kube::MoveRecord& move, const kube::VmiRecord* vmi) const {
    MoveInputs out;
    out.vmi = move.meta.space.str() + "/" + move.vmi_name.str();
    out.name = move.meta.name;
    out.stall_detection = stall_detection_;
    add_move_status(move, out);
    if (const auto* state = state_of_move(move, vmi)) {
        add_move_state(*state, out);
        // Nodes of two clusters may have the same name.
        out.targets_source = !move.send_to && !move.receives && !state->target_node.empty() &&
                             state->target_node == state->source_node;
    }
    if (const auto target = targets_.find(move.meta.uid); target != targets_.end()) {
        add_target_status(*target->second, move, out);
    }
    for (const auto* event : own_events(move)) {
        out.clues.push_back(event_evidence(EvidenceObject::migration, *event));
        if (event->reason == "SuccessfulHandOver") {
            reach_stage(out, MoveStage::handed_over);
        }
        if (event->message.view().find("target pod was removed") != std::string_view::npos) {
            out.target_deleted = true;
        }
    }
    for (const auto& name : pods_of(move, vmi)) {
        add_pod(move, name, out);
    }
    add_vmi_events(move, vmi, out);
    add_interruptions(move, vmi, out);
    if (vmi != nullptr && vmi->creation <= move.creation) {
        const auto memory = migration::Quantity::parse(vmi->memory.view());
        out.memory = memory ? memory->rounded_up() : 0;
        out.copies_disks = vmi->migration_method == "BlockMigration" ||
                           !vmi->migrated_sizes.empty() || move.volume_update;
    }
    return out;
}

}  // namespace scout::cluster
