// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cluster/model/objects.h"

namespace scout::check {

/// The objects once these nodes, their networks and their virt-handlers are ready again.
[[nodiscard]] cluster::Objects after_restarts(cluster::Objects objects,
                                              const std::vector<std::string>& nodes);

}  // namespace scout::check
