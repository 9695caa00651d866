// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "doctor/object.h"

namespace scout::doctor {

/// The most specific comes first: Harvester's nodes also look like RKE2's.
enum class Distribution : std::uint8_t {
    harvester,
    openshift,
    talos,
    rke2,
    k3s,
    k0s,
    gke,
    eks,
    kubeadm,
    other,
};

struct DistributionInfo {
    std::string_view name;
    std::string_view manifests;  ///< the folder under daemonset/
    /// The agent's volume whose path in daemonset/base is wrong here; empty if none is.
    std::string_view moved_volume;
    std::string_view kubelet_place;    ///< where kubelet settings go, as an instruction
    std::string_view kubelet_header;   ///< the YAML above the settings
    std::string_view kubelet_indent;   ///< of the settings under that header
    std::string_view kubelet_command;  ///< puts the settings into effect; may be empty
};

[[nodiscard]] const DistributionInfo& info_of(Distribution distribution);

/// The distribution that this object is evidence of, or `other`.
[[nodiscard]] Distribution distribution_of(std::string_view kind, const Object& object);

/// The host path of a volume of the agent's DaemonSet; empty if it has no such volume.
[[nodiscard]] std::string host_path(const Object& daemon_set, std::string_view volume);

}  // namespace scout::doctor
