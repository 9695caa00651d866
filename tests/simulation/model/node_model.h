// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "libvirt_glue/subscribers.h"
#include "simulation/model/context.h"

namespace scout::simulation {

class KubeletPod;

/// A node, as its agent and its virt-handler find it.
struct NodeModel {
    using Seconds = std::chrono::seconds;
    /// A refusal without a message is a broken call.
    using HookReply = std::function<void(bool allowed, std::string message)>;

    ModelContext& context;
    std::string name;
    bool handler_runs = true;
    /// The Plugin's socket, which takes the VMI's JSON. Empty while nobody listens.
    std::function<void(std::string, HookReply)> plugin_socket;

    std::map<std::string, KubeletPod*, std::less<>> pod_folders;  ///< by pod UID
    hypervisor::Subscribers<std::string> folder_changes;          ///< inotify, with the pod's UID

    std::optional<Seconds> eviction_grace;  ///< the kubelet's evictionMaxPodGracePeriod
    unsigned running_evictions = 0;

    /// These two are for agent::Evacuations::Options.
    [[nodiscard]] std::optional<Seconds> soft_grace(Seconds pod_grace) const {
        return eviction_grace ? std::optional{std::min(*eviction_grace, pod_grace)} : std::nullopt;
    }
    [[nodiscard]] std::optional<Seconds> kubelet_grace(Seconds pod_grace) const {
        return running_evictions > 0 ? soft_grace(pod_grace) : std::nullopt;
    }
};

}  // namespace scout::simulation
