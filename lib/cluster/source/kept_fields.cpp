// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/kept_fields.h"

#include <fmt/format.h>

namespace scout::cluster::kept {
namespace {

constexpr const char* placement_fields =
    " nodeSelector affinity tolerations topologySpreadConstraints schedulerName priorityClassName "
    "resourceClaims terminationGracePeriodSeconds ";

std::string vmi_spec_fields() {
    return placement_fields +
           std::string{
               "architecture evictionStrategy startStrategy networks utilityVolumes "
               "livenessProbe.*.port "
               "readinessProbe.*.port accessCredentials.*.source.secret.secretName"} +
           under("domain",
                 "cpu memory resources machine features ioThreads firmware.bootloader "
                 "firmware.uuid firmware.kernelBoot.container.imagePullPolicy "
                 "launchSecurity.*.policy") +
           under("domain.devices",
                 "disks filesystems gpus hostDevices tpm rng logSerialConsole blockMultiQueue "
                 "networkInterfaceMultiqueue autoattachSerialConsole autoattachGraphicsDevice "
                 "autoattachPodInterface autoattachVSOCK") +
           under("domain.devices.interfaces",
                 "name state model macAddress pciAddress bridge masquerade sriov passtBinding "
                 "binding") +
           under("volumes",
                 "name *.name *.claimName *.secretName *.optional *.readOnly *.hotpluggable "
                 "*.secretRef.name "
                 "*.networkDataSecretRef.name sysprep.*.name serviceAccount ephemeral emptyDisk "
                 "hostDisk.shared");
}

}  // namespace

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

std::string vm_fields() {
    return "spec.running spec.runStrategy spec.template.metadata.labels status.printableStatus "
           "status.conditions status.startFailure status.stateChangeRequests.action "
           "status.snapshotInProgress status.restoreInProgress status.volumeUpdateState "
           "spec.updateVolumesStrategy spec.instancetype.name spec.instancetype.kind "
           "status.volumeRequests.*.name metadata.managedFields.manager" +
           under("spec.dataVolumeTemplates", "metadata.name spec.pvc spec.storage") +
           under("spec.template.spec", vmi_spec_fields());
}

std::string vmi_fields() {
    return under("spec", vmi_spec_fields()) +
           under("status",
                 "phase reason nodeName evacuationNodeName phaseTransitionTimestamps activePods "
                 "conditions migrationState migrationMethod migratedVolumes volumeStatus "
                 "runtimeUser selinuxContext changedBlockTracking machine memory topologyHints "
                 "launcherContainerImageVersion");
}

std::string pod_fields() {
    constexpr const char* container = "name resources ports restartPolicy";
    constexpr const char* state =
        "name ready restartCount imageID resources allocatedResources state.*.reason "
        "state.terminated.exitCode state.terminated.finishedAt lastState.terminated.reason "
        "lastState.terminated.exitCode lastState.terminated.finishedAt state.waiting.message "
        "state.running.startedAt";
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

}  // namespace scout::cluster::kept
