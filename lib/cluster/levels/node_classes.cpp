// SPDX-License-Identifier: Apache-2.0
#include "cluster/levels/node_classes.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <boost/container_hash/hash.hpp>

#include "cluster/model/node_profile.h"
#include "cluster/model/node_state.h"
#include "migration/labels/label_profile.h"

namespace scout::cluster {
namespace {

namespace label = migration::label;

/// How the keys begin that stock_node() reads; those of the TSC last.
constexpr std::array<std::string_view, 10> gate_prefixes{
    label::cpu_feature, "cpu-model",         label::vendor,   "host-model-", label::arch,
    label::schedulable, label::machine_type, label::obsolete, "cpu-timer.",  label::tsc_scheduling};
constexpr std::size_t of_tsc = 2;

/// What nodes of a class have in common. Refers to the node.
struct Traits {
    std::array<std::span<const SharedMap::Entry>, gate_prefixes.size()> labels;
    std::string_view profile;
    bool of_kubevirt;

    Traits(const kube::Node& node, TscLabels tsc)
        : profile(named_profile(node)), of_kubevirt(is_of_kubevirt(node)) {
        const auto read = labels.size() - (tsc == TscLabels::ignored ? of_tsc : 0);
        for (std::size_t i = 0; i < read; ++i) {
            labels.at(i) = node.labels.with_prefix(gate_prefixes.at(i));
        }
    }

