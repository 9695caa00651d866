// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>

#include "tests/preflight/objects_fixture.h"

namespace scout::preflight::objects_test {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST_F(PreflightObjectsTest, Clusters) {
    const auto* off = "spec: {configuration: {developerConfiguration: null}}";
    EXPECT_EQ(with(east, kubevirt, off), "VersionAndConfig:gate");
    EXPECT_THAT(with(west, kubevirt, off), HasSubstr("VersionAndConfig:gate"));
    EXPECT_EQ(with(west, kubevirt, "status: {observedKubeVirtVersion: v1.8.0}"),
              "VersionAndConfig?version");
    EXPECT_EQ(with(east, kubevirt, "spec: {configuration: {migrations: {disableTLS: true}}}"),
              "VersionAndConfig:tls-setting");
    EXPECT_EQ(with(west, kubevirt,
                   "spec: {configuration: {migrations: {parallelMigrationsPerCluster: 0}}}"),
              "TargetReadiness:migration-limit");
    EXPECT_EQ(with(west, "Pod/virt-synchronization-controller", "status: {conditions: []}"),
              "TargetReadiness:controller");
    EXPECT_EQ(with(west, "Namespace/shop", "status: {phase: Terminating}"),
              "TargetReadiness:namespace");
}

TEST_F(PreflightObjectsTest, NetworkPolicies) {
    const auto* policy = "NetworkPolicy/tight";
    west.set(policy, "metadata: {namespace: kubevirt}, spec: {podSelector: {}}");
    EXPECT_EQ(codes(), "Network:network-policy");
    EXPECT_EQ(with(west, policy, "spec: {podSelector: {matchLabels: {kubevirt.io: virt-api}}}"),
              "");
    EXPECT_EQ(with(west, policy, "spec: {ingress: [{from: [{podSelector: {}}]}]}"),
              "Network:network-policy");
    EXPECT_EQ(with(west, policy, "spec: {ingress: [{ports: [{port: 9185}, {port: 49152}]}]}"),
              "Network:network-policy");
    EXPECT_EQ(with(west, policy, "spec: {ingress: [{ports: [{port: 9185, endPort: 65535}]}]}"), "");
}

TEST_F(PreflightObjectsTest, StateOfTheVm) {
    EXPECT_EQ(
        with(east, vmi,
             "status: {conditions: [{type: LiveMigratable, status: 'False', reason: Other}]}"),
        "VMState:not-migratable");
    EXPECT_EQ(
        with(east, vmi,
             "status: {conditions: [{type: LiveMigratable}, {type: Paused, status: 'True'}]}"),
        "VMState?paused");
    EXPECT_EQ(with(east, vmi, "status: {selinuxContext: null}"), "VMState:selinux");
    EXPECT_EQ(with(east, move, "spec: {vmiName: db}"), "VMState:other-migration");
    EXPECT_EQ(with(east, move, "spec: {vmiName: db}, status: {phase: Failed}"), "");
    EXPECT_THAT(with(east, "Node/e1",
                     "metadata: {labels: {host-model-cpu.node.kubevirt.io/Nehalem: null}}"),
                HasSubstr("VMState:source-node"));
}

TEST_F(PreflightObjectsTest, Case35TheReceiver) {
    make_receiver();
    EXPECT_EQ(codes(), "");
    EXPECT_EQ(with(east, move, "spec: {sendTo: {connectURL: 'https://10.83.0.2:9185'}}"),
              "Network:url-form");
    EXPECT_EQ(with(west, vmi, "status: {phase: Running}"), "VMState:receiver-running");
    EXPECT_EQ(with(west, vmi, "metadata: {annotations: null}"), "VMState:receiver-unmarked");
    EXPECT_EQ(with(west, vm, "spec: {runStrategy: Always}"), "TargetReadiness:run-strategy");
    EXPECT_EQ(with(west, move, "spec: {receive: {migrationID: two}}"), "VMState:ids-differ");
    EXPECT_EQ(with(east, "VirtualMachineInstanceMigration/twin",
                   "spec: {vmiName: web, sendTo: {migrationID: one}}"),
              "VMState:id-taken");
    EXPECT_EQ(with(west, "PersistentVolumeClaim/db-root",
                   "spec: {resources: {requests: {storage: 9Gi}}}"),
              "Capacity:volume-size");
}

TEST_F(PreflightObjectsTest, Case35eSpecificationsAsTheGuestSeesThem) {
    make_receiver();
    for (const std::string other :
         {"memory: {guest: 64Mi}", "cpu: {cores: 2}", "cpu: {maxSockets: 8}",
          "memory: {maxGuest: 9Gi}", "devices: {rng: {}}", "cpu: {model: Nehalem}",
          "devices: {tpm: {}}", "firmware: {bootloader: {efi: {}}}", "devices: {disks: []}",
          "devices: {interfaces: [{name: a}]}"}) {
        EXPECT_EQ(with(west, vmi, "spec: {domain: {" + other + "}}"), "VMState:spec-differs")
            << other;
    }
    for (const std::string same :
         {"memory: {guest: 4096Mi}", "cpu: {cores: 1}", "machine: {type: pc-q35-rhel9.6.0}"}) {
        EXPECT_EQ(with(west, vmi, "spec: {domain: {" + same + "}}"), "") << same;
    }
}

TEST_F(PreflightObjectsTest, EachReasonOfANodeHasItsCategory) {
    EXPECT_EQ(
        with(west, "Node/w1", "metadata: {labels: {cpu-feature.node.kubevirt.io/sse4.2: null}}"),
        "CPUAndArchitecture?unfit-nodes");
    west.remove("Node/w2");
    for (const std::string label :
         {"cpu-feature.node.kubevirt.io/aes", "cpu-feature.node.kubevirt.io/sse4.2",
          "machine-type.node.kubevirt.io/pc-q35-rhel9.6.0"}) {
        EXPECT_EQ(with(west, "Node/w1", "metadata: {labels: {" + label + ": null}}"),
                  "CPUAndArchitecture:no-node")
            << label;
    }
    EXPECT_EQ(with(west, "Node/w1", "metadata: {labels: {kubernetes.io/hostname: e1}}"),
              "Scheduling:no-node");
    EXPECT_EQ(
        with(west, "Node/w1", "spec: {unschedulable: true}, status: {allocatable: {memory: 4Gi}}"),
        "Scheduling:no-node Capacity:no-node");
    for (const std::string special :
         {"devices: {gpus: [{name: a, deviceName: gpu.example/a}]}",
          "memory: {hugepages: {pageSize: 1Gi}}", "launchSecurity: {sev: {}}"}) {
        EXPECT_EQ(with(east, vmi, "spec: {domain: {" + special + "}}"), "SpecialResources:no-node")
            << special;
    }
    east.set(vmi, "spec: {domain: {cpu: {model: host-passthrough}}}");
    EXPECT_THAT(
        with(west, "Node/w1", "metadata: {labels: {cpu-feature.node.kubevirt.io/avx: 'true'}}"),
        HasSubstr("CPUAndArchitecture:no-node"));
}

TEST_F(PreflightObjectsTest, NodesAreNamedOnlyToWhoMayKnow) {
    west.remove("Node/w2");
    west.set("Node/w1", "spec: {taints: [{key: hidden, effect: NoSchedule}]}");
    EXPECT_THAT(check("Scheduling").message, testing::AllOf(HasSubstr("w1"), HasSubstr("hidden")));
    terms.names = false;
    EXPECT_THAT(to_json(report()),
                testing::AllOf(HasSubstr("taint"), Not(HasSubstr("w1")), Not(HasSubstr("hidden"))));
}

TEST_F(PreflightObjectsTest, Storage) {
    const auto* claim = "PersistentVolumeClaim/db-root";
    EXPECT_EQ(with(east, claim, "spec: {storageClassName: other}"), "Capacity:storage-class");
    EXPECT_EQ(with(west, "CSIStorageCapacity/fast", "maximumVolumeSize: 5Gi"),
              "Capacity:storage-full");
    EXPECT_EQ(with(east, claim, "spec: {accessModes: [ReadWriteMany]}"), "Capacity?access-mode");
    west.set("StorageProfile/fast",
             "metadata: {namespace: null}, status: {claimPropertySets: [{accessModes: "
             "[ReadWriteOnce]}]}");
    EXPECT_EQ(with(east, claim, "spec: {accessModes: [ReadWriteMany]}"), "Capacity:access-mode");
    west.remove("CSIStorageCapacity/fast");
    EXPECT_EQ(codes(), "Capacity?storage-unknown");
    inquiry.pools["fast"] = 5;
    EXPECT_EQ(codes(), "Capacity:storage-full");
}

TEST_F(PreflightObjectsTest, APersistentTpmOnSharedClaimsOnBothEnds) {
    east.set(vmi, "spec: {domain: {devices: {tpm: {persistent: true}}}}");
    east.set(
        "PersistentVolumeClaim/state",
        "metadata: {labels: {persistent-state-for: db}}, spec: {accessModes: [ReadWriteMany]}");
    west.set(kubevirt, "spec: {configuration: {vmStateStorageClass: fast}}");
    EXPECT_EQ(codes(), "VMState:tpm-state");
    EXPECT_EQ(with(east, "PersistentVolumeClaim/state", "spec: {accessModes: [ReadWriteOnce]}"),
              "");
}

TEST_F(PreflightObjectsTest, QuotasAndLimitRanges) {
    for (const std::string hard :
         {"memory: 4345Mi", "limits.memory: 8Gi", "cpu: 99m", "pods: 0", "requests.storage: 9Gi"}) {
        EXPECT_EQ(with(west, "ResourceQuota/q", "spec: {hard: {" + hard + "}}"),
                  "TargetReadiness:quota")
            << hard;
    }
    EXPECT_EQ(with(west, "ResourceQuota/q", "spec: {hard: {memory: 4346Mi}}"), "");
    EXPECT_EQ(with(west, "ResourceQuota/q", "spec: {hard: {pods: 0}, scopes: [BestEffort]}"), "");
    for (const std::string entry :
         {"Container, default: {memory: 1Gi}", "Container, min: {cpu: 1}",
          "Pod, max: {memory: 40Gi}", "Container, maxLimitRequestRatio: {cpu: 9}",
          "Pod, max: {memory: 4Gi}", "PersistentVolumeClaim, max: {storage: 1Gi}"}) {
        EXPECT_EQ(with(west, "LimitRange/r", "spec: {limits: [{type: " + entry + "}]}"),
                  "TargetReadiness:limit-range")
            << entry;
    }
    EXPECT_EQ(
        with(west, "LimitRange/r", "spec: {limits: [{type: Container, default: {memory: 5Gi}}]}"),
        "");
    west.set("ResourceQuota/q", "spec: {hard: {limits.memory: 9Gi}}");
    EXPECT_EQ(
        with(west, "LimitRange/r", "spec: {limits: [{type: Container, default: {memory: 1Gi}}]}"),
        "");
}

TEST_F(PreflightObjectsTest, Case22WhatItRefersTo) {
    EXPECT_EQ(with(west, "Secret/keys", "data: {key: b3RoZXI=}"),
              "TargetReadiness?content-differs");
    EXPECT_THAT(with(east, vmi, "spec: {resourceClaims: [{name: a, resourceClaimName: gpu}]}"),
                HasSubstr("SpecialResources:missing"));
    const auto* network = "NetworkAttachmentDefinition/lan";
    east.set(vmi, "spec: {networks: [{name: a, multus: {networkName: lan}}]}");
    east.set(network, R"(spec: {config: '{"mtu": 9000}'})");
    EXPECT_THAT(codes(), HasSubstr("TargetReadiness:missing"));
    EXPECT_EQ(with(west, network, R"(spec: {config: '{"plugins": [{"mtu": 1500}]}'})"),
              "Network:guest-mtu");
    EXPECT_EQ(with(west, network, R"(spec: {config: '{"mtu": 9000}'})"), "");
}

TEST_F(PreflightObjectsTest, ManyShareNodesQuotaAndStorage) {
    multiply(7);
    const auto all = report();
    EXPECT_EQ(all.message, "6 pass, 0 with warnings, 1 fail");
    EXPECT_EQ(codes(all.vms.back()), "Capacity:left-over");
    EXPECT_EQ(std::ranges::count(all.vms, "w1", &VmReport::node), 3);
    EXPECT_EQ(all.expected_seconds, 91);  // 6 × 14 GiB at 1 GB/s
    west.set("ResourceQuota/q", "spec: {hard: {pods: 4}}");
    EXPECT_EQ(report().message, "4 pass, 0 with warnings, 3 fail");
    west.set("CSIStorageCapacity/fast", "capacity: 25Gi");
    EXPECT_EQ(report().message, "2 pass, 0 with warnings, 5 fail");
}

TEST_F(PreflightObjectsTest, WhatTheReceiverHasOfItsOwn) {
    make_receiver();
    EXPECT_EQ(with(west, "VirtualMachineInstance/other",
                   "spec: {volumes: [{name: a, dataVolume: {name: db-root}}]}"),
              "TargetReadiness:name-taken");
    EXPECT_EQ(with(west, "Pod/other",
                   "spec: {volumes: [{name: a, persistentVolumeClaim: {claimName: db-root}}]}"),
              "TargetReadiness:name-taken");
    EXPECT_EQ(with(west, vmi, "spec: {domain: {resources: {requests: {cpu: '32'}}}}"),
              "Capacity:no-node");
    EXPECT_EQ(with(west, vmi, "spec: {priorityClassName: high}"), "TargetReadiness:missing");
    EXPECT_EQ(with(west, "DataVolume/db-root", "status: {phase: Failed}"), "Capacity:missing");
    EXPECT_EQ(with(east, move, "spec: {sendTo: {connectURL: 'dns:///10.83.0.2:9185'}}"), "");
}

TEST_F(PreflightObjectsTest, WhoCannotGoTakesNoRoom) {
    multiply(8);
    east.set(move, "spec: {vmiName: db}");
    east.set(
        "Pod/db1",
        "spec: {containers: [{name: compute, resources: {requests: {cpu: '2', memory: 4346Mi}}}]}");
    west.set("ResourceQuota/q", "spec: {hard: {cpu: 1}}");
    EXPECT_EQ(report().message, "6 pass, 0 with warnings, 2 fail");
}

TEST_F(PreflightObjectsTest, ManyKeepApartFromEachOther) {
    east.set(
        vmi,
        "spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
        "[{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: shop}}}]}}}");
    multiply(3);
    EXPECT_EQ(report().message, "2 pass, 0 with warnings, 1 fail");
}

TEST_F(PreflightObjectsTest, ANetworkAsksForTheTargetsDevice) {
    const auto* network = "NetworkAttachmentDefinition/lan";
    east.set(vmi, "spec: {networks: [{name: a, multus: {networkName: lan}}]}");
    east.set(launcher,
             "spec: {containers: [{name: compute, resources: {requests: {a.io/east: '1'}}}]}");
    east.set(network,
             "metadata: {annotations: {k8s.v1.cni.cncf.io/resourceName: a.io/east, note: CANARY}}");
    west.set(network, "spec: {}");
    EXPECT_EQ(codes(), "");
    west.set(network, "metadata: {annotations: {k8s.v1.cni.cncf.io/resourceName: a.io/west}}");
    EXPECT_EQ(codes(), "SpecialResources:no-node");
    EXPECT_EQ(with(west, "Node/w2", "status: {allocatable: {a.io/west: '1'}}"), "");
    const auto source = east.read();
    EXPECT_THAT(offered_objects(source, choose(source, wish).value()), Not(HasSubstr("CANARY")));
    east.remove(network);
    EXPECT_THAT(codes(), HasSubstr("SpecialResources?not-known"));
}

TEST_F(PreflightObjectsTest, ABindingPluginHasToBeRegistered) {
    east.set(vmi, "spec: {domain: {devices: {interfaces: [{name: a, binding: {name: passt}}]}}}");
    EXPECT_EQ(codes(), "TargetReadiness:missing");
    EXPECT_EQ(with(west, kubevirt, "spec: {configuration: {network: {binding: {passt: {}}}}}"), "");
}

TEST_F(PreflightObjectsTest, QueuesSocketsEnlightenmentsAndKindsOfVolumesAreCompared) {
    make_receiver();
    const auto* other_kind =
        "spec: {volumes: [{name: root, dataVolume: {name: db-root}}, {name: init, emptyDisk: {}}, "
        "{name: keys, secret: {secretName: keys}}]}";
    for (const auto* change : {"spec: {domain: {devices: {networkInterfaceMultiqueue: true}}}",
                               "spec: {domain: {devices: {blockMultiQueue: true}}}",
                               "spec: {domain: {devices: {autoattachVSOCK: true}}}",
                               "spec: {domain: {features: {hyperv: {relaxed: {}}}}}", other_kind}) {
        EXPECT_EQ(with(east, vmi, change), "VMState:spec-differs") << change;
    }
    EXPECT_EQ(with(west, vmi, "spec: {domain: {devices: {autoattachVSOCK: false}}}"), "");
    EXPECT_EQ(with(west, vmi, "spec: {domain: {features: {smm: {enabled: false}}}}"), "");
}

TEST_F(PreflightObjectsTest, UnderHcoTheGateIsSetOnTheHyperConvergedObject) {
    const auto advice = [this] {
        std::string text;
        const auto found = report();
        for (const auto& check : found.vms.at(0).pre_flight_check_result.checks) {
            text += check.message;
        }
        return text;
    };
    east.set(kubevirt, "spec: {configuration: {developerConfiguration: null}}");
    EXPECT_THAT(advice(), HasSubstr("featureGates of its KubeVirt object"));
    east.set(kubevirt, "metadata: {labels: {app.kubernetes.io/managed-by: hco-operator}}");
    EXPECT_THAT(advice(), HasSubstr("featureGates of its HyperConverged object"));
    EXPECT_THAT(advice(), Not(HasSubstr("its KubeVirt object")));
}

TEST_F(PreflightObjectsTest, AfterKubeVirt19TheGateNeedNotBeListed) {
    west.set(kubevirt, "spec: {configuration: null}, status: {observedKubeVirtVersion: v1.10.0}");
    EXPECT_EQ(codes(), "VersionAndConfig?version");
    EXPECT_THAT(with(west, kubevirt,
                     "spec: {configuration: {developerConfiguration: {disabledFeatureGates: "
                     "[DecentralizedLiveMigration]}}}"),
                HasSubstr(":gate"));
}

TEST_F(PreflightObjectsTest, WhatIsJudgedIsWhatKubeVirtWillDial) {
    make_receiver();
    EXPECT_EQ(with(east, move, "spec: {sendTo: {connectURL: '10.83.0.2:9999'}}"),
              "Network?other-url");
    const auto* policy = "NetworkPolicy/out";
    east.set(kubevirt, "spec: {synchronizationPort: '9200'}");
    east.set(policy,
             "metadata: {namespace: kubevirt}, spec: {policyTypes: [Egress], egress: [{ports: "
             "[{port: 9200, endPort: 65535}]}]}");
    EXPECT_EQ(codes(), "Network:network-policy");
    EXPECT_EQ(with(east, policy,
                   "spec: {egress: [{ports: [{port: 9185}, {port: 32768, endPort: 65535}]}]}"),
              "");
    east.set(kubevirt, "spec: {configuration: {migrations: {network: fast}}}");
    EXPECT_THAT(check("Network").message, HasSubstr(" kubevirt/fast@migration0"));
}

TEST_F(PreflightObjectsTest, ABackupAndAnEarlierMoveAreTold) {
    EXPECT_EQ(with(east, vmi, "status: {changedBlockTracking: {backupStatus: {backupName: a}}}"),
              "VMState?backup");
    east.set(move,
             "metadata: {creationTimestamp: '2026-01-01T00:00:00Z'}, spec: {vmiName: db, sendTo: "
             "{}}, status: {phase: Succeeded}");
    EXPECT_EQ(codes(), "VMState?may-run-twice");
    east.set("VirtualMachineInstanceMigration/back",
             "metadata: {creationTimestamp: '2026-01-02T00:00:00Z'}, spec: {vmiName: db, receive: "
             "{}}, status: {phase: Succeeded}");
    EXPECT_EQ(codes(), "");
}

}  // namespace

}  // namespace scout::preflight::objects_test
