// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "bench/fleet.h"
#include "kube/objects/node.h"

namespace scout::bench {

/// "node-NUMBER". Equal texts have the same bytes, as those of nodes that were read. One thread.
[[nodiscard]] inline kube::Node node_object(const Node& node, std::size_t number) {
    static kube::TextPool texts;
    std::vector<kube::Labels::Entry> labels;
    labels.reserve(node.labels.size());
    for (const auto& [key, value] : node.labels) {
        labels.emplace_back(texts.get(key), texts.get(value));
    }
    kube::Node out;
    out.meta.name = "node-" + std::to_string(number);
    out.labels = kube::Labels{std::move(labels)};
    return out;
}

}  // namespace scout::bench
