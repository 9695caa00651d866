// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/scheduler/object_index.h"
#include "kube/kubevirt/vmi.h"

/// Whether the NetworkAttachmentDefinitions of a VM exist. Pure.
namespace scout::cluster {

/// The name of the placement rule, of its obstacle and of the rehearsal's cause.
inline constexpr std::string_view missing_network_rule = "missing-network";

/// Definitions that the VM's next launcher pod needs, as NAMESPACE/NAME.
struct NetworkCheck {
    std::vector<std::string> missing;
    std::vector<std::string> unchecked;  ///< the input does not list their namespaces
};

/// A restart drops the interfaces that are being unplugged; a migration does not. `spec` replaces
/// the VMI's entry in the index.
[[nodiscard]] NetworkCheck check_networks(const ObjectIndex& index, const kube::Vmi& vmi,
                                          bool restarts, const VmiWishes* spec = nullptr);
/// Why no launcher pod of the VM starts.
[[nodiscard]] std::string missing_networks_text(const std::vector<std::string>& names);
/// Empty if there are no names.
[[nodiscard]] std::string unchecked_networks_text(const std::vector<std::string>& names);

/// The definitions that VMIs name, and whose namespaces the input does not list.
[[nodiscard]] std::vector<std::string> unchecked_networks(const Objects& objects);

}  // namespace scout::cluster
