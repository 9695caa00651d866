// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/cause_facts.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <utility>

#include "cluster/diagnosis/cause_events.h"
#include "cluster/diagnosis/end_timeline.h"
#include "migration/diagnosis/cause_order.h"
#include "migration/diagnosis/cause_votes.h"

namespace scout::cluster {
namespace {

using namespace std::chrono_literals;
using migration::CauseFacts;
using migration::Evidence;
using migration::EvidenceObject;

bool same(std::string_view a, std::string_view b) {
    return a.empty() || b.empty() || a == b;
}

migration::CauseCondition cause_condition(const kube::Condition& condition) {
    return {.type = condition.type.str(),
            .reason = condition.reason.str(),
            .message = condition.message.str(),
            .since = condition.since};
}

void take_disruption(CauseFacts& facts, const kube::PodRecord& pod) {
    if (const auto* disruption = kube::find_condition(pod.conditions, "DisruptionTarget");
        is_true(disruption)) {
        facts.disruption = disruption->reason.str();
        facts.disruption_message = disruption->message.str();
        facts.disrupted_at = disruption->since;
    }
}

void take_pod(CauseFacts& facts, const kube::PodRecord& pod) {
    facts.pod_there = true;
    facts.pod_phase = pod.phase.str();
    facts.pod_reason = pod.reason.str();
    facts.pod_message = pod.message.str();
    facts.pod_deleting = pod.deletion.has_value();
    if (pod.deletion && pod.deletion_grace) {
        facts.pod_deleted_at = *pod.deletion - *pod.deletion_grace;
        facts.deletion_rewritten = pod.is_final() && *pod.deletion_grace == 0s;
    }
    facts.node = pod.node.str();
    facts.guest_started = pod.creation.value_or(WallTime{});
    take_disruption(facts, pod);
    for (const auto& container : pod.containers) {
        if (container.exit_code) {
            facts.ends.push_back({.name = container.name.str(),
                                  .exit_code = *container.exit_code,
                                  .reason = container.reason.str(),
                                  .memory_limit = !container.memory_limit.empty(),
                                  .at = container.finished.value_or(WallTime{})});
        }
    }
}

void take_vmi_conditions(CauseFacts& facts, const kube::VmiRecord& vmi) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 3> problems{
        {{"Paused", "True"}, {"Synchronized", "False"}, {"PodScheduled", "False"}}};
    for (const auto& [type, status] : problems) {
        const auto* condition = kube::find_condition(vmi.conditions, type);
        if (condition != nullptr && condition->status.view() == status) {
            facts.vmi_conditions.push_back(cause_condition(*condition));
        }
    }
    if (const auto* migratable = kube::find_condition(vmi.conditions, "LiveMigratable");
        migratable != nullptr && migratable->status == "False") {
        facts.not_migratable =
            migratable->reason.empty() ? "no reason given" : migratable->reason.str();
    }
    const auto* ready = kube::find_condition(vmi.conditions, "Ready");
    facts.pods_known = facts.pods_known || (ready != nullptr && ready->reason == "PodNotExists");
}

std::optional<bool> has_guest_run(const kube::VmiRecord& vmi) {
    const auto was = [&vmi](std::string_view phase) {
        return vmi.phase.view() == phase ||
               std::any_of(vmi.phases.begin(), vmi.phases.end(),
                           [phase](const auto& each) { return each.phase.view() == phase; });
    };
    if (was("Running") || was("Succeeded")) {
        return true;
    }
    return was("Pending") || was("Scheduling") || was("Scheduled") ? std::optional{false}
                                                                   : std::nullopt;
}

void take_vmi(CauseFacts& facts, const kube::VmiRecord& vmi) {
    facts.vmi_there = true;
    facts.vmi_phase = vmi.phase.str();
    facts.vmi_reason = vmi.reason.str();
    facts.vmi_ended_at = kube::final_time(vmi.phases).value_or(WallTime{});
    facts.vmi_controlled = vmi.controlled;
    facts.vmi_deleting = vmi.deletion.has_value();
    facts.vmi_deleted_at = vmi.deletion.value_or(WallTime{});
    facts.guest_ran = has_guest_run(vmi);
    const auto running =
        std::ranges::find_if(vmi.phases, [](const auto& each) { return each.phase == "Running"; });
    facts.guest_started =
        std::max(facts.guest_started,
                 running == vmi.phases.end() ? vmi.creation.value_or(WallTime{}) : running->at);
    // virt-controller records no time when it fails a VMI.
    if (const auto* ready = kube::find_condition(vmi.conditions, "Ready");
        ready != nullptr && !is_true(ready)) {
        facts.ended_by = ready->since;
    }
    facts.post_copy_failed = vmi.move && vmi.move->failed && vmi.move->mode == "PostCopy";
    facts.eviction_strategy = vmi.eviction_strategy.str();
    take_vmi_conditions(facts, vmi);
    if (facts.node.empty() && !facts.pod_there) {
        const bool left = vmi.move && vmi.move->source_pod == facts.pod && !facts.pod.empty();
        facts.node = left ? vmi.move->source_node.str() : vmi.node.str();
    }
}

/// Whether the launcher was made for that VMI. One that is gone is older than a VMI of its VM's
/// name if anything was told of it before that was made.
bool is_its_own(const Records& records, const LauncherSeen& launcher, const kube::VmiRecord& vmi) {
    if (launcher.of_earlier_vmi) {
        return false;
    }
    if (launcher.pod != nullptr) {
        return same(vmi.meta.uid, launcher.pod->vmi_uid);
    }
    return std::none_of(records.events.begin(), records.events.end(),
                        [&launcher, &vmi](const kube::SeenEvent& event) {
                            return is_about_launcher(event, launcher) && event.at != WallTime{} &&
                                   event.at < vmi.creation.value_or(WallTime{});
                        });
}

/// The launcher that the VMI runs in, if no migration took it there: all others of it were targets.
/// Null: another one, or not told.
const kube::PodRecord* runs_in_first(const Records& records, const kube::VmiRecord& vmi) {
    const auto found = std::find_if(
        records.launchers.begin(), records.launchers.end(), [&vmi](const kube::PodRecord& pod) {
            return !vmi.meta.uid.empty() && pod.vmi_uid == vmi.meta.uid &&
                   pod.migration_uid.empty() && pod.node == vmi.node && pod.phase == "Running";
        });
    return vmi.phase == "Running" && found != records.launchers.end() ? &*found : nullptr;
}

/// Where its VMI goes on without it; empty: it does not, or nothing tells.
std::string runs_on(const Records& records, const LauncherSeen& launcher,
                    const kube::VmiRecord& vmi) {
    if (vmi.phase != "Running") {
        return {};
    }
    if (launcher.pod != nullptr) {
        const bool elsewhere = !launcher.pod->node.empty() && launcher.pod->node != vmi.node;
        const bool ran_in_it = !is_mere_target(records, *launcher.pod, &vmi);
        return launcher.pod->is_final() && elsewhere && ran_in_it ? vmi.node.str() : std::string{};
    }
    const auto is_active = [&vmi](std::string_view uid) {
        return std::any_of(vmi.active_pods.begin(), vmi.active_pods.end(),
                           [uid](const auto& pod) { return pod.uid == uid; });
    };
    const bool left = std::any_of(records.events.begin(), records.events.end(),
                                  [&launcher, &vmi, &is_active](const kube::SeenEvent& event) {
                                      return is_about_launcher(event, launcher) &&
                                             !event.uid.empty() && !vmi.active_pods.empty() &&
                                             !is_active(event.uid.view());
                                  });
    return left ? vmi.node.str() : std::string{};
}

/// The pod's first toleration of a NoExecute taint, or null.
const kube::PodToleration* toleration_of(const kube::PodRecord& pod, const kube::Taint& taint) {
    const auto found =
        std::find_if(pod.tolerations.begin(), pod.tolerations.end(), [&taint](const auto& each) {
            return (each.effect.empty() || each.effect == "NoExecute") &&
                   (each.key.empty() || each.key == taint.key) &&
                   (each.op == "Exists" || each.value == taint.value);
        });
    return found == pod.tolerations.end() ? nullptr : &*found;
}

void take_taints(CauseFacts& facts, const kube::NodeRecord& node, const kube::PodRecord* pod) {
    if (node.unschedulable) {
        facts.cordoned = WallTime{};
    }
    for (const auto& taint : node.taints) {
        if (taint.key == "node.kubernetes.io/unschedulable") {
            facts.cordoned = taint.added.value_or(WallTime{});
        }
        const auto* toleration = pod == nullptr ? nullptr : toleration_of(*pod, taint);
        if (taint.effect == "NoExecute" && (toleration == nullptr || toleration->seconds)) {
            facts.node_taints.push_back(
                {.name = taint.key.str() + (taint.value.empty() ? "" : "=" + taint.value.str()),
                 .added = taint.added.value_or(WallTime{}),
                 .tolerated_seconds = toleration == nullptr ? std::nullopt : toleration->seconds});
        }
    }
}

void take_node(CauseFacts& facts, const Records& records, const kube::PodRecord* pod) {
    facts.nodes_known = !records.nodes.empty();
    const auto found =
        std::find_if(records.nodes.begin(), records.nodes.end(),
                     [&facts](const auto& node) { return node.meta.name == facts.node; });
    if (found == records.nodes.end()) {
        return;
    }
    facts.node_there = true;
    facts.node_closed = found->schedulable == "false";
    for (const auto& condition : found->conditions) {
        if (condition.type.view().ends_with("Pressure") && is_true(&condition)) {
            facts.node_pressures.push_back(cause_condition(condition));
        }
    }
    const auto* ready = kube::find_condition(found->conditions, "Ready");
    if (ready != nullptr && !is_true(ready)) {
        facts.node_not_ready = cause_condition(*ready);
        facts.node_silent = ready->status == "Unknown";
    }
    take_taints(facts, *found, pod);
}

/// The VirtualMachine's state is that of now. It says nothing about a launcher of an earlier VMI,
/// once another VMI runs.
void take_vm(CauseFacts& facts, const Records& records, const LauncherSeen& launcher,
             const kube::VmiRecord* vmi) {
    for (const auto& vm : records.vms) {
        if (vm.meta.space != launcher.space || vm.meta.name != launcher.vmi_name) {
            continue;
        }
        facts.vmi_controlled = facts.vmi_controlled || !facts.vmi_there;
        if (vmi == nullptr) {
            facts.vm_status = vm.status.str();
        }
        if (const auto* failure = kube::find_condition(vm.conditions, "Failure");
            is_true(failure) && (vmi == nullptr || facts.vmi_there)) {
            facts.vm_failure = cause_condition(*failure);
        }
        if (vmi == nullptr || vmi->phase != "Running") {
            facts.start_failures = vm.start_failures;
            facts.retry_after = vm.retry_after.value_or(WallTime{});
        }
    }
}

/// A migration that took the VM away from this launcher.
const kube::MoveState* move_away(const Records& records, const LauncherSeen& launcher) {
    const auto target = [&launcher](const std::optional<kube::MoveState>& state) {
        const bool took =
            state && state->completed && !state->failed && state->source_pod == launcher.name;
        return took ? &*state : nullptr;
    };
    for (const auto& move : records.moves) {
        if (move.meta.space == launcher.space && move.vmi_name == launcher.vmi_name &&
            move.phase == "Succeeded") {
            if (const auto* state = target(move.state)) {
                return state;
            }
        }
    }
    for (const auto& vmi : records.vmis) {
        if (vmi.meta.space == launcher.space && vmi.meta.name == launcher.vmi_name) {
            if (const auto* state = target(vmi.move)) {
                return state;
            }
        }
    }
    return nullptr;
}

/// The VM's launchers have the same limit, unless its specification has changed.
std::string compute_memory_limit(const Records& records, const LauncherSeen& launcher) {
    for (const auto& pod : records.launchers) {
        const bool counts = launcher.pod != nullptr ? pod.meta.name == launcher.name
                                                    : pod.vmi_name == launcher.vmi_name;
        if (!counts || pod.meta.space != launcher.space) {
            continue;
        }
        for (const auto& container : pod.containers) {
            if (container.name == "compute") {
                return container.memory_limit.str();
            }
        }
    }
    return {};
}

}  // namespace

