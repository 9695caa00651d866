// SPDX-License-Identifier: Apache-2.0
#include "collect/redact.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "cluster/model/disk_move_record.h"
#include "kube/kubevirt/launcher_grace.h"
#include "kube/kubevirt/stop_hook.h"
#include "kube/objects/meta.h"
#include "preflight/model/json.h"
#include "preflight/model/offer.h"

namespace scout::collect {
namespace {

namespace json = boost::json;

constexpr std::string_view redacted = "(redacted)";

json::value* value_in(json::value& root, std::string_view pointer) {
    boost::system::error_code error;
    return root.find_pointer(pointer, error);
}

/// Removes the members for which `keep` returns false. It may change their values.
template <class Keep>
void keep_members(json::value* value, Keep keep) {
    auto* object = value == nullptr ? nullptr : value->if_object();
    if (object == nullptr) {
        return;
    }
    json::object kept;
    for (auto& member : *object) {
        if (keep(member.key(), member.value())) {
            kept.emplace(member.key(), std::move(member.value()));
        }
    }
    *object = std::move(kept);
}

/// The record of a disk move holds dataVolumeTemplates, whose sources may have credentials.
void redact_disk_move(json::value& value) {
    auto record =
        cluster::disk_move::parse_record(value.is_string() ? value.get_string().subview() : "");
    if (!record) {
        value = redacted;
        return;
    }
    for (auto& disk : record->disks) {
        disk.old_template.clear();
    }
    // Afterwards, cutting a URL could break the JSON.
    record->detail = without_url_credentials(record->detail);
    value = record_text(*record);
}

bool keep_annotation(std::string_view key, json::value& value) {
    static constexpr auto with_value = std::to_array<std::string_view>({
        kube::evacuation_annotation,
        kube::workload_update_annotation,
        preflight::network_resource,
        "field.cattle.io/resourceQuota",
        "harvesterhci.io/skipResourceQuotaAutoScaling",
        "helm.toolkit.fluxcd.io/driftDetection",
        "kubevirt.io/allow-pod-bridge-network-live-migration",
        "kubevirt.io/cluster-instancetype-name",
        "kubevirt.io/create-migration-target",
        "kubevirt.io/domain",
        "kubevirt.io/eviction-source",
        "kubevirt.io/heartbeat",
        "kubevirt.io/instancetype-name",
        "kustomize.toolkit.fluxcd.io/reconcile",
        "machineconfiguration.openshift.io/currentConfig",
        "machineconfiguration.openshift.io/desiredConfig",
        "meta.helm.sh/release-name",
        "meta.helm.sh/release-namespace",
        "pv.kubernetes.io/bind-completed",
        "starved_resource",
        "storageclass.kubernetes.io/is-default-class",
        "storageclass.kubevirt.io/is-default-virt-class",
        "volume.kubernetes.io/selected-node",
    });
    if (key == cluster::disk_move::record_annotation) {
        redact_disk_move(value);
    }
    if (key.starts_with(kube::our_annotations) || std::ranges::count(with_value, key) > 0) {
        return true;
    }
    // These keys show the distribution and who manages an object.
    value = redacted;
    return key.starts_with("kubeadm.alpha.kubernetes.io/") ||
           key.starts_with("machineconfiguration.openshift.io/") ||
           key == "argocd.argoproj.io/tracking-id" || key == "cluster.x-k8s.io/owner-kind" ||
           key == "kubevirt.kubevirt.io/jsonpatch" || key == "harvesterhci.io/maintain-status" ||
           key == "harvesterhci.io/pendingOSImage";
}

/// Keeps the two flags of virt-launcher that commands read.
bool keep_launcher_flags(json::value& words) {
    const auto is_number = [](std::string_view word) {
        return word.find_first_not_of("0123456789") == std::string_view::npos;
    };
    const std::string grace = kube::launcher_grace_flag;
    json::array kept;
    bool after_grace = false;
    for (const auto& word : preflight::Json{&words}.texts()) {
        if (word == "--allow-emulation" || word == grace || (after_grace && is_number(word)) ||
            (word.starts_with(grace + "=") && is_number(word.substr(grace.size() + 1)))) {
            kept.emplace_back(word);
        }
        after_grace = word == grace;
    }
    words = std::move(kept);
    return !words.get_array().empty();
}

/// Keeps only whose preStop command it is, and the version of ours.
void redact_stop_hook(json::value& lifecycle) {
    if (auto* command = value_in(lifecycle, "/preStop/exec/command")) {
        const auto header = kube::stop_hook_header(preflight::Json{command}.texts());
        command->emplace_array().emplace_back(header.empty() ? redacted : std::string_view{header});
    }
}

void redact_containers(json::value& pod) {
    const preflight::Json view{&pod};
    const bool launcher = bool{view.label("kubevirt.io/created-by")};
    const auto app = view.label("app.kubernetes.io/name");
    const bool ours = app == "virt-scout-agent" || app == "virt-scout-aggregator";
    auto* containers = value_in(pod, "/spec/containers");
    if (containers == nullptr || !containers->is_array()) {
        return;
    }
    for (auto& container : containers->get_array()) {
        keep_members(&container, [launcher, ours](std::string_view key, json::value& value) {
            if (key == "lifecycle") {
                redact_stop_hook(value);
                return launcher;
            }
            if (key == "command" || key == "args") {
                return (ours && key == "args") || (launcher && keep_launcher_flags(value));
            }
            return true;
        });
    }
}

/// The kubelet quotes the command, URL and output of a probe or hook that failed. Commands read
/// only which kind of probe it was.
void redact_probe_event(json::value& event) {
    const auto* reason = value_in(event, "/reason");
    auto* note = value_in(event, "/note");
    if (reason == nullptr || !reason->is_string() || note == nullptr || !note->is_string()) {
        return;
    }
    const std::string_view why = reason->get_string();
    if (why != "Unhealthy" && why != "ProbeWarning" && why != "ProbeError" &&
        !(why.starts_with("Failed") && why.ends_with("Hook"))) {
        return;
    }
    std::string kept{redacted};
    for (const auto* probe : {"Liveness", "Readiness", "Startup"}) {
        for (const auto* result : {"failed", "errored", "warning"}) {
            if (const auto start = fmt::format("{} probe {}", probe, result);
                note->get_string().starts_with(start)) {
                kept = fmt::format("{}: {}", start, redacted);
            }
        }
    }
    *note = kept;
}

/// Cuts off a hook's command, which other Events and a container's status may quote too.
void redact_hook_failure(json::string& text) {
    constexpr std::string_view mark = " lifecycle hook (";
    if (const auto at = text.subview().find(mark); at != std::string_view::npos) {
        text = fmt::format("{}{}redacted)", std::string_view{text}.substr(0, at), mark);
    }
}

/// Also drops the nulls that stand for fields which were not kept.
// NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth
void redact_strings(json::value& value) {
    if (auto* text = value.if_string()) {
        redact_hook_failure(*text);
        if (text->subview().find("://") != std::string_view::npos) {
            value = without_url_credentials(text->subview());
        }
    } else if (auto* items = value.if_array()) {
        for (auto& item : *items) {
            redact_strings(item);
        }
    } else if (auto* members = value.if_object()) {
        for (auto* member = members->begin(); member != members->end();) {
            redact_strings(member->value());
            member = member->value().is_null() ? members->erase(member) : member + 1;
        }
    }
}

}  // namespace

std::string without_url_credentials(std::string_view text) {
    constexpr std::string_view mark = "://";
    std::string out;
    for (auto at = text.find(mark); at != std::string_view::npos; at = text.find(mark)) {
        out += text.substr(0, at + mark.size());
        text.remove_prefix(at + mark.size());
        auto url = text.substr(0, text.find_first_of(" \t\r\n\""));
        text.remove_prefix(url.size());
        // A password may hold an unescaped '/' or '?', so only an image digest's '@' is trusted.
        if (const auto user = url.substr(0, url.find("@sha256:")).rfind('@');
            user != std::string_view::npos) {
            const bool in_query = url.substr(0, user).find('?') != std::string_view::npos;
            url = in_query ? redacted : url.substr(user + 1);
        }
        out += url.substr(0, url.find('?'));
    }
    return out.append(text);
}

Result<std::string> redact(const List& list, std::string_view object) {
    const auto document = preflight::Document::parse(object);
    if (document.root().name().empty()) {
        return fail(Errc::invalid, "expected an object with metadata.name");
    }
    const auto& resource = list.resource;
    auto kept = document.root().only(list.fields);
    keep_members(value_in(kept, "/metadata/annotations"), &keep_annotation);
    if (resource.kind == "Pod") {
        redact_containers(kept);
    } else if (resource.kind == "Event") {
        redact_probe_event(kept);
    } else if (resource.kind == "ConfigMap") {
        keep_members(value_in(kept, "/data"), [](std::string_view key, const json::value&) {
            return key == "ca-bundle" || key == "ca.crt";
        });
    } else if (auto* config = value_in(kept, "/spec/config");
               config != nullptr && resource.kind == "NetworkAttachmentDefinition") {
        *config = fmt::format(R"({{"mtu":{}}})", preflight::mtu_of(document.root()));
    }
    redact_strings(kept);
    auto& members = kept.as_object();
    members["apiVersion"] = api_version_of(resource);
    members["kind"] = resource.kind;
    return json::serialize(kept);
}

}  // namespace scout::collect
