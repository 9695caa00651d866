// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "cli/output/json_parts.h"
#include "cli/output/render_json.h"
#include "cli/output/render_table.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"

/// Lines of `debug watch`.
namespace scout::cli {
namespace {

namespace json = boost::json;

}  // namespace

json::value to_json(const WatchLine& line) {
    auto object = json_answer();
    object["event"] = json_text(line.event);
    object["kind"] = json_text(line.kind);
    object["namespace"] = json_text_or_null(line.space);
    object["name"] = json_text_or_null(line.name);
    object["uid"] = json_text_or_null(line.uid);
    object["resourceVersion"] = json_text_or_null(line.version);
    object["foundBy"] = json_text_or_null(line.found_by);
    object["objects"] = line.objects;
    return object;
}

std::string to_table(const WatchLine& line, const TableStyle& style) {
    if (line.name.empty()) {
        return std::string(line.event) + "  " + std::to_string(line.objects) + " " +
               shown(line.kind);
    }
    const auto name = (line.space.empty() ? "" : shown(line.space) + "/") + shown(line.name);
    return std::string(line.event) + "  " + paint(name, Tone::strong, style.colour) + "  version " +
           shown(line.version) + "  found by " + std::string(line.found_by);
}

}  // namespace scout::cli
