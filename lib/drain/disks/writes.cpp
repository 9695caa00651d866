// SPDX-License-Identifier: Apache-2.0
#include "drain/disks/writes.h"

#include <initializer_list>
#include <string>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "drain/disks/view.h"

namespace scout::drain::disks {
namespace {

constexpr std::string_view vm_templates = "/spec/dataVolumeTemplates";

/// Empty for any other text.
json::object parse_object(std::string_view source) {
    json::error_code error;
    auto value = json::parse(source, error);
    return value.is_object() ? std::move(value.get_object()) : json::object{};
}

json::object& child(json::object& parent, std::string_view key) {
    auto& value = parent[key];
    return value.is_object() ? value.get_object() : value.emplace_object();
}

/// Any editor of the VM can write the record, and the command may have more rights. So only
/// listed fields are taken from it.
json::object pick(json::object& parent, std::string_view member,
                  std::initializer_list<std::string_view> keys) {
    json::object out;
    for (const auto key : keys) {
        if (const auto* value = child(parent, member).if_contains(key)) {
            out[key] = *value;
        }
    }
    return out;
}

json::object volume_on(const Disk& disk, Side side) {
    auto old = parse_object(disk.old_volume);
    const bool is_data_volume = side == Side::old_claims && old.contains("dataVolume");
    const auto* kind = is_data_volume ? "dataVolume" : "persistentVolumeClaim";
    json::object out;
    out["name"] = disk.volume;
    out[kind] = pick(old, kind, {"readOnly", "hotpluggable"});
    child(out, kind)[is_data_volume ? "name" : "claimName"] =
        side == Side::old_claims ? disk.old_claim : disk.new_claim;
    return out;
}

/// KubeVirt's admission refuses a template that no volume uses.
json::array templates_on(const json::array& templates, const Disk& disk, Side side) {
    json::array out;
    for (const auto& each : templates) {
        if (text(each, "/metadata/name") != disk.old_claim) {
            out.push_back(each);
        }
    }
    if (auto old = parse_object(disk.old_template); side == Side::old_claims && !old.empty()) {
        child(old, "metadata")["name"] = disk.old_claim;
        out.emplace_back(std::move(old));
    }
    return out;
}

op::PatchObject patch_of(const char* kind, const json::value& object) {
    auto meta = meta_of(object);
    op::PatchObject out{.kind = kind, .ns = meta.space.str(), .name = meta.name, .body = {}};
    child(out.body, "metadata")["resourceVersion"] = meta.version;
    return out;
}

void mark(json::object& claim, const json::value& vm, const Record& record, const Disk& disk,
          std::string_view role) {
    auto& metadata = child(claim, "metadata");
    child(metadata, "labels")[stored::role_label] =
        role.empty() ? json::value() : json::value(role);
    auto& annotations = child(metadata, "annotations");
    annotations[stored::vm_annotation] = text(vm, "/metadata/name");
    annotations[stored::volume_annotation] = disk.volume;
    annotations[stored::id_annotation] = record.id;
    if (role == stored::role_new) {
        annotations[origin_annotation] = disk.old_claim;
    }
    if (!record.drained.empty()) {
        annotations[stored::drained_annotation] = record.drained;
    }
}

}  // namespace

Record first_record(const Request& request, const json::value& vm) {
    const auto meta = meta_of(vm);
    Record out{.id = fmt::format("{:.8}-{}", meta.uid, meta.version),
               .vm_uid = meta.uid,
               .target = request.target,
               .hostname = request.hostname,
               .drained = request.drained,
               .disks = request.disks,
               .run_strategy = std::string{run_strategy_of(vm)},
               .uses_running = has(vm, "/spec/running"),
               .update_strategy = std::string{text(vm, "/spec/updateVolumesStrategy")}};
    for (auto& disk : out.disks) {
        disk.old_volume = json::serialize(find_by(items(vm, vm_volumes), "/name", disk.volume));
        const auto& old = find_by(items(vm, vm_templates), "/metadata/name", disk.old_claim);
        disk.old_template = old.is_null() ? "" : json::serialize(old);
    }
    return out;
}

json::object run_strategy_spec(std::string_view strategy, bool uses_running) {
    json::object out;
    out["running"] = uses_running ? json::value(strategy == "Always") : json::value();
    out["runStrategy"] = uses_running ? json::value() : json::value(strategy);
    return out;
}

json::object claims_spec(const json::value& vm, const Record& record, Side side) {
    const auto copy = [&vm](std::string_view path) {
        return at(vm, path).is_array() ? at(vm, path).get_array() : json::array();
    };
    auto volumes = copy(vm_volumes);
    auto templates = copy(vm_templates);
    for (const auto& disk : record.disks) {
        const auto& other = side == Side::old_claims ? disk.new_claim : disk.old_claim;
        for (auto& volume : volumes) {
            if (text(volume, "/name") == disk.volume && claim_of(volume) == other) {
                volume = volume_on(disk, side);
                templates = templates_on(templates, disk, side);
            }
        }
    }
    json::object out;
    if (volumes != copy(vm_volumes)) {
        child(child(out, "template"), "spec")["volumes"] = std::move(volumes);
    }
    if (templates != copy(vm_templates)) {
        out["dataVolumeTemplates"] = templates.empty() ? json::value() : json::value(templates);
    }
    return out;
}

op::PatchObject patch_vm(const json::value& vm, const Record* record, json::object spec) {
    auto out = patch_of("VirtualMachine", vm);
    child(child(out.body, "metadata"), "annotations")[stored::record_annotation] =
        record == nullptr ? json::value() : json::value(stored::record_text(*record));
    if (!spec.empty()) {
        out.body["spec"] = std::move(spec);
    }
    return out;
}

op::CreateObject create_claim(const json::value& vm, const Record& record, const Disk& disk) {
    const auto meta = meta_of(vm);
    auto planned = parse_object(disk.manifest);
    json::object body{{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}};
    body["spec"] = pick(
        planned, "spec",
        {"accessModes", "resources", "selector", "storageClassName", "volumeMode", "volumeName"});
    body["metadata"] = pick(planned, "metadata", {"labels"});
    child(body, "metadata")["annotations"] =
        pick(child(planned, "metadata"), "annotations",
             {"volume.kubernetes.io/selected-node", "argocd.argoproj.io/sync-options"});
    child(body, "metadata")["namespace"] = meta.space.view();
    mark(body, vm, record, disk, stored::role_new);
    child(body, "metadata")["name"] = disk.new_claim;
    if (!disk.old_template.empty() || child(planned, "metadata").contains("ownerReferences")) {
        // Like the old claim, it is deleted with its VM.
        child(body, "metadata")["ownerReferences"].emplace_array().emplace_back(
            json::object{{"apiVersion", "kubevirt.io/v1"},
                         {"kind", "VirtualMachine"},
                         {"name", meta.name},
                         {"uid", meta.uid}});
    }
    return {.kind = "PersistentVolumeClaim", .ns = meta.space.str(), .body = std::move(body)};
}

op::PatchObject label_claim(const json::value& vm, const Record& record, const Disk& disk,
                            std::string_view role, const json::value& claim) {
    auto out = patch_of("PersistentVolumeClaim", claim);
    mark(out.body, vm, record, disk, role);
    return out;
}

std::vector<Operation> trial_writes(const Request& request, const json::value& vm) {
    const auto record = first_record(request, vm);
    std::vector<Operation> out;
    for (const auto& disk : record.disks) {
        if (!disk.manifest.empty()) {
            out.emplace_back(create_claim(vm, record, disk));
        }
    }
    auto spec = claims_spec(vm, record, Side::new_claims);
    const auto held = run_strategy_spec("Manual", false);
    spec.insert(held.begin(), held.end());
    spec["updateVolumesStrategy"] = "Migration";
    out.emplace_back(patch_vm(vm, &record, std::move(spec)));
    return out;
}

}  // namespace scout::drain::disks
