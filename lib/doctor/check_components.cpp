// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/evacuation/vm_protection.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_components.h"
#include "cluster/source/collection.h"
#include "doctor/checks.h"
#include "doctor/fixes.h"
#include "doctor/handler_patch.h"
#include "migration/remedy/remedy.h"

namespace scout::doctor {
namespace {

using cluster::KubeVirtComponents;
using kube::Component;

Fix show_component(const Installation& installation, Component component, std::string advice) {
    return {.text = std::move(advice),
            .commands = {installation.commands.kubectl(
                fmt::format("get pods -A -l kubevirt.io={} -o wide", to_string(component)))}};
}

void check_components_run(const Installation& installation, const KubeVirtComponents& components,
                          Check& check) {
    std::map<std::string_view, bool> has_vms;
    // A node that KubeVirt no longer uses keeps the label, with the value false.
    for (const auto* node : installation.vm_nodes) {
        if (node->labels.find("kubevirt.io/schedulable") == "true") {
            has_vms.emplace(node->meta.name, false);
        }
    }
    for (const auto& vmi : installation.input.dump.objects.vmis) {
        if (cluster::is_running(vmi)) {
            has_vms[vmi.node.view()] = true;
        }
    }
    for (const auto& [node, in_use] : has_vms) {
        for (const auto component : components.down(node)) {
            const bool handler = component == Component::handler;
            check.add(
                {.code = handler ? "virt-handler-not-running" : "kubevirt-component-down",
                 .status = in_use || !handler ? Severity::error : Severity::warning,
                 .message =
                     handler ? fmt::format("virt-handler is not running on a node, so {}.",
                                           in_use ? "its VMs cannot migrate" : "it can take no VM")
                             : fmt::format("No replica of {} is running, so no VM can migrate.",
                                           to_string(component)),
                 .nodes = handler ? std::vector{std::string{node}} : std::vector<std::string>{},
                 .fix = show_component(
                     installation, component,
                     "Check the pods, and their nodes for pressure and NoExecute taints.")});
        }
    }
}

void check_handlers_stay(const Installation& installation, const KubeVirtComponents& components,
                         Check& check) {
    migration::StopCauses causes;
    std::vector<std::string> nodes;
    for (const auto* node : installation.vm_nodes) {
        const auto& name = node->meta.name;
        const auto* const handler = components.handler_like(name);
        if (handler == nullptr) {
            continue;
        }
        const auto found = cluster::causes_that_remove(*handler, nullptr);
        if (!found.empty()) {
            causes.insert(found.begin(), found.end());
            nodes.push_back(name);
        }
    }
    if (causes.empty()) {
        return;
    }
    check.add({.code = "virt-handler-evictable",
               .status = Severity::warning,
               .message = fmt::format("VMs are not protected against {}, because virt-handler "
                                      "would stop before they have migrated.",
                                      migration::causes_text(causes)),
               .nodes = std::move(nodes),
               .fix = causes.contains(migration::StopCause::shutdown)
                          ? Fix{.text = "Restore virt-handler's PriorityClass, "
                                        "kubevirt-cluster-critical, and check again."}
                          : keep_handler_running(installation, causes)});
}

void check_vm_priorities(const Installation& installation, const KubeVirtComponents& components,
                         Check& check) {
    Finding finding{.code = "vm-outranks-virt-handler",
                    .status = Severity::warning,
                    .message =
                        "A VM's priority is not below virt-handler's, so the kubelet may stop "
                        "virt-handler first."};
    for (const auto& launcher : installation.input.dump.objects.launchers) {
        const auto* const handler = components.handler_like(launcher.node.view());
        if (handler != nullptr && !launcher.is_final() && launcher.priority > 0 &&
            cluster::causes_that_remove(*handler, &launcher)
                .contains(migration::StopCause::shutdown)) {
            finding.objects.push_back(
                fmt::format("{}/{}", launcher.meta.space.view(), launcher.vmi_name));
        }
    }
    if (!finding.objects.empty()) {
        check.add(with_vm_fix(installation, std::move(finding), [](const std::string& vm) {
            return remedy::Remedy{
                .text = "give the VM a PriorityClass below 1000000000, and restart it",
                .actions = remedy::change_and_restart(vm)};
        }));
    }
}

Fix spread_replicas(const Installation& installation, const KubeVirtComponents::Pods& replicas) {
    constexpr const char* placement =
        "By default KubeVirt runs them only on control-plane nodes; spec.infra.nodePlacement "
        "changes that.";
    if (replicas.size() == 1) {
        return {.text = fmt::format("Run two replicas on different nodes: see spec.infra.replicas "
                                    "in the KubeVirt object. {}",
                                    placement)};
    }
    const auto& meta = replicas.back()->meta;
    return {.text = fmt::format("Delete one replica. Its replacement prefers another node. {}",
                                placement),
            .commands = {installation.commands.kubectl(fmt::format(
                "-n {} delete pod {}", shell_word(meta.space.view()), shell_word(meta.name)))}};
}

void check_replicas_apart(const Installation& installation, const KubeVirtComponents& components,
                          Check& check) {
    for (const auto* node : installation.vm_nodes) {
        const auto& name = node->meta.name;
        for (const auto& [component, causes] : components.removed_with(name, nullptr)) {
            if (component == Component::handler) {
                continue;
            }
            check.add({.code = "kubevirt-replicas-together",
                       .status = Severity::warning,
                       .message = fmt::format("All running replicas of {} are on one node, so its "
                                              "VMs are not protected against {}.",
                                              to_string(component), migration::causes_text(causes)),
                       .nodes = {name},
                       .fix = spread_replicas(installation, components.only_on(component, name))});
        }
    }
}

}  // namespace

void check_components(const Installation& installation, Check& check) {
    if (installation.kubevirt == nullptr) {
        return;
    }
    const auto& input = installation.input;
    const bool complete = input.live || cluster::has_all_pods(input.dump);
    KubeVirtComponents components(
        installation.kubevirt, complete ? cluster::PodList::complete : cluster::PodList::partial);
    for (const auto& pod : input.dump.objects.components) {
        components.add(pod);
    }
    if (!components.known()) {
        // Without any pods, other checks are unknown too. Otherwise the exit code stays as it is.
        if (!input.all("Pod").empty() || check.has_read("Pod")) {
            check.add({.code = "components-unchecked",
                       .status = Severity::warning,
                       .message = "KubeVirt's own pods were not checked, because no virt-handler "
                                  "pod was found.",
                       .fix = show_component(installation, Component::handler,
                                             "Check with an account or a dump that can list the "
                                             "pods of all namespaces.")});
        }
        return;
    }
    check_components_run(installation, components, check);
    check_handlers_stay(installation, components, check);
    check_vm_priorities(installation, components, check);
    // With one node there is nowhere to migrate to.
    if (installation.vm_nodes.size() > 1) {
        check_replicas_apart(installation, components, check);
    }
    check.pass("KubeVirt's own pods outlast the VMs under pressure and NoExecute taints.");
}

}  // namespace scout::doctor
