// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "migration/cpu/cpu_map.h"
#include "migration/cpu/profile.h"
#include "migration/labels/stock_gate.h"

/// A node of which nothing but its labels is known, as if its documents were (design §5): so that
/// every question has one way to its answer. Pure; any thread; nothing here fails.
namespace scout::migration {

/// What the KubeVirt object says about the labeller.
struct Labeller {
    bool labels_unusable_models = false;        ///< true from KubeVirt 1.6.4 on
    std::optional<FeatureSet> obsolete_models;  ///< none: the built-in list
};

/// Its host-model guest has what is required, and what of its model the node's own feature labels
/// confirm; its hypervisor supports its feature labels. The vendor is left open unless exactly one
/// is labelled: the model tells it then. No host-model unless exactly one is labelled (case 12).
/// Labels do not tell emulation: KubeVirt's nodes are taken for KVM. `map` may be null: then the
/// feature labels alone stand for the model.
[[nodiscard]] Profile label_profile(const StockNode& node, const CpuMap* map,
                                    const Labeller& labeller = {});

/// What travels beside a profile, as far as labels tell it: the TSC.
[[nodiscard]] HostFacts label_facts(const StockNode& node);

}  // namespace scout::migration
