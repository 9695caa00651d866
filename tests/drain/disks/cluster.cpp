// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/disks/cluster.h"

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

namespace scout::drain::disk_simulation {

namespace {

/// Knows one KEY=VALUE. Of a field's path it compares only the last part.
bool is_selected(const std::string& members, std::string_view selector) {
    const auto equals = selector.find('=');
    return selector.empty() ||
           members.find(fill(R"("$":"$")", {selector.substr(0, equals),
                                            selector.substr(equals + 1)})) != std::string::npos;
}

}  // namespace

Cluster::Cluster(const Layout& chosen, unsigned seed) : Stage(chosen, seed) {
    const auto add_component = [this](const std::string& name, const std::string& node) {
        store.put(
            {"Pod", "system", name + "-" + node, name + node,
             fill(R"(,"labels":{"kubevirt.io":"$"})", {name}),
             fill(
                 R"("spec":{"nodeName":"$"},"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]})",
                 {node})});
    };
    for (const std::string node : {"n0", "n1", "n2"}) {
        store.put(node_object(machines[node] = {.name = node}));
        add_component("virt-handler", node);
    }
    add_component("virt-api", "n2");
    add_component("virt-controller", "n2");
    store.put({"KubeVirt", "system", "kubevirt", "kubevirt", "",
               fill(R"("spec":{"workloadUpdateStrategy":{"workloadUpdateMethods":[$]}},)"
                    R"("status":{"phase":"Deployed","observedKubeVirtVersion":"v1.9.0"})",
                    {layout.update_method.empty() ? "" : '"' + layout.update_method + '"'})});
    storage.install();
    for (int i = 0; i < layout.vms; ++i) {
        const auto name = "vm" + std::to_string(i);
        vms.try_emplace(name, *this, storage, name, "n0");
    }
    pass(100 * second);
}

Outcome Cluster::perform(const Operation& operation) {
    return std::visit([this](const auto& each) { return this->call(each); }, operation);
}

Outcome Cluster::check_version(const std::string& kind, const std::string& name,
                               std::string_view version) {
    const auto* object = store.find(kind, name);
    if (object == nullptr) {
        return {.code = Outcome::Code::not_found};
    }
    if (!version.empty() && version != std::to_string(object->version)) {
        count("conflict");
        return {.code = Outcome::Code::conflict};
    }
    return {};
}

Outcome Cluster::call(const op::ReadObjects& read) {
    Outcome out;
    const auto field =
        std::string_view{read.field_selector}.substr(read.field_selector.find('.') + 1);
    for (const auto* object : read.name.empty() ? store.list(read.kind)
                                                : std::vector{store.find(read.kind, read.name)}) {
        if (object == nullptr) {
            out.code = Outcome::Code::not_found;
        } else if (object->ns == read.ns && is_selected(object->metadata, read.label_selector) &&
                   is_selected(object->body, field)) {
            out.objects.push_back(boost::json::parse(object->json()));
        }
    }
    return out;
}

Outcome Cluster::call(const op::CreateObject& create) {
    return storage.create(create.body);
}

Outcome Cluster::call(const op::PatchObject& patch) {
    const boost::json::value body = patch.body;
    if (auto outcome =
            check_version(patch.kind, patch.name, pointer::text(body, "/metadata/resourceVersion"));
        !outcome.is_ok()) {
        return outcome;
    }
    return patch.kind == "VirtualMachine" ? vms.at(patch.name).patch(body)
                                          : storage.patch(patch.name, body);
}

/// The client checks the VMI's version, so the VMI can change before the migration exists.
Outcome Cluster::call(const op::CreateMigration& create) {
    if (!check_version("VirtualMachineInstance", create.vmi.name, create.vmi.version).is_ok()) {
        return {.code = Outcome::Code::conflict};
    }
    pass(dice.between(1, 30));
    return vms.at(create.vmi.name)
        .migrate({.name = create.name, .selector = create.hostname, .drained = create.drained});
}

Outcome Cluster::call(const op::DeleteMigration& remove) {
    auto outcome = check_version("VirtualMachineInstanceMigration", remove.migration.name,
                                 remove.migration.version);
    for (auto& [name, vm] : vms) {
        for (const auto& [id, migration] : vm.migrations) {
            if (outcome.is_ok() && migration.name == remove.migration.name) {
                vm.delete_migration(id);
            }
        }
    }
    return outcome;
}

Outcome Cluster::call(const op::PatchNode& patch) {
    return patch_node(patch, machines, store);
}

Outcome Cluster::call(const op::RunCommand& run) {
    machines.at(run.node).is_upgraded = true;
    for (const auto& [name, vm] : vms) {
        if (vm.guest_node() == run.node) {
            harm("command-beside-vm", name);
        }
    }
    return {.pid = new_id()};
}

}  // namespace scout::drain::disk_simulation
