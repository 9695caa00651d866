// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/subject.h"

#include <algorithm>

#include "cluster/guard/by_name.h"
#include "cluster/guard/patches.h"
#include "kube/json/json_pointer.h"

namespace scout::cluster::guarding {

namespace pointer = kube::pointer;

namespace {

void read_volume_source(const boost::json::value& entry, GuestVolume& volume) {
    for (const std::string kind : {"persistentVolumeClaim", "dataVolume", "containerDisk",
                                   "emptyDisk", "ephemeral", "hostDisk"}) {
        if (const auto& source = pointer::at(entry, "/" + kind); !source.is_null()) {
            const auto* path =
                kind == "ephemeral" ? "/persistentVolumeClaim/claimName" : "/claimName";
            volume.kind = kind;
            volume.claim = pointer::text(source, kind == "dataVolume" ? "/name" : path);
            volume.is_hotplugged = pointer::is_true(source, "/hotpluggable");
            volume.is_on_host = kind == "hostDisk" && !pointer::is_true(source, "/shared");
            return;
        }
    }
}

std::vector<GuestVolume> volumes_in(const boost::json::value& spec) {
    std::vector<GuestVolume> out;
    for (const auto& entry : pointer::items(spec, "/volumes")) {
        auto& volume = out.emplace_back();
        volume.name = pointer::text(entry, "/name");
        read_volume_source(entry, volume);
        for (const auto& disk : pointer::items(spec, "/domain/devices/disks")) {
            if (pointer::text(disk, "/name") == volume.name) {
                volume.is_read_only =
                    pointer::has(disk, "/cdrom") || pointer::is_true(disk, "/disk/readonly");
            }
        }
    }
    return out;
}

}  // namespace

const VolumeClaim* Subject::claim(std::string_view claim_name) const {
    return objects == nullptr || objects->scheduling == nullptr
               ? nullptr
               : named(objects->scheduling->claims, ns, claim_name);
}

bool Subject::has_guest() const {
    return vmi != nullptr && (vmi->phase == "Running" || vmi->phase == "Unknown");
}

bool Subject::has_template() const {
    return vm != nullptr && !vm->fields.with_prefix("/spec/template/spec/").empty();
}

bool Subject::has_condition(std::string_view type) const {
    return (vm != nullptr && vm->conditions.contains(type)) ||
           (vmi != nullptr && kube::is_true(kube::find_condition(vmi->conditions, type)));
}

std::string_view Subject::run_strategy() const {
    const auto strategy = pointer::text(next, "/spec/runStrategy");
    if (strategy.empty() && pointer::has(next, "/spec/running")) {
        return pointer::is_true(next, "/spec/running") ? "Always" : "Halted";
    }
    return strategy;
}

bool Subject::has_instance_type() const {
    const auto& domain = pointer::at(next, "/spec/template/spec/domain");
    const bool has_memory = pointer::has(domain, "/memory") ||
                            pointer::has(domain, "/resources/requests/memory") ||
                            pointer::has(domain, "/resources/limits/memory");
    return pointer::has(next, "/spec/instancetype") ||
           (!domain.is_null() && !has_memory && vmi != nullptr && !vmi->memory.empty());
}

std::string_view Subject::running_instance_type() const {
    const auto& annotations = pointer::at(running, "/metadata/annotations");
    const auto own = pointer::text(annotations, "/kubevirt.io~1instancetype-name");
    return own.empty() ? pointer::text(annotations, "/kubevirt.io~1cluster-instancetype-name")
                       : own;
}

std::vector<GuestVolume> Subject::next_volumes() const {
    return volumes_in(pointer::at(next, "/spec/template/spec"));
}

std::vector<GuestVolume> Subject::running_volumes() const {
    return has_guest() ? volumes_in(pointer::at(running, "/spec")) : std::vector<GuestVolume>{};
}

Subject find_subject(const Objects& objects, std::string_view ns, std::string_view name) {
    Subject out{.ns = std::string{ns}, .name = std::string{name}, .objects = &objects};
    const auto* vmi = named(objects.vmis, ns, name);
    out.vmi = vmi == nullptr || kube::is_final_phase(vmi->phase.view()) ? nullptr : vmi;
    if (objects.guard != nullptr) {
        out.vm = named(objects.guard->vms, ns, name);
        out.vmi_excerpt = named(objects.guard->vmis, ns, name);
        out.next = tree_of(out.vm);
        out.running = tree_of(out.vmi_excerpt);
    }
    return out;
}

std::optional<Result<disk_move::Record>> open_move(const Excerpt* vm) {
    const auto text =
        vm == nullptr ? std::nullopt : vm->annotations.find(disk_move::record_annotation);
    if (!text) {
        return std::nullopt;
    }
    auto record = disk_move::parse_record(*text);
    // A clone has the annotations of its original.
    if (record && record->vm_uid != vm->meta.uid) {
        return std::nullopt;
    }
    return record;
}

bool has_claim(const std::vector<GuestVolume>& volumes, std::string_view claim) {
    return std::ranges::find(volumes, claim, &GuestVolume::claim) != volumes.end();
}

}  // namespace scout::cluster::guarding
