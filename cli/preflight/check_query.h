// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "base/result.h"
#include "cli/session/session.h"
#include "kube/client/query.h"

namespace scout::cli {

/// Runs a pre-flight check or a probe in the cluster's aggregator, and returns the response's body.
/// `path` is below the query API. It waits as long as the API server does, and does not retry.
[[nodiscard]] Result<std::string> run_check_query(const Session& session, const std::string& path,
                                                  const kube::Query& query);

}  // namespace scout::cli
