// SPDX-License-Identifier: Apache-2.0
#include "assess/component_pods.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "base/clock.h"
#include "base/text/shell_word.h"
#include "cluster/model/objects.h"
#include "cluster/source/collection.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

constexpr std::int64_t repeated_restarts = 3;
/// The kubelet forgets a container's crashes after this time.
constexpr std::chrono::minutes restart_memory{10};

template <class Test>
const kube::ContainerRecord* find_container(const kube::PodRecord& pod, Test test) {
    for (const auto* containers : {&pod.init_containers, &pod.containers}) {
        if (const auto found = std::ranges::find_if(*containers, test);
            found != containers->end()) {
            return &*found;
        }
    }
    return nullptr;
}

/// A crashing container can be ready between two crashes.
const kube::ContainerRecord* crashing_container(const Facts& facts, const kube::PodRecord& pod) {
    return find_container(pod, [&facts](const kube::ContainerRecord& each) {
        return each.waiting == "CrashLoopBackOff" ||
               (each.restarts >= repeated_restarts && each.last_reason != "Unknown" &&
                each.last_reason != "Completed" &&
                !facts.is_overdue(each.last_finished, restart_memory));
    });
}

bool lacks_image(const kube::ContainerRecord& container) {
    return mentions(container.waiting.view(), "Image");
}

std::optional<WallTime> unready_since(const kube::PodRecord& pod) {
    const auto* ready = kube::find_condition(pod.conditions, "Ready");
    return std::max(pod.creation, ready == nullptr ? std::nullopt : time_of(*ready));
}

void explain_crash(const kube::PodRecord& pod, const kube::ContainerRecord& container,
                   Problem& problem) {
    const bool is_killed = container.last_reason == "OOMKilled";
    problem.cause += is_killed ? "-out-of-memory" : "-crashing";
    problem.summary += is_killed ? " that runs out of memory" : " that keeps crashing";
    problem.remedy.text =
        is_killed ? "raise the container's memory limit, or free memory on its node"
                  : "read the log of the container's last run, and correct what it names";
    if (!is_killed && pod.role == "virt-handler" && container.name == "virt-launcher") {
        problem.remedy.text +=
            "; it runs libvirt and QEMU to probe the node, so check /dev/kvm, and that no AppArmor "
            "profile of the host's libvirt (usr.sbin.libvirtd) forbids /usr/libexec/qemu-kvm";
    } else if (!is_killed && pod.role == "virt-controller") {
        problem.remedy.text +=
            "; a panic in every replica usually comes from one object, so look for the VM or "
            "migration in the lines before it";
    }
    problem.remedy.actions = {remedy::kubectl(fmt::format(
        "logs {} -c {} --previous", kubectl_name(pod.meta), shell_word(container.name.view())))};
    problem.evidence.push_back(fmt::format(
        "container {} has restarted {} times{}", container.name.view(), container.restarts,
        container.last_reason.empty() ? "" : ", last after " + container.last_reason.str()));
}

std::string placement_fix(std::string_view component) {
    std::string fix = "make a node available that meets what the scheduler's message names";
    if (component == "virt-api" || component == "virt-controller") {
        fix +=
            ", or set spec.infra.nodePlacement of the KubeVirt object; without it the pod needs a "
            "control-plane node, and {} allows any node";
    } else if (component.starts_with("cdi-") && component != "cdi-operator") {
        fix += ", or change spec.infra of the CDI object";
    }
    return fix;
}

}  // namespace

