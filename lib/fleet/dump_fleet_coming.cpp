// SPDX-License-Identifier: Apache-2.0
// What may come to nodes and VMs. The rest is in dump_fleet.cpp.
#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "cluster/evacuation/dump_protection.h"
#include "cluster/evacuation/protection_advice.h"
#include "cluster/evacuation/vm_protection.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/collection.h"
#include "fleet/collected_kubelets.h"
#include "fleet/dump_fleet.h"
#include "fleet/pressure_status.h"
#include "fleet/protection.h"

namespace scout::fleet {
namespace {

constexpr const char* forecast_note =
    "a VM's memory usage and write rate are not known until its launcher pod is terminating: "
    "forecasts assume that all memory is copied once, at 5 Gbit/s (expected) or 1 Gbit/s "
    "(pessimistic); the optimistic one is a lower bound for a guest that uses almost no memory";
constexpr const char* components_note =
    "KubeVirt's own pods were not checked, because no virt-handler pod was found: disk pressure "
    "or a NoExecute taint may stop virt-handler together with the VMs";
constexpr const char* target_note =
    "target nodes are not checked: run 'scoutctl drain-plan NODE' to check them";
constexpr const char* kubelet_note =
    "the kubelet's grace period is not known for every node: it is one second at a hard threshold, "
    "evictionMaxPodGracePeriod at a soft threshold, and shutdownGracePeriod at a node shutdown";
constexpr const char* thresholds_note =
    "kubelet eviction thresholds and current usage are not in the API server: agents report them "
    "to the leading aggregator; only thresholds that a kubelet reports as exceeded are shown";
constexpr const char* no_agent_note =
    "a node has no thresholds until its agent reports them: the agent needs the kubelet's "
    "configuration";

std::string overhead_note(const migration::MigrationOverhead& overhead) {
    return "forecasts include " + std::to_string(overhead.typical.count()) + " s (at worst " +
           std::to_string(overhead.worst.count()) + " s) to start and finish a migration, " +
           (overhead.samples == 0 ? "the default, because no finished migration was found"
                                  : "learned from " + std::to_string(overhead.samples) +
                                        " of this cluster's migrations");
}

/// Of agents that are heard now: a kubelet may have been configured anew since.
cluster::KubeletWords kubelet_words(const ToldPressures& pressures) {
    cluster::KubeletWords words;
    for (const auto& [node, told] : pressures) {
        const auto& graces = told.report->graces;
        if (graces && told.freshness == "fresh") {
            words.emplace(node, *graces);
        }
    }
    return words;
}

void add_logind_advice(std::vector<cluster::VmProtection>& vms, const ToldPressures& pressures) {
    for (auto& vm : vms) {
        const auto told = pressures.find(vm.node);
        if (told == pressures.end()) {
            continue;
        }
        const auto& report = *told->second.report;
        if (report.graces && report.shutdown_delay) {
            vm.advice = cluster::with_logind_advice(std::move(vm.advice), vm.answer, *report.graces,
                                                    *report.shutdown_delay);
        }
    }
}

}  // namespace

Result<ProtectionListing> protection_of(const cluster::Dump& dump,
                                        const ProtectionQuestion& question,
                                        const std::optional<ToldPressures>& reported,
                                        const cluster::Forecasts* forecasts) {
    std::set<std::string, std::less<>> wanted;
    for (const auto& name : question.vms) {
        const auto vmi = cluster::find_vmi(dump.objects, name);
        if (!vmi) {
            return fail(vmi.error());
        }
        if (!cluster::is_running(**vmi)) {
            return fail(Errc::invalid, "expected a running VM, found '" + name + "' " +
                                           ((*vmi)->deletion ? "being deleted"
                                                             : "in phase " + (*vmi)->phase.str()));
        }
        wanted.insert(cluster::full_name((*vmi)->meta));
    }
    if (!question.node.empty()) {
        if (const auto node = cluster::find_node(dump.objects, question.node); !node) {
            return fail(node.error());
        }
    }
    const auto pressures = reported ? *reported : collected_kubelets(dump);
    const auto kubelets = kubelet_words(pressures);
    const auto pods =
        cluster::has_all_pods(dump) ? cluster::PodList::complete : cluster::PodList::partial;
    const bool lost_config = std::ranges::any_of(dump.left_out, [](const cluster::LeftOut& each) {
        return each.kind == "ScoutConfig" && each.loss == cluster::Loss::unreadable;
    });
    const bool plugins_known =
        !lost_config && (cluster::has_whole_lists(dump) || !dump.objects.plugins.empty());
    ProtectionListing answer{
        .vms = cluster::dump_protections(dump, kubelets, plugins_known, pods, forecasts),
        .notes = {}};
    add_note(answer, migration::NoteKind::background, std::string{forecast_note_code},
             forecast_note);
    add_note(answer, migration::NoteKind::background, std::string{target_note_code}, target_note);
    std::erase_if(answer.vms, [&wanted, &question](const cluster::VmProtection& each) {
        return (!wanted.empty() && !wanted.contains(each.vmi)) ||
               (!question.node.empty() && each.node != question.node);
    });
    add_logind_advice(answer.vms, pressures);
    if (std::any_of(answer.vms.begin(), answer.vms.end(),
                    [](const auto& each) { return !each.kubelet_checked; })) {
        answer.notes.emplace_back(kubelet_note);
    }
    if (!answer.vms.empty()) {
        const auto& any = answer.vms.front();
        answer.notes.push_back(overhead_note(any.answer.overhead));
        if (!any.kubevirt_checked) {
            answer.notes.emplace_back(components_note);
        }
    }
    return answer;
}

Result<ProtectionListing> DumpFleet::protection(const ProtectionQuestion& question) {
    return protection_of(dump_, question, options_.pressures);
}

Result<PressureListing> DumpFleet::pressure(const std::vector<std::string>& names) {
    auto nodes = named(names);
    if (!nodes) {
        return fail(nodes.error());
    }
    if (names.empty()) {
        for (const auto& node : dump_.objects.nodes) {
            nodes->push_back(&node);
        }
    }
    PressureListing answer{
        .nodes = {}, .notes = {}, .hears_agents = options_.pressures.has_value()};
    bool told_of_all = true;
    for (const auto* node : *nodes) {
        auto& line = answer.nodes.emplace_back(pressure_node(*node));
        if (options_.pressures) {
            const auto told = options_.pressures->find(line.name);
            if (told != options_.pressures->end()) {
                line.told = told->second;
            }
        }
        told_of_all = told_of_all && line.told;
    }
    if (!answer.hears_agents) {
        answer.notes.emplace_back(thresholds_note);
    } else if (!told_of_all) {
        answer.notes.emplace_back(no_agent_note);
    }
    return answer;
}

}  // namespace scout::fleet
