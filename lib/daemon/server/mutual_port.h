// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "base/async/alarm.h"
#include "base/async/offload.h"
#include "base/crypto/certificates.h"
#include "wire/grpc/endpoint.h"

namespace grpc {
class ServerContext;
class Service;
}  // namespace grpc

namespace scout::daemon {

class GrpcServer;

/// The one name of the certificate by which aggregators call and are called. No node is given it.
inline constexpr const char* aggregator_name = "virt-scout-aggregator";
/// Of messages between them: an offer of a thousand VMs has some 5 MB.
inline constexpr int peer_message_bytes = 16 << 20;

/// The caller's certificate, PEM. Errors: refused, if it is not an aggregator's: agents have theirs
/// of the same authority.
[[nodiscard]] Result<std::string> aggregator_of(const grpc::ServerContext& call);

/// A synchronous gRPC service behind mutual TLS whose material is in memory. It is open while it
/// has a certificate and authorities; when either changes it is opened anew, which ends the calls
/// under way. Loop thread; the pool outlives it.
class MutualPort {
public:
    MutualPort(const asio::any_io_executor& loop, BlockingPool& pool, wire::Endpoint endpoint,
               std::shared_ptr<grpc::Service> service, std::string name, int message_bytes);

    /// `authorities`: of clients, PEM.
    void use(CertifiedKey own, std::string authorities);
    /// Until it is cancelled; it is closed then. What keeps it from opening is logged and tried
    /// again.
    [[nodiscard]] Task<> run();

private:
    void open();
    [[nodiscard]] Task<> close();

    asio::any_io_executor loop_;
    BlockingPool& pool_;
    wire::Endpoint endpoint_;
    std::shared_ptr<grpc::Service> service_;
    std::string name_;  ///< in the log
    int message_bytes_;
    Alarm alarm_;
    CertifiedKey own_;
    std::string authorities_;
    bool changed_ = false;
    std::shared_ptr<GrpcServer> server_;
};

}  // namespace scout::daemon
