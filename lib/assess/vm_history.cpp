// SPDX-License-Identifier: Apache-2.0
// What has recently happened to a VM, whatever its state is now.
#include <algorithm>
#include <array>
#include <chrono>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "assess/vm_migrations.h"
#include "base/clock.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/history/migration_history.h"
#include "cluster/model/domain_records.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"

namespace scout::assess {
namespace {

/// As long as Kubernetes keeps Events by default.
constexpr std::chrono::hours recent{1};

std::vector<const kube::SeenEvent*> events_of_all_vmis(const VmFacts& vm) {
    return vm.all->events_of("VirtualMachineInstance",
                             {.space = vm.meta().space, .name = vm.meta().name});
}

/// virt-handler also reports a crash when it kills a guest that ignores its owner's stop.
bool is_recent_crash(const VmFacts& vm, const kube::SeenEvent& event) {
    if (!event.warning || event.reason != "Stopped" || vm.all->is_overdue(event.at, recent)) {
        return false;
    }
    const auto stopped_before = [&event](const kube::SeenEvent* each) {
        return each->reason == "SuccessfulDelete" && each->at < event.at && !event.uid.empty() &&
               mentions(each->message.view(), event.uid.view());
    };
    return vm.vm == nullptr ||
           std::ranges::none_of(vm.all->events_of("VirtualMachine", vm.vm->meta), stopped_before);
}

/// The recent events of libvirt about the VM's guests, the newest first.
std::vector<const kube::SeenEvent*> recent_guest_events(const VmFacts& vm) {
    auto events = events_of_all_vmis(vm);
    std::erase_if(events, [&vm](const auto* each) {
        return vm.all->is_overdue(each->at, recent) || !cluster::guest_event(*each);
    });
    return events;
}

/// The diagnosis of `why` decides what the event of an end means.
std::string guest_end_of(const VmFacts& vm) {
    const auto story = cluster::find_story(vm.all->records(), vm.name());
    return story ? story->answer.guest_end : "";
}

/// KubeVirt can miss a poweroff, and then reports a crash.
std::vector<const kube::SeenEvent*> recent_crashes(const VmFacts& vm) {
    auto crashes = events_of_all_vmis(vm);
    std::erase_if(crashes, [&vm](const auto* each) { return !is_recent_crash(vm, *each); });
    const auto ended_it = [&crashes](const auto* each) {
        return each->reason == "GuestPoweredOff" && each->uid == crashes.front()->uid;
    };
    if (!crashes.empty() && std::ranges::any_of(recent_guest_events(vm), ended_it) &&
        guest_end_of(vm).starts_with("powered-off")) {
        crashes.erase(crashes.begin());
    }
    return crashes;
}

/// Reports what KubeVirt does not count as a crash, such as a reset by the watchdog.
void assess_guest_events(const VmFacts& vm, bool has_no_error, Subject& out) {
    auto events = recent_guest_events(vm);
    std::erase_if(events, [](const auto* each) { return !each->warning; });
    if (events.empty() || (vm.vm != nullptr && vm.vm->run_strategy == "Halted")) {
        return;
    }
    const auto crash = std::ranges::find_if(out.problems, [](const Problem& each) {
        return each.cause == "crashed" || each.cause == "ended";
    });
    if (crash != out.problems.end()) {
        crash->evidence.insert(crash->evidence.begin(), quote(*events.front()));
    }
    if (crash != out.problems.end() || !has_no_error) {
        return;
    }
    // A stop can kill QEMU too.
    const auto is_death = [](const auto* each) { return each->reason == "QEMUDied"; };
    if (is_death(events.front()) && guest_end_of(vm) != "qemu-died") {
        std::erase_if(events, is_death);
    }
    if (const auto guest = events.empty() ? std::nullopt : cluster::guest_event(*events.front())) {
        out.add(
            {.code = Code::vm_unhealthy,
             .cause = "guest-event",
             .summary = "a recent failure that libvirt reported",
             .text = fmt::format("Within the last hour, {}.", describe_event(guest->event).text),
             .remedy = {.text = "find the cause before it happens again",
                        .actions = {vm.query("why")}},
             .since = guest->event.at,
             .evidence = {quote(*events.front())}});
    }
}

void assess_crashes(const VmFacts& vm, Subject& out) {
    const auto crashes = recent_crashes(vm);
    // KubeVirt deletes a failed VMI in order to replace it.
    const bool is_down = vm.vmi != nullptr && vm.vmi->phase == "Failed" && vm.vm != nullptr &&
                         (!vm.vmi->deletion || vm.phase_time() <= vm.vmi->deletion) &&
                         vm.vm->run_strategy != "Halted" && vm.vm->run_strategy != "Manual";
    if (!is_down && (crashes.empty() || out.status == "stopped")) {
        return;
    }
    if (crashes.empty() && !recent_guest_events(vm).empty() &&
        guest_end_of(vm).starts_with("powered-off")) {
        return;
    }
    Problem problem{
        .code = is_down ? Code::vm_down : Code::vm_unhealthy,
        .cause = "crashed",
        .summary = "a recent crash",
        .text = fmt::format("The guest crashed or was killed {}within the last hour. {}",
                            crashes.size() > 1 ? fmt::format("{} times ", crashes.size()) : "",
                            out.status == "running" || out.status == "migrating"
                                ? "It runs again."
                                : "It does not run again yet."),
        .remedy = {.text = "find the cause before it happens again", .actions = {vm.query("why")}},
        .since = crashes.empty() ? vm.phase_time() : crashes.front()->at};
    for (const auto* pod : vm.launchers) {
        if (pod->phase == "Failed" && (pod->migration_uid.empty() || pod == vm.launcher())) {
            std::ranges::move(vm.all->evidence_of(*pod), std::back_inserter(problem.evidence));
        }
    }
    if (!crashes.empty()) {
        problem.evidence.push_back(quote(*crashes.front()));
    }
    if (auto known = problem; apply_signature(known)) {
        problem.evidence = std::move(known.evidence);
        problem.remedy.text = std::move(known.remedy.text);
    }
    out.add(std::move(problem));
}

/// A guest that shuts down for an eviction looks like one that its owner shut down.
void assess_eviction(const VmFacts& vm, Subject& out) {
    const auto* eviction = vm.index->eviction(vm);
    if (eviction == nullptr || out.status != "stopped" ||
        (vm.vm != nullptr && vm.vm->run_strategy == "Halted")) {
        return;
    }
    const auto went_on = [eviction](const kube::SeenEvent* each) {
        const bool has_run =
            each->reason == "Started" || (each->reason == "Migrated" && !each->warning);
        return (has_run && each->at > eviction->at) ||
               (each->reason == "Stopped" && each->at > eviction->at + usual::migration_request);
    };
    if (std::ranges::none_of(events_of_all_vmis(vm), went_on)) {
        out.status = "down";
        out.add({.code = Code::vm_down,
                 .cause = "ended",
                 .summary = "a stop that its owner did not ask for",
                 .text = fmt::format("The VM has been down{}. Its pod was evicted, and its run "
                                     "strategy does not restart it.",
                                     vm.all->duration_since(eviction->at)),
                 .remedy = {.text = "remove the cause of the eviction",
                            .actions = {vm.query("why")},
                            .alternatives = {vm.then_start()}},
                 .since = eviction->at,
                 .evidence = {quote(*eviction)}});
    }
}

/// A deletion of the pod, and a drain's eviction, leave only the kubelet's stop of the launcher.
/// The owner's stop leaves that too, so the diagnosis of `why` decides.
void assess_pod_removal(const VmFacts& vm, Subject& out) {
    const auto is_stop = [](const kube::SeenEvent* each) {
        return each->reason == "Killing" && mentions(each->message.view(), "container compute");
    };
    const auto is_deleted = [](const kube::PodRecord* each) { return each->deletion.has_value(); };
    if (out.status != "stopped" || (vm.vm != nullptr && vm.vm->run_strategy == "Halted") ||
        (std::ranges::none_of(vm.index->launcher_events(vm), is_stop) &&
         std::ranges::none_of(vm.launchers, is_deleted))) {
        return;
    }
    using enum migration::Cause;
    constexpr std::array unasked{pod_delete, api_eviction, volume_failure, node_shutdown,
                                 node_unresponsive};
    const auto story = cluster::find_story(vm.all->records(), vm.name());
    if (!story || story->survived || story->replaced ||
        std::ranges::count(unasked, story->answer.cause.value_or(unknown)) == 0) {
        return;
    }
    out.status = "down";
    out.add({.code = Code::vm_down,
             .cause = "ended",
             .summary = "a stop that its owner did not ask for",
             .text = fmt::format("The VM has been down{}. Its pod was stopped while it ran, and "
                                 "its run strategy does not restart it.",
                                 vm.all->duration_since(story->ended)),
             .remedy = {.text = "find the cause",
                        .actions = {vm.query("why")},
                        .alternatives = {vm.then_start()}},
             .since = story->ended,
             .evidence = story->answer.evidence});
}

/// virt-handler loses its connection to the source launcher at the end of many good migrations.
bool ends_good_migration(const VmFacts& vm, const kube::SeenEvent& event) {
    const auto succeeded_then = [&event](const cluster::Attempt& each) {
        return each.outcome == cluster::Attempt::Outcome::succeeded &&
               std::chrono::abs(event.at - each.ended) <= std::chrono::seconds{30};
    };
    return event.reason == "SyncFailed" &&
           (mentions(event.message.view(), "the client connection is closing") ||
            std::ranges::any_of(vm.all->history().of(vm.meta()), succeeded_then));
}

/// Warnings about migrations and webhooks belong to those subjects.
bool is_lasting_warning(const VmFacts& vm, const kube::SeenEvent& event) {
    const auto reason = event.reason.view();
    return event.warning && !mentions(reason, "Migrat") && !mentions(reason, "Evacuation") &&
           !mentions(event.message.view(), "failed calling webhook") &&
           !vm.all->is_overdue(event.at, usual::readiness) &&
           event.at - event.first > usual::readiness && !ends_good_migration(vm, event);
}

void assess_warnings(const VmFacts& vm, Subject& out) {
    auto events = events_of_all_vmis(vm);
    if (vm.vm != nullptr) {
        std::ranges::copy(vm.all->events_of("VirtualMachine", vm.vm->meta),
                          std::back_inserter(events));
    }
    if (const auto* pod = vm.launcher()) {
        std::ranges::copy(vm.all->events_of("Pod", pod->meta), std::back_inserter(events));
    }
    const auto found = std::ranges::find_if(
        events, [&vm](const auto* each) { return is_lasting_warning(vm, *each); });
    if (found == events.end()) {
        return;
    }
    const auto& event = **found;
    Problem problem{.code = Code::vm_unhealthy,
                    .cause = "warning-event",
                    .summary = "a warning that keeps recurring",
                    .text = fmt::format("A warning about the VM has recurred{}.",
                                        vm.all->duration_since(event.first)),
                    .remedy = {.text = "repair what the Event names"},
                    .since = event.first,
                    .evidence = {quote(event)}};
    apply_signature(problem);
    out.add(std::move(problem));
}

}  // namespace

void assess_history(const VmFacts& vm, Subject& out) {
    const auto is_error = [](const Problem& each) {
        return info_of(each.code).severity == Severity::error;
    };
    const bool has_no_error =
        out.state != State::unknown && std::ranges::none_of(out.problems, is_error);
    if (has_no_error) {
        assess_crashes(vm, out);
        assess_eviction(vm, out);
        assess_pod_removal(vm, out);
    }
    assess_guest_events(vm, has_no_error, out);
    if (vm.vmi != nullptr && vm.vmi->phase == "Running" && !vm.vmi->deletion) {
        assess_failed_migrations(vm, has_no_error, out);
    }
    if (out.state == State::healthy) {
        assess_warnings(vm, out);
    }
}

}  // namespace scout::assess
