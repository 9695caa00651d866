// SPDX-License-Identifier: Apache-2.0
#include "cli/output/render_json.h"

#include <utility>

#include "cli/output/json_parts.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

}  // namespace

json::array json_documents(const std::vector<DocumentState>& documents) {
    json::array list;
    list.reserve(documents.size());
    for (const auto& document : documents) {
        list.push_back(to_json(document));
    }
    return list;
}

json::value to_json(const DocumentState& document) {
    json::object object;
    object["document"] = json_text(document.document);
    object["usable"] = document.usable;
    object["reason"] = json_text_or_null(shortened(document.reason));
    return object;
}

json::value to_json(const migration::Placement& answer) {
    auto object = json_answer();
    object["subject"] = json_text(answer.subject);
    object["source"] = json_text_or_null(answer.source);
    json::array nodes;
    nodes.reserve(answer.nodes.size());
    for (const auto& node : answer.nodes) {
        const auto& comparison = node.comparison;
        json::object line;
        line["node"] = json_text(node.node);
        line["verdict"] = json_text(to_string(comparison.verdict));
        line["stock"] = json_text(to_string(comparison.gate));
        line["truth"] = json_text(to_string(comparison.truth));
        line["gap"] = comparison.gap();
        line["reasons"] = json_reasons(comparison.reasons);
        line["map"] = json_text_or_null(comparison.map);
        line["assumed"] = comparison.assumed;
        nodes.push_back(std::move(line));
    }
    object["nodes"] = std::move(nodes);
    object["summary"] = json_text(summary(answer));
    object["notes"] = json_sentences(answer.notes);
    return object;
}

}  // namespace scout::cli
