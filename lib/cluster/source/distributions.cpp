// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/distributions.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

namespace scout::cluster {
namespace {

using TextPair = std::pair<std::string_view, std::string_view>;

/// From the rules of Deckhouse's kube-api-rewriter. Longer names come first.
constexpr std::array<TextPair, 7> deckhouse_names{{
    {"kubevirt.internal.virtualization.deckhouse.io", "kubevirt.io"},
    {"internal.virtualization.deckhouse.io", "kubevirt.io"},
    {"node.virtualization.deckhouse.io", "node.kubevirt.io"},
    {"node-labeller.virtualization.deckhouse.io", "node-labeller.kubevirt.io"},
    {"devices.virtualization.deckhouse.io", "devices.kubevirt.io"},
    {"\"InternalVirtualization", "\""},
    {"\"d8v-compute\"", "\"compute\""},
}};

/// Pairs of a field in the KubeVirt object's configuration and its place in a HyperConverged
/// object: under spec in v1beta1, under spec.virtualization in v1.
constexpr std::array<TextPair, 10> hyperconverged_fields{{
    {"migrations", "/liveMigrationConfig"},
    {"evictionStrategy", "/evictionStrategy"},
    {"cpuModel", "/defaultCPUModel"},
    {"cpuModel", "/virtualMachineOptions/defaultCPUModel"},
    {"defaultRuntimeClass", "/defaultRuntimeClass"},
    {"defaultRuntimeClass", "/virtualMachineOptions/defaultRuntimeClass"},
    {"autoCPULimitNamespaceLabelSelector", "/autoCPULimitNamespaceLabelSelector"},
    {"autoCPULimitNamespaceLabelSelector",
     "/resourceRequirements/autoCPULimitNamespaceLabelSelector"},
    {"permittedHostDevices", "/permittedHostDevices"},
    {"liveUpdateConfiguration", "/liveUpdateConfiguration"},
}};

/// The same for developerConfiguration.
constexpr std::array<TextPair, 3> hyperconverged_developer_fields{{
    {"cpuAllocationRatio", "/vmiCPUAllocationRatio"},
    {"cpuAllocationRatio", "/resourceRequirements/vmiCPUAllocationRatio"},
    {"memoryOvercommit", "/higherWorkloadDensity/memoryOvercommitPercentage"},
}};

const boost::json::value& value_at(const boost::json::value& root, std::string_view pointer) {
    static const boost::json::value none;
    boost::system::error_code error;
    const auto* found = root.find_pointer(pointer, error);
    return found == nullptr ? none : *found;
}

template <std::size_t Size>
boost::json::object copy_fields(const boost::json::value& from,
                                const std::array<TextPair, Size>& fields) {
    boost::json::object to;
    for (const auto& [name, pointer] : fields) {
        if (const auto& value = value_at(from, pointer); !value.is_null()) {
            to[name] = value;
        }
    }
    return to;
}

/// Feature gates are a map in v1beta1, and a list of names and states in v1.
bool enables_gate(const boost::json::value& gates, std::string_view name) {
    if (const auto* list = gates.if_array()) {
        return std::ranges::any_of(*list, [name](const boost::json::value& gate) {
            return value_at(gate, "/name") == boost::json::value(name) &&
                   value_at(gate, "/state") != "Disabled";
        });
    }
    return value_at(gates, "/" + std::string{name}) == true;
}

boost::json::object configuration_of_hyperconverged(const boost::json::value& spec) {
    const auto& nested = value_at(spec, "/virtualization");
    const auto& settings = nested.is_object() ? nested : spec;
    auto configuration = copy_fields(settings, hyperconverged_fields);
    auto developer = copy_fields(settings, hyperconverged_developer_fields);
    if (enables_gate(value_at(spec, "/featureGates"), "decentralizedLiveMigration")) {
        developer["featureGates"] = boost::json::array{"DecentralizedLiveMigration"};
    }
    configuration["developerConfiguration"] = std::move(developer);
    configuration["vmRolloutStrategy"] = "LiveUpdate";
    // Beside these the operator lists only models that no server of today has as its host model.
    boost::json::object obsolete;
    for (const auto* pointer : {"/obsoleteCPUModels", "/obsoleteCPUs/cpuModels"}) {
        const auto* models = value_at(settings, pointer).if_array();
        for (const auto& model : models == nullptr ? boost::json::array{} : *models) {
            obsolete[model.is_string() ? model.get_string().subview() : ""] = true;
        }
    }
    if (!obsolete.empty()) {
        configuration["obsoleteCPUModels"] = std::move(obsolete);
    }
    return configuration;
}

}  // namespace

std::optional<std::string> with_upstream_names(std::string_view json) {
    constexpr std::string_view domain = "virtualization.deckhouse.io";
    if (::memmem(json.data(), json.size(), domain.data(), domain.size()) == nullptr) {
        return std::nullopt;
    }
    std::string renamed{json};
    for (const auto& [from, to] : deckhouse_names) {
        boost::algorithm::replace_all(renamed, from, to);
    }
    return renamed == json ? std::nullopt : std::optional{std::move(renamed)};
}

std::string_view kind_of_unknown_group(std::string_view group, std::string_view kind) {
    for (const std::string_view upstream :
         {"VirtualMachineInstance", "VirtualMachineInstanceMigration", "KubeVirt"}) {
        if (kind.ends_with(upstream) && !group.empty() && group != "kubevirt.io") {
            return upstream;
        }
    }
    return {};
}

Result<DerivedKubeVirt> kubevirt_of_hyperconverged(std::string_view json) {
    boost::system::error_code error;
    const auto source = boost::json::parse(json, error);
    if (error) {
        return fail(Errc::invalid, error.message());
    }
    boost::json::object kubevirt;
    kubevirt["apiVersion"] = "kubevirt.io/v1";
    kubevirt["kind"] = "KubeVirt";
    kubevirt["metadata"] = value_at(source, "/metadata");
    kubevirt["spec"].emplace_object()["configuration"] =
        configuration_of_hyperconverged(value_at(source, "/spec"));
    const auto& patch = value_at(source, "/metadata/annotations/kubevirt.kubevirt.io~1jsonpatch");
    return DerivedKubeVirt{.json = boost::json::serialize(kubevirt), .patched = !patch.is_null()};
}

}  // namespace scout::cluster
