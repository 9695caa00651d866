// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>

#include "tests/drain/world.h"

namespace scout::drain::simulation {
namespace {

using Objects = std::vector<Object>;

Object pod(const std::string& name, const std::string& node, const std::string& metadata,
           bool is_ready) {
    return {
        "Pod",
        "system",
        name,
        name + node,
        metadata,
        fill(
            R"("spec":{"nodeName":"$"},"status":{"phase":"$","conditions":[{"type":"Ready","status":"$"}]})",
            {node, node.empty() ? "Pending" : "Running", is_ready ? "True" : "False"})};
}

Object launcher(const Guest& guest, int id, const std::string& node, bool is_unschedulable) {
    const auto number = std::to_string(id);
    return {
        "Pod",
        "prod",
        "virt-launcher-" + number,
        number,
        fill(R"(,"annotations":{"kubevirt.io/domain":"$"},"labels":{"kubevirt.io":"virt-launcher",)"
             R"("kubevirt.io/created-by":"$","kubevirt.io/migrationJobUID":"$"})",
             {guest.name, std::to_string(guest.uid), id == guest.pod ? "" : number}),
        fill(
            R"("spec":{"nodeName":"$","containers":[{"name":"compute","resources":{"requests":)"
            R"({"memory":"4Gi","devices.kubevirt.io/tun":"1"}}}]},"status":{"phase":"$","conditions":[$]})",
            {node, node.empty() ? "Pending" : "Running",
             is_unschedulable
                 ? R"({"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"no node"})"
                 : ""})};
}

std::string spec_of(const Guest& guest) {
    return fill(
        R"("spec":{"architecture":"amd64","evictionStrategy":"LiveMigrate","tolerations":[$],)"
        R"("volumes":[$],"domain":{"cpu":{"model":"Nehalem"},"memory":{"guest":"3Gi"}}})",
        {guest.tolerates_cordon ? R"({"operator":"Exists"})" : "",
         guest.has_deleted_claim ? R"({"name":"root","persistentVolumeClaim":{"claimName":"root"}})"
                                 : ""});
}

void add_guest(const Guest& guest, Objects& out) {
    const auto spec = spec_of(guest);
    out.push_back(
        {"VirtualMachine", "prod", guest.name, guest.name, "",
         fill(R"("spec":{"runStrategy":"$","template":{$}},"status":{"stateChangeRequests":[$]})",
              {guest.strategy, spec,
               guest.request.empty() ? "" : fill(R"({"action":"$"})", {guest.request})})});
    if (guest.phase.empty()) {
        return;
    }
    const auto deletion = guest.deleted_at ? fill(R"(,"deletionTimestamp":"$")",
                                                  {rfc3339(wall_time(*guest.deleted_at))})
                                           : "";
    const auto end = guest.has_ended() ? fill(R"({"phase":"$","phaseTransitionTimestamp":"$"})",
                                              {guest.phase, rfc3339(wall_time(guest.ended_at))})
                                       : "";
    out.push_back(
        {"VirtualMachineInstance", "prod", guest.name, std::to_string(guest.uid),
         owned_by("VirtualMachine", guest.name) + deletion,
         fill(
             R"($,"status":{"phase":"$","nodeName":"$","phaseTransitionTimestamps":[$],"conditions":[{"type":"LiveMigratable",$}$]})",
             {spec, guest.phase, guest.phase == "Scheduling" ? "" : guest.node, end,
              guest.is_movable ? R"("status":"True")"
                               : R"("status":"False","reason":"HostDeviceNotLiveMigratable")",
              guest.is_paused ? R"(,{"type":"Paused","status":"True","reason":"PausedIOError"})"
                              : ""})});
    if (!guest.has_ended()) {
        out.push_back(launcher(guest, guest.pod, guest.node, false));
    }
}

void add_move(const Move& move, Objects& out) {
    // KubeVirt's migrations go with their VMI.
    if (move.guest->uid != move.vmi || move.guest->phase.empty() ||
        (move.is_deleted && move.has_ended())) {
        return;
    }
    out.push_back(
        {"VirtualMachineInstanceMigration", "prod", move.name, std::to_string(move.uid),
         R"(,"annotations":{"virt-scout.io/drained-node":"x"})",
         fill(
             R"("spec":{"vmiName":"$","addedNodeSelector":{"kubernetes.io/hostname":"$"}},"status":{"phase":"$"})",
             {move.guest->name, move.target, move.phase})});
    if ((move.phase == "Scheduling" || move.phase == "Running") && move.guest->pod != move.uid) {
        out.push_back(launcher(*move.guest, move.uid, move.phase == "Running" ? move.target : "",
                               move.phase != "Running"));
    }
}