bool is_mere_target(const Records& records, const kube::PodRecord& pod,
                    const kube::VmiRecord* vmi) {
    if (pod.migration_uid.empty()) {
        return false;
    }
    if (vmi != nullptr && vmi->move && vmi->move->uid == pod.migration_uid) {
        const bool took_over = vmi->phase == "Failed" && !pod.node.empty() && vmi->node == pod.node;
        return (!vmi->move->completed || vmi->move->failed) && !took_over;
    }
    if (vmi != nullptr && pod.vmi_uid == vmi->meta.uid && runs_in_first(records, *vmi) != nullptr) {
        return true;
    }
    return std::any_of(records.moves.begin(), records.moves.end(),
                       [&pod](const kube::MoveRecord& move) {
                           return move.meta.uid == pod.migration_uid && move.phase != "Succeeded";
                       });
}

bool is_last_holder(const Records& records, const kube::PodRecord& pod,
                    const kube::VmiRecord& vmi) {
    if (!same(pod.vmi_uid, vmi.meta.uid) || is_mere_target(records, pod, &vmi)) {
        return false;
    }
    if (vmi.move && !pod.migration_uid.empty() && vmi.move->uid == pod.migration_uid) {
        return true;
    }
    // No migration's target is on the VMI's own node, so the newest pod there has the guest.
    return same(pod.node.view(), vmi.node.view()) &&
           std::ranges::none_of(records.launchers, [&pod](const kube::PodRecord& each) {
               return each.vmi_uid == pod.vmi_uid && each.node == pod.node &&
                      each.creation > pod.creation;
           });
}

