// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cluster/logs/pod_logs.h"
#include "cluster/source/records.h"

namespace scout::collect {

struct CollectedLogs {
    std::vector<std::string> items;     ///< for the dump
    std::vector<std::string> warnings;  ///< about the logs that are missing
};

/// Reads the error lines about VMs that failed, do not start, or have a failed migration. Blocking.
[[nodiscard]] CollectedLogs collect_logs(const cluster::Records& records,
                                         const cluster::LogGet& get);

}  // namespace scout::collect
