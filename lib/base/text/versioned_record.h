// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <boost/describe/class.hpp>
#include <boost/describe/enum_from_string.hpp>
#include <fmt/format.h>

#include "base/result.h"
#include "base/text/described_json.h"

namespace scout::described {

/// What decides whether the rest can be understood.
struct RecordHead {
    std::int64_t version = 0;
    std::string phase;
};
BOOST_DESCRIBE_STRUCT(RecordHead, (), (version, phase))

/// Errors: invalid, also for an unknown phase or a version other than the record's default.
template <class Record>
[[nodiscard]] Result<Record> parse_versioned(std::string_view text) {
    auto head = parse<RecordHead>(text);
    if (!head) {
        return fail(std::move(head.error()));
    }
    if (head->version != Record{}.version) {
        return fail(Errc::invalid, fmt::format("expected version {}, found {}; a newer scoutctl "
                                               "may have written it",
                                               Record{}.version, head->version));
    }
    if (auto phase = Record{}.phase;
        !boost::describe::enum_from_string(head->phase.c_str(), phase)) {
        return fail(Errc::invalid, fmt::format("the phase '{}' is not known", head->phase));
    }
    return parse<Record>(text);
}

}  // namespace scout::described