bool was_mere_target(const Records& records, const LauncherSeen& gone, const kube::VmiRecord* vmi) {
    const bool own = vmi != nullptr && is_its_own(records, gone, *vmi);
    if (is_not_last_launcher(records, gone, vmi, own)) {
        return true;
    }
    const auto* const first = vmi == nullptr ? nullptr : runs_in_first(records, *vmi);
    return first != nullptr && first->creation &&
           std::none_of(records.events.begin(), records.events.end(),
                        [&gone, first](const kube::SeenEvent& event) {
                            // The kubelet's clock, and the API server's.
                            return is_about_launcher(event, gone) &&
                                   event.at < *first->creation + migration::clocks_differ;
                        });
}

std::optional<WallTime> end_of(const kube::PodRecord& pod) {
    auto end = kube::end_of_launcher(pod);
    if (!end && pod.is_final()) {
        const auto* disruption = kube::find_condition(pod.conditions, "DisruptionTarget");
        if (is_true(disruption) && disruption->since != WallTime{}) {
            end = disruption->since;
        }
    }
    return end;
}

migration::Cause ending_told(const Records& records, const LauncherSeen& launcher,
                             std::optional<WallTime> until) {
    const auto is_early = [&until](WallTime at) { return !until || at <= *until; };
    CauseFacts facts;
    facts.pod_there = true;
    facts.pod_phase = "Running";
    facts.told_to_stop = true;
    if (launcher.pod != nullptr) {
        take_disruption(facts, *launcher.pod);
    }
    if (!is_early(facts.disrupted_at)) {
        facts.disruption.clear();
    }
    add_cause_events(facts, records, launcher, nullptr);
    std::erase_if(facts.events, [&is_early](const Evidence& event) {
        return event.object != EvidenceObject::pod || !is_early(event.at);
    });
    return migration::find_cause(facts).cause.value_or(migration::Cause::unknown);
}

