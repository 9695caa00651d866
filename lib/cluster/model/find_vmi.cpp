// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/find_vmi.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/edit_distance.h"
#include "cluster/model/name_list.h"

namespace scout::cluster {
namespace {

std::string listed(const std::vector<const kube::Vmi*>& vmis) {
    std::vector<std::string> names;
    names.reserve(vmis.size());
    for (const auto* vmi : vmis) {
        names.push_back(full_name(vmi->meta));
    }
    return first_names(names);
}

Error no_such_vmi(const Objects& objects, std::string_view name, std::string_view node) {
    for (const auto& vm : objects.idle_vms) {
        if (node.empty() && (vm.meta.name == name || full_name(vm.meta) == name)) {
            const auto state = vm.status == "Stopped" ? std::string{"is stopped"}
                                                      : "has the status " + vm.status.str();
            return {Errc::not_found, "VirtualMachine " + full_name(vm.meta) + " " + state +
                                         ", and only a running VM can migrate"};
        }
    }
    std::vector<std::string> names;
    for (const auto& vmi : objects.vmis) {
        names.push_back(vmi.meta.name);
        names.push_back(full_name(vmi.meta));
    }
    const auto near = nearest(name, names);
    const bool is_node = std::any_of(objects.nodes.begin(), objects.nodes.end(),
                                     [name](const auto& one) { return one.meta.name == name; });
    if (is_node) {
        return {Errc::not_found, "no VMI '" + std::string{name} +
                                     "', but a node has that name: for a host-model VM that starts "
                                     "on it, use 'host-model@" +
                                     std::string{name} + "'"};
    }
    return {Errc::not_found,
            "no VMI '" + std::string{name} + "'" +
                (node.empty() ? "" : " on node " + std::string{node}) +
                (near.empty() || near == name ? "" : "; did you mean '" + near + "'?") +
                (objects.vmis.empty() ? "; no VMIs were found at all: include them in the dump, or "
                                        "check your permission to list them"
                                      : "")};
}

}  // namespace

std::string full_name(const kube::ObjectMeta& meta) {
    return meta.space.empty() ? meta.name : meta.space.str() + "/" + meta.name;
}

Result<const kube::Vmi*> find_vmi(const Objects& objects, std::string_view name,
                                  std::string_view node) {
    std::vector<const kube::Vmi*> found;
    for (const auto& vmi : objects.vmis) {
        const bool named = vmi.meta.name == name || full_name(vmi.meta) == name ||
                           (!name.empty() && vmi.meta.uid == name);
        if (named && (node.empty() || vmi.node == node)) {
            found.push_back(&vmi);
        }
    }
    if (found.empty()) {
        return fail(no_such_vmi(objects, name, node));
    }
    if (found.size() > 1) {
        return fail(Errc::invalid, "several VMIs are named '" + std::string{name} +
                                       "': " + listed(found) + "; specify one as NAMESPACE/NAME");
    }
    return found.front();
}

const kube::LauncherPod* preferred_launcher(const kube::LauncherPod* found,
                                            const kube::LauncherPod& pod) {
    return found == nullptr || (found->deletion && !pod.deletion) ? &pod : found;
}

bool runs(const kube::LauncherPod& pod, const kube::Vmi& vmi) {
    const bool of_vmi =
        vmi.meta.uid.empty() ? pod.vmi_name == vmi.meta.name : pod.vmi_uid == vmi.meta.uid;
    return of_vmi && !pod.is_final() && pod.meta.space == vmi.meta.space && pod.node == vmi.node;
}

const kube::LauncherPod* launcher_of(const Objects& objects, const kube::Vmi& vmi) {
    const kube::LauncherPod* found = nullptr;
    for (const auto& pod : objects.launchers) {
        found = runs(pod, vmi) ? preferred_launcher(found, pod) : found;
    }
    return found;
}

bool is_running(const kube::Vmi& vmi) {
    return vmi.phase == "Running" && !vmi.node.empty() && !vmi.deletion;
}

}  // namespace scout::cluster
