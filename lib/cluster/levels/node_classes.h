// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "cluster/model/objects.h"
#include "migration/cpu/cpu_map.h"
#include "migration/placement/comparison.h"

namespace scout::cluster {

/// Equal machines measure frequencies that are some kHz apart (case 14), which matters to guests
/// with a pinned one alone.
enum class TscLabels : std::uint8_t { ignored, told_apart };

enum class GuestsFrom : std::uint8_t { this_cluster, another_cluster };

/// The nodes of a cluster by what both layers go by: the labels that the stock gate reads, and the
/// CPUProfile. A cluster has many nodes and few classes. Nodes are given by their places in
/// Objects::nodes. Refers to the map, which may be null. Pure; any thread.
class NodeClasses {
public:
    NodeClasses(const Objects& objects, const migration::CpuMap* map, TscLabels tsc,
                GuestsFrom guests = GuestsFrom::this_cluster);

    /// From 0 on.
    [[nodiscard]] std::size_t class_of(std::size_t node) const { return class_of_.at(node); }
    /// As is_of_kubevirt() of its object.
    [[nodiscard]] bool is_of_kubevirt(std::size_t node) const {
        return classes_[class_of(node)].of_kubevirt;
    }

    [[nodiscard]] const migration::StockNode& stock_of(std::size_t node_class) const {
        return classes_[node_class].stock;
    }

    /// Of each class, what both layers say of that guest's CPU there. arm64 has no CPU models to
    /// compare: the verdict is the gate's, unless labels show that the nodes' CPUs may differ.
    [[nodiscard]] std::vector<migration::Comparison> compare(
        const migration::PreparedGuest& guest) const;
    /// Of each class, whether it has those of these labels that the stock gate reads.
    [[nodiscard]] std::vector<bool> carry(const migration::Labels& asked) const;

private:
    struct Class {
        Class(const Objects& objects, const kube::Node& node, migration::Labels of_gate,
              const migration::CpuMap* map);
        Class(const Class&) = delete;
        Class& operator=(const Class&) = delete;
        Class(Class&&) = delete;
        Class& operator=(Class&&) = delete;
        ~Class() = default;

        bool of_kubevirt;
        migration::Labels labels;
        migration::StockNode stock;
        migration::Profile profile;
        migration::HostFacts facts;
        migration::PreparedNode prepared;  ///< refers to profile and facts
    };

    [[nodiscard]] std::vector<migration::Comparison> compare_each(
        const migration::PreparedGuest& guest) const;

    std::deque<Class> classes_;
    bool arm64_by_gate_;
    std::vector<std::size_t> class_of_;
};

}  // namespace scout::cluster
