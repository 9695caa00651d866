// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>
#include <vector>

#include "cli/output/json_parts.h"
#include "cli/output/render_json.h"
#include "cli/output/render_table.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cluster/placement/vm_reach.h"

/// `where --all`.
namespace scout::cli {

namespace json = boost::json;

json::value to_json(const cluster::ClusterReach& answer) {
    json::array vms;
    for (const auto& reach : answer.vms) {
        json::array cannot;
        for (const auto& [code, nodes] : reach.cannot) {
            cannot.push_back(json::object{{"code", json_text(to_string(code))}, {"nodes", nodes}});
        }
        json::object vm;
        vm["vmi"] = json_text(reach.vmi);
        vm["node"] = json_text(reach.node);
        vm["verdict"] = json_text(to_string(reach.verdict()));
        vm["can"] = reach.can;
        vm["unknown"] = reach.unknown;
        vm["gaps"] = reach.gaps;
        vm["cannot"] = std::move(cannot);
        vms.push_back(std::move(vm));
    }
    auto object = json_answer();
    object["vms"] = std::move(vms);
    object["summary"] = json_text(summary(answer));
    object["notes"] = json_sentences(answer.notes);
    return object;
}

std::string to_table(const cluster::ClusterReach& answer, const TableStyle& style) {
    Table table({"VM", "NODE", "LEAVES", "CAN", "UNKNOWN", "GAPS", "CANNOT"});
    for (const auto& reach : answer.vms) {
        std::vector<std::string> cannot;
        cannot.reserve(reach.cannot.size());
        for (const auto& [code, nodes] : reach.cannot) {
            cannot.push_back(std::to_string(nodes) + " " + std::string{to_string(code)});
        }
        table.add(
            {{.text = reach.vmi},
             {.text = reach.node},
             {.text = std::string{to_string(reach.verdict())}, .tone = tone_of(reach.verdict())},
             {.text = std::to_string(reach.can)},
             {.text = std::to_string(reach.unknown)},
             {.text = std::to_string(reach.gaps)},
             {.text = cannot.empty() ? "0" : migration::join(cannot)}});
    }
    return table.text(style) + "\n" + summary(answer) + "\n" + note_lines(answer.notes);
}

}  // namespace scout::cli
