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

}  // namespace scout::cli
