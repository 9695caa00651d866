// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/cause_votes.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <utility>

#include "migration/diagnosis/cause_deletion.h"
#include "migration/diagnosis/cause_guest.h"
#include "migration/diagnosis/cause_order.h"
#include "migration/diagnosis/cause_words.h"

namespace scout::migration {
namespace {

bool has(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

/// How long before a launcher's stop each kind of report can still explain it.
constexpr std::chrono::seconds kill_window{30};
constexpr std::chrono::seconds node_window{300};

bool is_final(std::string_view phase) {
    return phase == "Failed" || phase == "Succeeded";
}

bool has_ended(const CauseFacts& facts) {
    const bool goes_on = facts.vmi_there && !is_final(facts.vmi_phase) && !has_left(facts);
    return is_final(facts.pod_phase) || (!facts.pod_there && !goes_on);
}

/// An eviction leaves a pod status, and an Event just before the Event Killing.
bool rules_out_eviction(const CauseFacts& facts) {
    const bool evicted =
        facts.pod_reason == "Evicted" || facts.disruption == "TerminationByKubelet" ||
        std::any_of(facts.events.begin(), facts.events.end(),
                    [](const CauseEvent& event) { return event.reason == "Evicted"; });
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
        if (!is_dated(at) && event.on == EventOn::pod && event.reason == facts.pod_reason) {
            at = event.at;
        }
    }
    return cite("pod status", facts.pod_reason, facts.pod_message, at);
}

/// Asks them one after the other.
class Hearing {
public:
    explicit Hearing(const CauseFacts& facts) : facts_(facts) {}

    [[nodiscard]] Testimony hear_all();

private:
    void hear_status();
    void hear_evicted();
    void hear_disruption();
    void hear_events();
    void hear_pod_event(const CauseEvent& event);
    void hear_probe(const CauseEvent& event);
    void hear_node_event(const CauseEvent& event);
    void hear_pressure(const std::string& said, std::string resource, std::string mismatch);
    void hear_containers();
    void hear_node();
    void tell_in_time(Cause cause, const std::string& said, std::string resource, WallTime at);
    void hint_unless(const std::string& mismatch, Cause cause, const std::string& said,
                     std::string resource = {}, Weight weight = Weight::usual);

