// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <stdexcept>
#include <string>
#include <string_view>

#include "aggregator/query/query.h"

namespace scout::aggregator {

/// Throws if no query has that name.
inline const Query* query_named(std::string_view name) {
    const auto found = std::ranges::find(all_queries(), name, &Query::name);
    if (found == all_queries().end()) {
        throw std::invalid_argument("no query is named " + std::string{name});
    }
    return &*found;
}

}  // namespace scout::aggregator
