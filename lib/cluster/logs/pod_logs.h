// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "cluster/logs/log_lines.h"
#include "kube/client/api_error.h"

/// Reads the logs of launchers and virt-handlers from the API server or from a dump.
namespace scout::cluster {

inline constexpr std::string_view launcher_container = "compute";
inline constexpr std::string_view handler_container = "virt-handler";

enum class LogState : std::uint8_t { absent, read, forbidden, failed };

struct PodLog {
    std::string ns;
    std::string pod;
    std::string container;
    LogState state = LogState::absent;
    std::string error = {};           ///< if the state is `failed`
    std::vector<LogLine> lines = {};  ///< the last errors, without repetitions, oldest first
};

/// Chooses the error lines to keep.
using LogFilter = std::function<bool(const PodLog& log, const LogLine& line)>;
/// Sends a GET request for a path and its query to the API server.
using LogGet = std::function<kube::ApiResult<std::string>(const std::string& path)>;

/// Reads the end of the log. Blocking.
void fetch_log(const LogGet& get, std::optional<WallTime> since, const LogFilter& keep,
               PodLog& log);

/// Reads the logs from must-gathers, support bundles and dumps of `scoutctl collect --logs`.
/// Blocking.
void read_dumped_logs(const std::vector<std::filesystem::path>& paths, const LogFilter& keep,
                      std::vector<PodLog>& logs);

/// The log as an item of a dump, on one line.
[[nodiscard]] std::string encode_pod_log(const PodLog& log);

}  // namespace scout::cluster
