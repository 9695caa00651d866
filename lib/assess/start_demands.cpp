// SPDX-License-Identifier: Apache-2.0
// What a launcher pod demands and no node offers.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/facts.h"
#include "assess/start_steps.h"
#include "assess/vm_facts.h"
#include "cluster/guard/by_name.h"
#include "cluster/model/name_list.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "migration/placement/node_selector.h"

namespace scout::assess {
namespace {

using LabelCause = std::pair<std::string_view, std::string_view>;

/// By the start of a label's key. A node without virt-handler lacks the other labels too, so that
/// one is tried first.
constexpr auto label_causes = std::to_array<LabelCause>({
    {"kubevirt.io/schedulable", "unschedulable/handler"},
    {"kubernetes.io/arch", "unschedulable/machine"},
    {"machine-type.node.kubevirt.io/", "unschedulable/machine"},
    {"cpu-model.node.kubevirt.io/", "unschedulable/cpu"},
    {"cpu-feature.node.kubevirt.io/", "unschedulable/cpu"},
    {"cpu-vendor.node.kubevirt.io/", "unschedulable/cpu"},
    {"node-labeller.kubevirt.io/obsolete-host-model", "unschedulable/host-model"},
    {"cpumanager", "unschedulable/cpu-manager"},
    {"kubevirt.io/cpumanager", "unschedulable/cpu-manager"},
    {"hyperv.node.kubevirt.io/", "unschedulable/hyperv"},
    {"scheduling.node.kubevirt.io/tsc-frequency", "unschedulable/hyperv"},
    {"network.harvesterhci.io/", "unschedulable/network"},
    {"", "unschedulable/selector"},
});

const LabelCause* cause_of_label(const migration::NodeRequirement& demand) {
    return std::ranges::find_if(label_causes, [&demand](const LabelCause& each) {
        return demand.key.starts_with(each.first);
    });
}

/// Adds the values with which other terms select the same label. Returns false if a term can match
/// without the demand.
bool widen_to_all_terms(const std::vector<migration::NodeSelectorTerm>& terms,
                        migration::NodeRequirement& demand) {
    for (const auto& term : terms) {
        const auto same = std::ranges::find_if(term.expressions, [&demand](const auto& each) {
            return each.key == demand.key && each.op == "In" && demand.op == "In";
        });
        if (std::ranges::count(term.expressions, demand) > 0) {
            continue;
        }
        if (same == term.expressions.end()) {
            return false;
        }
        for (const auto& value : same->values) {
            if (std::ranges::count(demand.values, value) == 0) {
                demand.values.push_back(value);
            }
        }
    }
    return true;
}

/// Those that hold whichever term matches. The user's come first, and narrow down the nodes for
/// KubeVirt's.
std::vector<migration::NodeRequirement> label_demands(const migration::scheduling::Pod& pod) {
    std::vector<migration::NodeRequirement> out;
    for (const auto& [key, value] : pod.node_selector) {
        out.push_back({.key = key.str(), .op = "In", .values = {value.str()}});
    }
    const auto terms = pod.node_terms.value_or(std::vector<migration::NodeSelectorTerm>{});
    for (const auto& term : terms) {
        for (auto demand : term.expressions) {
            if (widen_to_all_terms(terms, demand)) {
                out.push_back(std::move(demand));
            }
        }
    }
    std::ranges::stable_sort(out, {}, [](const migration::NodeRequirement& each) {
        const auto* row = cause_of_label(each);
        return std::pair{!row->first.empty(), row};
    });
    return out;
}

std::string names_of_nodes(const std::vector<const kube::Node*>& nodes) {
    std::vector<std::string> names(nodes.size());
    std::ranges::transform(nodes, names.begin(), [](const auto* node) { return node->meta.name; });
    return cluster::first_names(names, 3);
}

void name_unmet_label(const std::vector<kube::Node>& nodes, const migration::scheduling::Pod& pod,
                      UnmetStep& step) {
    std::vector<const kube::Node*> left(nodes.size());
    std::ranges::transform(nodes, left.begin(), [](const kube::Node& node) { return &node; });
    for (const auto& demand : label_demands(pod)) {
        const migration::NodeSelectorTerm term{.expressions = {demand}};
        const auto fails = [&term](const kube::Node* node) {
            return !migration::matches(term, node->labels, node->meta.name);
        };
        if (std::ranges::all_of(left, fails)) {
            const auto op =
                demand.op == "In" ? "=" : " " + demand.op + (demand.values.empty() ? "" : " ");
            const auto label = fmt::format("{}{}{}", demand.key, op, fmt::join(demand.values, ","));
            step.cause = start_cause(cause_of_label(demand)->second, label);
            if (left.size() < nodes.size()) {
                step.detail =
                    fmt::format("Its other selectors leave only {}.", names_of_nodes(left));
            }
            return;
        }
        std::erase_if(left, fails);
    }
    if (std::ranges::all_of(left, [](const kube::Node* node) {
            return node->unschedulable || !node->taints.empty();
        })) {
        step.cause = start_cause("unschedulable/matching-nodes", names_of_nodes(left));
    }
}

std::string device_users_text(const cluster::SchedulingObjects& objects,
                              const std::string& device) {
    const auto has_device = [&device](const migration::scheduling::Resources& resources) {
        const auto found = resources.find(device);
        return found != resources.end() && found->second > 0;
    };
    if (std::ranges::all_of(objects.rooms, [&has_device](const cluster::NodeRoom& each) {
            return each.allocatable && !has_device(*each.allocatable);
        })) {
        return fmt::format("No node in the input offers {}.", device);
    }
    std::vector<std::string> users;
    for (const auto& each : objects.pods) {
        if (!each.final && !each.pod.node.empty() && has_device(each.pod.requests)) {
            users.push_back(
                fmt::format("{}/{} on {}", each.meta.space.view(), each.meta.name, each.pod.node));
        }
    }
    return users.empty() ? ""
                         : fmt::format("The device {} is used by {}.", device,
                                       cluster::first_names(users, 3));
}

}  // namespace

void name_unmet_demand(const VmFacts& vm, UnmetStep& step) {
    const auto& objects = vm.all->dump().objects;
    if (objects.scheduling == nullptr || objects.nodes.empty() || !vm.all->has_all("Node")) {
        return;
    }
    const auto* launcher = vm.launcher();
    const auto* pod = launcher == nullptr ? nullptr
                                          : cluster::guarding::named(objects.scheduling->pods,
                                                                     launcher->meta.space.view(),
                                                                     launcher->meta.name);
    if (step.cause.cause->lookup == remedy::Lookup::device_users) {
        step.detail = device_users_text(*objects.scheduling, step.cause.name);
    } else if (pod != nullptr && step.cause.cause->key == "unschedulable/selector") {
        name_unmet_label(objects.nodes, pod->pod, step);
    }
}

}  // namespace scout::assess