PodHealth health_of(const Facts& facts, const kube::PodRecord& pod) {
    if (pod.is_final()) {
        return PodHealth::ended;
    }
    if (pod.deletion) {
        return facts.is_overdue(pod.deletion, usual::reaction) ? PodHealth::failing
                                                               : PodHealth::changing;
    }
    if (const auto* crashing = crashing_container(facts, pod)) {
        // virt-scout's agent, which is listed first, protects VMs without its listener.
        const bool agent_works = pod.app == "virt-scout-agent" && crashing->name == "listener" &&
                                 !pod.containers.empty() && pod.containers.front().running;
        return agent_works ? PodHealth::working : PodHealth::failing;
    }
    const auto is_stopped = [](const kube::ContainerRecord& each) {
        return !each.waiting.empty() || each.exit_code.value_or(0) != 0;
    };
    const auto has_ended = [](const kube::ContainerRecord& each) {
        return each.exit_code.has_value();
    };
    const auto* ready = kube::find_condition(pod.conditions, "Ready");
    // An export without statuses has no phase.
    if ((pod.phase == "Running" || pod.phase.empty()) &&
        (ready == nullptr || kube::is_true(ready)) && find_container(pod, is_stopped) == nullptr &&
        std::ranges::none_of(pod.containers, has_ended)) {
        return PodHealth::working;
    }
    const auto limit = find_container(pod, lacks_image) == nullptr ? usual::start : usual::reaction;
    return facts.is_overdue(unready_since(pod), limit) ? PodHealth::failing : PodHealth::changing;
}

const kube::PodRecord* best_pod(const Facts& facts, const ComponentPods& pods) {
    const auto health = [&facts](const kube::PodRecord* pod) { return health_of(facts, *pod); };
    return pods.empty() ? nullptr : std::ranges::max(pods, {}, health);
}

Problem pod_problem(const Facts& facts, std::string_view component, const kube::PodRecord& pod) {
    const auto since = pod.deletion ? pod.deletion : unready_since(pod);
    Problem problem{
        .cause = std::string{component},
        .summary = fmt::format("a {} pod", component),
        .text = fmt::format("The {} pod {} does not work.", component, pod.meta.name),
        .remedy = {.text = "repair what the pod's status and Events name",
                   .actions = {remedy::kubectl("describe pod " + kubectl_name(pod.meta))}},
        .since = since,
        .evidence = facts.evidence_of(pod)};
    if (const auto* crashing = crashing_container(facts, pod)) {
        explain_crash(pod, *crashing, problem);
    } else if (find_container(pod, lacks_image) != nullptr) {
        problem.cause += "-image-pull";
        problem.summary += " whose image cannot be pulled";
        problem.remedy.text =
            "correct the image's name or its pull secret, or let the node reach the registry";
    } else if (pod.node.empty()) {
        problem.cause += "-unschedulable";
        problem.summary += " that no node accepts";
        problem.remedy.text = placement_fix(component);
    } else {
        problem.cause += "-not-ready";
        problem.summary += " that is not ready";
        problem.text =
            fmt::format("The {} pod {} has been {}{}.", component, pod.meta.name,
                        pod.deletion ? "terminating" : "unready", facts.duration_since(since));
    }
    return problem;
}

std::string_view kubevirt_namespace(const Facts& facts) {
    const auto* kubevirt = cluster::kubevirt_in_force(facts.records().kubevirts);
    return kubevirt == nullptr ? std::string_view{} : kubevirt->meta.space.view();
}

bool is_beside_kubevirt(const Facts& facts, const kube::PodRecord& pod) {
    const auto space = kubevirt_namespace(facts);
    return space.empty() || pod.meta.space.view() == space;
}

bool shows_all_components(const Facts& facts) {
    const auto is_of_kubevirt = [&facts](const kube::PodRecord& pod) {
        return pod.role.view().starts_with("virt-") && is_beside_kubevirt(facts, pod);
    };
    return cluster::has_all_pods(facts.dump()) && facts.has_all("Pod") &&
           (std::ranges::any_of(facts.records().handlers, is_of_kubevirt) ||
            std::ranges::any_of(facts.records().system_pods, is_of_kubevirt));
}

std::vector<std::string> workload_warnings(const Facts& facts, std::string_view component) {
    const kube::SeenEvent* newest = nullptr;
    for (const auto& event : facts.records().events) {
        if (event.warning && (event.kind == "DaemonSet" || event.kind == "ReplicaSet") &&
            event.name.view().starts_with(component) &&
            (newest == nullptr || event.at > newest->at)) {
            newest = &event;
        }
    }
    return newest == nullptr ? std::vector<std::string>{} : std::vector{quote(*newest)};
}

}  // namespace scout::assess
