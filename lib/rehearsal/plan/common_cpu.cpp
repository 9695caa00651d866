// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/common_cpu.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "cluster/model/node_profile.h"
#include "cluster/model/node_state.h"
#include "migration/core/feature_set.h"
#include "migration/cpu/baseline.h"
#include "migration/cpu/profile.h"
#include "migration/labels/labels.h"
#include "migration/labels/stock_gate.h"

namespace scout::rehearsal {
namespace {

std::string cpu_family(const kube::Node& node) {
    std::string family{node.labels.find(migration::label::arch).value_or("")};
    for (const auto& vendor : node.labels.with_prefix(migration::label::vendor)) {
        family += vendor.first.view();
    }
    return family;
}

/// The features that the guest has now, and the baseline's model lacks.
std::optional<migration::FeatureSet> features_beyond(const migration::Baseline& baseline,
                                                     const kube::Vmi& vmi,
                                                     const migration::CpuMap* map) {
    const auto model = vmi.cpu_model.view();
    if (model.empty() || model.starts_with("host-")) {
        const auto loss = baseline.losses.find(vmi.node.str());
        return loss == baseline.losses.end() ? std::nullopt : loss->second.features;
    }
    const auto* own = map == nullptr ? nullptr : map->find(model);
    const auto* common = map == nullptr ? nullptr : map->find(baseline.model.value_or(""));
    if (own == nullptr || common == nullptr) {
        return std::nullopt;
    }
    return migration::subtract(own->features, common->features);
}

}  // namespace

const migration::Baseline& CommonCpus::baseline_of(const kube::Node& home) {
    const auto [known, is_new] = baselines_.try_emplace(cpu_family(home));
    if (!is_new) {
        return known->second;
    }
    std::vector<migration::Profile> profiles;
    profiles.reserve(objects_->nodes.size());
    std::vector<migration::NamedProfile> hosts;
    std::vector<const kube::Node*> nodes;
    for (const auto& node : objects_->nodes) {
        if (cpu_family(node) == known->first &&
            node.labels.find(migration::label::schedulable) == "true") {
            const auto stock = migration::stock_node(cluster::plain_labels(node.labels));
            profiles.push_back(
                cluster::truth_profile(cluster::node_profile(node, stock, *objects_), stock, map_));
            hosts.push_back({.name = node.meta.name, .profile = profiles.back()});
            nodes.push_back(&node);
        }
    }
    if (hosts.size() > 1) {
        known->second = migration::find_baseline(hosts, map_);
    }
    // A required feature becomes a node selector.
    const auto lacks_label = [&nodes](const std::string& feature) {
        const auto label = std::string{migration::label::cpu_feature} + feature;
        return std::ranges::any_of(
            nodes, [&label](const auto* node) { return node->labels.find(label) != "true"; });
    };
    if (auto& features = known->second.custom_features) {
        std::erase_if(*features, lacks_label);
    }
    return known->second;
}

std::optional<CommonCpu> CommonCpus::of(const kube::Vmi& vmi, const kube::Node& home) {
    const auto& baseline = baseline_of(home);
    const auto model = baseline.model.value_or("");
    if (model.empty() || vmi.cpu_model == model ||
        !home.labels.contains(std::string{migration::label::cpu_model} + model)) {
        return std::nullopt;
    }
    CommonCpu out{.model = model,
                  .kept = migration::without_vmx_details(
                      baseline.custom_features.value_or(migration::FeatureSet{}))};
    if (const auto beyond = features_beyond(baseline, vmi, map_)) {
        out.kept = migration::intersect(out.kept, *beyond);
        out.lost = migration::without_vmx_details(migration::subtract(*beyond, out.kept));
    }
    return out;
}

}  // namespace scout::rehearsal
