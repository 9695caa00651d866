// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "cli/cpu/host_documents.h"
#include "cli/cpu/matrix_rows.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct MatrixOptions {
    std::vector<std::string> documents;
};

json::array json_class_rows(const MatrixAnswer& answer, const MatrixRows& spread) {
    const auto members = spread.members();
    json::array list;
    list.reserve(answer.classes.size());
    for (const auto& each : answer.classes) {
        json::object line;
        line["class"] = each.number;
        line["nodes"] = members[list.size()].size();
        line["cells"] = json_text(each.cells);
        list.push_back(std::move(line));
    }
    return list;
}

int run_matrix(Session& session, const MatrixOptions& options) {
    if (options.documents.empty()) {
        const auto answer =
            query_fleet(session, session.fleet(), [](Fleet& fleet) { return fleet.matrix(); });
        return answer ? session.show(*answer) : session.fail_with(answer.error());
    }
    if (session.asks_dump()) {
        return session.fail_with(
            {Errc::invalid,
             "matrix: expected --documents or a cluster (--from, --live), found both"});
    }
    const auto documents = read_host_documents(session, options.documents);
    if (!documents) {
        return session.fail_with(documents.error());
    }
    const auto& hosts = documents->hosts;
    const auto code = session.show(make_matrix(hosts, documents->map));
    return code == exit_code::can && hosts.usable.empty()
               ? session.fail_with(nothing_usable(hosts.unusable.size()))
               : code;
}

}  // namespace

json::value to_json(const MatrixAnswer& answer) {
    const MatrixRows spread(answer);
    const bool with_cells = answer.rows.size() <= most_cell_nodes;
    auto object = json_answer();
    object["map"] = json_text_or_null(answer.map);
    object["classes"] = answer.classes.size();
    json::array rows;
    rows.reserve(answer.rows.size());
    for (const auto& row : answer.rows) {
        json::object line;
        line["node"] = json_text(row.node);
        line["level"] = row.level;
        line["destinations"] = row.destinations;
        line["class"] = row.node_class ? json::value(*row.node_class) : json::value(nullptr);
        line["cells"] = with_cells ? json_text(spread.cells(rows.size())) : nullptr;
        rows.push_back(std::move(line));
    }
    object["rows"] = std::move(rows);
    object["classRows"] = json_class_rows(answer, spread);
    object["leftOut"] = json_documents(answer.left_out);
    return object;
}

void add_matrix_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "matrix",
                      .group = Group::cpu,
                      .summary = "Show where each node's host-model VMs can migrate",
                      .examples = "  scoutctl matrix\n  scoutctl matrix --documents hosts/\n"
                                  "  scoutctl matrix --from must-gather/ -o json\n"},
                     run_matrix);
    command
        .add_option("--documents", options.documents,
                    "compare hosts from XML files or folders instead of a cluster")
        ->type_name("FILE|DIR");
    commands.add_source_options(command);
    commands.add_machine_type_option(command);
    commands.add_layer_option(command);
}

}  // namespace scout::cli
