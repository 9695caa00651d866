// SPDX-License-Identifier: Apache-2.0
#include "drain/record.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <boost/describe/class.hpp>
#include <boost/describe/enum_from_string.hpp>
#include <boost/describe/enum_to_string.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/result.h"
#include "base/text/described_json.h"

namespace scout::drain {
namespace {

/// What decides whether the rest can be understood.
struct RecordHead {
    std::int64_t version = 0;
    std::string phase;
};
BOOST_DESCRIBE_STRUCT(RecordHead, (), (version, phase))

}  // namespace

std::string_view to_string(Phase phase) noexcept {
    return boost::describe::enum_to_string(phase, "");
}

Result<Record> parse_record(std::string_view text) {
    auto head = described::parse<RecordHead>(text);
    if (!head) {
        return fail(std::move(head.error()));
    }
    if (head->version != Record{}.version) {
        return fail(Errc::invalid, fmt::format("expected version {}, found {}; a newer scoutctl "
                                               "may have written it",
                                               Record{}.version, head->version));
    }
    if (auto phase = Phase::waiting;
        !boost::describe::enum_from_string(head->phase.c_str(), phase)) {
        return fail(Errc::invalid, fmt::format("the phase '{}' is not known", head->phase));
    }
    return described::parse<Record>(text);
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
