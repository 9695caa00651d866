// SPDX-License-Identifier: Apache-2.0
#include "aggregator/runtime/live_settings.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json/parse.hpp>
#include <spdlog/spdlog.h>

#include "aggregator/runtime/kubevirts.h"
#include "aggregator/runtime/leader_call.h"
#include "base/logging.h"
#include "cluster/model/objects.h"
#include "kube/client/resource.h"
#include "kube/json/json_pointer.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds write_limit = 10s;
/// A write that failed; also when another one overwrote the status.
constexpr auto look_again = 60s;

bool has_prestop_webhook(const std::string& configuration) {
    boost::system::error_code ignored;
    const auto object = boost::json::parse(configuration, ignored);
    return std::ranges::any_of(kube::pointer::items(object, "/webhooks"), [](const auto& each) {
        return kube::pointer::text(each, "/name") == "prestop.virt-scout.io";
    });
}

}  // namespace

LiveSettings::LiveSettings(const asio::any_io_executor& loop, Sources sources, kube::Client& client,
                           const Clock& clock, cluster::LevelSettings given)
    : sources_(sources),
      client_(client),
      clock_(clock),
      given_(std::move(given)),
      current_(cluster::settings_in_force(given_, nullptr, nullptr)),
      alarm_(loop) {
    sources_.configs.on_change([this](const auto& /*change*/) { take_change(); });
    sources_.configs.on_synced([this] { take_list(); });
    sources_.kubevirts.on_change([this](const auto& /*change*/) { take_change(); });
    sources_.kubevirts.on_synced([this] { take_list(); });
    sources_.elector.on_change([this](bool /*leads*/) { alarm_.ring(); });
}

bool LiveSettings::synced() const noexcept {
    return sources_.configs.synced() && sources_.kubevirts.synced();
}

bool LiveSettings::grows_stale() const noexcept {
    return sources_.configs.reflector().grows_stale() ||
           sources_.kubevirts.reflector().grows_stale();
}

std::shared_ptr<const kube::ScoutConfig> LiveSettings::config() const {
    return sources_.configs.find({}, kube::ScoutConfig::name_in_force);
}

void LiveSettings::take_change() {
    const auto kubevirts = kubevirts_of(sources_.kubevirts);
    auto now =
        cluster::settings_in_force(given_, config().get(), cluster::kubevirt_in_force(kubevirts));
    if (hook_webhook_) {
        now.evacuation.hook_webhook = hook_webhook_;
    }
    if (current_ != now) {
        current_ = std::move(now);
        tell();
    }
    // The status may have to be written all the same: it is of another generation.
    alarm_.ring();
}

void LiveSettings::take_list() {
    if (synced()) {
        tell();
        alarm_.ring();
    }
}

void LiveSettings::tell() {
    for (const auto& handler : handlers_) {
        handler();
    }
}

void LiveSettings::tell_protection(cluster::Protection protection) {
    if (protection_ != protection) {
        protection_ = std::move(protection);
        alarm_.ring();
    }
}

Task<> LiveSettings::run() {
    for (;;) {
        if (synced()) {
            co_await find_hook_webhook();
            say();
            const auto written = co_await write();
            if (!written && written.error().code != Errc::cancelled) {
                spdlog::warn("failed to write the ScoutConfig status; retrying reason={}",
                             log_value(written.error().message));
            }
        }
        const bool goes_on = co_await alarm_.wait(look_again);
        if (!goes_on) {
            co_return;
        }
    }
}

/// Kustomize users turn the webhook off by omitting its manifest, so no flag shows it.
Task<> LiveSettings::find_hook_webhook() {
    const auto options = leader_call(sources_.elector.may_write_for(), write_limit);
    std::optional<bool> found;
    if (options && current_.evacuation.plugin == cluster::PluginUse::automatic) {
        kube::Target target{.resource = kube::resources::mutating_webhook_configurations(),
                            .object = {.space = {}, .name = "virt-scout-grace"}};
        const auto body = co_await client_.get(std::move(target), *options);
        if (!body && body.error().status != 404) {
            co_return;  // The last result stays.
        }
        found = body && has_prestop_webhook(*body);
    }
    if (std::exchange(hook_webhook_, found) != found) {
        take_change();
    }
}

void LiveSettings::say() {
    if (said_ == current_) {
        return;
    }
    said_ = current_;
    spdlog::info("settings applied scout_config={} settings={}", config() ? "default" : "none",
                 log_value(cluster::summary(current_)));
    for (const auto& fault : current_.faults) {
        spdlog::warn("part of the ScoutConfig is not applied fault={}", log_value(fault));
    }
}

/// Nothing is written without leadership, nor where the status tells what is in force already.
Task<Status> LiveSettings::write() {
    const auto options = leader_call(sources_.elector.may_write_for(), write_limit);
    const auto told = config();
    if (!options || !told) {
        co_return Status{};
    }
    auto body = cluster::status_body(*told, current_, protection_, clock_.wall());
    if (body.empty()) {
        co_return Status{};
    }
    kube::Target target{.resource = kube::resources::scout_configs(),
                        .object = {.space = {}, .name = told->meta.name},
                        .subresource = "status"};
    kube::ApplyOptions apply;
    apply.force = true;
    auto answer =
        co_await client_.apply(std::move(target), std::move(body), std::move(apply), *options);
    co_return kube::plain(kube::without_body(std::move(answer)));
}

}  // namespace scout::aggregator
