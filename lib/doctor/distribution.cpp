// SPDX-License-Identifier: Apache-2.0
#include "doctor/distribution.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace scout::doctor {
namespace {

constexpr std::string_view drop_in_header =
    "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";
constexpr std::string_view rke2_place =
    "On each node, merge these settings into "
    "/var/lib/rancher/rke2/agent/etc/kubelet.conf.d/50-virt-scout.conf (Kubernetes 1.32 or later). "
    "Then restart rke2-agent, or rke2-server on a server node.";

/// In the order of the enumeration.
constexpr auto distribution_table = std::to_array<DistributionInfo>({
    {"harvester", "overlays/harvester", "images", rke2_place, drop_in_header, "",
     "systemctl try-restart rke2-agent rke2-server"},
    {"openshift", "overlays/openshift", "images",
     "Merge these settings into the KubeletConfig of the nodes' machine config pool, or save them "
     "as kubelet.yaml if the pool has none. Applying it drains and reboots the pool's nodes.",
     "apiVersion: machineconfiguration.openshift.io/v1\nkind: KubeletConfig\n"
     "metadata: {name: virt-scout}\nspec:\n  machineConfigPoolSelector:\n"
     "    matchLabels: {pools.operator.machineconfiguration.openshift.io/worker: \"\"}\n"
     "  kubeletConfig:\n",
     "    ", "kubectl apply -f kubelet.yaml"},
    {"talos", "overlays/talos", "",
     "Save these settings as kubelet.yaml, and patch each node's machine configuration.",
     "machine:\n  kubelet:\n    extraConfig:\n", "      ",
     "talosctl patch machineconfig --nodes NODE_ADDRESS --patch @kubelet.yaml"},
    {"rke2", "overlays/rke2", "images", rke2_place, drop_in_header, "",
     "systemctl try-restart rke2-agent rke2-server"},
    {"k3s", "overlays/k3s", "images",
     "On each node, merge these settings into "
     "/var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-virt-scout.conf (Kubernetes 1.32 or later). "
     "Then restart k3s-agent, or k3s on a server node.",
     drop_in_header, "", "systemctl try-restart 'k3s*'"},
    {"k0s", "overlays/k0s", "images",
     "Merge these settings into the nodes' worker profile in k0s.yaml. Then restart k0s on the "
     "controllers and on the workers.",
     "spec:\n  workerProfiles:\n    - name: default\n      values:\n", "        ", ""},
    {"gke", "overlays/gke", "",
     "GKE manages the kubelet's file. Set what it offers of these settings in the node pool's "
     "system configuration (gcloud container node-pools update --system-config-from-file), where "
     "the keys have other names.",
     "", "", ""},
    {"eks", "base", "",
     "Merge these settings into the NodeConfig in the node group's launch template. Then replace "
     "the nodes.",
     "apiVersion: node.eks.aws/v1alpha1\nkind: NodeConfig\nspec:\n  kubelet:\n    config:\n",
     "      ", ""},
    {"kubeadm", "overlays/kubeadm", "",
     "On each node, merge these settings into /var/lib/kubelet/config.yaml and restart the "
     "kubelet. Add them to the ConfigMap kube-system/kubelet-config too, so that upgrades keep "
     "them.",
     "", "", "systemctl restart kubelet"},
    {"other", "base", "",
     "On each node, merge these settings into the kubelet's --config file and restart the kubelet.",
     "", "", ""},
});
static_assert(distribution_table.size() == static_cast<std::size_t>(Distribution::other) + 1);

using Sign = std::pair<std::string_view, Distribution>;

/// Parts of a node's kubeletVersion or osImage.
constexpr auto version_signs = std::to_array<Sign>({{"Harvester", Distribution::harvester},
                                                    {"Talos", Distribution::talos},
                                                    {"+rke2", Distribution::rke2},
                                                    {"+k3s", Distribution::k3s},
                                                    {"+k0s", Distribution::k0s},
                                                    {"-gke.", Distribution::gke},
                                                    {"-eks-", Distribution::eks}});

/// Prefixes of a node's label and annotation keys.
constexpr auto key_signs =
    std::to_array<Sign>({{"harvesterhci.io/managed", Distribution::harvester},
                         {"node.openshift.io/", Distribution::openshift},
                         {"machineconfiguration.openshift.io/", Distribution::openshift},
                         {"kubeadm.alpha.kubernetes.io/", Distribution::kubeadm}});

bool has_key_prefix(const Object& map, std::string_view prefix) {
    return map.is_object() && std::ranges::any_of(map.get_object(), [prefix](const auto& member) {
               return member.key().starts_with(prefix);
           });
}

Distribution distribution_of_node(const Object& node) {
    auto found = Distribution::other;
    const auto versions = text(node, "/status/nodeInfo/kubeletVersion") + " " +
                          text(node, "/status/nodeInfo/osImage");
    for (const auto& [sign, distribution] : version_signs) {
        if (versions.find(sign) != std::string::npos) {
            found = std::min(found, distribution);
        }
    }
    for (const auto& [sign, distribution] : key_signs) {
        if (has_key_prefix(part(node, "/metadata/labels"), sign) ||
            has_key_prefix(part(node, "/metadata/annotations"), sign)) {
            found = std::min(found, distribution);
        }
    }
    return found;
}

}  // namespace

const DistributionInfo& info_of(Distribution distribution) {
    return distribution_table.at(static_cast<std::size_t>(distribution));
}

Distribution distribution_of(std::string_view kind, const Object& object) {
    if (kind == "Node") {
        return distribution_of_node(object);
    }
    // Newer versions of kubeadm leave no mark on nodes.
    const bool kubeadm = (kind == "ConfigMap" && name_of(object) == "kubeadm-config") ||
                         host_path(object, "kubelet-config") == "/var/lib/kubelet/config.yaml";
    return kubeadm ? Distribution::kubeadm : Distribution::other;
}

std::string host_path(const Object& daemon_set, std::string_view volume) {
    return text(entry(items(daemon_set, "/spec/template/spec/volumes"), "/name", volume),
                "/hostPath/path");
}

}  // namespace scout::doctor
