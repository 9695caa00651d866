// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/os/unique_fd.h"
#include "base/result.h"
#include "launcher/launcher_sockets.h"

namespace scout::agent {

/// Hands each launcher's libvirt socket to one connection of the listener. The listener cannot
/// mount the pods' folder itself, because that mount includes all pods' tokens and volumes.
class SocketOffers {
public:
    static constexpr std::chrono::milliseconds scan_interval{1000};

    SocketOffers(std::filesystem::path pods_dir, UniqueFd listener)
        : pods_dir_(std::move(pods_dir)), listener_(std::move(listener)) {}

    /// Offers the new and replaced sockets, and returns the time until the next scan. Blocking.
    [[nodiscard]] Result<std::chrono::milliseconds> scan(SteadyTime now);

private:
    struct Pod {
        SteadyTime found;
        SteadyTime due = {};
        std::optional<launcher::LibvirtSocket::Identity> offered = {};
    };
    [[nodiscard]] Status list_pods(SteadyTime now);
    [[nodiscard]] std::chrono::milliseconds check(const std::string& uid, Pod& pod, SteadyTime now);

    std::filesystem::path pods_dir_;
    UniqueFd listener_;
    std::map<std::string, Pod> pods_;
    SteadyTime list_due_;
};

}  // namespace scout::agent
