// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/manifests.h"

#include <algorithm>
#include <utility>

#include <boost/json/serialize.hpp>

#include "cluster/evacuation/stop_hook_patch.h"
#include "kube/kubevirt/stop_hook.h"
#include "simulation/model/fields.h"
#include "tests/cluster/json_patch.h"

namespace scout::simulation {

using boost::json::array;
using boost::json::object;

object node_manifest(const std::string& name) {
    const object labels{{"kubernetes.io/hostname", name}, {"kubevirt.io/schedulable", "true"}};
    object node{{"metadata", object{{"name", name}, {"labels", labels}}}};
    set_condition(node, "Ready", {{"status", "True"}});
    return node;
}

object namespace_manifest() {
    const object labels{{"kubernetes.io/metadata.name", vm_namespace}};
    return {{"metadata", object{{"name", vm_namespace}, {"labels", labels}}}};
}

object cluster_migration_settings(const ClusterSpec& spec) {
    return {{"parallelOutboundMigrationsPerNode", spec.slots_per_node},
            {"parallelMigrationsPerCluster", spec.slots_per_cluster},
            {"allowPostCopy", spec.allow_post_copy},
            {"completionTimeoutPerGiB", spec.completion_timeout_per_gib}};
}

object kubevirt_manifest(const ClusterSpec& spec) {
    object kubevirt{
        {"metadata", object{{"name", "kubevirt"}, {"namespace", kubevirt_namespace}}},
        {"status", object{{"phase", "Deployed"}, {"observedKubeVirtVersion", spec.version}}}};
    auto& configuration = object_at(kubevirt, {"spec", "configuration"});
    configuration["migrations"] = cluster_migration_settings(spec);
    if (spec.plugins) {
        object_at(configuration, {"developerConfiguration"})["featureGates"] = array{"Plugins"};
    }
    return kubevirt;
}

object component_manifest(const std::string& component, const std::string& node) {
    return {{"metadata", object{{"name", component + "-" + node},
                                {"namespace", kubevirt_namespace},
                                {"labels", object{{"kubevirt.io", component}}}}},
            {"spec", object{{"nodeName", node}}},
            {"status", object{{"phase", "Running"}}}};
}

object vmi_manifest(const VmModel& vm) {
    const auto& spec = vm.spec;
    const object labels{{"vm.kubevirt.io/name", spec.name}, {"kubevirt.io/nodeName", spec.node}};
    object vmi{
        {"metadata", object{{"name", spec.name},
                            {"namespace", vm_namespace},
                            {"uid", vm.uid},
                            {"labels", labels},
                            {"finalizers", array{"kubevirt.io/foregroundDeleteVirtualMachine"}}}},
        {"spec", object{{"evictionStrategy", spec.eviction_strategy},
                        {"terminationGracePeriodSeconds", spec.grace.count()}}},
        {"status",
         object{{"phase", "Running"}, {"nodeName", spec.node}, {"selinuxContext", "none"}}}};
    object_at(vmi, {"spec", "domain", "memory"})["guest"] = std::to_string(spec.memory_mib) + "Mi";
    for (const auto& pod : vm.pods) {
        object_at(vmi, {"status", "activePods"})[pod->uid] = pod_node(*pod);
    }
    set_condition(vmi, "Ready", {{"status", "True"}});
    set_condition(vmi, "LiveMigratable",
                  spec.migratable
                      ? object{{"status", "True"}}
                      : object{{"status", "False"}, {"reason", "DisksNotLiveMigratable"}});
    return vmi;
}

object launcher_manifest(VmModel& vm, std::string_view node) {
    const auto& spec = vm.spec;
    const auto count = vm.rendered_pods++;
    const auto id =
        spec.name + "-" + std::to_string(spec.descending_pod_uids ? 999 - count : 100 + count);
    const object labels{{"kubevirt.io", "virt-launcher"}, {"kubevirt.io/created-by", vm.uid}};
    const array command{"virt-launcher-monitor", "--grace-period-seconds",
                        std::to_string(spec.grace.count() + 15)};
    object pod{
        {"metadata", object{{"name", "virt-launcher-" + id},
                            {"namespace", vm_namespace},
                            {"uid", "pod-" + id},
                            {"labels", labels},
                            {"annotations", object{{"kubevirt.io/domain", spec.name}}}}},
        {"spec", object{{"terminationGracePeriodSeconds", spec.grace.count() + 30},
                        {"containers", array{object{{"name", "compute"}, {"command", command}}}}}},
        {"status", object{{"phase", "Pending"}}}};
    if (node.empty()) {
        set_condition(pod, "PodScheduled", {{"status", "False"}, {"reason", "Unschedulable"}});
    } else {
        object_at(pod, {"spec"})["nodeName"] = node;
    }
    return pod;
}

void add_older_hook(object& pod) {
    auto& compute = object_at(pod, {"spec"}).at("containers").as_array().front().as_object();
    object_at(compute, {"lifecycle", "preStop", "exec"})["command"] =
        array{"/bin/bash", "-c", kube::stop_hook_marker};
}

void add_current_hook(object& pod) {
    auto text = boost::json::serialize(pod);
    const auto decoded = kube::decode_new_pod(kube::PaddedText::of(text)).value();
    const auto patch =
        cluster::add_stop_hooks(decoded, cluster::reserve_of(decoded, {}, nullptr)).patch;
    pod = cluster::test::patched(pod, patch).as_object();
}

unsigned hook_version(const object& pod) {
    const auto& script =
        pod.at("spec").at_pointer("/containers/0/lifecycle/preStop/exec/command/2");
    return script.as_string().find("# version 3") != boost::json::string::npos ? 3 : 2;
}

object migration_manifest(const VmModel& vm, std::string_view prefix) {
    return {{"metadata", object{{"generateName", prefix},
                                {"namespace", vm_namespace},
                                {"labels", object{{"kubevirt.io/vmi-name", vm.spec.name}}}}},
            {"spec", object{{"vmiName", vm.spec.name}}}};
}

object evacuation_manifest(const VmModel& vm) {
    auto migration = migration_manifest(vm, "kubevirt-evacuation-");
    object_at(migration, {"metadata", "annotations"})[evacuation_annotation] = vmi_node(*vm.vmi);
    object_at(migration, {"spec"})["priority"] = "system-critical";
    return migration;
}

object post_copy_policy_manifest(const VmSpec& vm, std::chrono::seconds after) {
    const auto timeout = std::max<std::int64_t>(1, after.count() / timeout_factor(vm));
    object policy{{"metadata", object{{"name", "post-copy-" + vm.name}}},
                  {"spec", object{{"allowPostCopy", true}, {"completionTimeoutPerGiB", timeout}}}};
    object_at(policy, {"spec", "selectors",
                       "virtualMachineInstanceSelector"})["vm.kubevirt.io/name"] = vm.name;
    return policy;
}

object eviction_event_manifest(const ApiObject& pod, WallTime now) {
    return {{"metadata", object{{"name", pod.name + ".evicted"}, {"namespace", pod.ns}}},
            {"involvedObject",
             object{{"kind", "Pod"}, {"namespace", pod.ns}, {"name", pod.name}, {"uid", pod.uid}}},
            {"source", object{{"component", "kubelet"}, {"host", pod_node(pod)}}},
            {"type", "Warning"},
            {"reason", "Evicted"},
            {"message", eviction_message},
            {"lastTimestamp", rfc3339(now)}};
}

std::int64_t timeout_factor(const VmSpec& vm) {
    constexpr std::uint64_t gigabyte = 1'000'000'000;
    return static_cast<std::int64_t>(((vm.memory_mib << 20U) + gigabyte - 1) / gigabyte);
}

}  // namespace scout::simulation
