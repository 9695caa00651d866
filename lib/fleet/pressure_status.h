// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string_view>

#include "fleet/answers.h"

namespace scout::fleet {

/// What the Node object says about pressure.
[[nodiscard]] inline PressureNode pressure_node(const kube::Node& node) {
    PressureNode line;
    line.name = node.meta.name;
    for (const auto& condition : node.conditions) {
        if (condition.type.view().ends_with("Pressure")) {
            line.conditions.push_back(
                {.type = condition.type.str(),
                 .status = condition.status.str(),
                 .since_unix_ms = std::chrono::floor<std::chrono::milliseconds>(
                                      condition.since.time_since_epoch())
                                      .count()});
        }
    }
    for (const auto& taint : node.taints) {
        line.taints.push_back(taint.key.str() + ":" + taint.effect.str());
    }
    return line;
}

enum class PressureStatus : std::uint8_t { normal, warning, pressure, unknown };

/// From the node's conditions and its agent's report.
[[nodiscard]] inline PressureStatus pressure_status(const PressureNode& node) {
    const auto has_condition = [&node](std::string_view status) {
        return std::ranges::any_of(node.conditions,
                                   [status](const auto& each) { return each.status == status; });
    };
    const auto has_line = [&node](auto matches) {
        return node.told && std::ranges::any_of(node.told->report->lines, matches);
    };
    if (has_condition("True") ||
        has_line([](const auto& line) { return line.passed_for.has_value(); })) {
        return PressureStatus::pressure;
    }
    if (has_line([](const auto& line) { return line.warned; })) {
        return PressureStatus::warning;
    }
    if (has_line([](const auto& line) { return !line.room; })) {
        return PressureStatus::unknown;
    }
    const auto& told = node.told;
    const bool measured = told && told->freshness == "fresh" &&
                          has_line([](const auto& line) { return line.room.has_value(); });
    return !has_condition("Unknown") && (measured || has_condition("False"))
               ? PressureStatus::normal
               : PressureStatus::unknown;
}

}  // namespace scout::fleet
