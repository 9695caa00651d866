// SPDX-License-Identifier: Apache-2.0
#include "cli/output/json_parts.h"

#include <algorithm>
#include <utility>

#include "cli/output/render_json.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

}  // namespace

json::value json_text(std::string_view text) {
    const bool is_ascii = std::ranges::all_of(text, [](unsigned char each) { return each < 0x80; });
    return is_ascii ? json::string(text) : json::string(valid_utf8(text));
}

json::value json_text_or_null(std::string_view text) {
    return text.empty() ? json::value(nullptr) : json_text(text);
}

json::array json_list(const std::vector<std::string>& names) {
    json::array list;
    list.reserve(names.size());
    for (const auto& name : names) {
        list.push_back(json_text(name));
    }
    return list;
}

json::value json_list_or_null(const std::optional<std::vector<std::string>>& names) {
    return names ? json::value(json_list(*names)) : json::value(nullptr);
}

json::array json_sentences(const std::vector<std::string>& sentences) {
    json::array list;
    list.reserve(sentences.size());
    for (const auto& sentence : sentences) {
        list.push_back(json_text(shortened(sentence)));
    }
    return list;
}

json::object json_labels(const migration::Labels& labels) {
    json::object object;
    object.reserve(labels.size());
    for (const auto& [key, value] : labels) {
        object.insert_or_assign(valid_utf8(key), json_text(value));
    }
    return object;
}

json::array json_reasons(const std::vector<migration::Reason>& reasons) {
    json::array list;
    list.reserve(reasons.size());
    for (const auto& reason : reasons) {
        json::object object;
        object.reserve(5);
        object["code"] = json_text(to_string(reason.code));
        object["layer"] = json_text(to_string(reason.layer));
        object["text"] = json_text(shortened(reason.text));
        object["keys"] = json_list(reason.keys);
        if (!reason.rule.empty()) {
            object["rule"] = json_text(reason.rule);
        }
        list.push_back(std::move(object));
    }
    return list;
}

json::object json_answer() {
    json::object object;
    object["schema"] = schema_version;
    return object;
}

}  // namespace scout::cli
