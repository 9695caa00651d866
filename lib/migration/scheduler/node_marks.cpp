// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/node_marks.h"

#include <algorithm>
#include <limits>

#include "migration/scheduler/volumes.h"

namespace scout::migration::scheduling {

void add_to_shape(std::string& shape, std::string_view text) {
    shape += std::to_string(text.size());
    shape += ':';
    shape += text;
}

void add_to_shape(std::string& shape, const std::vector<NodeRequirement>& requirements) {
    for (const auto& each : requirements) {
        add_to_shape(shape, each.key);
        add_to_shape(shape, each.op);
        for (const auto& value : each.values) {
            add_to_shape(shape, value);
        }
        shape += ',';
    }
    shape += ';';
}

void add_to_shape(std::string& shape, const std::optional<std::vector<NodeSelectorTerm>>& terms) {
    if (!terms) {
        shape += '-';
        return;
    }
    for (const auto& term : *terms) {
        add_to_shape(shape, term.expressions);
        add_to_shape(shape, term.fields);
    }
    shape += '.';
}

void add_to_shape(std::string& shape, const std::vector<Toleration>& tolerations) {
    for (const auto& each : tolerations) {
        for (const auto* text : {&each.key, &each.op, &each.value, &each.effect}) {
            add_to_shape(shape, *text);
        }
    }
    shape += ';';
}

void add_to_shape(std::string& shape, const Labels& labels) {
    for (const auto& [key, value] : labels) {
        add_to_shape(shape, key);
        add_to_shape(shape, value);
    }
    shape += ';';
}

void add_to_shape(std::string& shape, const SharedMap& labels) {
    for (const auto& [key, value] : labels) {
        add_to_shape(shape, key.view());
        add_to_shape(shape, value.view());
    }
    shape += ';';
}

void NodeTables::Column::add(std::int64_t amount) {
    free.push_back(amount);
    least = std::min(least, amount);
}

void NodeTables::Column::mark_below(std::int64_t needed, std::uint8_t bit, NodeMarks& marks) const {
    if (needed <= least) {
        return;
    }
    auto* mark = marks.data();
    for (const auto *each = free.data(), *end = each + free.size(); each != end; ++each, ++mark) {
        if (*each < needed) {
            *mark |= bit;
        }
    }
}

void NodeTables::mark_short(const Resources& requests, std::uint8_t bit, NodeMarks& marks) const {
    for (const auto& [name, asked] : requests) {
        if (asked <= 0 || name == "pods") {
            continue;
        }
        auto& column = free_[name];
        for (auto i = column.free.size(); i < nodes_.size(); ++i) {
            const auto& [node, use] = nodes_[i];
            column.add(node->allocatable
                           ? amount_of(*node->allocatable, name) - amount_of(use.requested, name)
                           : std::numeric_limits<std::int64_t>::max());
        }
        column.mark_below(asked, bit, marks);
    }
}

void NodeTables::mark_volume_limits(std::size_t volumes, NodeMarks& marks) const {
    if (volumes == 0) {
        return;
    }
    if (free_volumes_.free.empty()) {
        const Pod nobody;
        const PodVolumes counter(cluster_, nodes_, nobody);
        for (const auto& node : nodes_) {
            free_volumes_.add(counter.free_slots(node));
        }
    }
    free_volumes_.mark_below(static_cast<std::int64_t>(volumes), mark::individual, marks);
}

}  // namespace scout::migration::scheduling
