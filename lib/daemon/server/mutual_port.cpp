// SPDX-License-Identifier: Apache-2.0
#include "daemon/server/mutual_port.h"

#include <chrono>
#include <utility>
#include <vector>

#include <boost/asio/this_coro.hpp>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_context.h>
#include <spdlog/spdlog.h>

#include "base/logging.h"
#include "daemon/server/grpc_server.h"

namespace scout::daemon {

Result<std::string> aggregator_of(const grpc::ServerContext& call) {
    const auto shown = call.auth_context();
    const auto names = shown->FindPropertyValues(GRPC_X509_SAN_PROPERTY_NAME);
    const auto certificates = shown->FindPropertyValues(GRPC_X509_PEM_CERT_PROPERTY_NAME);
    if (names.size() != 1 || names.front() != aggregator_name || certificates.empty()) {
        return fail(Errc::refused, "expected the certificate of an aggregator");
    }
    return std::string{certificates.front().data(), certificates.front().size()};
}

MutualPort::MutualPort(const asio::any_io_executor& loop, BlockingPool& pool,
                       wire::Endpoint endpoint, std::shared_ptr<grpc::Service> service,
                       std::string name, int message_bytes)
    : loop_(loop),
      pool_(pool),
      endpoint_(std::move(endpoint)),
      service_(std::move(service)),
      name_(std::move(name)),
      message_bytes_(message_bytes),
      alarm_(loop) {}

void MutualPort::use(CertifiedKey own, std::string authorities) {
    if (own != own_ || authorities != authorities_) {
        own_ = std::move(own);
        authorities_ = std::move(authorities);
        changed_ = true;
        alarm_.ring();
    }
}

Task<> MutualPort::run() {
    constexpr std::chrono::seconds again{30};
    co_await asio::this_coro::throw_if_cancelled(false);
    const auto state = co_await asio::this_coro::cancellation_state;
    while (state.cancelled() == asio::cancellation_type::none) {
        if (std::exchange(changed_, false)) {
            co_await close();
        } else {
            open();
            static_cast<void>(co_await alarm_.wait(again));
        }
    }
    co_await asio::this_coro::reset_cancellation_state();
    co_await close();
}

void MutualPort::open() {
    if (server_ || own_.chain.empty() || authorities_.empty()) {
        return;
    }
    grpc::SslServerCredentialsOptions options(
        GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY);
    options.pem_root_certs = authorities_;
    options.pem_key_cert_pairs.push_back({own_.key, own_.chain});
    auto server =
        GrpcServer::start_with(loop_, endpoint_, grpc::SslServerCredentials(options),
                               {service_.get()}, {.message_bytes = message_bytes_, .wary = true});
    if (!server) {
        spdlog::error("failed to open the port for {} reason={}", name_,
                      log_value(server.error().message));
        return;
    }
    // A call that does not end in time still has its service.
    server_ = {server->release(), [service = service_](GrpcServer* ended) { delete ended; }};
    endpoint_ = server_->endpoint();
    spdlog::info("serving {}={}", name_, endpoint_.target());
}

Task<> MutualPort::close() {
    if (server_) {
        constexpr std::chrono::milliseconds limit{200};
        std::vector<std::shared_ptr<GrpcServer>> servers{std::exchange(server_, nullptr)};
        static_cast<void>(co_await GrpcServer::end(std::move(servers), &pool_, limit));
    }
}

}  // namespace scout::daemon
