// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <boost/json/object.hpp>

#include "cli/output/answers.h"
#include "cli/output/style.h"

namespace scout::cli {

/// The keys that `nodes` and `node` share.
[[nodiscard]] boost::json::object node_line_json(const NodeLine& node);

/// Whether the node accepts VMs. Outside a cluster, how recent its agent's report is.
[[nodiscard]] Cell node_status_cell(const NodeLine& node);

/// The age of the agent's report, such as "stale (2 min ago)". Empty without an agent.
[[nodiscard]] Cell node_agent_cell(const NodeLine& node);

}  // namespace scout::cli
