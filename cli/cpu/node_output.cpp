// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/node_output.h"

#include <chrono>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "cli/output/json_parts.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

Tone tone_of_freshness(const std::string& freshness) {
    if (freshness == "fresh") {
        return Tone::good;
    }
    return freshness == "stale" ? Tone::doubtful : Tone::bad;
}

}  // namespace

json::object node_line_json(const NodeLine& node) {
    json::object object;
    object["node"] = json_text(node.name);
    object["freshness"] = json_text_or_null(node.freshness);
    object["ageMs"] = node.freshness.empty() ? json::value(nullptr) : json::value(node.age_ms);
    object["arch"] = json_text_or_null(node.arch);
    object["domain"] = json_text_or_null(node.virt_type);
    object["vendor"] = json_text_or_null(node.vendor);
    object["hostModel"] = json_text_or_null(node.host_model);
    object["digest"] = json_text_or_null(node.digest);
    object["source"] = json_text_or_null(node.source);
    object["guests"] = node.guests;
    object["comparable"] = node.comparable;
    object["reason"] = json_text_or_null(node.reason);
    object["level"] = node.level ? json::value(*node.level) : json::value(nullptr);
    object["destinations"] = node.destinations;
    object["notices"] = json_list(node.notices);
    object["schedulable"] =
        node.schedulable ? json::value(*node.schedulable) : json::value(nullptr);
    object["notCounted"] = json_text_or_null(node.not_counted);
    return object;
}

Cell node_status_cell(const NodeLine& node) {
    if (!node.schedulable) {
        return {.text = node.freshness, .tone = tone_of_freshness(node.freshness)};
    }
    return *node.schedulable ? Cell{.text = "schedulable", .tone = Tone::good}
                             : Cell{.text = "unschedulable", .tone = Tone::doubtful};
}

Cell node_agent_cell(const NodeLine& node) {
    if (node.freshness.empty()) {
        return {};
    }
    return {.text = fmt::format("{} ({} ago)", node.freshness,
                                age_text(std::chrono::milliseconds(node.age_ms))),
            .tone = tone_of_freshness(node.freshness)};
}

}  // namespace scout::cli