    bool operator==(const Traits& other) const {
        return profile == other.profile && of_kubevirt == other.of_kubevirt &&
               std::ranges::equal(labels, other.labels, std::ranges::equal);
    }
};

/// Reading all bytes of all labels would take longer than the answer: of a long run the lengths
/// and the last letters of some keys tell enough.
struct TraitsHash {
    std::size_t operator()(const Traits& traits) const {
        constexpr std::size_t short_run = 4;
        const std::hash<std::string_view> of_text;
        auto hash = of_text(traits.profile);
        for (const auto run : traits.labels) {
            std::size_t sum = run.size();
            for (std::size_t i = 0; i < run.size(); i += run.size() <= short_run ? 1 : short_run) {
                const auto& [key, value] = run[i];
                const auto text = key.view();
                sum = sum * 31 + (run.size() <= short_run
                                      ? of_text(text) + of_text(value.view())
                                      : text.size() + static_cast<unsigned char>(text.back()));
            }
            boost::hash_combine(hash, sum);
        }
        return hash;
    }
};

migration::Labels labels_of(const Traits& traits) {
    migration::Labels out;
    for (const auto run : traits.labels) {
        for (const auto& [key, value] : run) {
            out.emplace_hint(out.end(), key.view(), value.view());
        }
    }
    return out;
}

/// One reason of the stock layer in place of all that follows from it.
void refuse_without_handler(migration::Comparison& answer) {
    std::erase_if(answer.reasons, [](const migration::Reason& each) {
        return each.layer == migration::Layer::stock;
    });
    answer.gate = migration::Verdict::unknown;
    migration::refuse(
        answer, {.code = migration::ReasonCode::unschedulable,
                 .layer = migration::Layer::stock,
                 .text = "the target node has no KubeVirt labels: virt-handler does not run on it",
                 .keys = {std::string{label::schedulable}}});
}

/// KubeVirt labels no arm64 CPU. Cloud providers and Node Feature Discovery may.
bool arm64_nodes_look_alike(const std::vector<kube::Node>& nodes) {
    constexpr std::array<std::string_view, 3> hints{"node.kubernetes.io/instance-type",
                                                    "feature.node.kubernetes.io/cpu-model.",
                                                    "feature.node.kubernetes.io/cpu-cpuid."};
    const kube::Node* first = nullptr;
    for (const auto& node : nodes) {
        if (node.labels.find(label::arch) != "arm64" || !is_of_kubevirt(node)) {
            continue;
        }
        first = first == nullptr ? &node : first;
        for (const auto hint : hints) {
            if (!std::ranges::equal(first->labels.with_prefix(hint),
                                    node.labels.with_prefix(hint))) {
                return false;
            }
        }
    }
    return true;
}

bool is_arm64_under_kvm(const migration::GuestCpu& guest) {
    return guest.arch == "aarch64" && guest.virt_type == "kvm" &&
           guest.mode == migration::CpuMode::host_passthrough;
}

/// The truth stays unknown. One reason replaces those that only say so.
void judge_arm64(migration::Comparison& answer, bool by_gate) {
    std::erase_if(answer.reasons, [](const migration::Reason& each) {
        return each.layer == migration::Layer::truth;
    });
    if (by_gate) {
        answer.verdict = answer.gate;
    }
    answer.reasons.push_back(
        {.code = migration::ReasonCode::not_comparable,
         .layer = migration::Layer::truth,
         .text = std::string{"the guest needs the same CPU type on the target, and KubeVirt "
                             "publishes none for arm64: "} +
                 (by_gate ? "only the label check was made"
                          : "the nodes differ in instance type, CPU labels or cluster"),
         .keys = {"aarch64"}});
}

}  // namespace

NodeClasses::Class::Class(const Objects& objects, const kube::Node& node, migration::Labels of_gate,
                          const migration::CpuMap* map)
    : of_kubevirt(cluster::is_of_kubevirt(node)),
      labels(std::move(of_gate)),
      stock(migration::stock_node(labels)),
      profile(truth_profile(node_profile(node, stock, objects), stock, map)),
      facts(migration::label_facts(stock)),
      prepared{
          .truth = migration::prepare(migration::Target{.profile = profile, .facts = facts}, map),
          .stock = stock} {}

NodeClasses::NodeClasses(const Objects& objects, const migration::CpuMap* map, TscLabels tsc,
                         GuestsFrom guests)
    : arm64_by_gate_(guests == GuestsFrom::this_cluster && arm64_nodes_look_alike(objects.nodes)) {
    std::unordered_map<Traits, std::size_t, TraitsHash> known;
    class_of_.reserve(objects.nodes.size());
    for (const auto& node : objects.nodes) {
        const auto [found, is_new] = known.try_emplace(Traits(node, tsc), classes_.size());
        if (is_new) {
            classes_.emplace_back(objects, node, labels_of(found->first), map);
        }
        class_of_.push_back(found->second);
    }
}

std::vector<migration::Comparison> NodeClasses::compare(
    const migration::PreparedGuest& guest) const {
    const auto& truth = guest.truth;
    if (truth.features.known() || !truth.cpu.model_features) {
        return compare_each(guest);
    }
    // No map knows the guest's model, but other nodes may tell what it holds.
    auto cpu = truth.cpu;
    for (const auto& each : classes_) {
        migration::narrow_model(cpu, each.profile);
    }
    return compare_each({.truth = {.cpu = cpu,
                                   .fault = truth.fault,
                                   .vendor = truth.vendor,
                                   .features = truth.features},
                         .stock = guest.stock});
}

std::vector<migration::Comparison> NodeClasses::compare_each(
    const migration::PreparedGuest& guest) const {
    std::vector<migration::Comparison> out;
    out.reserve(classes_.size());
    for (const auto& each : classes_) {
        auto& answer = out.emplace_back(migration::compare(guest, each.prepared));
        if (!each.of_kubevirt) {
            refuse_without_handler(answer);
        } else if (is_arm64_under_kvm(guest.truth.cpu) && each.stock.arch == "arm64") {
            judge_arm64(answer, arm64_by_gate_);
        }
    }
    return out;
}

std::vector<bool> NodeClasses::carry(const migration::Labels& asked) const {
    auto of_gate = asked;
    std::erase_if(of_gate, [](const auto& entry) {
        return std::ranges::none_of(gate_prefixes, [&entry](std::string_view prefix) {
            return entry.first.starts_with(prefix);
        });
    });
    std::vector<bool> out;
    out.reserve(classes_.size());
    for (const auto& each : classes_) {
        out.push_back(std::ranges::includes(each.labels, of_gate));
    }
    return out;
}

}  // namespace scout::cluster
