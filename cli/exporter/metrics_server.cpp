// SPDX-License-Identifier: Apache-2.0
#include "cli/exporter/metrics_server.h"

#include <csignal>
#include <cstdlib>
#include <exception>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/error_code.hpp>

#include "base/clock.h"
#include "base/result.h"
#include "cli/exporter/latest_check.h"
#include "daemon/server/health.h"
#include "daemon/server/http_server.h"

namespace scout::cli {

MetricsServer::MetricsServer(const Clock& clock)
    : signals_(loop_, SIGTERM, SIGINT), latest_(std::make_shared<LatestCheck>(clock)) {
    health_.set("check", "the first one has not ended");
}

// NOLINTNEXTLINE(bugprone-exception-escape): the thread must not outlive the objects that it uses
MetricsServer::~MetricsServer() {
    if (thread_.joinable()) {
        asio::co_spawn(loop_, server_->stop(),
                       [this](const std::exception_ptr& /*none*/) { loop_.stop(); });
        thread_.join();
    }
}

Result<std::string> MetricsServer::start(std::string_view address) {
    auto server = daemon::HttpServer::listen(loop_.get_executor(), address);
    if (!server) {
        return fail(std::move(server.error()));
    }
    server_ = std::move(*server);
    daemon::serve_health(*server_, health_, {latest_});
    server_->start();
    signals_.async_wait([](const boost::system::error_code& error, int /*signal*/) {
        if (!error) {
            std::_Exit(EXIT_SUCCESS);
        }
    });
    auto bound = server_->address();
    thread_ = std::thread([this] { loop_.run(); });
    return bound;
}

void MetricsServer::publish(Result<CheckResult> result, SteadyTime::duration took) {
    asio::post(loop_, [this, took, outcome = std::move(result)]() mutable {
        health_.set("check", outcome ? "" : "the last one failed; the log says why");
        latest_->record(std::move(outcome), took);
    });
}

}  // namespace scout::cli
