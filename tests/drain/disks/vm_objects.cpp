// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "tests/drain/disks/documents.h"
#include "tests/drain/disks/vm.h"

namespace scout::drain::disk_simulation {

namespace {

std::string time_member(const char* key, int time) {
    return time == 0 ? "" : fill(R"(,"$":"$")", {key, stamp(time)});
}

std::string lifetime(int created, int deleted) {
    return time_member("creationTimestamp", std::max(created, 1)) +
           time_member("deletionTimestamp", deleted);
}

std::string condition(const char* type, bool is_true, const char* reason = "") {
    return fill(R"({"type":"$","status":"$","reason":"$"})",
                {type, is_true ? "True" : "False", reason});
}

void append_change(std::string& conditions, Change change) {
    if (change != Change::none) {
        append(conditions,
               condition("VolumesChange", change == Change::active,
                         change == Change::cancelled ? "VolumesChangeCancellation" : ""));
    }
}

std::string transfer_json(const Transfer& transfer) {
    std::string items;
    for (std::size_t i = 0; i < transfer.from.size(); ++i) {
        if (transfer.from[i] != transfer.to[i]) {
            append(
                items,
                fill(
                    R"({"volumeName":"d$","sourcePVCInfo":{"claimName":"$"},"destinationPVCInfo":{"claimName":"$"}})",
                    {std::to_string(i), transfer.from[i], transfer.to[i]}));
        }
    }
    return fill(R"("migratedVolumes":[$])", {items});
}

std::string state_member(const MigrationState& state) {
    if (state.migration == 0) {
        return "";
    }
    return fill(
        R"(,"migrationState":{"migrationUid":"$","sourceNode":"$","targetNode":"$",)"
        R"("sourcePod":"virt-launcher-$","targetPod":"virt-launcher-$"$$$$$$$$})",
        {std::to_string(state.migration), state.source, state.target,
         std::to_string(state.source_pod), std::to_string(state.target_pod),
         time_member("startTimestamp", state.started),
         time_member("targetNodeDomainReadyTimestamp", state.ready),
         time_member("endTimestamp", state.ended),
         state.listens ? R"(,"targetNodeAddress":"192.0.2.1")" : "",
         state.completed ? R"(,"completed":true)" : "",
         state.abort_requested ? R"(,"abortRequested":true)" : "",
         state.failure.ends_with("aborted") ? R"(,"abortStatus":"Succeeded")" : "",
         state.failure.empty() ? ""
                               : fill(R"(,"failed":true,"failureReason":"$")", {state.failure})});
}

std::string flags(std::initializer_list<std::pair<bool, const char*>> named) {
    std::string out;
    for (const auto& [is_set, name] : named) {
        if (is_set) {
            out.append(" ").append(name);
        }
    }
    return out;
}

}  // namespace

std::string Vm::volumes_json(const Claims& claims) const {
    std::string items;
    for (std::size_t i = 0; i < claims.size(); ++i) {
        append(items, fill(stage_.store.find("DataVolume", claims[i]) != nullptr
                               ? R"({"name":"d$","dataVolume":{"name":"$"}})"
                               : R"({"name":"d$","persistentVolumeClaim":{"claimName":"$"}})",
                           {std::to_string(i), claims[i]}));
    }
    return "[" + items + "]";
}

std::string Vm::template_json(const Claims& claims) const {
    std::string disks;
    for (std::size_t i = 0; i < claims.size(); ++i) {
        append(disks, fill(R"({"name":"d$","disk":{"bus":"virtio"}})", {std::to_string(i)}));
    }
    return fill(R"({"architecture":"amd64","evictionStrategy":"LiveMigrate","volumes":$,"domain":)"
                R"({"cpu":{"model":"Nehalem"},"memory":{"guest":"1Gi"},"devices":{"disks":[$]}}})",
                {volumes_json(claims), disks});
}

Object Vm::vm_object() const {
    auto conditions = condition("Ready", status.is_ready);
    append_change(conditions, status.change);
    if (status.needs_restart) {
        append(conditions, condition("RestartRequired", true));
    }
    if (status.needs_recovery) {
        append(conditions, condition("ManualRecoveryRequired", true));
    }
    std::string requests;
    if (status.stop_request != 0) {
        requests = fill(R"({"action":"Stop","uid":"$"})", {std::to_string(status.stop_request)});
    }
    if (status.start_request) {
        append(requests, R"({"action":"Start"})");
    }
    auto out = stored_document_;
    out.metadata += R"(,"generation":)" + std::to_string(generation_);
    out.body += fill(
        R"(,"status":{"runStrategy":"$","desiredGeneration":$,"conditions":[$],"stateChangeRequests":[$]$})",
        {status.strategy, std::to_string(status.generation), conditions, requests,
         status.transfer ? fill(R"(,"volumeUpdateState":{"volumeMigrationState":{$}})",
                                {transfer_json(*status.transfer)})
                         : ""});
    return out;
}

std::string Vm::vmi_conditions() const {
    auto out = condition("Ready", vmi.is_active());
    if (!vmi.node.empty()) {
        append(out, condition("LiveMigratable", vmi.is_migratable,
                              vmi.is_migratable ? "" : "DisksNotLiveMigratable"));
        append(out, condition("StorageLiveMigratable", true));
    }
    append_change(out, vmi.change);
    return out;
}

Object Vm::vmi_object() const {
    std::string volumes;
    for (std::size_t i = 0; i < vmi.claims.size(); ++i) {
        append(
            volumes,
            fill(R"({"name":"d$","persistentVolumeClaimInfo":{"claimName":"$","accessModes":["$"],)"
                 R"("volumeMode":"$","capacity":{"storage":"1Gi"},"requests":{"storage":"1Gi"}}})",
                 {std::to_string(i), vmi.claims[i],
                  storage_.claims.at(vmi.claims[i]).is_shared ? "ReadWriteMany" : "ReadWriteOnce",
                  stage_.layout.is_block ? "Block" : "Filesystem"}));
    }
    auto more = state_member(vmi.state);
    if (vmi.transfer) {
        more += "," + transfer_json(*vmi.transfer);
    }
    if (vmi.is_evicted) {
        more += fill(R"(,"evacuationNodeName":"$")", {vmi.node});
    }
    if (vmi.is_final()) {
        more += fill(R"(,"phaseTransitionTimestamps":[{"phase":"$"$}])",
                     {vmi.phase, time_member("phaseTransitionTimestamp", vmi.ended)});
    }
    return {
        "VirtualMachineInstance",
        "prod",
        name,
        std::to_string(vmi.id),
        owned_by("VirtualMachine", name) + lifetime(vmi.created, vmi.deleted),
        fill(
            R"("spec":$,"status":{"phase":"$","nodeName":"$","conditions":[$],"volumeStatus":[$]$})",
            {template_json(vmi.claims), vmi.phase, vmi.node, vmi_conditions(), volumes, more})};
}

Object Vm::object_of(int id, const Launcher& pod) const {
    std::string volumes;
    for (std::size_t i = 0; i < pod.claims.size(); ++i) {
        append(volumes, fill(R"({"name":"d$","persistentVolumeClaim":{"claimName":"$"}})",
                             {std::to_string(i), pod.claims[i]}));
    }
    const auto uid = std::to_string(id);
    return {
        "Pod",
        "prod",
        "virt-launcher-" + uid,
        uid,
        fill(
            R"(,"annotations":{"kubevirt.io/domain":"$"},"labels":{"kubevirt.io":"virt-launcher","kubevirt.io/created-by":"$"$}$)",
            {name, std::to_string(pod.vmi),
             pod.migration == 0
                 ? ""
                 : fill(R"(,"kubevirt.io/migrationJobUID":"$")", {std::to_string(pod.migration)}),
             lifetime(pod.created, pod.deleted)}),
        fill(
            R"("spec":{"nodeName":"$","volumes":[$],"containers":[{"name":"compute",)"
            R"("resources":{"requests":{"memory":"2Gi"}}}]},"status":{"phase":"$","conditions":[$]})",
            {pod.node, volumes, pod.phase,
             pod.is_unschedulable ? condition("PodScheduled", false, "Unschedulable")
                                  : condition("Ready", pod.phase == "Running")})};
}

Object Vm::object_of(int id, const Migration& migration) const {
    auto labels = fill(R"("kubevirt.io/vmi-name":"$")", {name});
    std::string annotation;
    if (migration.origin == Origin::updater) {
        append(labels, fill(R"("kubevirt.io/volume-update-migration":"$")", {name}));
        annotation = R"("kubevirt.io/workloadUpdateMigration":"")";
    } else if (migration.origin == Origin::evacuation) {
        annotation = fill(R"("kubevirt.io/evacuationMigration":"$")", {vmi.node});
    } else if (!migration.drained.empty()) {
        annotation = fill(R"("virt-scout.io/drained-node":"$")", {migration.drained});
    }
    return {"VirtualMachineInstanceMigration",
            "prod",
            migration.name,
            std::to_string(id),
            fill(R"(,"labels":{$},"annotations":{$}$)",
                 {labels, annotation, lifetime(migration.created, migration.deleted)}),
            fill(R"("spec":{"vmiName":"$"$},"status":{"phase":"$"$})",
                 {name,
                  migration.selector.empty()
                      ? ""
                      : fill(R"(,"addedNodeSelector":{"kubernetes.io/hostname":"$"})",
                             {migration.selector}),
                  migration.phase, state_member(migration.state)})};
}

/// Without a host, the Event is about the VM.
void Vm::post_event(const std::string& type, const std::string& reason, const std::string& message,
                    const std::string& host) {
    const auto id = std::to_string(stage_.new_id());
    const auto time = stamp(stage_.now);
    stage_.store.put(
        {"Event", "prod", id, id, "",
         fill(
             R"("type":"$","reason":"$","message":"$","firstTimestamp":"$","lastTimestamp":"$","source":{$},)"
             R"("involvedObject":{"kind":"$","namespace":"prod","name":"$","uid":"$"})",
             {type, reason, message, time, time,
              stage_.machines.contains(host)
                  ? fill(R"("component":"virt-handler","host":"$")", {host})
                  : "",
              host.empty() ? "VirtualMachine" : "VirtualMachineInstance", name,
              host.empty() ? name : std::to_string(vmi.id)})});
}

template <class Items>
bool Vm::publish(const Items& items, Items& published) {
    if (items == published) {
        return false;
    }
    for (const auto& [id, item] : published) {
        if (!items.contains(id)) {
            const auto object = object_of(id, item);
            stage_.log("  " + object.name + " gone");
            stage_.store.remove(object.kind + "/" + object.name);
        }
    }
    for (const auto& [id, item] : items) {
        if (!published.contains(id) || published.at(id) != item) {
            auto object = object_of(id, item);
            stage_.log("  " + object.name + " " + item.phase +
                       (item.deleted == 0 ? "" : " deleted"));
            stage_.store.put(std::move(object));
        }
    }
    published = items;
    return true;
}

bool Vm::publish() {
    bool has_changed = publish(pods, published_.pods);
    if (vmi != published_.vmi) {
        has_changed = true;
        published_.vmi = vmi;
        if (vmi.id == 0) {
            stage_.log("  " + name + " VMI gone");
            stage_.store.remove("VirtualMachineInstance/" + name);
        } else {
            stage_.log(
                fill("  $ VMI $ $ $$ $", {name, vmi.phase, vmi.node, vmi.claims.front(),
                                          flags({{vmi.deleted != 0, "deleted"},
                                                 {vmi.transfer.has_value(), "migratedVolumes"},
                                                 {vmi.change == Change::active, "VolumesChange"},
                                                 {vmi.state.started != 0, "started"},
                                                 {vmi.state.ready != 0, "ready"},
                                                 {vmi.state.completed, "completed"}}),
                                          vmi.state.failure}));
            stage_.store.put(vmi_object());
        }
    }
    if (status != published_.status) {
        has_changed = true;
        published_.status = status;
        stage_.log("  " + name + " VM " + status.strategy +
                   flags({{status.change == Change::active, "VolumesChange"},
                          {status.needs_restart, "RestartRequired"},
                          {status.needs_recovery, "ManualRecoveryRequired"},
                          {status.stop_request != 0, "Stop"},
                          {status.start_request, "Start"}}));
        stage_.store.put(vm_object());
    }
    return publish(migrations, published_.migrations) || has_changed;
}

}  // namespace scout::drain::disk_simulation
