// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "cluster/scheduler/read_scheduling.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/objects/read_meta.h"
#include "migration/scheduler/node_use.h"
#include "migration/scheduler/requests.h"

namespace scout::cluster {

namespace scheduling = migration::scheduling;
using kube::Field;
using kube::JsonObject;
using kube::JsonValue;
using kube::Nested;

namespace {

struct AskOf {
    scheduling::Ask ask;
    scheduling::Resources limits;
};
Status read_json(JsonValue value, AskOf& target) {
    Amounts requests{target.ask.requests};
    Amounts limits{target.limits};
    return read_members(value, Field{"requests", requests}, Field{"limits", limits});
}

struct Port {
    scheduling::HostPort port;
};
Status read_json(JsonValue value, Port& target) {
    auto& [address, protocol, port] = target.port;
    return read_members(value, Field{"hostIP", address}, Field{"protocol", protocol},
                        Field{"hostPort", port});
}

/// One of spec.containers or spec.initContainers.
struct Container {
    std::string name;
    AskOf resources;
    std::vector<Port> ports;
    std::string restarts;

    [[nodiscard]] bool stays() const { return restarts == "Always"; }
};
Status read_json(JsonValue value, Container& target) {
    return read_members(value, Field{"name", target.name}, Field{"resources", target.resources},
                        Field{"ports", target.ports}, Field{"restartPolicy", target.restarts});
}

/// One of status.containerStatuses: what it has while its resources are being changed.
struct Actual {
    std::string name;
    std::optional<AskOf> resources;
    scheduling::Resources allocated;
};
Status read_json(JsonValue value, Actual& target) {
    Amounts allocated{target.allocated};
    return read_members(value, Field{"name", target.name}, Field{"resources", target.resources},
                        Field{"allocatedResources", allocated});
}

struct PodVolume {
    std::string name;
    std::string claim;
    std::string data_volume;  ///< of a VMI; its claim has that name
    std::vector<kube::SharedText> kinds;
};

/// A volume names itself and has one member of the name of its kind.
Status read_json(JsonValue value, PodVolume& target) {
    return read_map(value, [&target](std::string_view key, JsonValue item) -> Status {
        if (key == "name") {
            return kube::read_json(item, target.name);
        }
        target.kinds.push_back(item.texts().get(key));
        if (key == "persistentVolumeClaim") {
            return read_members(item, Field{"claimName", target.claim});
        }
        if (key == "dataVolume") {
            return read_members(item, Field{"name", target.data_volume});
        }
        if (key == "ephemeral") {
            // A VMI's lies over a claim; a pod's has one of its own making.
            return read_members(item,
                                Nested{"persistentVolumeClaim", Field{"claimName", target.claim}});
        }
        if (key == "memoryDump") {
            return read_members(item, Field{"claimName", target.claim});
        }
        return {};
    });
}

bool has_kind(const std::vector<kube::SharedText>& kinds, std::string_view kind) {
    return std::find(kinds.begin(), kinds.end(), kind) != kinds.end();
}

/// Volumes that are no claims and that still tie a pod to nodes.
constexpr std::array<std::string_view, 4> exclusive_kinds{"gcePersistentDisk",
                                                          "awsElasticBlockStore", "iscsi", "rbd"};

void take_volumes(const std::vector<PodVolume>& volumes, scheduling::Pod& pod) {
    std::set<std::string_view> known;
    std::set<std::string_view> exclusive;
    const auto add_claim = [&known, &pod](const std::string& name) {
        if (!name.empty() && known.insert(name).second) {
            pod.claims.push_back(name);
        }
    };
    for (const auto& volume : volumes) {
        add_claim(volume.claim);
        add_claim(volume.data_volume);
        // A pod's generic ephemeral volume has the claim "POD-VOLUME".
        if (has_kind(volume.kinds, "ephemeral") && volume.claim.empty()) {
            pod.claims.push_back(pod.name + "-" + volume.name);
        }
        for (const auto kind : exclusive_kinds) {
            if (has_kind(volume.kinds, kind) && exclusive.insert(kind).second) {
                pod.not_judged.emplace_back("volumes." + std::string{kind});
            }
        }
    }
}

using States = std::map<std::string_view, const Actual*>;

States states_by_name(const std::vector<Actual>& all) {
    States out;
    for (const auto& each : all) {
        out.emplace(each.name, &each);
    }
    return out;
}

scheduling::Ask ask_of(const Container& container, const States& states) {
    auto ask = container.resources.ask;
    const auto state = states.find(container.name);
    if (state == states.end()) {
        return ask;
    }
    if (const Actual& actual = *state->second; actual.resources) {
        ask.actual = actual.resources->ask.requests;
        ask.allocated = actual.allocated;
    }
    return ask;
}

/// What of a pod's JSON decides how much it takes.
struct Amounted {
    std::vector<Container> containers;
    std::vector<Container> init_containers;
    std::vector<Actual> states;
    std::vector<Actual> init_states;
    std::optional<AskOf> whole;
    std::optional<AskOf> whole_actual;
    scheduling::Resources whole_allocated;
    scheduling::Resources overhead;
    std::vector<kube::Condition> conditions;
};

bool is_of_whole_pods(std::string_view resource) {
    return resource == "cpu" || resource == "memory" || resource.starts_with("hugepages-");
}

scheduling::PodAsk pod_ask(const Amounted& found) {
    scheduling::PodAsk pod;
    const auto states = states_by_name(found.states);
    const auto init_states = states_by_name(found.init_states);
    for (const auto& container : found.init_containers) {
        pod.init_containers.push_back(
            {.ask = ask_of(container, init_states), .restarts = container.stays()});
    }
    for (const auto& container : found.containers) {
        pod.containers.push_back(ask_of(container, states));
    }
    if (found.whole) {
        auto& whole = pod.whole.emplace(found.whole->ask);
        std::erase_if(whole.requests,
                      [](const auto& each) { return !is_of_whole_pods(each.first); });
        if (found.whole_actual) {
            whole.actual = found.whole_actual->ask.requests;
            whole.allocated = found.whole_allocated;
        }
    }
    pod.overhead = found.overhead;
    const auto* resize = kube::find_condition(found.conditions, "PodResizePending");
    pod.resize_infeasible = resize != nullptr && resize->reason == "Infeasible";
    return pod;
}

/// Limits add up as requests do, but the overhead is added only to those that are set.
scheduling::Resources pod_limits(Amounted found) {
    for (auto* containers : {&found.containers, &found.init_containers}) {
        for (auto& container : *containers) {
            container.resources.ask.requests = std::move(container.resources.limits);
        }
    }
    if (found.whole) {
        found.whole->ask.requests = found.whole->limits;
    }
    found.states.clear();
    found.init_states.clear();
    auto overhead = std::exchange(found.overhead, {});
    auto limits = scheduling::requests_when_new(pod_ask(found));
    std::erase_if(overhead, [&limits](const auto& each) { return !limits.contains(each.first); });
    scheduling::add(limits, overhead);
    return limits;
}

void take_ports(const std::vector<Container>& containers, bool init, scheduling::Pod& pod) {
    for (const auto& container : containers) {
        for (const auto& each : container.ports) {
            if (each.port.port > 0 && (!init || container.stays())) {
                pod.ports.push_back(each.port);
            }
        }
    }
}

void name_pod(const kube::ObjectMeta& meta, scheduling::Pod& pod) {
    pod.space = meta.space.str();
    pod.name = meta.name;
}

/// One of metadata.ownerReferences.
struct PodOwner {
    kube::SharedText kind;
    bool controller = false;
};
Status read_json(JsonValue value, PodOwner& target) {
    return read_members(value, Field{"kind", target.kind}, Field{"controller", target.controller});
}

/// What decides how a drain treats the pod.
void take_drain_facts(const std::vector<PodOwner>& owners, const Amounted& found,
                      ScheduledPod& out) {
    if (const auto owner = std::ranges::find(owners, true, &PodOwner::controller);
        owner != owners.end()) {
        out.controller = owner->kind;
    }
    const auto* ready = kube::find_condition(found.conditions, "Ready");
    out.ready = ready != nullptr && ready->status == "True";
}

/// Only that it is there counts.
struct Something {};
Status read_json(JsonValue /*value*/, Something& /*target*/) {
    return {};
}

/// What a pod and a VMI say in the same words.
struct Spec {
    std::vector<PodVolume> volumes;
    std::string scheduler;
    std::vector<Something> resource_claims;
};

void take_spec(const Spec& spec, scheduling::Pod& pod) {
    take_volumes(spec.volumes, pod);
    if (!spec.scheduler.empty() && spec.scheduler != "default-scheduler") {
        pod.not_judged.emplace_back("schedulerName");
    }
    if (!spec.resource_claims.empty()) {
        pod.not_judged.emplace_back("resourceClaims");
    }
}

/// KubeVirt's containers are known by their names.
void take_container(const Container& container, ScheduledPod& out) {
    using Role = LauncherContainer::Role;
    static constexpr std::array<std::pair<std::string_view, Role>, 5> roles{
        {{"compute", Role::compute},
         {"guest-console-log", Role::console_log},
         {"volume", Role::container_disk},
         {"virtiofs-", Role::virtiofs},
         {"hook-sidecar-", Role::sidecar}}};
    const auto& [ask, limits] = container.resources;
    for (const auto& [prefix, role] : roles) {
        if (role == Role::compute ? container.name == prefix : container.name.starts_with(prefix)) {
            out.containers.push_back({.role = role,
                                      .cpu = scheduling::amount_of(ask.requests, "cpu"),
                                      .memory = scheduling::amount_of(ask.requests, "memory"),
                                      .cpu_limit = scheduling::amount_of(limits, "cpu"),
                                      .memory_limit = scheduling::amount_of(limits, "memory")});
        }
    }
}

/// What a VMI adds to its launcher outside spec.domain.
void take_guest_extras(const Spec& spec, std::int64_t exec_probes, GuestSpec& guest) {
    std::int64_t mebibytes = exec_probes > 0 ? 100 + (10 * exec_probes) : 0;
    for (const auto& volume : spec.volumes) {
        guest.container_disks += has_kind(volume.kinds, "containerDisk") ? 1 : 0;
        mebibytes += has_kind(volume.kinds, "downwardMetrics") ? 1 : 0;
    }
    guest.device_overhead += mebibytes << 20U;
}

void take_amounts(Amounted amounted, ScheduledPod& out) {
    take_ports(amounted.containers, false, out.pod);
    take_ports(amounted.init_containers, true, out.pod);
    auto asked = pod_ask(amounted);
    out.pod.requests = scheduling::requests_of(asked);
    out.pod.default_requests = scheduling::default_requests(asked, out.pod.requests);
    if (auto fresh = scheduling::requests_when_new(std::move(asked)); fresh != out.pod.requests) {
        out.spec_requests = std::move(fresh);
    }
    if (out.launcher) {
        for (const auto& container : amounted.containers) {
            take_container(container, out);
        }
        for (const auto& container : amounted.init_containers) {
            if (container.stays()) {
                take_container(container, out);
            }
        }
        out.limits = pod_limits(std::move(amounted));
    }
}

}  // namespace

Result<ScheduledPod> decode_scheduled_pod(JsonObject& object) {
    ScheduledPod out;
    auto& pod = out.pod;
    Spec spec;
    Amounted amounted;
    std::string phase;
    std::vector<PodOwner> owners;
    AffinityOf affinity{pod, out.preferences};
    SpreadOf spread{pod, out.preferences};
    TolerationsOf tolerations{pod};
    Amounts overhead{amounted.overhead};
    Amounts allocated{amounted.whole_allocated};
    auto status = object.read(
        metadata(out.meta, Field{"labels", pod.labels}, Field{"deletionTimestamp", out.deletion},
                 Field{"ownerReferences", owners}, Field{"creationTimestamp", out.creation}),
        Nested{
            "spec", Field{"nodeName", pod.node}, Field{"nodeSelector", pod.node_selector},
            Field{"affinity", affinity}, Field{"tolerations", tolerations},
            Field{"topologySpreadConstraints", spread}, Field{"volumes", spec.volumes},
            Field{"schedulerName", spec.scheduler}, Field{"priorityClassName", out.priority_class},
            Field{"resourceClaims", spec.resource_claims}, Field{"containers", amounted.containers},
            Field{"initContainers", amounted.init_containers}, Field{"resources", amounted.whole},
            Field{"overhead", overhead}, Field{"runtimeClassName", out.runtime_class}},
        Nested{"status", Field{"phase", phase}, Field{"conditions", amounted.conditions},
               Field{"containerStatuses", amounted.states},
               Field{"initContainerStatuses", amounted.init_states},
               Field{"resources", amounted.whole_actual}, Field{"allocatedResources", allocated}});
    name_pod(out.meta, pod);
    pod.deleting = out.deletion.has_value();
    out.pending = phase == "Pending";
    out.failed = phase == "Failed";
    out.has_empty_dir = std::ranges::any_of(
        spec.volumes, [](const PodVolume& each) { return has_kind(each.kinds, "emptyDir"); });
    take_spec(spec, pod);
    out.final = kube::is_final_phase(phase);
    out.launcher = pod.labels.find("kubevirt.io") == "virt-launcher";
    take_drain_facts(owners, amounted, out);
    take_amounts(std::move(amounted), out);
    return kube::decoded(std::move(out), std::move(status));
}

/// One of status.migratedVolumes.
struct MovedVolume {
    std::string source;
    std::string destination;
};
Status read_json(JsonValue value, MovedVolume& target) {
    return read_members(value, Nested{"sourcePVCInfo", Field{"claimName", target.source}},
                        Nested{"destinationPVCInfo", Field{"claimName", target.destination}});
}

/// One of a VMI's spec.networks.
struct VmiNetwork {
    std::string name;
    GuestNetwork multus;
};
Status read_json(JsonValue value, VmiNetwork& target) {
    return read_members(value, Field{"name", target.name},
                        Nested{"multus", Field{"networkName", target.multus.definition},
                               Field{"default", target.multus.is_default}});
}

Result<VmiWishes> decode_vmi_wishes(JsonObject& object) {
    VmiWishes out;
    std::vector<MovedVolume> moved;
    std::vector<VmiNetwork> networks;
    auto& pod = out.pod;
    Spec spec;
    AffinityOf affinity{pod, out.preferences};
    SpreadOf spread{pod, out.preferences};
    TolerationsOf tolerations{pod};
    DomainOf domain{out.guest};
    std::optional<Something> liveness;
    std::optional<Something> readiness;
    ByteCount overhead;
    auto status = object.read(
        metadata(out.meta, Field{"labels", pod.labels}),
        Nested{"spec", Field{"affinity", affinity}, Field{"tolerations", tolerations},
               Field{"topologySpreadConstraints", spread}, Field{"volumes", spec.volumes},
               Field{"schedulerName", spec.scheduler},
               Field{"resourceClaims", spec.resource_claims}, Field{"domain", domain},
               Field{"networks", networks}, Field{"priorityClassName", out.guest.priority_class},
               Nested{"livenessProbe", Field{"exec", liveness}},
               Nested{"readinessProbe", Field{"exec", readiness}}},
        Nested{"status", Field{"migratedVolumes", moved},
               Nested{"memory", Field{"memoryOverhead", overhead}}});
    take_guest_extras(spec, (liveness ? 1 : 0) + (readiness ? 1 : 0), out.guest);
    for (auto& [name, multus] : networks) {
        if (!multus.definition.empty()) {
            multus.is_unplugged = std::ranges::count(domain.unplugged, name) > 0;
            out.guest.networks.push_back(std::move(multus));
        }
    }
    if (overhead.bytes > 0) {
        out.guest.reported_overhead = overhead.bytes;
    }
    name_pod(out.meta, pod);
    take_spec(spec, pod);
    for (auto& each : moved) {
        out.moved_away.push_back(std::move(each.source));
        out.moved_to.push_back(std::move(each.destination));
    }
    return kube::decoded(std::move(out), std::move(status));
}

}  // namespace scout::cluster
