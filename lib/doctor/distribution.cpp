// SPDX-License-Identifier: Apache-2.0
#include "doctor/distribution.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <utility>

namespace scout::doctor {
namespace {

constexpr std::string_view drop_in_header =
    "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";
constexpr KubeletFormat rke2_format{
    "Merge these settings into /var/lib/rancher/rke2/agent/etc/kubelet.conf.d/50-virt-scout.conf "
    "(Kubernetes 1.32 or later). Then drain one node at a time, and restart its rke2-agent or "
    "rke2-server.",
    drop_in_header, "", "systemctl try-restart rke2-agent rke2-server"};
constexpr KubeletFormat openshift_format{
    "Merge these settings into the KubeletConfig of the nodes' machine config pool, or save them "
    "as kubelet.yaml if the pool has none. Applying it drains and reboots the pool's nodes.",
    "apiVersion: machineconfiguration.openshift.io/v1\nkind: KubeletConfig\n", "    ",
    "kubectl apply -f kubelet.yaml"};
constexpr KubeletFormat talos_format{
    "Save these settings as kubelet.yaml. Then drain one node at a time, and patch its machine "
    "configuration.",
    "machine:\n  kubelet:\n    extraConfig:\n", "      ",
    "talosctl patch machineconfig --nodes NODE_ADDRESS --patch @kubelet.yaml"};
constexpr KubeletFormat k3s_format{
    "Merge these settings into /var/lib/rancher/k3s/agent/etc/kubelet.conf.d/50-virt-scout.conf "
    "(Kubernetes 1.32 or later). Then drain one node at a time, and restart its k3s-agent or k3s.",
    drop_in_header, "", "systemctl try-restart 'k3s*'"};
constexpr KubeletFormat k0s_format{
    "Merge these settings into the nodes' worker profile in k0s.yaml. Then restart k0s on the "
    "controllers and on the workers, and drain each node before its restart.",
    "spec:\n  workerProfiles:\n    - name: default\n      values:\n", "        ", ""};
constexpr KubeletFormat gke_format{
    "GKE manages the kubelet's file. Set what it offers of these settings in the node pool's "
    "system configuration (gcloud container node-pools update --system-config-from-file), where "
    "the keys have other names.",
    "", "", ""};
constexpr KubeletFormat eks_format{
    "Merge these settings into the NodeConfig in the node group's launch template. Then drain and "
    "replace the nodes.",
    "apiVersion: node.eks.aws/v1alpha1\nkind: NodeConfig\nspec:\n  kubelet:\n    config:\n",
    "      ", ""};
constexpr KubeletFormat kubeadm_format{
    "Merge these settings into /var/lib/kubelet/config.yaml, and into the ConfigMap "
    "kube-system/kubelet-config so that upgrades keep them. Then drain one node at a time, and "
    "restart its kubelet.",
    "", "", "systemctl restart kubelet"};
constexpr KubeletFormat other_format{
    "Merge these settings into the kubelet's --config file. Then drain one node at a time, and "
    "restart its kubelet.",
    "", "", ""};

/// In the order of the enumeration.
constexpr auto distribution_table = std::to_array<DistributionInfo>({
    {"harvester", {"images"}, rke2_format},
    {"openshift", {"images"}, openshift_format},
    {"talos", {}, talos_format},
    {"rke2", {"images"}, rke2_format},
    {"k3s", {"images"}, k3s_format},
    {"k0s", {"pods", "images"}, k0s_format},
    {"gke", {}, gke_format},
    {"eks", {}, eks_format},
    {"kubeadm", {}, kubeadm_format},
    {"other", {}, other_format},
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

/// `os_image` is "Talos (v1.14.0)", for example.
bool has_talos_documents(std::string_view os_image) {
    constexpr std::string_view prefix = "Talos (v1.";
    constexpr int first_minor = 14;
    int minor = 0;
    if (os_image.starts_with(prefix)) {
        std::from_chars(os_image.data() + prefix.size(), os_image.data() + os_image.size(), minor);
    }
    return minor >= first_minor;
}

/// A node's config is named rendered-POOL-HASH. Without it the role decides: a control plane node
/// is in the pool master even if it is a worker too.
std::string machine_config_pool(const Object& node) {
    constexpr std::string_view prefix = "rendered-";
    const auto config =
        text(node, "/metadata/annotations/machineconfiguration.openshift.io~1currentConfig");
    const auto end = config.rfind('-');
    if (config.starts_with(prefix) && end > prefix.size() &&
        config.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos) {
        return config.substr(prefix.size(), end - prefix.size());
    }
    const auto has_role = [&node](const std::string& role) {
        return part(node, "/metadata/labels/node-role.kubernetes.io~1" + role).is_string();
    };
    return has_role("master") || has_role("control-plane") ? "master" : "worker";
}

}  // namespace

NodeSystem system_of(const Object& node) {
    const auto os_image = text(node, "/status/nodeInfo/osImage");
    return {.bottlerocket = os_image.starts_with("Bottlerocket"),
            .talos_documents = has_talos_documents(os_image),
            .pool = machine_config_pool(node)};
}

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

std::vector<std::string_view> misplaced_volumes(Distribution distribution,
                                                const Object* daemon_set) {
    std::vector<std::string_view> found;
    for (const auto volume : info_of(distribution).moved_volumes) {
        const auto path = daemon_set == nullptr ? "" : host_path(*daemon_set, volume);
        if (path == "/var/lib/containerd/virt-scout" || path == "/var/lib/kubelet/pods") {
            found.push_back(volume);
        }
    }
    return found;
}

}  // namespace scout::doctor
