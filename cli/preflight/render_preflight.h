// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "cli/output/style.h"
#include "preflight/model/messages.h"

namespace scout::cli {

/// Of one VM that was named, its result alone.
struct PreflightListing {
    preflight::Report report;
    bool all = false;
};
[[nodiscard]] boost::json::value to_json(const PreflightListing& listing);
[[nodiscard]] std::string to_table(const PreflightListing& listing, const TableStyle& style);
/// A suite for each VM, a case for each category; a warning is a case that was skipped.
[[nodiscard]] std::string to_junit(const preflight::Report& report);

struct ProbeListing {
    probe::Path path;
};
[[nodiscard]] boost::json::value to_json(const ProbeListing& listing);
[[nodiscard]] std::string to_table(const ProbeListing& listing, const TableStyle& style);

struct PeerListing {
    std::vector<preflight::Peer> peers;
};
[[nodiscard]] boost::json::value to_json(const PeerListing& listing);
[[nodiscard]] std::string to_table(const PeerListing& listing, const TableStyle& style);

}  // namespace scout::cli
