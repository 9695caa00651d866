// SPDX-License-Identifier: Apache-2.0
#include "cli/listing/listing.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/backend/subject.h"

namespace scout::cli {

Result<std::string> node_argument(std::string_view what, std::string_view text) {
    auto name = node_name(text);
    if (auto checked = check_node_name(what, name); !checked) {
        return fail(std::move(checked.error()));
    }
    return name;
}

Result<std::string> node_option(std::string_view text) {
    return text.empty() ? Result<std::string>{} : node_argument("--node", text);
}

Status check_node_exists(const cluster::Dump& dump, std::string_view name) {
    const cluster::Needs nodes{.kinds = {needs::all_nodes}, .vm = {}, .node = {}};
    const auto found = cluster::find_node(dump.objects, name);
    if (name.empty() || found || !cluster::find_gaps(dump, nodes).empty()) {
        return {};
    }
    return fail(found.error());
}

Status check_names_or_selector(const Session& session, const std::vector<std::string>& names) {
    if (!names.empty() && !session.input().selection.selector.empty()) {
        return fail(Errc::invalid, "expected names or --selector, found both");
    }
    return {};
}

std::string scope_text(const Session& session, const NameFilter& filter, std::string_view node) {
    std::string scope;
    if (!node.empty()) {
        scope += fmt::format(" on node {}", node);
    }
    if (!filter.ns.empty()) {
        scope += fmt::format(" in namespace {}", filter.ns);
    }
    if (filter.names) {
        scope += fmt::format(" with labels '{}'", session.input().selection.selector);
    }
    return scope;
}

std::string none_found(std::string_view things, std::string_view scope, const NameFilter& filter) {
    return fmt::format("No {} found{}.{}", things, scope,
                       filter.ns.empty() ? "" : " Use -A for all namespaces.");
}

bool prints_prose(const Session& session) {
    return session.for_people() && session.style().headers;
}

int show_vm_names(Session& session, const NameFilter& filter, std::vector<std::string> names) {
    if (!filter.ns.empty()) {
        for (auto& name : names) {
            name.erase(0, filter.ns.size() + 1);
        }
    }
    return session.show_names("virtualmachineinstance.kubevirt.io", names);
}

Table compact_table(std::vector<std::string> headers, std::vector<std::vector<Cell>> rows,
                    std::size_t fixed) {
    for (auto& row : rows) {
        row.resize(headers.size());
    }
    for (auto column = headers.size(); column-- > fixed;) {
        if (std::ranges::all_of(rows,
                                [column](const auto& row) { return row[column].text.empty(); })) {
            const auto offset = static_cast<std::ptrdiff_t>(column);
            headers.erase(headers.begin() + offset);
            for (auto& row : rows) {
                row.erase(row.begin() + offset);
            }
        }
    }
    Table table(std::move(headers));
    for (auto& row : rows) {
        table.add(std::move(row));
    }
    return table;
}

}  // namespace scout::cli
