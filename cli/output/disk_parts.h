// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>

#include <boost/json/value.hpp>

#include "cli/output/json_parts.h"
#include "cluster/guard/disk_state.h"
#include "cluster/guard/disk_text.h"

namespace scout::cli {

/// Null if there is nothing to report.
[[nodiscard]] inline boost::json::value json_disk_state(const cluster::DiskComparison& disks) {
    if (disks.cause == cluster::DiskCause::none) {
        return nullptr;
    }
    boost::json::array claims;
    for (const auto& change : disks.changes) {
        claims.emplace_back(boost::json::object{{"volume", json_text_or_null(change.volume)},
                                                {"good", json_text_or_null(change.current)},
                                                {"named", json_text_or_null(change.next)}});
    }
    return boost::json::object{{"state", json_text(to_string(disks.cause))},
                               {"text", json_text(disk_text(disks))},
                               {"certain", disks.is_certain},
                               {"claims", std::move(claims)}};
}

}  // namespace scout::cli