    void tell(Cause cause, std::string evidence, std::string resource = {}, WallTime at = {}) {
        out_.tell(cause, std::move(evidence), std::move(resource), at);
    }
    void hint(Cause cause, std::string evidence, std::string resource = {},
              Weight weight = Weight::usual) {
        out_.hint(cause, std::move(evidence), std::move(resource), weight);
    }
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
        tell(cause, said, std::move(resource), at);
    }
}

void Hearing::hint_unless(const std::string& mismatch, Cause cause, const std::string& said,
                          std::string resource, Weight weight) {
    if (mismatch.empty() || !is_ending(facts_)) {
        hint(cause, said, std::move(resource), weight);
    } else {
        say(said + " (" + mismatch + ")");
    }
}

void Hearing::hear_status() {
    const auto said = cite_pod_status(facts_);
    if (facts_.pod_reason == "Evicted") {
        hear_evicted();
    } else if (is_shutdown(facts_.pod_reason, facts_.pod_message)) {
        tell(Cause::node_shutdown, said);
    } else if (facts_.pod_reason == "Preempting") {
        tell(Cause::preemption, said);
    } else if (is_refusal(facts_.pod_reason)) {
        tell(Cause::kubelet_readmission, said);
        if (facts_.node_closed) {
            say("node " + facts_.node + " does not have kubevirt.io/schedulable=true");
        }
    } else if (facts_.pod_reason == "NodeLost") {
        hint(Cause::node_removed, said);
    } else if (!facts_.pod_reason.empty()) {
        say(said);
    }
}

void Hearing::hear_evicted() {
    const auto said = cite_pod_status(facts_);
    if (auto words = kubelet_words(facts_.pod_message)) {
        tell(words->cause, said, std::move(words->resource), facts_.disrupted_at);
    } else {
        hint(Cause::node_pressure, said);
    }
}

void Hearing::hear_disruption() {
    if (facts_.disruption.empty()) {
        return;
    }
    const auto at = facts_.disrupted_at;
    const auto said =
        cite("condition DisruptionTarget", facts_.disruption, facts_.disruption_message, at);
    if (facts_.disruption == "EvictionByEvictionAPI") {
        // KubeVirt refuses the eviction until the VM has left.
        if (!has_left(facts_)) {
            tell_in_time(Cause::api_eviction, said, {}, at);
        }
    } else if (facts_.disruption == "PreemptionByScheduler") {
        tell_in_time(Cause::preemption, said, {}, at);
    } else if (has(facts_.disruption_message, "reempted")) {
        tell(Cause::preemption, said, {}, at);
    } else if (facts_.disruption == "DeletionByTaintManager" ||
               facts_.disruption == "DeletionByDeviceTaintManager") {
        tell_in_time(Cause::taint, said, {}, at);
    } else if (facts_.disruption == "DeletionByPodGC") {
        const bool says_gone = has(facts_.disruption_message, "no longer exists");
        const bool gone = facts_.nodes_known && !facts_.node_there;
        tell_in_time(says_gone || gone ? Cause::node_removed : Cause::garbage_collection, said, {},
                     at);
    } else if (is_shutdown({}, facts_.disruption_message)) {
        tell(Cause::node_shutdown, said, {}, at);
    } else if (auto words = kubelet_words(facts_.disruption_message)) {
        tell(words->cause, said, std::move(words->resource), at);
    } else {
        say(said);
    }
}

void Hearing::hear_pod_event(const CauseEvent& event) {
    const auto said = cite(event);
    const auto at = is_dated(event.first) ? event.first : event.at;
    if (event.reason == "Evicted") {
        if (auto words = kubelet_words(event.message)) {
            tell_in_time(words->cause, said,
                         event.starved.empty() ? words->resource : event.starved, at);
        } else if (!event.starved.empty()) {
            tell_in_time(Cause::node_pressure, said, event.starved, at);
        } else {
            hint(Cause::node_pressure, said);
        }
    } else if (event.reason == "Preempted" || event.reason == "Preempting") {
        tell_in_time(Cause::preemption, said, {}, at);
    } else if (event.reason == "TaintManagerEviction" ||
               event.reason == "DeviceTaintManagerEviction") {
        if (!event.message.starts_with("Cancel")) {
            tell_in_time(Cause::taint, said, {}, at);
        }
    } else if (event.reason == "Killing" && has(event.message, "liveness probe")) {
        tell_in_time(Cause::liveness, said, {}, at);
    } else if (&event == launcher_stop(facts_)) {
        say(said + (is_kubelets_stop(facts_)
                        ? " (stopped by the kubelet; the pod had not been deleted)"
                        : ""));
    } else if (is_probe_failure(event)) {
        hear_probe(event);
    } else if (event.reason == "NodeShutdown") {
        tell_in_time(Cause::node_shutdown, said, {}, at);
    }
}

/// The kubelet kills right after the last failed probe. Without its Event, only the end is dated.
void Hearing::hear_probe(const CauseEvent& event) {
    const auto* stop = launcher_stop(facts_);
    const bool killed =
        stop != nullptr && !(facts_.vmi_deleting && facts_.vmi_deleted_at <= stop->at);
    hint_unless(
        time_mismatch(facts_, event.first, event.at, stop != nullptr ? kill_window : node_window),
        Cause::liveness, cite(event), {}, killed ? Weight::container : Weight::usual);
}

void Hearing::hear_pressure(const std::string& said, std::string resource, std::string mismatch) {
    if (mismatch.empty() && rules_out_eviction(facts_)) {
        mismatch = "the kubelet did not evict this pod";
    }
    hint_unless(mismatch, Cause::node_pressure, said, std::move(resource));
}

void Hearing::hear_node_event(const CauseEvent& event) {
    const auto said = cite(event);
    const auto mismatch = time_mismatch(facts_, event.first, event.at, node_window);
    if (event.reason == "EvictionThresholdMet") {
        constexpr std::string_view before = "Attempting to reclaim ";
        auto resource =
            event.message.starts_with(before) ? event.message.substr(before.size()) : std::string{};
        hear_pressure(said, std::move(resource), mismatch);
    } else if (event.reason == "SystemOOM" || event.reason == "OOMKilling") {
        const bool other = launcher_stop(facts_) != nullptr ||
                           (has(event.message, "process") && !has(event.message, "qemu") &&
                            !has(event.message, "virt-launcher"));
        hint_unless(other ? "it concerns another process"
                          : time_mismatch(facts_, event.first, event.at, kill_window),
                    Cause::node_pressure, said, "memory");
    } else if (event.reason == "NodeShutdown" && is_shutdown_cancelled(event.message)) {
        std::erase_if(out_.hinted,
                      [](const Vote& vote) { return vote.cause == Cause::node_shutdown; });
        say(said);
    } else if (event.reason == "NodeShutdown" || event.reason == "Shutdown") {
        hint_unless(mismatch, Cause::node_shutdown, said);
    } else if (event.reason == "RemovingNode") {
        hint_unless(mismatch, Cause::node_removed, said);
    } else if (event.reason == "Rebooted" || event.reason == "NodeUnresponsive") {
        say(said);
    }
}

void Hearing::hear_events() {
    for (const auto on : {EventOn::pod, EventOn::node}) {
        for (const auto& event : facts_.events) {
            if (event.on == on && on == EventOn::pod) {
                hear_pod_event(event);
            } else if (event.on == on) {
                hear_node_event(event);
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
        } else if (end.memory_limit) {
            tell(Cause::own_limit, said + "and has its own memory limit", "memory", end.at);
        } else {
            hint(Cause::node_pressure,
                 said + "and has no memory limit, so the node ran out of memory", "memory",
                 Weight::container);
        }
    }
}

/// A condition that holds now counts only if it began before the end.
void Hearing::hear_node() {
    if (has_lost_node(facts_)) {
        hint(Cause::node_removed, "there is no Node object " + facts_.node);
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
        const auto words = kubelet_words("The node had condition: [" + pressure.type + "]. ");
        hear_pressure("node " + facts_.node + " has " + pressure.type + since(pressure),
                      words ? words->resource : std::string{}, mismatch(pressure));
    }
    if (!facts_.node_not_ready) {
        return;
    }
    const auto& ready = *facts_.node_not_ready;
    const auto said = "node " + facts_.node + " is not ready" + since(ready) + ": " +
                      cite(ready.reason, {}, ready.message);
    const auto late = out_.ended || is_final(facts_.vmi_phase) ? mismatch(ready) : std::string{};
    if (has(ready.message, "shutting down")) {
        hint_unless(late, Cause::node_shutdown, said);
    } else if (facts_.node_silent) {
        hint_unless(late, Cause::node_unresponsive, said);
    } else {
        say(said);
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
    add_deletions(facts_, out_);
    add_guest_reports(facts_, out_);
    return std::move(out_);
}

}  // namespace

std::string cite(std::string_view what, std::string_view reason, std::string_view message,
                 WallTime at) {
    std::string out{what};
    if (!reason.empty()) {
        out += " " + std::string{reason};
    }
    if (is_dated(at)) {
        out += " at " + rfc3339(at);
    }
    if (!message.empty()) {
        out += ": " + std::string{message.substr(0, message.find_last_not_of(" \n") + 1)};
    }
    return out;
}

std::string cite(const CauseEvent& event) {
    constexpr std::array<std::string_view, 4> names{"pod event", "VMI event", "node event",
                                                    "VM event"};
    const auto name = names.at(static_cast<std::size_t>(event.on));
    if (is_dated(event.first) && event.first < event.at) {
        return cite(name,
                    event.reason + " from " + rfc3339(event.first) + " to " + rfc3339(event.at),
                    event.message);
    }
    return cite(name, event.reason, event.message, event.at);
}

bool is_ending(const CauseFacts& facts) noexcept {
    return has_ended(facts) || is_final(facts.vmi_phase) || facts.pod_deleting ||
           facts.told_to_stop || launcher_stop(facts) != nullptr || has_lost_node(facts) ||
           facts.node_silent;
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
