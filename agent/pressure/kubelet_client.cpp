// SPDX-License-Identifier: Apache-2.0
#include "agent/pressure/kubelet_client.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <system_error>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <boost/json/parse.hpp>

#include "base/logging.h"
#include "kube/http/http_transport.h"
#include "kube/json/json_lookup.h"

namespace scout::agent {
namespace {

constexpr std::chrono::seconds kubelet_timeout{5};
constexpr std::chrono::seconds configz_interval{30};
constexpr std::chrono::seconds configz_first_retry{1};

std::unique_ptr<kube::Transport> kubelet_transport(const asio::any_io_executor& loop,
                                                   const KubeletEndpoint& endpoint,
                                                   const Clock& clock) {
    kube::ClusterAccess access;
    access.origin = "kubelet-token-file";
    access.server = endpoint.server;
    access.authority.file = endpoint.ca;
    access.insecure = endpoint.ca.empty();
    access.token_file = endpoint.token_file;
    kube::HttpLimits limits;
    limits.body_bytes = pressure::kubelet_file_limit;
    limits.idle = {};
    return std::make_unique<kube::HttpTransport>(loop, access, clock, limits);
}

std::string configz_refusal(unsigned status) {
    auto text = "expected status 200, found " + std::to_string(status);
    switch (status) {
        case 401:
            return text + ": the kubelet does not accept service-account tokens";
        case 403:
            return text +
                   ": permission to get nodes/configz is missing, or the kubelet is older than "
                   "1.33";
        case 404:
        case 405:
            return text + ": the kubelet's enableDebuggingHandlers is off";
        default:
            return text;
    }
}

std::optional<unsigned> statusz_version(const std::string& body) {
    boost::system::error_code error;
    const auto document = boost::json::parse(body, error);
    const auto* status = document.if_object();
    if (status == nullptr) {
        return std::nullopt;
    }
    // Feature gates have the defaults of the emulated version.
    const auto emulated = kubelet_minor_version(kube::text_at(*status, "emulationVersion"));
    return emulated ? emulated : kubelet_minor_version(kube::text_at(*status, "binaryVersion"));
}

}  // namespace

Result<kube::ServerAddress> parse_kubelet_address(const std::string& text) {
    const bool bare_v6 = !text.starts_with('[') && std::ranges::count(text, ':') > 1;
    auto authority = bare_v6 ? "[" + text + "]" : text;
    if (authority.ends_with(']') || authority.find(':') == std::string::npos) {
        authority += ":10250";
    }
    auto server = kube::parse_server_url("https://" + authority, false);
    if (!server || text.find('/') != std::string::npos) {
        return fail(Errc::invalid, "expected HOST or HOST:PORT, found " + log_value(text));
    }
    return server;
}

std::optional<unsigned> kubelet_minor_version(std::string_view text) {
    if (text.starts_with('v')) {
        text.remove_prefix(1);
    }
    if (!text.starts_with("1.")) {
        return std::nullopt;
    }
    text.remove_prefix(2);
    unsigned minor = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), minor);
    return read.ec == std::errc{} ? std::optional{minor} : std::nullopt;
}

KubeletClient::KubeletClient(asio::any_io_executor loop, const KubeletEndpoint& endpoint,
                             const Clock& clock)
    : loop_(std::move(loop)),
      url_(endpoint.server.url),
      transport_(kubelet_transport(loop_, endpoint, clock)) {}

Task<Result<EffectiveKubelet>> KubeletClient::fetch() {
    kube::HttpRequest request;
    request.target = "/configz";
    const auto configz = co_await transport_->send(request, kubelet_timeout);
    if (!configz) {
        co_return fail(Error{configz.error()}.within("the kubelet's /configz"));
    }
    if (configz->head.status != 200) {
        co_return fail(Errc::refused, url_ + "/configz: " + configz_refusal(configz->head.status));
    }
    auto config = pressure::parse_configz(configz->body);
    if (!config) {
        co_return fail(std::move(config.error()));
    }
    EffectiveKubelet kubelet{.config = *std::move(config)};
    request.target = "/statusz";
    request.accept = "application/json;g=config.k8s.io;v=v1beta1;as=Statusz";
    const auto statusz = co_await transport_->send(request, kubelet_timeout);
    if (statusz && statusz->head.status == 200) {
        kubelet.minor_version = statusz_version(statusz->body);
    }
    kubelet.lacks_statusz = statusz && statusz->head.status == 404;
    co_return kubelet;
}

Task<> KubeletClient::run(std::function<void(Result<EffectiveKubelet>)> take) {
    asio::steady_timer timer(loop_);
    auto retry = configz_first_retry;
    for (;;) {
        auto result = co_await fetch();
        timer.expires_after(result ? configz_interval : retry);
        retry = result ? configz_first_retry : std::min(2 * retry, configz_interval);
        if (result || result.error().code != Errc::cancelled) {
            take(std::move(result));
        }
        co_await timer.async_wait(as_result);
    }
}

}  // namespace scout::agent
