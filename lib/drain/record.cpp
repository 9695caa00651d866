// SPDX-License-Identifier: Apache-2.0
#include "drain/record.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/describe/enum_to_string.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/result.h"
#include "base/text/described_json.h"
#include "base/text/versioned_record.h"

namespace scout::drain {

std::string_view to_string(Phase phase) noexcept {
    return boost::describe::enum_to_string(phase, "");
}

Result<Record> parse_record(std::string_view text) {
    return described::parse_versioned<Record>(text);
}

std::string record_text(const Record& record) {
    return boost::json::serialize(described::write(record));
}

Result<std::optional<Record>> record_of(const kube::Node& node) {
    const auto text = node.annotations.find(record_annotation);
    if (!text) {
        return std::nullopt;
    }
    auto record = parse_record(*text);
    if (!record) {
        return fail(std::move(record.error())
                        .within(fmt::format("the annotation {} of node {}", record_annotation,
                                            node.meta.name)));
    }
    return std::move(*record);
}

}  // namespace scout::drain
