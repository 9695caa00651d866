// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include <boost/json/fwd.hpp>

#include "cli/output/answers.h"

namespace scout::cluster {
struct PolicyAnswer;
struct PolicyLint;
}  // namespace scout::cluster

/// Answers as JSON values: the contract of docs/json.md. Fields are only ever added; one that
/// changes its meaning raises `schema_version`. All strings come out as valid UTF-8.
namespace scout::cli {

inline constexpr int schema_version = 1;

[[nodiscard]] boost::json::value to_json(const DocumentState& document);
[[nodiscard]] boost::json::array json_documents(const std::vector<DocumentState>& documents);
[[nodiscard]] boost::json::value to_json(const MatrixAnswer& answer);
[[nodiscard]] boost::json::value to_json(const StuckListing& answer);
[[nodiscard]] boost::json::value to_json(const cluster::CauseStory& answer);
[[nodiscard]] boost::json::value to_json(const cluster::PolicyAnswer& answer);
[[nodiscard]] boost::json::value to_json(const cluster::PolicyLint& answer);

[[nodiscard]] boost::json::value to_json(const GuestEvent& event);
[[nodiscard]] boost::json::value to_json(const WatchLine& line);

}  // namespace scout::cli
