// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cli/session/session.h"

namespace scout::cli {

/// `policy lint`: checks these manifests. Without any, it checks the cluster or the dump.
[[nodiscard]] int run_policy_lint(Session& session, const std::vector<std::string>& paths);

}  // namespace scout::cli
