// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/cause_votes.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "migration/diagnosis/cause_deletion.h"
#include "migration/diagnosis/cause_guest.h"
#include "migration/diagnosis/cause_order.h"
#include "migration/diagnosis/signatures.h"

namespace scout::migration {
namespace {

bool has(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

/// How long before a launcher's stop each kind of report can still explain it.
constexpr std::chrono::seconds kill_window{30};
constexpr std::chrono::seconds node_window{300};
constexpr std::chrono::seconds default_toleration{300};

bool is_final(std::string_view phase) {
    return phase == "Failed" || phase == "Succeeded";
}

bool has_ended(const CauseFacts& facts) {
    const bool goes_on = facts.vmi_there && !is_final(facts.vmi_phase) && !has_left(facts);
    // A side container can keep the pod running.
    const bool failed = std::ranges::any_of(facts.ends, [](const ContainerEnd& end) {
        return end.is_launcher() && end.exit_code != 0;
    });
    return is_final(facts.pod_phase) || failed || (!facts.pod_there && !goes_on);
}

/// An eviction leaves a pod status, and an Event just before the Event Killing.
bool rules_out_eviction(const CauseFacts& facts) {
    const bool evicted =
        facts.pod_reason == "Evicted" || facts.disruption == "TerminationByKubelet" ||
        std::any_of(facts.events.begin(), facts.events.end(),
                    [](const Evidence& event) { return event.reason == "Evicted"; });
    return !evicted &&
           (launcher_stop(facts) != nullptr || is_final(facts.pod_phase) || facts.pod_deleting);
}

/// The status has no time of its own. The kubelet sets it when the containers have ended.
std::string cite_pod_status(const CauseFacts& facts) {
    const auto end = std::find_if(facts.ends.begin(), facts.ends.end(),
                                  [](const ContainerEnd& each) { return each.is_launcher(); });
    auto at = end != facts.ends.end() && is_dated(end->at) ? end->at : facts.disrupted_at;
    // A container that the kubelet has lost track of has no end time.
    for (const auto& event : facts.events) {
        if (!is_dated(at) && event.object == EvidenceObject::pod &&
            event.reason == facts.pod_reason) {
            at = event.at;
        }
    }
    return cite("pod status", facts.pod_reason, facts.pod_message, at);
}

/// The kubelet posts SystemOOM only when the whole node ran out of memory.
const Evidence* node_oom_near(const CauseFacts& facts, WallTime end) {
    const auto found = std::ranges::find_if(facts.events, [end](const Evidence& event) {
        return event.object == EvidenceObject::node && event.reason == "SystemOOM" &&
               (has(event.message, "qemu") || has(event.message, "virt-launcher")) &&
               std::chrono::abs(event.at - end) <= kill_window;
    });
    return found == facts.events.end() ? nullptr : &*found;
}

std::string not_ready_text(const std::string& node, const CauseCondition& ready) {
    return "node " + node + " is not ready" +
           (is_dated(ready.since) ? " since " + rfc3339(ready.since) : "") + ": " +
           cite(ready.reason, {}, ready.message);
}

/// Cites that the node was not ready when Kubernetes removed the pod; empty if it was ready. Pods
/// tolerate such a node for 5 min by default.
std::string outage_before(const CauseFacts& facts, WallTime removal) {
    const auto& ready = facts.node_not_ready;
    if (ready && (!is_dated(removal) || ready->since <= removal)) {
        return not_ready_text(facts.node, *ready);
    }
    const auto found = std::ranges::find_if(facts.events, [removal](const Evidence& event) {
        return event.reason == "NodeNotReady" &&
               std::chrono::abs(removal - default_toleration - event.at) <= kill_window;
    });
    return found == facts.events.end() ? std::string{} : cite(*found);
}

/// Asks them one after the other.
class Hearing {
public:
    explicit Hearing(const CauseFacts& facts) : facts_(facts) {}

    [[nodiscard]] Testimony hear_all();

private:
    void hear_status();
    void hear_disruption();
    void hear_events();
    void hear_containers();
    void hear_node();
    void blame_outage();
    void weigh(const EndSignature& row, const Evidence& report, const std::string& said);
    void hear_probe(Cause cause, const Evidence& event);
    void hear_oom(Cause cause, const Evidence& event);
    void hear_pressure(Cause cause, const std::string& said, std::string resource,
                       std::string mismatch);
    void tell_in_time(Cause cause, const std::string& said, std::string resource, WallTime at);
    void hint_unless(const std::string& mismatch, Cause cause, const std::string& said,
                     std::string resource = {}, Weight weight = Weight::usual);
    void say(std::string evidence) { out_.say(std::move(evidence)); }

    const CauseFacts& facts_;
    Testimony out_;
};

/// Drains, taints and garbage collection also remove pods that have ended already.
void Hearing::tell_in_time(Cause cause, const std::string& said, std::string resource,
                           WallTime at) {
    const auto ended = end_of_guest(facts_);
    if (is_dated(ended) && at > ended + clocks_differ) {
        say(said + " (after the end at " + rfc3339(ended) + ")");
    } else {
        out_.tell(cause, said, std::move(resource), at);
    }
}

void Hearing::hint_unless(const std::string& mismatch, Cause cause, const std::string& said,
                          std::string resource, Weight weight) {
    if (mismatch.empty() || !is_ending(facts_)) {
        out_.hint(cause, said, std::move(resource), weight);
    } else {
        say(said + " (" + mismatch + ")");
    }
}

void Hearing::weigh(const EndSignature& row, const Evidence& report, const std::string& said) {
    const auto resource = report.starved.empty() ? row.resource_in(report) : report.starved;
    const auto began = is_dated(report.first) ? report.first : report.at;
    // Only the kubelet's evictions have that annotation, whatever their message is.
    const auto weighing = row.weighing == Weighing::possible && !report.starved.empty()
                              ? Weighing::stated
                              : row.weighing;
    const auto mismatch = time_mismatch(facts_, report.first, report.at, node_window);
    if (weighing == Weighing::stated && report.source != EvidenceSource::event) {
        out_.tell(row.cause, said, resource, began);
    } else if (weighing == Weighing::stated || weighing == Weighing::removal) {
        tell_in_time(row.cause, said, resource, began);
    } else if (weighing == Weighing::possible) {
        out_.hint(row.cause, said, resource);
    } else if (weighing == Weighing::near_stop) {
        hint_unless(mismatch, row.cause, said, resource);
    } else if (weighing == Weighing::pressure) {
        hear_pressure(row.cause, said, resource, mismatch);
    } else if (weighing == Weighing::oom) {
        hear_oom(row.cause, report);
    } else if (weighing == Weighing::probe) {
        hear_probe(row.cause, report);
    } else if (weighing == Weighing::withdrawn) {
        std::erase_if(out_.hinted, [&row](const Vote& vote) { return vote.cause == row.cause; });
        say(said);
    } else if (weighing == Weighing::mentioned) {
        say(said);
    }
}

void Hearing::hear_status() {
    const auto said = cite_pod_status(facts_);
    const Evidence status{.source = EvidenceSource::status,
                          .reason = facts_.pod_reason,
                          .message = facts_.pod_message,
                          .at = facts_.pod_reason == "Evicted" ? facts_.disrupted_at : WallTime{}};
    if (const auto* row = find_signature(status)) {
        if (row->cause == Cause::kubelet_readmission && !facts_.guest_ran.value_or(true)) {
            out_.tell(Cause::start_failure, said);  // It was the pod's first admission.
            return;
        }
        weigh(*row, status, said);
        if (row->cause == Cause::kubelet_readmission && facts_.node_closed) {
            say("node " + facts_.node + " does not have kubevirt.io/schedulable=true");
        }
    } else if (!facts_.pod_reason.empty()) {
        say(said);
    }
}

void Hearing::hear_disruption() {
    if (facts_.disruption.empty()) {
        return;
    }
    const Evidence condition{.source = EvidenceSource::condition,
                             .reason = facts_.disruption,
                             .message = facts_.disruption_message,
                             .at = facts_.disrupted_at};
    const auto said =
        cite("condition DisruptionTarget", condition.reason, condition.message, condition.at);
    const auto* row = find_signature(condition);
    if (row == nullptr) {
        say(said);
    } else if (row->cause == Cause::garbage_collection && facts_.nodes_known &&
               !facts_.node_there) {
        tell_in_time(Cause::node_removed, said, {}, condition.at);
    } else if (row->cause != Cause::api_eviction || !has_left(facts_)) {
        weigh(*row, condition, said);  // KubeVirt refuses an eviction until the VM has left
    }
}

/// The kubelet kills right after the last failed probe. Without its Event, only the end is dated.
void Hearing::hear_probe(Cause cause, const Evidence& event) {
    const auto* stop = launcher_stop(facts_);
    const bool killed =
        stop != nullptr && !(facts_.vmi_deleting && facts_.vmi_deleted_at <= stop->at);
    hint_unless(
        time_mismatch(facts_, event.first, event.at, stop != nullptr ? kill_window : node_window),
        cause, cite(event), {}, killed ? Weight::container : Weight::usual);
}

void Hearing::hear_pressure(Cause cause, const std::string& said, std::string resource,
                            std::string mismatch) {
    if (mismatch.empty() && rules_out_eviction(facts_)) {
        mismatch = "the kubelet did not evict this pod";
    }
    hint_unless(mismatch, cause, said, std::move(resource));
}

void Hearing::hear_oom(Cause cause, const Evidence& event) {
    const bool other = launcher_stop(facts_) != nullptr ||
                       (has(event.message, "process") && !has(event.message, "qemu") &&
                        !has(event.message, "virt-launcher"));
    hint_unless(other ? "it concerns another process"
                      : time_mismatch(facts_, event.first, event.at, kill_window),
                cause, cite(event), "memory");
}

void Hearing::hear_events() {
    const auto* stop = launcher_stop(facts_);
    for (const auto object : {EvidenceObject::pod, EvidenceObject::node}) {
        for (const auto& event : facts_.events) {
            if (event.object != object) {
                continue;
            }
            if (const auto* row = find_signature(event)) {
                weigh(*row, event, cite(event));
            } else if (&event == stop) {
                say(cite(event) + (is_kubelets_stop(facts_)
                                       ? " (stopped by the kubelet; the pod had not been deleted)"
                                       : ""));
            }
        }
    }
}

/// The limit of a container's own kills inside of its cgroup; without one it was the node's memory.
void Hearing::hear_containers() {
    for (const auto& end : facts_.ends) {
        if (end.reason != "OOMKilled") {
            continue;
        }
        const auto said = "container " + end.name + " ended " + cite("OOMKilled", {}, {}, end.at) +
                          " (exit code " + std::to_string(end.exit_code) + "), ";
        if (!end.is_launcher()) {
            say(said + "which does not end the launcher");
        } else if (const auto* oom = node_oom_near(facts_, end.at);
                   oom != nullptr && end.memory_limit) {
            out_.hint(Cause::node_pressure,
                      said + "when the whole node ran out of memory; " + cite(*oom), "memory",
                      Weight::container);
        } else if (end.memory_limit) {
            out_.tell(Cause::own_limit, said + "and has its own memory limit", "memory", end.at);
        } else {
            out_.hint(Cause::node_pressure,
                      said + "and has no memory limit, so the node ran out of memory", "memory",
                      Weight::container);
        }
    }
}

/// A condition that holds now counts only if it began before the end.
void Hearing::hear_node() {
    if (has_lost_node(facts_)) {
        hint_unless(has_left(facts_) ? "the VM had left it" : "", Cause::node_removed,
                    "there is no Node object " + facts_.node);
        return;
    }
    const auto since = [](const CauseCondition& condition) {
        return is_dated(condition.since) ? " since " + rfc3339(condition.since) : std::string{};
    };
    const auto mismatch = [this](const CauseCondition& condition) {
        return time_mismatch(facts_, condition.since,
                             is_dated(condition.since) ? WallTime::max() : WallTime{}, {});
    };
    for (const auto& pressure : facts_.node_pressures) {
        hear_pressure(Cause::node_pressure,
                      "node " + facts_.node + " has " + pressure.type + since(pressure),
                      pressure_resource(pressure.type), mismatch(pressure));
    }
    if (!facts_.node_not_ready) {
        return;
    }
    const auto& ready = *facts_.node_not_ready;
    const auto said = not_ready_text(facts_.node, ready);
    const auto late = out_.ended || is_final(facts_.vmi_phase) ? mismatch(ready) : std::string{};
    if (const auto* row = find_signature({.source = EvidenceSource::condition,
                                          .object = EvidenceObject::node,
                                          .reason = ready.reason,
                                          .message = ready.message})) {
        hint_unless(late, row->cause, said);
    } else if (facts_.node_silent) {
        hint_unless(late, Cause::node_unresponsive, said);
    } else {
        say(said);
    }
}

/// Kubernetes itself taints a node that is not ready, and removes its pods.
void Hearing::blame_outage() {
    const auto is_removal = [](const Vote& vote) {
        return vote.cause == Cause::taint || vote.cause == Cause::garbage_collection;
    };
    const auto is_by_hand = [this](const CauseTaint& taint) {
        return !taint.name.starts_with("node.kubernetes.io/") &&
               !began_after_stop(facts_, taint.added);
    };
    const auto removal = std::ranges::find_if(out_.told, is_removal);
    if (removal == out_.told.end() || facts_.disruption == "DeletionByDeviceTaintManager" ||
        std::ranges::any_of(facts_.node_taints, is_by_hand)) {
        return;
    }
    const auto at = removal->at;
    if (auto said = outage_before(facts_, at); !said.empty()) {
        const bool shuts_down =
            std::ranges::count(out_.hinted, Cause::node_shutdown, &Vote::cause) > 0;
        std::erase_if(out_.told, is_removal);
        out_.doubtful = out_.doubtful || shuts_down || !facts_.node_not_ready;
        out_.tell(shuts_down ? Cause::node_shutdown : Cause::node_unresponsive, std::move(said), {},
                  at);
    }
}

Testimony Hearing::hear_all() {
    out_.ended = has_ended(facts_);
    hear_status();
    hear_disruption();
    hear_events();
    hear_containers();
    add_guest_end(facts_, out_);
    hear_node();
    blame_outage();
    add_deletions(facts_, out_);
    add_guest_reports(facts_, out_);
    return std::move(out_);
}

}  // namespace

bool is_ending(const CauseFacts& facts) noexcept {
    return has_ended(facts) || is_final(facts.vmi_phase) || facts.pod_deleting ||
           facts.told_to_stop || launcher_stop(facts) != nullptr || has_lost_node(facts) ||
           facts.node_silent;
}

std::string cite_exit(const ContainerEnd& end) {
    return cite("container " + end.name + " ended", end.reason, {}, end.at) + " with exit code " +
           std::to_string(end.exit_code);
}

std::string left_text(const CauseFacts& facts) {
    if (!facts.moved_to.empty()) {
        return "the VM migrated successfully to node " + facts.moved_to +
               " by a migration that succeeded";
    }
    return facts.runs_on.empty() ? std::string{} : "the VM runs on node " + facts.runs_on;
}

bool has_left(const CauseFacts& facts) noexcept {
    return !facts.moved_to.empty() || !facts.runs_on.empty();
}

bool has_only_migrated(const CauseFacts& facts) noexcept {
    return has_left(facts) && !was_stopped_before_leaving(facts);
}

bool has_lost_node(const CauseFacts& facts) noexcept {
    return facts.nodes_known && !facts.node.empty() && !facts.node_there;
}

void Testimony::say(std::string sentence) {
    if (std::find(evidence.begin(), evidence.end(), sentence) == evidence.end()) {
        evidence.push_back(std::move(sentence));
    }
}

void Testimony::tell(Cause cause, std::string sentence, std::string resource, WallTime at) {
    told.push_back(
        {.cause = cause, .resource = std::move(resource), .at = at, .evidence = sentence});
    say(std::move(sentence));
}

void Testimony::hint(Cause cause, std::string sentence, std::string resource, Weight weight) {
    hinted.push_back({.cause = cause,
                      .resource = std::move(resource),
                      .at = {},
                      .evidence = sentence,
                      .weight = weight});
    say(std::move(sentence));
}

Testimony hear(const CauseFacts& facts) {
    return Hearing(facts).hear_all();
}

}  // namespace scout::migration
