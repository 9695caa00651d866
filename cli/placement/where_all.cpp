// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/where_all.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/progress.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/placement/placement_output.h"
#include "cli/placement/placement_query.h"
#include "cli/session/session.h"
#include "cluster/placement/vm_reach.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

json::value reach_json(const cluster::ClusterReach& answer) {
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
    add_json_notes(object, answer.notes, answer.note_kinds);
    return object;
}

/// " in namespace shop with labels app=web"; empty without a filter.
std::string reach_scope(const std::string& ns, const std::string& selector) {
    return (ns.empty() ? "" : " in namespace " + ns) +
           (selector.empty() ? "" : " with labels " + selector);
}

Table reach_rows(const cluster::ClusterReach& answer, bool wide) {
    std::vector<std::vector<Cell>> rows;
    rows.reserve(answer.vms.size());
    for (const auto& reach : answer.vms) {
        std::vector<std::string> cannot;
        cannot.reserve(reach.cannot.size());
        for (const auto& [code, nodes] : reach.cannot) {
            // Each node is in one column.
            const auto gaps = reach.gaps_by_reason.find(code);
            const auto rest = nodes - (gaps == reach.gaps_by_reason.end() ? 0 : gaps->second);
            if (rest > 0) {
                cannot.push_back(fmt::format("{} {}", rest, to_string(code)));
            }
        }
        rows.push_back(
            {{.text = reach.vmi},
             {.text = wide ? reach.node : ""},
             {.text = std::string{to_string(reach.verdict())}, .tone = tone_of(reach.verdict())},
             {.text = std::to_string(reach.can)},
             {.text = std::to_string(reach.unknown)},
             {.text = std::to_string(reach.gaps), .tone = reach.gaps > 0 ? Tone::bad : Tone::plain},
             {.text = cannot.empty() ? "0" : migration::join(cannot)}});
    }
    return compact_table({"VM", "NODE", "VERDICT", "CAN", "UNKNOWN", "WILL-FAIL", "CANNOT"},
                         std::move(rows), 1);
}

std::string reach_table(const cluster::ClusterReach& answer, const std::string& scope,
                        const TableStyle& style) {
    if (!style.headers) {
        return reach_rows(answer, style.wide).text(style);
    }
    if (answer.vms.empty()) {
        return style.uncertain ? incomplete_headline("which VMs run" + scope, style)
                               : prose(fmt::format("No running VMs found{}.", scope), style);
    }
    auto out = style.uncertain ? incomplete_headline("which VMs can migrate", style)
                               : prose(summary(answer), style, 0, Tone::strong) +
                                     incomplete_warning(true, style);
    if (!scope.empty()) {
        out += prose(fmt::format("Only VMs{} are counted.", scope), style);
    }
    if (std::ranges::any_of(answer.vms, [](const auto& vm) { return vm.gaps > 0; })) {
        out +=
            prose(fmt::format("Warning: WILL-FAIL counts the nodes where {}.", libvirt_will_refuse),
                  style, 0, Tone::bad);
    }
    const bool may_start = std::ranges::any_of(
        answer.vms, [](const auto& vm) { return vm.can + vm.unknown + vm.gaps > 0; });
    const auto notes = relevant_notes(answer.notes, answer.note_kinds, may_start, style);
    return out + "\n" + reach_rows(answer, style.wide).text(style) +
           (notes.empty() ? "" : "\n" + notes);
}

}  // namespace

int show_where_all(Session& session) {
    session.expect(needs::question(needs::placement_kinds(needs::all_nodes)));
    const auto map = session.map();
    if (!map) {
        return session.fail_with(map.error());
    }
    const auto dump = session.objects_of_places();
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within("where --all"));
    }
    const auto& objects = dump->objects;
    if (objects.nodes.empty() || objects.vmis.empty()) {
        return session.fail_with(
            {Errc::not_found,
             fmt::format("where --all: expected nodes and VMIs, found no {}: include them in the "
                         "dump, or check your permission to list them",
                         objects.nodes.empty() ? "node" : "VMI")});
    }
    const auto filter = session.vm_filter();
    if (!filter) {
        return session.fail_with(filter.error());
    }
    Progress progress(session.waits_for(), session.progress());
    auto reach = cluster::reach_of_all(
        objects, *map, [&filter](std::string_view vm) { return filter->includes(vm); });
    progress.end();
    drop_settled_notes(session, reach.notes, reach.note_kinds);
    const auto scope = reach_scope(filter->ns, session.input().selection.selector);
    return session.show(reach, &reach_json, [&scope](const auto& answer, const TableStyle& style) {
        return reach_table(answer, scope, style);
    });
}

}  // namespace scout::cli
