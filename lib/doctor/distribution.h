// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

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

/// How a distribution takes kubelet settings.
struct KubeletFormat {
    std::string_view place;    ///< where they go, as an instruction
    std::string_view header;   ///< the lines above them
    std::string_view indent;   ///< of the settings under that header
    std::string_view command;  ///< puts them into effect; may be empty
};

struct DistributionInfo {
    std::string_view name;
    /// The agent's volumes whose paths in daemonset/base are wrong here.
    std::array<std::string_view, 2> moved_volumes;
    KubeletFormat kubelet;
};

/// What decides the form of one node's kubelet settings, apart from the distribution.
struct NodeSystem {
    bool bottlerocket = false;
    bool talos_documents = false;  ///< Talos 1.14 or later
    std::string pool = "worker";   ///< OpenShift's machine config pool; a valid name
};
[[nodiscard]] NodeSystem system_of(const Object& node);

[[nodiscard]] const DistributionInfo& info_of(Distribution distribution);

/// The distribution that this object is evidence of, or `other`.
[[nodiscard]] Distribution distribution_of(std::string_view kind, const Object& object);

/// The host path of a volume of the agent's DaemonSet; empty if it has no such volume.
[[nodiscard]] std::string host_path(const Object& daemon_set, std::string_view volume);

/// The agent's volumes that mount the default folder although the distribution uses another one.
[[nodiscard]] std::vector<std::string_view> misplaced_volumes(Distribution distribution,
                                                              const Object* daemon_set);

}  // namespace scout::doctor