void add_machine(const Scenario& scenario, const Machine& machine, Objects& out) {
    const auto& name = machine.name;
    if (machine.has_replica) {
        out.push_back(
            {"Replica", "system", name, name, "",
             fill(R"("spec":{"volumeName":"data","nodeID":"$","healthyAt":"1","failedAt":"$"})",
                  {name, machine.replica_healthy ? "" : "2"})});
    }
    if (machine.has_osd) {
        const bool is_placed = machine.exists && !machine.osd_evicted;
        out.push_back(pod("osd-" + name, is_placed ? name : "",
                          R"(,"labels":{"app":"rook-ceph-osd"})" + owned_by("ReplicaSet", "osd"),
                          is_placed && machine.osd_ready));
    }
    if (!machine.exists) {
        return;
    }
    out.push_back(node_object(machine));
    out.push_back(pod("handler-" + name, name, R"(,"labels":{"kubevirt.io":"virt-handler"})",
                      machine.handler));
    if (machine.has_pod && scenario.evicts_pods) {
        out.push_back(pod("app-" + name, name,
                          scenario.has(Fault::bare_pod) ? "" : owned_by("ReplicaSet", "app"),
                          true));
    }
}

void add_storage(const World& world, Objects& out) {
    bool is_degraded = false;
    bool is_clean = true;
    for (const auto& [name, machine] : world.machines) {
        is_degraded = is_degraded || (machine.has_replica && !machine.replica_healthy);
        is_clean = is_clean && (!machine.has_osd || machine.osd_recovered);
    }
    if (world.guests.begin()->second.has_deleted_claim) {
        out.push_back({"PersistentVolumeClaim", "prod", "root", "root",
                       R"(,"deletionTimestamp":"2027-01-01T00:00:00Z")",
                       R"("status":{"phase":"Bound"})"});
    }
    if (world.scenario.longhorn) {
        out.push_back({"Setting", "system", "node-drain-policy", "policy", "",
                       R"("value":"block-if-contains-last-replica")"});
        out.push_back({"Volume", "system", "data", "data", "",
                       fill(R"("status":{"currentNodeID":"other","robustness":"$"})",
                            {is_degraded ? "degraded" : "healthy"})});
    }
    if (world.scenario.ceph) {
        out.push_back(
            {"PodDisruptionBudget", "system", "rook-ceph-osd", "osd", "",
             fill(
                 R"("spec":{"selector":{"matchLabels":{"app":"rook-ceph-osd"}}},"status":{"observedGeneration":1,"disruptionsAllowed":$})",
                 {is_clean ? "1" : "0"})});
    }
}

}  // namespace

Object node_object(const Machine& machine) {
    return {
        "Node",
        "",
        machine.name,
        machine.name + "-" + std::to_string(machine.uid),
        fill(
            R"(,"annotations":$,"labels":{"kubernetes.io/hostname":"$","kubernetes.io/arch":"amd64",)"
            R"("cpu-vendor.node.kubevirt.io/Intel":"true","host-model-cpu.node.kubevirt.io/Nehalem":"true",)"
            R"("cpu-model.node.kubevirt.io/Nehalem":"true","kubevirt.io/schedulable":"$"$})",
            {boost::json::serialize(boost::json::value_from(machine.annotations)), machine.name,
             machine.handler ? "true" : "false",
             machine.is_control_plane ? R"(,"node-role.kubernetes.io/control-plane":"")" : ""}),
        fill(
            R"("spec":{"unschedulable":$},"status":{"nodeInfo":{"bootID":"$"},"conditions":[{"type":"Ready","status":"$"}],)"
            R"("allocatable":{"cpu":"8","pods":"99","memory":"$","devices.kubevirt.io/tun":"$"}})",
            {machine.cordoned ? "true" : "false", std::to_string(machine.boot),
             machine.ready ? "True" : "Unknown", machine.is_selected ? "64Gi" : "1Gi",
             machine.devices ? "1k" : "0"})};
}

std::vector<Object> objects_of(const World& world) {
    Objects out = world.events;
    out.push_back({"KubeVirt", "system", "kubevirt", "kubevirt", "",
                   R"("status":{"phase":"Deployed","observedKubeVirtVersion":"v1.9.0"})"});
    for (const std::string name : {"virt-api", "virt-controller"}) {
        out.push_back(pod(name, "other", fill(R"(,"labels":{"kubevirt.io":"$"})", {name}), true));
    }
    for (const auto& [name, machine] : world.machines) {
        add_machine(world.scenario, machine, out);
    }
    for (const auto& [name, guest] : world.guests) {
        add_guest(guest, out);
    }
    for (const auto& move : world.moves) {
        add_move(move, out);
    }
    add_storage(world, out);
    return out;
}

}  // namespace scout::drain::simulation
