// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/cause_guest.h"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "migration/diagnosis/cause_order.h"
#include "migration/diagnosis/signatures.h"

namespace scout::migration {
namespace {

/// How long before a guest's end a report about it can still explain that end.
constexpr std::chrono::seconds guest_report_window{300};

/// The last Event that matches, or null. virt-scout's own hook causes SyncFailed while it delays a
/// stop, which is no failure.
const Evidence* last_report(const CauseFacts& facts, const EvidencePattern& pattern) {
    const auto found =
        std::find_if(facts.events.rbegin(), facts.events.rend(), [&pattern](const Evidence& event) {
            return pattern.match(event) &&
                   event.message.find("plugin virt-scout") == std::string::npos;
        });
    return found == facts.events.rend() ? nullptr : &*found;
}

const Evidence* last_report(const CauseFacts& facts, EvidenceObject on, std::string_view reason,
                            std::string_view text = {}) {
    return last_report(facts, {.place = {.object = on}, .reason = reason, .phrase = text});
}

Evidence condition_report(EvidenceObject object, const CauseCondition& condition) {
    return {.source = EvidenceSource::condition,
            .object = object,
            .reason = condition.type,
            .message = condition.message};
}

const CauseCondition* vmi_problem(const CauseFacts& facts, std::string_view type) {
    const auto& all = facts.vmi_conditions;
    const auto found = std::find_if(all.begin(), all.end(), [type](const CauseCondition& each) {
        return each.type == type && each.message.find("plugin virt-scout") == std::string::npos;
    });
    return found == all.end() ? nullptr : &*found;
}

std::string cite_condition(const std::string& owner, const CauseCondition& condition) {
    const auto reason = condition.reason.empty() ? "" : " (" + condition.reason + ")";
    return cite(owner + " condition", condition.type + reason, condition.message, condition.since);
}

/// Without a known end, nothing contradicts the report.
bool is_near_guest_end(const CauseFacts& facts, const Evidence& event) {
    const auto ended = end_of_guest(facts);
    return !is_dated(ended) || !is_dated(event.at) || event.at >= ended - guest_report_window;
}

/// KubeVirt says "crashed" of every VMI that fails: its guest crashed, was killed after its grace
/// period, or lost its launcher (recordPhaseChangeEvent() in pkg/virt-handler/vm.go).
void add_stop_events(const CauseFacts& facts, Testimony& out) {
    for (const auto* event : {last_report(facts, EvidenceObject::vmi, "ShuttingDown"),
                              last_report(facts, EvidenceObject::vmi, "Deleted", "stopping")}) {
        if (event != nullptr) {
            out.guest_signalled = true;
            out.say(cite(*event));
        }
    }
    if (const auto* crashed = last_report(facts, EvidenceObject::vmi, "Stopped", "crashed")) {
        out.guest_failed = true;
        out.say(cite(*crashed) + " (KubeVirt also reports this for a lost or killed launcher)");
    } else if (const auto* stopped =
                   last_report(facts, EvidenceObject::vmi, "Stopped", "shut down")) {
        out.guest_ended = out.shutdown_event = true;
        out.say(cite(*stopped));
    }
}

/// A guest with kdump survives its panic (handleGuestPanicEvent() in
/// pkg/virt-launcher/notify-client/client.go).
void add_panic(const CauseFacts& facts, Testimony& out) {
    const auto* panic = last_report(facts, EvidenceObject::vmi, "GuestPanicked");
    if (panic == nullptr) {
        return;
    }
    const bool died = out.guest_failed || (out.ended && !out.guest_ended);
    if (!died) {
        out.say(cite(*panic));
    } else if (is_near_guest_end(facts, *panic)) {
        out.tell(Cause::guest_crash, cite(*panic), {}, panic->at);
    } else {
        out.say(cite(*panic) + " (too long before the end at " + rfc3339(end_of_guest(facts)) +
                ")");
    }
}

/// The first such report decides, if nothing else has.
void report_cause(Testimony& out, Cause cause, std::string sentence) {
    if (out.told.empty()) {
        out.tell(cause, std::move(sentence));
    } else {
        out.say(std::move(sentence));
    }
}

void add_silent_handler(const CauseFacts& facts, Testimony& out) {
    const auto* event = last_report(facts, EvidenceObject::vmi, "NodeUnresponsive");
    if (facts.vmi_reason != "NodeUnresponsive" && (event == nullptr || !is_ending(facts))) {
        return;
    }
    auto said = event != nullptr
                    ? cite(*event)
                    : cite("virt-handler of node " + facts.node +
                               " did not respond, and KubeVirt marked the VMI as failed",
                           {}, {}, facts.vmi_ended_at);
    const bool explained = std::any_of(out.hinted.begin(), out.hinted.end(), [](const Vote& vote) {
        return vote.cause == Cause::node_removed || vote.cause == Cause::node_shutdown;
    });
    if (explained) {
        out.say(std::move(said));
    } else {
        report_cause(out, Cause::node_unresponsive, std::move(said));
    }
}

void add_guest_failure(const CauseFacts& facts, Testimony& out) {
    if (!out.guest_failed) {
        return;
    }
    const auto* sync = vmi_problem(facts, "Synchronized");
    for (const auto& row : end_signatures()) {
        if (row.weighing != Weighing::guest_failed) {
            continue;
        }
        const auto* event = last_report(facts, row.pattern);
        if (event != nullptr && is_near_guest_end(facts, *event)) {
            report_cause(out, row.cause, cite(*event));
        }
        if (sync != nullptr && row.pattern.match(condition_report(EvidenceObject::vmi, *sync))) {
            report_cause(out, row.cause, cite_condition("VMI", *sync));
        }
    }
    if (facts.post_copy_failed) {
        report_cause(out, Cause::migration_failure,
                     "its last migration failed in post-copy mode, which a guest cannot survive");
    }
}

/// The vote for what stopped a migration's source pod. Without one, the migration is the cause.
Vote stop_of_source(const Testimony& said) {
    for (const auto* votes : {&said.told, &said.hinted}) {
        const auto found = std::ranges::find_if(
            *votes, [](const Vote& vote) { return vote.cause != Cause::owner_delete; });
        if (found != votes->end()) {
            return *found;
        }
    }
    return {.cause = Cause::migration_failure};
}

/// virt-controller fails a VMI whose source pod is gone before the VMI names its new node
/// (updateStatus() in pkg/virt-controller/watch/vmi/lifecycle.go). The cause is what stopped that
/// pod, or else the migration.
void add_lost_handover(const CauseFacts& facts, Testimony& out) {
    const auto ended = facts.vmi_ended_at;
    const auto* failure = last_report(facts, EvidenceObject::vmi, "FailedMigration");
    const auto* handover = handover_near(facts, ended);
    const bool deleted_first = facts.vmi_deleting && facts.vmi_deleted_at < ended;
    const bool guest_stopped =
        out.guest_ended || last_report(facts, EvidenceObject::vmi, "Stopped") != nullptr;
    if (failure == nullptr || handover == nullptr || deleted_first || guest_stopped ||
        migrated_after_stop(facts)) {
        return;
    }
    auto vote = facts.pod.empty() ? Vote{.cause = Cause::migration_failure} : stop_of_source(out);
    const auto loss = "KubeVirt failed the VMI at " + rfc3339(ended) +
                      ", after the guest had reached its migration's target; it does so if the "
                      "source pod disappears before the VMI names the new node";
    std::erase(out.evidence, vote.evidence);
    out.evidence.insert(out.evidence.begin(), loss);
    if (vote.evidence.empty()) {
        vote.evidence = loss;
    }
    out.say(vote.evidence);
    out.told = {std::move(vote)};
    out.lost_at_handover = true;
    out.doubtful = true;  // KubeVirt does not report why it failed the VMI
    out.say(cite(*handover));
    out.say(cite("migration event", failure->reason, failure->message, failure->at));
}

/// Why a guest that never ran does not start, most specific first; empty: nothing says so.
std::string start_error(const CauseFacts& facts) {
    if (const auto* sync = vmi_problem(facts, "Synchronized")) {
        return cite_condition("VMI", *sync);
    }
    const auto* event = last_report(facts, EvidenceObject::vmi, "SyncFailed");
    return event != nullptr && is_ending(facts) ? cite(*event) : "";
}

/// The kubelet's last complaint about a pod that it cannot start, or null.
const Evidence* pod_start_error(const CauseFacts& facts) {
    const auto found =
        std::find_if(facts.events.rbegin(), facts.events.rend(), [](const Evidence& event) {
            return event.object == EvidenceObject::pod &&
                   find_signature(event, Weighing::start) != nullptr;
        });
    return found == facts.events.rend() ? nullptr : &*found;
}

std::string back_off_text(const CauseFacts& facts) {
    auto text = "the VirtualMachine failed to start " + std::to_string(facts.start_failures) +
                (facts.start_failures == 1 ? " time" : " times in a row") + " (CrashLoopBackOff)";
    return is_dated(facts.retry_after)
               ? text + ", and KubeVirt retries after " + rfc3339(facts.retry_after)
               : text;
}

void add_start_failure(const CauseFacts& facts, Testimony& out) {
    const bool never_ran = !facts.guest_ran.value_or(true);
    const bool interrupted =
        std::any_of(out.hinted.begin(), out.hinted.end(), [](const Vote& vote) {
            return vote.cause == Cause::owner_delete || vote.cause == Cause::pod_delete;
        });
    const bool decides = never_ran && !interrupted;
    const auto error = start_error(facts);
    if (facts.start_failures > 0) {
        report_cause(out, Cause::start_failure,
                     (error.empty() ? "" : error + "; ") + back_off_text(facts));
    } else if (decides && !error.empty()) {
        report_cause(out, Cause::start_failure, error);
    } else if (decides && out.guest_failed) {
        report_cause(out, Cause::start_failure,
                     cite("the VMI failed before its guest ran", {}, {}, facts.vmi_ended_at));
    } else if (const auto* event = pod_start_error(facts);
               decides && event != nullptr && facts.pod_phase == "Pending" && out.told.empty()) {
        out.doubtful = true;  // the kubelet tries again
        out.tell(Cause::start_failure, cite(*event));
    }
    if (facts.vm_failure && !facts.vmi_there) {
        report_cause(out, Cause::start_failure, cite_condition("VM", *facts.vm_failure));
    }
}

void add_io_error(const CauseFacts& facts, Testimony& out) {
    const auto* paused = vmi_problem(facts, "Paused");
    if (paused == nullptr || paused->reason != "PausedIOError" || is_ending(facts)) {
        return;
    }
    // Only the Event names the volume.
    const auto* event = last_report(facts, EvidenceObject::vmi, "IOerror");
    const bool current = event != nullptr && event->at >= paused->since - guest_report_window;
    report_cause(out, Cause::io_error,
                 cite_condition("VMI", *paused) + (current ? "; " + cite(*event) : ""));
}

/// Adds a report unless an earlier sentence includes it.
void mention_report(Testimony& out, std::string sentence) {
    if (std::none_of(out.evidence.begin(), out.evidence.end(), [&sentence](const auto& each) {
            return each.find(sentence) != std::string::npos;
        })) {
        out.say(std::move(sentence));
    }
}

void add_other_reports(const CauseFacts& facts, Testimony& out) {
    for (const auto& condition : facts.vmi_conditions) {
        if (vmi_problem(facts, condition.type) != nullptr) {
            mention_report(out, cite_condition("VMI", condition));
        }
    }
    if (facts.vm_failure) {
        mention_report(out, cite_condition("VM", *facts.vm_failure));
    }
    const auto add = [&facts, &out](EvidenceObject on,
                                    std::initializer_list<std::string_view> reasons) {
        for (const auto reason : reasons) {
            if (const auto* event = last_report(facts, on, reason)) {
                mention_report(out, cite(*event));
            }
        }
    };
    add(EvidenceObject::vmi,
        {"IOerror", "SyncFailed", "GuestAgentPingFailed", "Reset", "SoftRebooted"});
    if (!facts.guest_ran.value_or(false)) {
        add(EvidenceObject::vmi, {"FailedCreate", "FailedPvcNotFound", "FailedGuaranteeResources"});
        if (const auto* event = pod_start_error(facts)) {
            mention_report(out, cite(*event));
        }
        add(EvidenceObject::vm, {"FailedCreate", "FailedDataVolumeCreate", "FailedDataVolumeImport",
                                 "UnauthorizedDataVolumeCreate"});
    }
    if (!facts.vm_status.empty()) {
        out.say("the VirtualMachine has the status " + facts.vm_status + ", and no VMI was found");
    }
}

}  // namespace

void add_guest_end(const CauseFacts& facts, Testimony& out) {
    out.guest_ended = facts.vmi_phase == "Succeeded";
    out.guest_failed = facts.vmi_phase == "Failed";
    if (!has_left(facts)) {
        add_stop_events(facts, out);
        add_panic(facts, out);
    }
    if (!facts.vmi_phase.empty() && (out.ended || out.guest_ended || out.guest_failed)) {
        out.say(cite("VMI phase", facts.vmi_phase, {}, facts.vmi_ended_at) +
                (facts.vmi_reason.empty() ? std::string{} : ", reason " + facts.vmi_reason));
    }
    const bool pod_well = facts.pod_phase == "Succeeded";
    bool launcher_well = false;
    for (const auto& end : facts.ends) {
        if (end.is_launcher() && end.reason != "OOMKilled") {
            out.say(cite_exit(end));
            launcher_well = launcher_well || end.exit_code == 0;
        }
    }
    out.guest_ended = out.guest_ended || (pod_well && launcher_well && !out.guest_failed);
    out.guest_crashed = out.guest_failed && (pod_well || launcher_well);
    if (has_left(facts)) {
        out.say(left_text(facts));
    }
}

void add_guest_reports(const CauseFacts& facts, Testimony& out) {
    if (has_left(facts)) {
        return;
    }
    add_lost_handover(facts, out);
    add_silent_handler(facts, out);
    add_guest_failure(facts, out);
    add_start_failure(facts, out);
    add_io_error(facts, out);
    add_other_reports(facts, out);
}

}  // namespace scout::migration
