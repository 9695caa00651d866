// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/source/gaps.h"

namespace scout::cli {

struct Request;

struct CommandNeeds {
    cluster::Needs objects;
    /// The command gives a verdict or an all-clear, so a gap makes it exit with 3.
    bool is_question = false;
    bool works_without_nodes = false;  ///< VMIs alone allow some answer
};

/// The objects of a cluster that the answer to this command line depends on.
[[nodiscard]] CommandNeeds needs_of(const Request& request);

}  // namespace scout::cli
