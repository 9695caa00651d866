// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/output/progress.h"
#include "cli/output/prose.h"
#include "cli/session/session.h"

namespace scout::cli {

/// Runs one query on a fleet that `session` has opened, and shows progress meanwhile.
template <class Query>
[[nodiscard]] auto query_fleet(Session& session, const Result<std::unique_ptr<Fleet>>& fleet,
                               Query query) -> decltype(query(**fleet)) {
    if (!fleet) {
        return fail(fleet.error());
    }
    const Progress progress(session.waits_for(), session.progress());
    return query(**fleet);
}

/// Accepts NAME or node/NAME. `what` names the argument in the error.
[[nodiscard]] Result<std::string> node_argument(std::string_view what, std::string_view text);

/// The same for --node, which may be empty.
[[nodiscard]] Result<std::string> node_option(std::string_view text);

/// Fails with a suggestion if the input shows that there is no such node. `name` may be empty.
[[nodiscard]] Status check_node_exists(const cluster::Dump& dump, std::string_view name);

/// Like kubectl, commands take names or -l, but not both.
[[nodiscard]] Status check_names_or_selector(const Session& session,
                                             const std::vector<std::string>& names);

/// Describes the filters in force, such as " on node n1 in namespace shop". Empty if there is none.
[[nodiscard]] std::string scope_text(const Session& session, const NameFilter& filter,
                                     std::string_view node = {});

/// The sentence for an empty list of `things`, which names the filters.
[[nodiscard]] std::string none_found(std::string_view things, std::string_view scope,
                                     const NameFilter& filter = {});

/// False if stdout is for a program: JSON, YAML, names, or rows without a header.
[[nodiscard]] bool prints_prose(const Session& session);

/// Answers -o name for VMs that are given as NAMESPACE/NAME.
[[nodiscard]] int show_vm_names(Session& session, const NameFilter& filter,
                                std::vector<std::string> names);

/// Shows an answer whose `nodes` have been filtered, in any format.
template <class Answer, class Json, class Text>
[[nodiscard]] int show_node_list(Session& session, const Answer& answer, const NameFilter& filter,
                                 Json json, Text table) {
    const auto none = none_found("nodes", scope_text(session, filter));
    if (answer.nodes.empty() && !prints_prose(session) && !filter.includes_all()) {
        session.tell(none);
    }
    if (session.format() == Format::name) {
        std::vector<std::string> names;
        names.reserve(answer.nodes.size());
        for (const auto& node : answer.nodes) {
            names.push_back(node.name);
        }
        return session.show_names("node", names);
    }
    if (answer.nodes.empty() && session.for_people()) {
        return session.show_text(prints_prose(session) ? prose(none, session.style()) : "");
    }
    return session.show(answer, json, table);
}

/// A table without the columns that are empty in every row. The first `fixed` columns always stay.
[[nodiscard]] Table compact_table(std::vector<std::string> headers,
                                  std::vector<std::vector<Cell>> rows, std::size_t fixed);

}  // namespace scout::cli
