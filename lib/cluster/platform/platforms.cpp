// SPDX-License-Identifier: Apache-2.0
#include "cluster/platform/platforms.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster {
namespace {

// The first row that matches wins.
constexpr auto platform_table = std::to_array<Platform>({
    // harvester/harvester: package/upgrade/upgrade_node.sh, GetAllNonLiveMigratableVMINames() in
    // pkg/util/virtualmachineinstance, and pkg/controller/master/nodedrain.
    {.name = "harvester",
     .title = "Harvester",
     .node_key = "harvesterhci.io/managed",
     .order = NodeOrder::control_plane_first,
     .stops_vms = true,
     .maintenance_label = "harvesterhci.io/maintain-mode-strategy",
     .has_upgrade_jobs = true,
     .raises_quotas = true,
     .unchecked = "Harvester also tests backups and their schedules, charts, add-ons, free disk "
                  "space and certificates, which were not checked."},
    // openshift/machine-config-operator: pkg/controller/node/node_controller.go.
    {.name = "openshift",
     .title = "OpenShift",
     .node_key = "machineconfiguration.openshift.io/currentConfig",
     .order = NodeOrder::by_pool,
     .waiting_taint = "UpdateInProgress",
     .deadline = {.seconds = 3600,
                  .effect = "OpenShift then reports an error, and keeps draining.",
                  .is_retried = true}},
    // Rancher has Cluster API's objects, but it upgrades its machines in place.
    {.name = "kubernetes", .title = "Kubernetes", .node_key = "rke.cattle.io/machine"},
    // kubernetes-sigs/cluster-api: the default strategy of a MachineDeployment, and
    // controllers/machine/machine_controller_noderef.go.
    {.name = "cluster-api",
     .title = "Cluster API",
     .node_key = "cluster.x-k8s.io/owner-kind",
     .order = NodeOrder::control_plane_first,
     .waiting_taint = "node.cluster.x-k8s.io/outdated-revision",
     .surge = 1,
     .drain_label = "cluster.x-k8s.io/drain",
     .if_blocked = "If the Machine has a drain timeout, Cluster API then deletes it with the VMs "
                   "that are still on it.",
     .deadline = {.setting = "the Machines' nodeDrainTimeoutSeconds",
                  .effect = "Cluster API then deletes the machine with the VMs that are still on "
                            "it."}},
    // siderolabs/talos: cmd/talosctl/cmd/talos/upgrade.go, and Drain() in pkg/kubernetes for the
    // older upgrade API.
    {.name = "talos",
     .title = "Talos",
     .os_image = "Talos",
     .if_blocked = "Before 1.13, Talos ends a blocked drain after 5 minutes, and reboots the node "
                   "with its VMs.",
     .deadline = {.seconds = 300,
                  .setting = "--drain-timeout of 'talosctl upgrade'",
                  .effect = "Talos then fails the upgrade. Before 1.13, it has no setting for the "
                            "deadline, and reboots the node with the VMs that are still on it."}},
});

bool has_node_key(const Objects& objects, std::string_view key) {
    const auto as_label = [key](const auto& node) { return node.labels.contains(key); };
    const auto as_annotation = [key](const NodeRoom& node) {
        return std::ranges::any_of(node.annotation_keys,
                                   [key](const auto& each) { return each == key; });
    };
    return std::ranges::any_of(objects.nodes, as_label) ||
           (objects.scheduling != nullptr &&
            std::ranges::any_of(objects.scheduling->rooms, as_annotation));
}

bool has_os_image(const Objects& objects, std::string_view start) {
    return !start.empty() && objects.scheduling != nullptr &&
           std::ranges::any_of(objects.scheduling->rooms, [start](const NodeRoom& node) {
               return node.os_image.view().starts_with(start);
           });
}

}  // namespace

std::span<const Platform> platforms() {
    return platform_table;
}

const Platform* find_platform(std::string_view name) {
    const auto* found = std::ranges::find(platform_table, name, &Platform::name);
    return found == platform_table.end() ? nullptr : found;
}

const Platform& recognise_platform(const Objects& objects) {
    for (const auto& platform : platform_table) {
        if (has_node_key(objects, platform.node_key) || has_os_image(objects, platform.os_image)) {
            return platform;
        }
    }
    return *find_platform("kubernetes");
}

}  // namespace scout::cluster
