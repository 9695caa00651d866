// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include "base/clock.h"
#include "base/result.h"
#include "cli/exporter/latest_check.h"
#include "daemon/server/health.h"
#include "daemon/server/http_server.h"

namespace scout::cli {

/// Serves /metrics, /healthz and /readyz on its own thread, so that they respond during a check.
/// SIGTERM and SIGINT end the process at once, because the exporter has nothing to save.
class MetricsServer {
public:
    /// The clock must outlive the server.
    explicit MetricsServer(const Clock& clock);
    ~MetricsServer();
    MetricsServer(const MetricsServer&) = delete;
    MetricsServer& operator=(const MetricsServer&) = delete;
    MetricsServer(MetricsServer&&) = delete;
    MetricsServer& operator=(MetricsServer&&) = delete;

    /// Call it once. Returns the address with the port that was bound.
    [[nodiscard]] Result<std::string> start(std::string_view address);

    /// Any thread.
    void publish(Result<CheckResult> result, SteadyTime::duration took);

private:
    asio::io_context loop_{1};
    asio::signal_set signals_;
    daemon::Health health_;
    std::shared_ptr<LatestCheck> latest_;
    std::unique_ptr<daemon::HttpServer> server_;
    std::thread thread_;
};

}  // namespace scout::cli
