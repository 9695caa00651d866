// SPDX-License-Identifier: Apache-2.0
#include "assess/start_steps.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "assess/facts.h"
#include "cluster/guard/by_name.h"
#include "cluster/model/find_vmi.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"

namespace scout::assess {
namespace {

enum class StartStep : std::uint8_t { creation, scheduling, volumes, network, containers, domain };

/// The step that an Event of a launcher pod or its VMI is about.
std::optional<StartStep> step_of_event(const kube::SeenEvent& event) {
    using enum StartStep;
    using Row = std::pair<std::string_view, StartStep>;
    constexpr auto steps = std::to_array<Row>({{"FailedCreate", creation},
                                               {"FailedPvcNotFound", creation},
                                               {"FailedBackendStorageCreate", creation},
                                               {"FailedScheduling", scheduling},
                                               {"ProvisioningFailed", scheduling},
                                               {"Scheduled", volumes},
                                               {"FailedAttachVolume", volumes},
                                               {"FailedMount", volumes},
                                               {"FailedMapVolume", volumes},
                                               {"FailedCreatePodSandBox", network},
                                               {"Pulling", containers},
                                               {"Pulled", containers},
                                               {"Failed", containers},
                                               {"BackOff", containers}});
    const auto* found = std::ranges::find(steps, event.reason.view(), &Row::first);
    // The pod that attaches hotplugged volumes is created after the launcher.
    const bool is_known = found != steps.end() && !mentions(event.message.view(), "attachment pod");
    return is_known ? std::optional{found->second} : std::nullopt;
}

StartStep step_reached(const VmFacts& vm, const kube::PodRecord& pod) {
    if (pod.node.empty()) {
        return StartStep::scheduling;
    }
    if (!pod.containers.empty() &&
        std::ranges::all_of(pod.containers, &kube::ContainerRecord::running)) {
        return StartStep::domain;
    }
    const auto has_begun = [](const kube::ContainerRecord& each) {
        return each.running || each.finished ||
               (!each.waiting.empty() && each.waiting != "PodInitializing" &&
                each.waiting != "ContainerCreating");
    };
    if (std::ranges::any_of(pod.init_containers, has_begun) ||
        std::ranges::any_of(pod.containers, has_begun)) {
        return StartStep::containers;
    }
    for (const auto* event : vm.all->events_of("Pod", pod.meta)) {
        if (const auto step = step_of_event(*event)) {
            return std::max(*step, StartStep::volumes);
        }
    }
    return StartStep::volumes;
}

void drop_events_before(StartStep reached, const std::vector<const kube::SeenEvent*>& events,
                        std::vector<std::string>& evidence) {
    for (const auto* event : events) {
        if (step_of_event(*event).value_or(reached) < reached) {
            std::erase(evidence, quote(*event));
        }
    }
}

void drop_passed_warnings(const VmFacts& vm, StartStep reached,
                          std::vector<std::string>& evidence) {
    const kube::ObjectMeta any_uid{.space = vm.meta().space, .name = vm.meta().name};
    drop_events_before(reached, vm.all->events_of("VirtualMachineInstance", any_uid), evidence);
    for (const auto* pod : vm.launchers) {
        drop_events_before(reached, vm.all->events_of("Pod", pod->meta), evidence);
    }
}

/// The claim for the TPM and EFI state, and the pods of hotplugged volumes, also hold a start up.
void add_helper_evidence(const VmFacts& vm, std::vector<std::string>& evidence) {
    const auto state = "persistent-state-for-" + vm.meta().name;
    for (const auto& claim :
         cluster::guarding::in_namespace(vm.all->records().claims, vm.meta().space.view())) {
        const std::string_view name = claim.meta.name;
        if (claim.phase == "Pending" &&
            (name == state || name.substr(0, name.rfind('-')) == state)) {
            vm.all->add_warnings("PersistentVolumeClaim", claim.meta, std::nullopt, evidence);
        }
    }
    for (const auto& volume : vm.vmi->hotplugged) {
        const auto* pod = vm.index->system_pod(vm, volume.pod.view());
        if (pod != nullptr && pod->phase != "Running") {
            const auto more = vm.all->evidence_of(*pod);
            evidence.insert(evidence.end(), more.begin(), more.end());
        }
    }
}

bool has_container_failed(const kube::ContainerRecord& container) {
    const auto waiting = container.waiting.view();
    return container.exit_code.value_or(0) != 0 || waiting.ends_with("Error") ||
           waiting == "CrashLoopBackOff";
}

/// Init containers start in order, and sidecars among them keep running, so the last one that has
/// begun is the one that the others wait for. May be null.
const kube::ContainerRecord* awaited_init_container(const kube::PodRecord& pod) {
    const auto waits = [](const kube::ContainerRecord& each) {
        return each.waiting == "PodInitializing";
    };
    const kube::ContainerRecord* last = nullptr;
    for (const auto& each : pod.init_containers) {
        last = waits(each) ? last : &each;
    }
    const bool holds = last != nullptr && (last->running || has_container_failed(*last)) &&
                       std::ranges::all_of(pod.containers, waits) &&
                       !kube::is_true(kube::find_condition(pod.conditions, "Initialized"));
    return holds ? last : nullptr;
}

void blame_init_container(const VmFacts& vm, const kube::PodRecord& pod,
                          const kube::ContainerRecord& init, UnmetStep& step) {
    step.container = init.name.str();
    const bool is_disk =
        step.container.starts_with("volume") || step.container == "container-disk-binary";
    const auto* other = is_disk ? "not-started/container-disk" : "not-started/init";
    step.cause = start_cause(step.container == "guest-console-log" ? "not-started/console" : other,
                             step.container);
    if (init.running) {
        step.evidence.insert(
            step.evidence.begin(),
            fmt::format("init container {} of pod {} has been running{}", step.container,
                        pod.meta.name, vm.all->duration_since(init.started)));
    }
}

/// The Events of one second have no order, and the kubelet drops some. It starts no container of
/// the pod during a pull.
bool is_pull_over(const kube::SeenEvent& pull, const std::vector<const kube::SeenEvent*>& events,
                  const kube::PodRecord& pod) {
    const auto image = pull.message.view().substr(pull.message.view().rfind(' ') + 1);
    const auto ends_it = [&pull, image](const kube::SeenEvent* each) {
        return each->at == pull.at
                   ? each->reason == "Pulled" && mentions(each->message.view(), image)
                   : each->at > pull.at && step_of_event(*each) == StartStep::containers;
    };
    return std::ranges::any_of(events, ends_it) ||
           std::ranges::any_of(pod.init_containers,
                               [&pull](const auto& each) { return each.started > pull.at; });
}

/// For a pod that has a node, and no known message.
void blame_silent_step(const VmFacts& vm, const kube::PodRecord& pod, StartStep reached,
                       UnmetStep& step) {
    const auto events = vm.all->events_of("Pod", pod.meta);
    const auto pull = std::ranges::find_if(events, [&events, &pod](const auto* each) {
        return each->reason == "Pulling" && !is_pull_over(*each, events, pod);
    });
    const auto failed = std::ranges::find_if(pod.containers, has_container_failed);
    if (failed != pod.containers.end()) {
        step.cause = start_cause("not-started/container", failed->name.str());
    } else if (reached == StartStep::domain) {
        step.cause = start_cause("not-started/domain");
        step.container = "compute";
    } else if (pull != events.end()) {
        step.cause = start_cause("not-started/pulling");
        step.evidence.insert(step.evidence.begin(), quote(**pull));
        step.is_pulling = true;
    } else if (const auto* init = awaited_init_container(pod)) {
        blame_init_container(vm, pod, *init, step);
    } else if (reached == StartStep::volumes && !pod.is_final() &&
               std::ranges::none_of(events, &kube::SeenEvent::warning)) {
        step.cause = start_cause("not-started/sandbox");
    }
}

void match_step(UnmetStep& step) {
    if (auto match = remedy::match_messages(remedy::Situation::start, step.evidence)) {
        step.cause = std::move(*match);
        step.is_reported = true;
    }
}

/// From the kubelet's Events, or from "Successfully assigned POD to NODE". May be empty.
std::string_view node_of_last_attempt(const VmFacts& vm) {
    for (const auto* event : vm.index->launcher_events(vm)) {
        if (event->reason == "Scheduled") {
            return event->message.view().substr(event->message.view().rfind(' ') + 1);
        }
        if (!event->host.empty()) {
            return event->host.view();
        }
    }
    return {};
}

/// For attempts that left no message. Another guest on their node would show that the node works.
void suspect_node(const VmFacts& vm, UnmetStep& step) {
    const auto name = node_of_last_attempt(vm);
    const auto node = cluster::find_node(vm.all->dump().objects, std::string{name});
    if (!node || std::ranges::any_of(vm.all->records().vmis, [name](const auto& each) {
            return each.phase == "Running" && each.node.view() == name;
        })) {
        return;
    }
    const auto& labels = (*node)->labels;
    const bool is_elsewhere =
        labels.contains("microk8s.io/cluster") || labels.contains("node.k0sproject.io/role");
    step.cause = start_cause(is_elsewhere ? "crash-loop/kubelet-directory" : "crash-loop/node",
                             std::string{name});
}

}  // namespace

void drop_setup_warnings(const std::vector<const kube::SeenEvent*>& events,
                         std::vector<std::string>& evidence) {
    drop_events_before(StartStep::containers, events, evidence);
}

UnmetStep first_unmet_step(const VmFacts& vm) {
    if (vm.vmi == nullptr) {
        UnmetStep step{.cause = start_cause("no-vmi"), .evidence = vm.evidence(std::nullopt)};
        match_step(step);
        return step;
    }
    const auto* pod = vm.launcher();
    const bool lacks_pod = pod == nullptr && vm.vmi->node.empty() && vm.vmi->phase != "Scheduling";
    const auto reached = pod == nullptr ? StartStep::creation : step_reached(vm, *pod);
    UnmetStep step{.cause = start_cause(lacks_pod ? "no-pod" : "not-started"),
                   .evidence = vm.evidence(vm.vmi->creation)};
    drop_passed_warnings(vm, reached, step.evidence);
    add_helper_evidence(vm, step.evidence);
    match_step(step);
    if (step.is_reported) {
        name_unmet_demand(vm, step);
        // libvirt cannot tell a node without VFIO from a cgroup that hides it.
        if (step.cause.cause->key == "domain-error/host-device" && !vm.vmi->hotplugged.empty()) {
            step.cause.cause = start_cause("domain-error/host-device-hotplug").cause;
        }
    } else if (reached > StartStep::scheduling) {
        blame_silent_step(vm, *pod, reached, step);
    }
    return step;
}

UnmetStep step_of_earlier_attempts(const VmFacts& vm) {
    // What happened before the guest last started explains nothing.
    std::optional<WallTime> since;
    const kube::SeenEvent* first_error = nullptr;  // of the last attempt; later ones are effects
    for (const auto* event : vm.all->events_of(
             "VirtualMachineInstance", {.space = vm.meta().space, .name = vm.meta().name})) {
        if (!since && event->reason == "Started") {
            since = event->at;
        } else if (!since && event->reason == "SyncFailed" &&
                   (first_error == nullptr || first_error->uid == event->uid)) {
            first_error = event;
        }
    }
    auto reached = first_error == nullptr ? StartStep::creation : StartStep::domain;
    UnmetStep step{.cause = start_cause("crash-loop"), .evidence = vm.evidence(since)};
    if (first_error != nullptr) {
        std::erase(step.evidence, quote(*first_error));
        step.evidence.insert(step.evidence.begin(), quote(*first_error));
    }
    const auto* present = vm.launcher();
    std::string_view last_pod;
    for (const auto* event : vm.index->launcher_events(vm)) {
        if (event->at > since && (present == nullptr || event->name != present->meta.name) &&
            (last_pod.empty() || event->name == last_pod)) {
            last_pod = event->name.view();
            const auto own = step_of_event(*event);
            reached = std::max(reached, own.value_or(StartStep::volumes));
            if (event->warning && own.value_or(reached) == reached &&
                std::ranges::count(step.evidence, quote(*event)) == 0) {
                step.evidence.push_back(quote(*event));
            }
        }
    }
    drop_passed_warnings(vm, reached, step.evidence);
    match_step(step);
    if (!step.is_reported && !since) {
        suspect_node(vm, step);
    }
    return step;
}

}  // namespace scout::assess
