// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "cluster/model/objects.h"

/// What platforms do when they drain and upgrade their nodes. docs/reference/platforms.md describes
/// them.
namespace scout::cluster {

enum class NodeOrder : std::uint8_t {
    any,                  ///< the user chooses it
    control_plane_first,  ///< then the other nodes, each by name
    by_pool,              ///< all MachineConfigPools at once, each by zone and then by age
};

/// The time that an upgrade tool allows for one node's drain.
struct DrainDeadline {
    std::int64_t seconds = 0;  ///< 0: there is none
    std::string_view setting = "the drain timeout of your upgrade tool";
    /// Sentences on what happens after it.
    std::string_view effect = "The upgrade tool then fails, or goes on with the VMs on the node.";
    bool is_retried = false;  ///< the drain goes on
};

struct Platform {
    std::string_view name;   ///< in --platform and in JSON
    std::string_view title;  ///< in sentences
    /// The key of a label or annotation on its nodes.
    std::string_view node_key = {};
    std::string_view os_image = {};  ///< how its nodes' osImage begins
    NodeOrder order = NodeOrder::any;
    /// The key of the PreferNoSchedule taint on nodes that wait for their upgrade.
    std::string_view waiting_taint = {};
    std::size_t surge = 0;  ///< nodes that are added before old ones are drained
    /// Its upgrade empties a node of VMs before it evicts other pods. It stops the VMs that have a
    /// nodeSelector or a host device, and those whose migration fails.
    bool stops_vms = false;
    /// The key of a VM label that asks for a shutdown instead of a migration.
    std::string_view maintenance_label = {};
    bool has_upgrade_jobs = false;  ///< see upgrade_waits.h
    bool raises_quotas = false;     ///< for a migration; see target_quota.cpp
    /// The key of a label with which the value "skip" exempts a pod from the upgrade's drain.
    std::string_view drain_label = {};
    std::string_view unchecked = {};   ///< a sentence on what else can prevent its upgrade
    std::string_view if_blocked = {};  ///< a sentence on how a blocked drain can end
    DrainDeadline deadline = {};       ///< by default
};

/// Each name once.
[[nodiscard]] std::span<const Platform> platforms();
/// Null if there is no such platform.
[[nodiscard]] const Platform* find_platform(std::string_view name);
/// The platform that the nodes show, or plain Kubernetes.
[[nodiscard]] const Platform& recognise_platform(const Objects& objects);

}  // namespace scout::cluster
