// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/default_model.h"

#include <string_view>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cluster/model/find_vmi.h"
#include "doctor/input.h"

namespace scout::cli {
namespace {

std::string_view node_label(const kube::Node& node, std::string_view key) {
    return node.labels.find(key).value_or("");
}

std::string default_model_patch(const kube::KubeVirt& kubevirt, const std::string& model,
                                const migration::PrintedCommands& commands) {
    const auto ns = shell_word(kubevirt.meta.space.view());
    if (doctor::is_hyperconverged(kubevirt.meta.name)) {
        return commands.kubectl(fmt::format(
            "patch -n {} hyperconvergeds.v1beta1.hco.kubevirt.io kubevirt-hyperconverged "
            R"(--type merge -p '{{"spec":{{"defaultCPUModel":"{}"}}}}')",
            ns, model));
    }
    return commands.kubectl(fmt::format(
        R"(patch -n {} kubevirt {} --type merge -p '{{"spec":{{"configuration":{{"cpuModel":"{}"}}}}}}')",
        ns, shell_word(kubevirt.meta.name), model));
}

/// KubeVirt writes the default into the VMI, so a VMI does not show whether its VM names a model.
std::vector<std::string> vms_on_default_model(const cluster::Objects& objects,
                                              const kube::KubeVirt& kubevirt,
                                              const std::string& model) {
    std::vector<std::string> out;
    for (const auto& vmi : objects.vmis) {
        const auto own = vmi.cpu_model.view();
        const bool follows = own.empty() || own == "host-model" || own == kubevirt.cpu_model.view();
        if (follows && own != model && vmi.phase != "Succeeded" && vmi.phase != "Failed") {
            out.push_back(cluster::full_name(vmi.meta));
        }
    }
    return out;
}

}  // namespace

std::optional<DefaultModel> plan_default_model(const migration::Baseline& baseline,
                                               const cluster::Objects& objects,
                                               const migration::PrintedCommands& commands) {
    const auto* kubevirt = cluster::kubevirt_in_force(objects.kubevirts);
    const auto model = baseline.model.value_or("");
    if (kubevirt == nullptr || shell_word(model) != model) {
        return std::nullopt;
    }
    DefaultModel plan{.is_set = kubevirt->cpu_model == model};
    bool ruled_out = false;
    const auto label = "cpu-model.node.kubevirt.io/" + model;
    for (const auto& node : objects.nodes) {
        const auto schedulable = node_label(node, "kubevirt.io/schedulable");
        // VMs on arm64 are always host-passthrough.
        if (!schedulable.empty() && node_label(node, "kubernetes.io/arch") != "arm64" &&
            node_label(node, label) != "true") {
            plan.nodes_without_model.push_back(node.meta.name);
            ruled_out = ruled_out || schedulable == "true";
        }
    }
    if (!ruled_out && !plan.is_set) {
        plan.patch = default_model_patch(*kubevirt, model, commands);
    }
    if (!objects.vmis.empty() && (plan.is_set || !ruled_out)) {
        plan.vms = vms_on_default_model(objects, *kubevirt, model);
    }
    return plan;
}

void add_default_model_keys(boost::json::object& object, const std::optional<DefaultModel>& plan) {
    object["patch"] = json_text_or_null(plan ? plan->patch : "");
    object["nodesWithoutModel"] =
        json_list_or_null(plan ? std::optional{plan->nodes_without_model} : std::nullopt);
    object["vmsToRestart"] = json_list_or_null(plan ? plan->vms : std::nullopt);
}

std::string default_model_text(const DefaultModel& plan, const TableStyle& style) {
    const auto nodes = some_names(plan.nodes_without_model, style);
    if (!plan.is_set && plan.patch.empty()) {
        return "\n" + prose(
                          "Do not make it the cluster's default. These nodes accept VMs and "
                          "have no label for it: " +
                              nodes,
                          style);
    }
    auto out = plan.is_set ? prose("It is the cluster's default already.", style)
                           : prose("To make it the cluster's default, run:", style) + "  " +
                                 printable(plan.patch) + "\n";
    if (!nodes.empty()) {
        out += prose(
            "VMs with this model cannot run on these nodes, which have no label for it: " + nodes,
            style, 0, Tone::doubtful);
    }
    if (!plan.vms) {
        out += prose("No VMI was read. A running VM gets the model when it restarts.", style);
    } else if (!plan.vms->empty()) {
        out += prose(fmt::format("Restart {} to apply it: {}", count_of(plan.vms->size(), "VM"),
                                 some_names(*plan.vms, style)),
                     style) +
               prose("If a VM or its instance type sets cpu.model, change it there first.", style);
    }
    return "\n" + out;
}

}  // namespace scout::cli
