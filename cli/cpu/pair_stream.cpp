// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/pair_stream.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "cli/cpu/pair_output.h"
#include "cli/output/json_text.h"
#include "cli/output/prose.h"
#include "cli/output/render_json.h"
#include "cli/output/table_parts.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

/// One document a line: the whole stays readable with thousands of pairs.
std::string json_head(const std::vector<DocumentState>& documents) {
    auto out = "{\n  \"schema\": " + std::to_string(schema_version) + ",\n  \"documents\": [";
    bool first = true;
    for (const auto& document : json_documents(documents)) {
        out += first ? "\n    " : ",\n    ";
        out += to_json_line(document);
        first = false;
    }
    return out + "\n  ],\n  \"pairs\": [";
}

std::string yaml_head(const std::vector<DocumentState>& documents) {
    json::object object;
    object["schema"] = schema_version;
    object["documents"] = json_documents(documents);
    return to_yaml_text(object) + "pairs:";
}

}  // namespace

PairStream::PairStream(Format format, TableStyle style) : format_(format), style_(style) {}

std::string PairStream::head(const std::vector<DocumentState>& documents) const {
    switch (format_) {
        case Format::json:
            return json_head(documents);
        case Format::yaml:
            return yaml_head(documents);
        case Format::name:
        case Format::junit:
        case Format::html:
        case Format::prometheus:
        case Format::table:
        case Format::wide:
            break;
    }
    return left_out_lines(documents) + (style_.headers ? pair_header(style_) + "\n" : "");
}

std::string PairStream::pair(const PairAnswer& answer) {
    const bool first = pairs_++ == 0;
    can_ += answer.comparison.truth == migration::Verdict::can ? 1U : 0U;
    cannot_ += answer.comparison.truth == migration::Verdict::cannot ? 1U : 0U;
    switch (format_) {
        case Format::json:
            return (first ? "\n    " : ",\n    ") + to_json_line(pair_json(answer));
        case Format::yaml:
            return (first ? "\n" : "") + to_yaml_text(json::array{pair_json(answer)});
        case Format::name:
        case Format::junit:
        case Format::html:
        case Format::prometheus:
        case Format::table:
        case Format::wide:
            break;
    }
    return pair_line(answer, style_) + "\n";
}

std::string PairStream::tail() const {
    switch (format_) {
        case Format::json:
            return pairs_ == 0 ? "]\n}\n" : "\n  ]\n}\n";
        case Format::yaml:
            return pairs_ == 0 ? " []\n" : "";
        case Format::name:
        case Format::junit:
        case Format::html:
        case Format::prometheus:
        case Format::table:
        case Format::wide:
            break;
    }
    if (!style_.headers) {
        return {};
    }
    return fmt::format("\n{}: {} can, {} cannot, {} unknown.\n", count_of(pairs_, "pair"), can_,
                       cannot_, pairs_ - can_ - cannot_) +
           legend_lines({"CPU: whether the target can run a VM from the source.",
                         "LABELS: whether KubeVirt's node labels allow the migration."},
                        style_);
}

}  // namespace scout::cli
