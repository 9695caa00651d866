// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/vm_networks.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/kubevirt_version.h"
#include "cluster/model/name_list.h"
#include "cluster/model/objects.h"
#include "cluster/scheduler/guest_spec.h"
#include "cluster/scheduler/object_index.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/kubevirt/vmi.h"

namespace scout::cluster {
namespace {

/// A namespace and a name.
using DefinitionName = std::pair<std::string_view, std::string_view>;

/// As KubeVirt's NetAttachDefNamespacedName().
DefinitionName definition_name(const VmiWishes& vmi, const GuestNetwork& network) {
    const auto text = network.definition.view();
    const auto slash = text.find('/');
    return slash == std::string_view::npos
               ? DefinitionName{vmi.meta.space.view(), text}
               : DefinitionName{text.substr(0, slash), text.substr(slash + 1)};
}

bool has_definition(const SchedulingObjects& objects, const DefinitionName& name) {
    return std::ranges::binary_search(objects.networks, name, {}, [](const auto& each) {
        return DefinitionName{each.meta.space.view(), each.meta.name};
    });
}

bool lists_definitions_of(const SchedulingObjects& objects, std::string_view ns) {
    return objects.all_networks || objects.network_namespaces.contains(ns);
}

/// Whether Multus reads the definition too. It looks for a default network in its own namespace,
/// unless the name has one.
bool is_read_by_multus(const GuestNetwork& network) {
    const bool has_namespace = network.definition.view().find('/') != std::string_view::npos;
    return !network.is_unplugged && (!network.is_default || has_namespace);
}

}  // namespace

NetworkCheck check_networks(const ObjectIndex& index, const kube::Vmi& vmi, bool restarts,
                            const VmiWishes* spec) {
    NetworkCheck out;
    const auto* wishes = spec != nullptr ? spec : index.wishes_of(vmi);
    if (wishes == nullptr || wishes->guest.networks.empty()) {
        return out;
    }
    const auto& objects = *index.objects().scheduling;
    // Without the gate, virt-controller's NetworkToResource() reads every definition.
    const bool only_multus = gate_enabled(index.kubevirt(), "ExternalNetResourceInjection");
    for (const auto& network : wishes->guest.networks) {
        const auto name = definition_name(*wishes, network);
        if ((restarts && network.is_unplugged) || (only_multus && !is_read_by_multus(network)) ||
            has_definition(objects, name)) {
            continue;
        }
        auto& list = lists_definitions_of(objects, name.first) ? out.missing : out.unchecked;
        auto text = fmt::format("{}/{}", name.first, name.second);
        if (std::ranges::count(list, text) == 0) {
            list.push_back(std::move(text));
        }
    }
    return out;
}

std::string missing_networks_text(const std::vector<std::string>& names) {
    const bool one = names.size() == 1;
    return fmt::format(
        "the VM's NetworkAttachmentDefinition{} {} {} not exist, so no new launcher pod can start",
        one ? "" : "s", first_names(names), one ? "does" : "do");
}

std::string unchecked_networks_text(const std::vector<std::string>& names) {
    return names.empty() ? std::string{}
                         : "networks are not checked, because the input does not list these "
                           "NetworkAttachmentDefinitions: " +
                               first_names(names);
}

std::vector<std::string> unchecked_networks(const Objects& objects) {
    std::set<std::string> names;
    if (const auto* all = objects.scheduling.get()) {
        for (const auto& vmi : all->wishes) {
            for (const auto& network : vmi.guest.networks) {
                const auto name = definition_name(vmi, network);
                if (!lists_definitions_of(*all, name.first) && !has_definition(*all, name)) {
                    names.insert(fmt::format("{}/{}", name.first, name.second));
                }
            }
        }
    }
    return {names.begin(), names.end()};
}

}  // namespace scout::cluster
