// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/disks/storage.h"

#include <string>
#include <string_view>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "tests/drain/disks/documents.h"

namespace scout::drain::disk_simulation {

void Storage::install() {
    auto& store = stage_.store;
    const auto& layout = stage_.layout;
    for (const std::string name : {"static", "dynamic", "shared"}) {
        store.put({"StorageClass", "", name, name, "",
                   fill(R"("provisioner":"$","volumeBindingMode":"$")",
                        {name == "static" ? "kubernetes.io/no-provisioner" : name + ".example.com",
                         name == "shared" ? "Immediate" : "WaitForFirstConsumer"})});
    }
    store.put(
        {"StorageProfile", "", "shared", "shared", "",
         fill(
             R"("status":{"claimPropertySets":[{"accessModes":["ReadWriteMany"],"volumeMode":"$"}]})",
             {mode()})});
    store.put({"CSIStorageCapacity", "system", "shared", "shared", "",
               R"("storageClassName":"shared","capacity":"1Ti","nodeTopology":{})"});
    for (const auto& [node, machine] : stage_.machines) {
        if (layout.storage_class == "dynamic") {
            store.put({"CSIStorageCapacity", "system", node, node, "",
                       fill(R"("storageClassName":"dynamic","capacity":"1Ti",)"
                            R"("nodeTopology":{"matchLabels":{"kubernetes.io/hostname":"$"}})",
                            {node})});
            continue;
        }
        for (int i = 0; i < layout.vms * layout.disks * layout.spare_volumes; ++i) {
            const auto name = node + "-" + std::to_string(i);
            free_volumes_[name] = node;
            put_volume(name, node, "static", "");
        }
    }
}

void Storage::put_volume(const std::string& name, const std::string& node,
                         std::string_view storage_class, const std::string& claim) {
    auto spec = fill(
        R"("storageClassName":"$","capacity":{"storage":"1Gi"},"volumeMode":"$","accessModes":["$"])",
        {storage_class, mode(), storage_class == "shared" ? "ReadWriteMany" : "ReadWriteOnce"});
    if (!node.empty()) {
        spec += fill(R"(,"nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":)"
                     R"([{"key":"kubernetes.io/hostname","operator":"In","values":["$"]}]}]}})",
                     {node});
    }
    if (!claim.empty()) {
        spec += fill(R"(,"claimRef":{"namespace":"prod","name":"$"})", {claim});
    }
    stage_.store.put({"PersistentVolume", "", name, name, "",
                      fill(R"("spec":{$},"status":{"phase":"$"})",
                           {spec, claim.empty() ? "Available" : "Bound"})});
}

Claim& Storage::provide(const std::string& name, const std::string& node, const std::string& vm) {
    if (!vm.empty()) {
        stage_.store.put({"DataVolume", "prod", name, name, owned_by("VirtualMachine", vm),
                          R"("status":{"phase":"Succeeded"})"});
    }
    free_volumes_["pv-" + name] = node;
    claims[name].document = boost::json::parse(fill(
        R"({"metadata":{"name":"$","labels":{"app":"shop"}$},"spec":{"accessModes":["ReadWriteOnce"],)"
        R"("storageClassName":"$","volumeMode":"$","volumeName":"pv-$","resources":{"requests":{"storage":"1Gi"}}}})",
        {name, vm.empty() ? "" : owned_by("DataVolume", name), stage_.layout.storage_class, mode(),
         name}));
    claims[name].created = stage_.now;
    bind(name);
    return claims.at(name);
}

Outcome Storage::create(const boost::json::value& document) {
    const std::string name{pointer::text(document, "/metadata/name")};
    if (claims.contains(name)) {
        return {.code = Outcome::Code::conflict};
    }
    claims[name].document = document;
    claims[name].created = stage_.now;
    claims[name].is_shared = pointer::text(document, "/spec/accessModes/0") == "ReadWriteMany";
    publish(name);
    stage_.after(3 * stage_.reaction_time(), [this, name] { bind(name); });
    return {};
}

Outcome Storage::patch(const std::string& name, const boost::json::value& body) {
    merge_patch(claims.at(name).document, body);
    publish(name);
    return {};
}

/// A claim stays Pending if its volume is taken, or if no provisioner knows its node.
void Storage::bind(const std::string& name) {
    auto& claim = claims.at(name);
    const std::string storage_class{pointer::text(claim.document, "/spec/storageClassName")};
    const std::string wanted{pointer::text(claim.document, "/spec/volumeName")};
    const auto selected =
        pointer::text(claim.document, "/metadata/annotations/volume.kubernetes.io~1selected-node");
    if (free_volumes_.contains(wanted)) {
        claim.volume = wanted;
        claim.node = free_volumes_.extract(wanted).mapped();
    } else if (storage_class == "shared" || (storage_class == "dynamic" && !selected.empty())) {
        claim.volume = "pv-" + name;
        claim.node = storage_class == "shared" ? "" : selected;
    } else {
        return;
    }
    merge_patch(claim.document,
                boost::json::parse(
                    fill(R"({"metadata":{"annotations":{"pv.kubernetes.io/bind-completed":"yes"}},)"
                         R"("spec":{"volumeName":"$"}})",
                         {claim.volume})));
    put_volume(claim.volume, claim.node, storage_class, name);
    publish(name);
}

void Storage::publish(const std::string& name) {
    const auto& claim = claims.at(name);
    auto object = stored_form("PersistentVolumeClaim", claim.document);
    object.metadata += fill(R"(,"creationTimestamp":"$")", {stamp(claim.created)});
    object.body += claim.volume.empty()
                       ? R"(,"status":{"phase":"Pending"})"
                       : R"(,"status":{"phase":"Bound","capacity":{"storage":"1Gi"}})";
    stage_.store.put(std::move(object));
    check_label(name);
    // No operation deletes a claim, but the garbage collector does if its owner does not exist.
    for (const auto& owner : pointer::items(claim.document, "/metadata/ownerReferences")) {
        const auto* found = stage_.store.find(std::string{pointer::text(owner, "/kind")},
                                              std::string{pointer::text(owner, "/name")});
        if (found == nullptr || found->uid != pointer::text(owner, "/uid")) {
            stage_.harm("claim-deleted", name);
        }
    }
}

void Storage::check_label(const std::string& name) {
    const auto& claim = claims.at(name);
    const auto role = pointer::text(claim.document, "/metadata/labels/virt-scout.io~1disk");
    if ((role == "old" && claim.content == Content::newest) ||
        (role == "unused" && claim.has_held_data)) {
        stage_.harm("data-offered-for-deletion", name);
    }
}

bool Storage::is_reachable(const std::string& claim, const std::string& node) const {
    const auto found = claims.find(claim);
    return found != claims.end() && !found->second.volume.empty() &&
           (found->second.node.empty() || found->second.node == node);
}

}  // namespace scout::drain::disk_simulation
