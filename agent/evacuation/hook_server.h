// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/any_io_executor.hpp>

#include "agent/evacuation/hook_socket.h"
#include "base/async/offload.h"
#include "base/async/task.h"
#include "base/async/task_scope.h"
#include "base/result.h"
#include "daemon/server/listener.h"
#include "wire/grpc/unix_socket.h"

namespace grpc {
class Server;
class Service;
namespace experimental {
class ExternalConnectionAcceptor;
}
}  // namespace grpc

namespace scout::agent {

/// One gRPC service on a unix socket of mode 0600 that stays where virt-handler looks for it: it is
/// put there anew when its folder or itself was taken away, and tried again while it cannot be. A
/// stale socket is replaced, one that somebody listens at is not. Loop thread.
///
/// It accepts by itself, for gRPC 1.51 never accepts again where one accept failed, as it does
/// without a free file descriptor.
class HookServer final : public HookSocket {
public:
    HookServer(asio::any_io_executor loop, std::string path, grpc::Service& service);
    ~HookServer() override;
    HookServer(const HookServer&) = delete;
    HookServer& operator=(const HookServer&) = delete;
    HookServer(HookServer&&) = delete;
    HookServer& operator=(HookServer&&) = delete;

    [[nodiscard]] Task<> run() override;
    [[nodiscard]] Task<> stop(BlockingPool* pool) override;
    void on_change(std::function<void(bool served)> handler) override {
        changed_ = std::move(handler);
    }
    [[nodiscard]] const std::string& trouble() const noexcept override { return trouble_; }

private:
    using Acceptor = grpc::experimental::ExternalConnectionAcceptor;

    [[nodiscard]] bool start();
    [[nodiscard]] Status listen();
    [[nodiscard]] bool is_in_place() const;
    [[nodiscard]] Task<> leave();
    void say(std::string trouble);

    asio::any_io_executor loop_;
    std::string path_;
    grpc::Service& service_;
    std::unique_ptr<Acceptor> acceptor_;
    std::shared_ptr<grpc::Server> server_;
    std::optional<wire::UnixSocketPlace> place_;
    std::optional<daemon::Listener> listener_;
    std::optional<TaskScope> accepting_;
    std::uint64_t device_ = 0;  ///< with `inode_`: which socket is ours
    std::uint64_t inode_ = 0;
    std::string trouble_ = "not started yet";
    std::function<void(bool)> changed_;
};

}  // namespace scout::agent