migration::CauseFacts cause_facts(const Records& records, const LauncherSeen& launcher,
                                  const kube::VmiRecord* vmi) {
    CauseFacts facts;
    facts.pod = launcher.name;
    facts.perhaps_of = launcher.perhaps_of;
    facts.pods_known = !records.launchers.empty() || !records.handlers.empty();
    if (launcher.pod != nullptr) {
        take_pod(facts, *launcher.pod);
    } else {
        facts.node = node_in_events(records, launcher);
    }
    facts.vmis_known = !records.vmis.empty();
    if (vmi != nullptr && is_its_own(records, launcher, *vmi)) {
        take_vmi(facts, *vmi);
        facts.runs_on = runs_on(records, launcher, *vmi);
        facts.held_guest = launcher.pod == nullptr || is_last_holder(records, *launcher.pod, *vmi);
    } else if (vmi != nullptr) {
        facts.ended_by = vmi->creation.value_or(WallTime{});
    }
    if (facts.node.empty() && !facts.pod_there && !facts.vmi_there) {
        facts.node = node_of_gone_vmi(records, launcher, vmi);
    }
    if (facts.vmi_there && facts.eviction_strategy.empty() && !records.kubevirts.empty()) {
        facts.eviction_strategy = records.kubevirts.front().eviction_strategy.str();
    }
    take_vm(facts, records, launcher, vmi);
    take_node(facts, records, launcher.pod);
    add_cause_events(facts, records, launcher, vmi);
    if (const auto* move = move_away(records, launcher)) {
        facts.moved_to = move->target_node.str();
        facts.moved_at = move->start.value_or(WallTime{});
    }
    facts.memory_limit = compute_memory_limit(records, launcher);
    if (migration::is_ending(facts) || !facts.vmi_conditions.empty()) {
        facts.timeline = end_timeline(records, launcher, facts);
    }
    return facts;
}

}  // namespace scout::cluster
