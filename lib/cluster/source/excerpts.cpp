// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/excerpts.h"

#include <array>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "kube/json/json.h"
#include "kube/json/json_pointer.h"
#include "kube/objects/read_meta.h"

namespace scout::cluster {
namespace excerpts {
namespace {

namespace json = boost::json;
namespace pointer = kube::pointer;

// `collect` must keep these fields; see kept_fields.cpp.
constexpr auto vm_fields = std::to_array<std::string_view>({
    "/metadata/annotations/helm.toolkit.fluxcd.io~1driftDetection",
    "/metadata/annotations/kustomize.toolkit.fluxcd.io~1reconcile",
    "/metadata/labels/app.kubernetes.io~1instance",
    "/metadata/labels/app.kubernetes.io~1managed-by",
    "/metadata/labels/kapp.k14s.io~1app",
    "/metadata/labels/kustomize.toolkit.fluxcd.io~1name",
    "/metadata/labels/objectset.rio.cattle.io~1hash",
    "/spec/running",
    "/spec/runStrategy",
    "/spec/instancetype/name",
    "/spec/updateVolumesStrategy",
    "/spec/dataVolumeTemplates",
    "/spec/template/metadata/labels",
    "/spec/template/spec/affinity",
    "/spec/template/spec/architecture",
    "/spec/template/spec/domain/cpu",
    "/spec/template/spec/domain/devices",
    "/spec/template/spec/domain/features",
    "/spec/template/spec/domain/firmware/bootloader",
    "/spec/template/spec/domain/ioThreads",
    "/spec/template/spec/domain/launchSecurity",
    "/spec/template/spec/domain/machine",
    "/spec/template/spec/domain/memory",
    "/spec/template/spec/domain/resources",
    "/spec/template/spec/evictionStrategy",
    "/spec/template/spec/networks",
    "/spec/template/spec/nodeSelector",
    "/spec/template/spec/priorityClassName",
    "/spec/template/spec/resourceClaims",
    "/spec/template/spec/schedulerName",
    "/spec/template/spec/startStrategy",
    "/spec/template/spec/tolerations",
    "/spec/template/spec/topologySpreadConstraints",
    "/spec/template/spec/volumes",
    "/status/restoreInProgress",
    "/status/snapshotInProgress",
    "/status/stateChangeRequests",
    "/status/volumeRequests",
    "/status/volumeUpdateState/volumeMigrationState/migratedVolumes",
});

constexpr auto vmi_fields = std::to_array<std::string_view>({
    "/metadata/annotations/kubevirt.io~1cluster-instancetype-name",
    "/metadata/annotations/kubevirt.io~1instancetype-name",
    "/spec/domain/devices/disks",
    "/spec/domain/devices/tpm",
    "/spec/domain/firmware/bootloader/efi",
    "/spec/volumes",
    "/status/migratedVolumes",
});

/// Drops what is large, secret or unique to one VM. No rule reads it.
// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth
void prune(json::value& value) {
    if (auto* items = value.if_array()) {
        for (auto& item : *items) {
            prune(item);
        }
    } else if (auto* members = value.if_object()) {
        for (const auto* key : {"userData", "userDataBase64", "networkData", "networkDataBase64",
                                "macAddress", "serial", "image", "annotations", "spec"}) {
            members->erase(key);
        }
        for (auto& member : *members) {
            prune(member.value());
        }
    }
}

SharedMap pick_fields(json::value& root, std::span<const std::string_view> paths,
                      kube::TextPool& texts) {
    std::vector<SharedMap::Entry> fields;
    for (const auto path : paths) {
        boost::system::error_code error;
        auto* value = root.find_pointer(path, error);
        if (value == nullptr || value->is_null()) {
            continue;
        }
        if (path.ends_with("/volumes") || path.ends_with("/devices") || path.ends_with("/disks") ||
            path.ends_with("/dataVolumeTemplates")) {
            prune(*value);
        }
        fields.emplace_back(texts.get(path), texts.get(json::serialize(*value)));
    }
    fields.shrink_to_fit();
    return SharedMap{std::move(fields)};
}

SharedMap pick_conditions(const json::value& root, kube::TextPool& texts) {
    std::vector<SharedMap::Entry> conditions;
    for (const auto& each : pointer::items(root, "/status/conditions")) {
        const auto type = pointer::text(each, "/type");
        if (pointer::text(each, "/status") == "True" &&
            (type == "Ready" || type == "RestartRequired" || type == "VolumesChange" ||
             type == "ManualRecoveryRequired")) {
            conditions.emplace_back(texts.get(type), texts.get(pointer::text(each, "/message")));
        }
    }
    return SharedMap{std::move(conditions)};
}

std::string_view manager_of(const json::value& metadata) {
    constexpr auto marks = std::to_array<std::pair<std::string_view, std::string_view>>({
        {"/annotations/argocd.argoproj.io~1tracking-id", "Argo CD"},
        {"/labels/argocd.argoproj.io~1instance", "Argo CD"},
        {"/labels/kustomize.toolkit.fluxcd.io~1name", "Flux"},
        {"/labels/helm.toolkit.fluxcd.io~1name", "Flux"},
        {"/annotations/meta.helm.sh~1release-name", "Helm"},
    });
    for (const auto& [path, manager] : marks) {
        if (pointer::has(metadata, path)) {
            return manager;
        }
    }
    // Before 3.0, Argo CD marks objects only with a label that Helm charts use too.
    for (const auto& entry : pointer::items(metadata, "/managedFields")) {
        if (pointer::text(entry, "/manager").starts_with("argocd-")) {
            return "Argo CD";
        }
    }
    return {};
}

SharedMap pick_annotations(const json::value& root, kube::TextPool& texts) {
    std::vector<SharedMap::Entry> ours;
    if (const auto* all = pointer::at(root, "/metadata/annotations").if_object()) {
        for (const auto& each : *all) {
            if (each.key().starts_with(kube::our_annotations)) {
                ours.emplace_back(texts.get(each.key()),
                                  texts.get(pointer::text(each.value(), "")));
            }
        }
    }
    return SharedMap{std::move(ours)};
}

Result<Excerpt> decode(kube::JsonObject& object, std::span<const std::string_view> paths) {
    Excerpt out;
    const auto raw = object.read(metadata(out.meta))
                         .and_then([&object] { return object.restart(); })
                         .and_then([&object] { return object.raw(); });
    if (!raw) {
        return fail(raw.error());
    }
    // After an error the excerpt has no fields, which the guard reports.
    boost::system::error_code error;
    json::monotonic_resource memory(raw->size() * 2);
    auto root = json::parse(*raw, error, &memory, {.max_depth = 100});
    auto& texts = object.texts();
    for (const auto& owner : pointer::items(root, "/metadata/ownerReferences")) {
        if (out.owner_kind.empty() || pointer::is_true(owner, "/controller")) {
            out.owner_kind = texts.get(pointer::text(owner, "/kind"));
            out.owner_name = texts.get(pointer::text(owner, "/name"));
        }
    }
    out.manager = texts.get(manager_of(pointer::at(root, "/metadata")));
    out.is_deleting = pointer::has(root, "/metadata/deletionTimestamp");
    if (pointer::has(root, "/spec/template")) {
        out.conditions = pick_conditions(root, texts);
    }
    out.fields = pick_fields(root, paths, texts);
    out.annotations = pick_annotations(root, texts);
    return out;
}

}  // namespace
}  // namespace excerpts

Result<Excerpt> decode_metadata_excerpt(kube::JsonObject& object) {
    return excerpts::decode(object, {});
}

Result<Excerpt> decode_vm_excerpt(kube::JsonObject& object) {
    return excerpts::decode(object, excerpts::vm_fields);
}

Result<Excerpt> decode_vmi_excerpt(kube::JsonObject& object) {
    return excerpts::decode(object, excerpts::vmi_fields);
}

}  // namespace scout::cluster
