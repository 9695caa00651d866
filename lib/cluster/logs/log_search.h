// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/logs/pod_logs.h"
#include "cluster/source/records.h"

/// Which logs, and which of their lines, can explain a VM's end or a migration. Pure.
namespace scout::cluster {

struct LogSearch {
    std::string ns;
    std::string name;
    std::string uid = {};  ///< of the VMI; may be empty
    std::optional<WallTime> from = {};
    std::optional<WallTime> to = {};
    std::vector<PodLog> logs = {};                   ///< not read yet
    std::vector<std::string> unknown_handlers = {};  ///< nodes whose virt-handler pod was not read

    /// Whether the line is about this VMI and this time.
    [[nodiscard]] bool covers(const PodLog& log, const LogLine& line) const;
};

/// Returns nothing if the objects show why the VM ended or failed to start.
[[nodiscard]] std::optional<LogSearch> search_for_end(const Records& records,
                                                      const CauseStory& story);

/// `vmi` is NAMESPACE/NAME. Returns nothing if the objects show why the migration failed or hangs.
[[nodiscard]] std::optional<LogSearch> search_for_move(const Records& records,
                                                       const std::string& vmi,
                                                       const PastMove& move);

}  // namespace scout::cluster
