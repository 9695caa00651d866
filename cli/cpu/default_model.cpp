// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/default_model.h"

#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cli/output/advice_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cluster/advice/remedies.h"
#include "cluster/model/find_vmi.h"

namespace scout::cli {
namespace {

std::string_view node_label(const kube::Node& node, std::string_view key) {
    return node.labels.find(key).value_or("");
}

void add_default_model_patch(const kube::KubeVirt& kubevirt, const std::string& model,
                             const cluster::Adviser& adviser, DefaultModel& plan) {
    const auto advice =
        adviser.advise({.text = {},
                        .actions = {remedy::Patch{
                            .object = cluster::object_ref("KubeVirt", kubevirt.meta),
                            .body = fmt::format(
                                R"({{"spec":{{"configuration":{{"cpuModel":"{}"}}}}}})", model)}}});
    plan.patch = advice.commands.empty() ? "" : advice.commands.front();
    plan.caveat = advice.fix;
}

remedy::Patch vm_model_patch(const std::string& vm, const std::string& model) {
    const auto slash = vm.find('/');
    return {.object = {.kind = "VirtualMachine",
                       .ns = vm.substr(0, slash),
                       .name = vm.substr(slash + 1)},
            .body = R"({"spec":{"template":{"spec":{"domain":{"cpu":{"model":")" + model +
                    R"("}}}}}})"};
}

void add_restarts(const std::vector<std::string>& vms, const std::string& model,
                  const cluster::Adviser& adviser, DefaultModel& plan) {
    auto& allowed = plan.vms.emplace();
    for (const auto& vm : vms) {
        auto advice = adviser.advise({.text = {}, .actions = {remedy::Restart{.vm = vm}}});
        if (advice.cost == remedy::Cost::refused) {
            // The old model may be what keeps it from starting.
            advice =
                adviser.advise({.text = "set the model in the VM first",
                                .actions = {vm_model_patch(vm, model), remedy::Restart{.vm = vm}}});
        }
        if (advice.cost != remedy::Cost::refused) {
            allowed.push_back(vm);
        }
        if (!advice.fix.empty()) {
            plan.restarts.emplace(vm, std::move(advice));
        }
    }
}

std::string restart_risk_lines(const DefaultModel& plan, const TableStyle& style) {
    constexpr std::size_t max_lines = 3;
    std::string out;
    std::size_t count = 0;
    for (const auto& [vm, advice] : plan.restarts) {
        if (!style.wide && count++ == max_lines) {
            return out + prose(fmt::format("-o wide shows the risks for {}.",
                                           count_of(plan.restarts.size() - max_lines, "more VM")),
                               style);
        }
        out += prose(fmt::format("{}: {}.", vm, advice.fix), style, 0, Tone::doubtful);
    }
    return out;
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
                                               const cluster::Adviser& adviser) {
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
        add_default_model_patch(*kubevirt, model, adviser, plan);
    }
    if (!objects.vmis.empty() && (plan.is_set || !ruled_out)) {
        add_restarts(vms_on_default_model(objects, *kubevirt, model), model, adviser, plan);
    }
    return plan;
}

void add_default_model_keys(boost::json::object& object, const std::optional<DefaultModel>& plan) {
    object["patch"] = json_text_or_null(plan ? plan->patch : "");
    object["nodesWithoutModel"] =
        json_list_or_null(plan ? std::optional{plan->nodes_without_model} : std::nullopt);
    object["vmsToRestart"] = json_list_or_null(plan ? plan->vms : std::nullopt);
    auto& risky = object["restartRisks"].emplace_array();
    if (plan) {
        for (const auto& [vm, advice] : plan->restarts) {
            boost::json::object entry{{"vmi", json_text(vm)}};
            add_advice_keys(entry, advice);
            risky.push_back(std::move(entry));
        }
    }
}

std::string default_model_text(const DefaultModel& plan, const TableStyle& style) {
    const auto nodes = some_names(plan.nodes_without_model, style);
    const auto caveat = plan.caveat.empty() ? "" : prose("Note: " + plan.caveat + ".", style);
    if (plan.patch.empty() && !caveat.empty()) {
        return "\n" + caveat;
    }
    if (!plan.is_set && plan.patch.empty()) {
        return "\n" + prose(
                          "Do not make it the cluster's default. These nodes accept VMs and "
                          "have no label for it: " +
                              nodes,
                          style);
    }
    auto out = plan.is_set ? prose("It is the cluster's default already.", style)
                           : prose("To make it the cluster's default, run:", style) + "  " +
                                 printable(plan.patch) + "\n" + caveat;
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
    return "\n" + out + restart_risk_lines(plan, style);
}

}  // namespace scout::cli
