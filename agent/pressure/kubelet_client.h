// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/any_io_executor.hpp>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "kube/config/access.h"
#include "kube/http/transport.h"
#include "pressure/kubelet_config.h"

namespace scout::agent {

/// The HTTPS endpoint of this node's kubelet.
struct KubeletEndpoint {
    kube::ServerAddress server;
    std::filesystem::path token_file;
    std::filesystem::path ca;  ///< empty: the certificate is not verified
};

/// Parses "HOST" or "HOST:PORT". An IPv6 address needs brackets only before a port.
[[nodiscard]] Result<kube::ServerAddress> parse_kubelet_address(const std::string& text);

/// Returns 37 for "1.37" or "v1.37.2+k3s1".
[[nodiscard]] std::optional<unsigned> kubelet_minor_version(std::string_view text);

struct EffectiveKubelet {
    pressure::KubeletConfig config;
    std::optional<unsigned> minor_version = {};
    bool lacks_statusz = false;  ///< it answered 404, as kubelets before 1.36 do
};

/// Polls the kubelet's `/configz` and `/statusz`. Loop thread; the clock must outlive it.
class KubeletClient {
public:
    KubeletClient(asio::any_io_executor loop, const KubeletEndpoint& endpoint, const Clock& clock);

    [[nodiscard]] Task<Result<EffectiveKubelet>> fetch();
    /// Passes each result to `take` until cancelled.
    [[nodiscard]] Task<> run(std::function<void(Result<EffectiveKubelet>)> take);

private:
    asio::any_io_executor loop_;
    std::string url_;
    std::unique_ptr<kube::Transport> transport_;
};

}  // namespace scout::agent
