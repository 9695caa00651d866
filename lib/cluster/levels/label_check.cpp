// SPDX-License-Identifier: Apache-2.0
#include "cluster/levels/label_check.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "cluster/model/kubevirt_version.h"
#include "cluster/model/node_state.h"
#include "migration/core/verdict.h"
#include "migration/labels/labels.h"

namespace scout::cluster {
namespace {

std::string or_none(const std::optional<unsigned>& level) {
    return level ? std::to_string(*level) : std::string{"none"};
}

/// Of nodes that carry one: where nobody writes levels nothing is missing. Levels are sorted by
/// name.
void check_levels(const LabelledNodes& labelled, const std::vector<NodeLevel>& levels,
                  migration::Layer layer, std::vector<migration::NodeFindings>& findings) {
    for (std::size_t i = 0; i < findings.size(); ++i) {
        const auto& labels = labelled.nodes[i].labels;
        const auto carried = labels.find(std::string{level_label});
        const auto level = std::lower_bound(
            levels.begin(), levels.end(), findings[i].node,
            [](const NodeLevel& each, const std::string& name) { return each.name < name; });
        if (carried == labels.end() || level == levels.end() || level->name != findings[i].node ||
            carried->second == or_none(level->level)) {
            continue;
        }
        findings[i].findings.push_back(
            {.severity = migration::Severity::note,
             .code = migration::FindingCode::level,
             .text =
                 std::string{level_label} + " is " + migration::or_unstated(carried->second) +
                 ", but the other labels give " + or_none(level->level) + " (layer " +
                 std::string{to_string(layer)} +
                 "): initial placement uses this label; check that a virt-scout aggregator is the "
                 "leader, may write the label, and uses that layer (see its log and /readyz)",
             .keys = {std::string{level_label}}});
    }
}

/// Launcher pods select a machine type only since KubeVirt 1.6.
void apply_machine_type_version(const std::optional<KubeVirtVersion>& version,
                                std::vector<migration::LabelFinding>& findings) {
    const auto found = std::ranges::find(findings, migration::FindingCode::missing_machine_type,
                                         &migration::LabelFinding::code);
    if (found == findings.end()) {
        return;
    }
    if (version && *version < KubeVirtVersion{.major = 1, .minor = 6}) {
        findings.erase(found);
    } else if (!version && found->keys.front() == migration::label::machine_type) {
        found->severity = migration::Severity::note;
        found->text =
            "no machine-type label, which only KubeVirt 1.6 and later require; the version is "
            "unknown, so add the KubeVirt object with its status to the input";
        std::ranges::stable_sort(findings, {}, &migration::LabelFinding::severity);
    }
}

std::vector<migration::NodeFindings> check_labelled_nodes(const Objects& objects,
                                                          const LabelledNodes& labelled,
                                                          const migration::CpuMap* map) {
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    std::set<std::string, std::less<>> obsolete;
    migration::LabelOptions told;
    if (kubevirt != nullptr && kubevirt->obsolete_cpu_models) {
        for (const auto& model : *kubevirt->obsolete_cpu_models) {
            obsolete.insert(model.str());
        }
        told.obsolete_models = &obsolete;
    }
    migration::LabelCheckOptions check{.map = map,
                                       .kubevirt = kubevirt == nullptr ? nullptr : &told};
    if (kubevirt != nullptr) {
        for (const auto& node : labelled.nodes) {
            const auto told_arch = node.labels.find(migration::label::arch);
            const auto [place, fresh] = check.machine_types.try_emplace(
                told_arch == node.labels.end() ? std::string{} : told_arch->second);
            if (fresh) {
                place->second = default_machine(objects.kubevirts, place->first);
            }
        }
    }
    auto findings = migration::check_labels(labelled.nodes, check);
    for (auto& node : findings) {
        apply_machine_type_version(installed_version(kubevirt), node.findings);
    }
    return findings;
}

}  // namespace

std::vector<migration::NodeFindings> check_kubevirt_labels(const Objects& objects,
                                                           const migration::CpuMap* map) {
    return check_labelled_nodes(objects, labelled_nodes(objects.nodes), map);
}

std::vector<migration::NodeFindings> check_labels(const Objects& objects, WallTime now,
                                                  LevelOptions options) {
    const auto labelled = labelled_nodes(objects.nodes);
    auto findings = check_labelled_nodes(objects, labelled, options.map);
    options.most_refusals = 0;
    options.names_destinations = false;
    check_levels(labelled, judge_levels(objects, now, options).nodes, options.layer, findings);
    return findings;
}

}  // namespace scout::cluster
