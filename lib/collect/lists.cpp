// SPDX-License-Identifier: Apache-2.0
#include "collect/lists.h"

#include <initializer_list>
#include <string_view>

#include <fmt/format.h>

#include "preflight/model/snapshot.h"

namespace scout::collect {
namespace {

using preflight::Kind;
using preflight::resource_of;

/// Puts `parent` in front of each of the space-separated fields.
std::string under(std::string_view parent, std::string_view fields) {
    std::string out;
    while (!fields.empty()) {
        const auto field = fields.substr(0, fields.find(' '));
        fields.remove_prefix(field.size() + (field.size() < fields.size() ? 1 : 0));
        if (!field.empty()) {
            out += fmt::format(" {}.{} ", parent, field);
        }
    }
    return out;
}

constexpr const char* placement_fields =
    " nodeSelector affinity tolerations topologySpreadConstraints schedulerName priorityClassName "
    "resourceClaims terminationGracePeriodSeconds ";

std::string vmi_spec_fields() {
    return placement_fields +
           std::string{
               "architecture evictionStrategy networks utilityVolumes livenessProbe.*.port "
               "readinessProbe.*.port accessCredentials.*.source.secret.secretName"} +
           under("domain",
                 "cpu memory resources machine features ioThreads firmware.bootloader "
                 "firmware.uuid launchSecurity.*.policy") +
           under("domain.devices",
                 "disks filesystems gpus hostDevices tpm rng logSerialConsole blockMultiQueue "
                 "networkInterfaceMultiqueue autoattachSerialConsole autoattachGraphicsDevice "
                 "autoattachPodInterface autoattachVSOCK") +
           under("domain.devices.interfaces",
                 "name model macAddress pciAddress bridge masquerade sriov passtBinding binding") +
           under("volumes",
                 "name *.name *.claimName *.secretName *.optional *.hotpluggable *.secretRef.name "
                 "*.networkDataSecretRef.name sysprep.*.name serviceAccount ephemeral emptyDisk "
                 "hostDisk.shared");
}

/// redact() reduces command, args and lifecycle further.
std::string pod_fields() {
    constexpr const char* container = "name resources ports restartPolicy";
    constexpr const char* state =
        "name ready restartCount imageID resources allocatedResources state.*.reason "
        "state.terminated.exitCode state.terminated.finishedAt lastState.terminated.reason "
        "lastState.terminated.exitCode";
    return under("spec", placement_fields) +
           under("spec",
                 "nodeName priority resources overhead runtimeClassName volumes.name "
                 "volumes.*.claimName volumes.hostPath") +
           under("spec.containers", container) + under("spec.initContainers", container) +
           under("spec.containers", "image command args lifecycle.preStop.exec.command") +
           under("status", "phase reason message conditions resources allocatedResources") +
           under("status.containerStatuses", state) + under("status.initContainerStatuses", state);
}

std::string kubevirt_fields() {
    return "spec.configuration spec.synchronizationPort spec.workloadUpdateStrategy "
           "spec.workloads " +
           // The text of a patch may hold secrets.
           under("spec.customizeComponents.patches", "resourceType resourceName type") +
           under("status",
                 "phase conditions observedKubeVirtVersion targetKubeVirtVersion "
                 "operatorVersion defaultArchitecture synchronizationAddresses");
}

std::vector<List> workload_lists() {
    return {
        {resource_of(Kind::node),
         "spec status.conditions status.allocatable status.capacity status.nodeInfo"},
        {resource_of(Kind::space), "status.phase"},
        {resource_of(Kind::kubevirt), kubevirt_fields()},
        {resource_of(Kind::vm),
         "spec.running spec.runStrategy spec.template.metadata.labels status.printableStatus "
         "status.conditions status.startFailure" +
             under("spec.dataVolumeTemplates", "metadata.name spec.pvc spec.storage") +
             under("spec.template.spec", vmi_spec_fields())},
        {resource_of(Kind::vmi),
         under("spec", vmi_spec_fields()) +
             under("status",
                   "phase reason nodeName evacuationNodeName phaseTransitionTimestamps activePods "
                   "conditions migrationState migrationMethod migratedVolumes volumeStatus "
                   "runtimeUser selinuxContext changedBlockTracking machine memory topologyHints")},
        // The first manager shows who created a migration.
        {resource_of(Kind::migration),
         "spec status" + under("metadata.managedFields", "manager subresource time")},
        {resource_of(Kind::migration_policy), "spec"},
        {resource_of(Kind::pod), pod_fields()},
        {kube::resources::events(),
         "regarding type reason note reportingController deprecatedSource eventTime series "
         "deprecatedFirstTimestamp deprecatedLastTimestamp deprecatedCount"},
        {kube::resources::plugins(), "spec.nodeHooks"},
        {resource_of(Kind::config), "spec status"},
        {resource_of(Kind::cpu_profile), "spec status"},
        {resource_of(Kind::quota), "spec status"},
        {{.group = "policy",
          .version = "v1",
          .plural = "poddisruptionbudgets",
          .kind = "PodDisruptionBudget"},
         "spec status.observedGeneration status.disruptionsAllowed status.currentHealthy "
         "status.desiredHealthy"},
    };
}

std::vector<List> storage_lists() {
    return {
        {resource_of(Kind::claim), "spec status"},
        {resource_of(Kind::volume),
         under("spec",
               "*.driver csi.volumeHandle nodeAffinity accessModes capacity storageClassName")},
        {resource_of(Kind::storage_class), "provisioner volumeBindingMode"},
        {resource_of(Kind::csi_node), "spec"},
        {resource_of(Kind::attachment),
         "spec.nodeName spec.source.persistentVolumeName status.attached status.attachError"},
    };
}

/// What only pre-flight reads. Of most kinds it needs to know only which objects exist.
std::vector<List> preflight_lists() {
    return {
        {resource_of(Kind::capacity), "storageClassName capacity maximumVolumeSize"},
        {resource_of(Kind::storage_profile), "status"},
        {resource_of(Kind::data_volume), "spec.pvc spec.storage status.phase"},
        {resource_of(Kind::limit_range), "spec"},
        {resource_of(Kind::network), "spec.config"},
        {resource_of(Kind::network_policy), "spec"},
        {resource_of(Kind::priority_class), ""},
        {resource_of(Kind::resource_claim), ""},
        {resource_of(Kind::resource_claim_template), ""},
        {resource_of(Kind::service_account), ""},
        {resource_of(Kind::config_map),
         "data",
         {.fields = fmt::format("metadata.name={}", preflight::kubevirt_ca)}},
    };
}

/// What only `doctor` reads: the objects of virt-scout's installation.
std::vector<List> installation_lists() {
    namespace known = kube::resources;
    const auto named = [](std::string_view name) {
        return kube::Selection{.fields = fmt::format("metadata.name={}", name)};
    };
    const kube::Selection ours{
        .labels = "app.kubernetes.io/name in (virt-scout-agent,virt-scout-aggregator)"};
    const auto workload = "spec.replicas status" +
                          under("spec.template.spec",
                                "containers.name containers.image containers.args volumes.name "
                                "volumes.hostPath nodeSelector affinity tolerations");
    const auto webhooks = under("webhooks", "name clientConfig.service clientConfig.caBundle");
    constexpr const char* admission = "admissionregistration.k8s.io";
    constexpr const char* prefix = "virt-scout";
    return {
        {{"apps", "v1", "deployments", "Deployment"}, workload, ours},
        {{"apps", "v1", "daemonsets", "DaemonSet"}, workload, ours},
        {{"", "v1", "services", "Service"}, "spec", named("virt-scout-aggregator")},
        {known::leases(), "spec", named("virt-scout-aggregator")},
        {known::config_maps(), "data", named("virt-scout-ca")},
        {known::custom_resource_definitions(), "status.conditions",
         named(kube::display_name(known::scout_configs()))},
        {known::custom_resource_definitions(), "status.conditions",
         named(kube::display_name(known::cpu_profiles()))},
        {known::mutating_webhook_configurations(), webhooks, {}, prefix},
        {known::validating_webhook_configurations(), webhooks, {}, prefix},
        {{admission, "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy", false},
         "",
         {},
         prefix},
        {{admission, "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding",
          false},
         "spec.policyName spec.validationActions",
         {},
         prefix},
        {{"apiregistration.k8s.io", "v1", "apiservices", "APIService", false},
         "spec.service spec.caBundle status.conditions",
         named("v1alpha1.query.virt-scout.io")},
    };
}

}  // namespace

std::vector<List> lists() {
    std::vector<List> all;
    for (const auto& part :
         {workload_lists(), storage_lists(), preflight_lists(), installation_lists()}) {
        all.insert(all.end(), part.begin(), part.end());
    }
    for (auto& list : all) {
        list.fields += under("metadata",
                             "name namespace uid resourceVersion generation labels annotations "
                             "ownerReferences creationTimestamp deletionTimestamp "
                             "deletionGracePeriodSeconds");
    }
    return all;
}

}  // namespace scout::collect
