// SPDX-License-Identifier: Apache-2.0
#include "tests/cluster/guard/fixture.h"

namespace scout::cluster::guard_test {
namespace {

TEST_F(GuardTest, AHealthyVmHasNoRisk) {
    EXPECT_EQ(stop(), "downtime");
    EXPECT_EQ(cost(Restart{.vm = "prod/db"}), "downtime");
    EXPECT_EQ(cost(Migrate{.vm = "prod/db"}, Inspect{}, Manual{}), "none");
}

TEST_F(GuardTest, MissingInputIsUnknown) {
    for (const auto& objects : {Objects{}, read(placement_parts), read({Part::objects})}) {
        EXPECT_EQ(Guard(objects).review({.text = {}, .actions = {Restart{.vm = "prod/db"}}}).cost,
                  Cost::unknown);
    }
    erase("old");
    EXPECT_EQ(stop(), "unknown claim-missing");
    erase("vm");
    EXPECT_EQ(stop(), "unknown missing-input claim-missing");
}

TEST_F(GuardTest, AVmThatCannotBeStartedIsRefused) {
    set_text("vm/spec/runStrategy", "Once");
    EXPECT_EQ(stop(), "refused run-strategy");
    EXPECT_EQ(cost(vm_patch(R"({"spec":{"runStrategy":"Manual"}})"), Restart{.vm = "prod/db"}),
              "downtime");
    mark_deleted("vm");
    EXPECT_EQ(stop(), "refused vm-deleted run-strategy");
    add_vm("db", "");
    erase("vmi/metadata/ownerReferences");
    EXPECT_EQ(stop(), "refused no-vm");
    erase("vm");
    EXPECT_EQ(stop(), "refused no-vm");
}

TEST_F(GuardTest, AGuestClusterNodeNeedsTheLabelAndTheStrategy) {
    set_spec("evictionStrategy", R"("External")");
    EXPECT_EQ(stop(), "downtime");
    set_text("vmi/metadata/labels/capk.cluster.x-k8s.io~1kubevirt-machine-name", "db");
    EXPECT_EQ(stop(), "refused guest-cluster-node");
    set_spec("evictionStrategy", R"("LiveMigrate")");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, NothingStartsWithoutTheController) {
    for (const std::string name : {"virt-handler", "virt-controller"}) {
        add(name, "v1", "Pod", name, "kubevirt");
        set_text(name + "/metadata/labels/kubevirt.io", name);
        set_text(name + "/spec/nodeName", "n1");
        set_text(name + "/status/phase", "Running");
    }
    EXPECT_EQ(stop(), "downtime");
    set_text("virt-controller/status/phase", "Pending");
    EXPECT_EQ(stop(), "refused kubevirt-down");
}

TEST_F(GuardTest, AGuestMayRunOnAfterItsNodeIsLost) {
    set_text("n1/status/conditions/0/status", "Unknown");
    EXPECT_EQ(stop(), "unknown node-lost");
}

TEST_F(GuardTest, EveryLossIsKeptBesideARefusal) {
    set_spec("volumes/-", R"({"name":"scratch","emptyDisk":{"capacity":"1Gi"}})");
    set("vmi/spec/volumes/-", R"({"name":"hot","dataVolume":{"name":"new","hotpluggable":true}})");
    set_spec("domain/devices/tpm", "{}");
    add_condition("vmi", "Paused");
    add_condition("vm", "RestartRequired");
    const std::string losses = "temporary-disk disk-dropped firmware-state paused staged-change";
    EXPECT_EQ(stop(), "loses-state " + losses);
    mark_deleted("new");
    EXPECT_EQ(stop(), "refused claim-deleted " + losses);
}

TEST_F(GuardTest, CdRomsAndPersistentFirmwareLoseNothing) {
    set_spec("volumes/-", R"({"name":"iso","containerDisk":{"image":"iso"}})");
    set_spec("domain/firmware/bootloader/efi", "{}");
    EXPECT_EQ(stop(), "loses-state temporary-disk firmware-state");
    set_spec("domain/devices", R"({"disks":[{"name":"iso","cdrom":{}}],"tpm":{"enabled":false}})");
    set_spec("domain/firmware/bootloader/efi/persistent", "true");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, StopsShareTheApplicationsBudget) {
    add_vm("db2", "2");
    add("pdb", "policy/v1", "PodDisruptionBudget", "quorum");
    set_text("pdb/spec/selector/matchLabels/app", "db");
    EXPECT_EQ(stop(), "unknown disruption-budget");
    set("pdb/status/disruptionsAllowed", "1");
    const Stop first{.vm = "prod/db"};
    const Stop second{.vm = "prod/db2"};
    EXPECT_EQ(cost(first, second), "refused disruption-budget");
    EXPECT_EQ(review({first, second}).risks.at(0).action, 1U);
    set_text("vm/spec/runStrategy", "Once");
    EXPECT_EQ(cost(first, second), "refused run-strategy");
    set("pdb/status", R"({"desiredHealthy":2})");
    EXPECT_EQ(cost(second), "refused disruption-budget");
    set("pdb/spec/selector/matchLabels", R"({"kubevirt.io/created-by":"vmi2"})");
    EXPECT_EQ(cost(second), "downtime");
}

TEST_F(GuardTest, TheOwnLauncherDoesNotCompeteWithTheNextOne) {
    constexpr auto apart = R"({"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":
        [{"labelSelector":{"matchLabels":{"app":"db"}},"topologyKey":"kubernetes.io/hostname"}]}})";
    erase("n2");
    set_spec("affinity", apart);
    set("pod/spec/affinity", apart);
    set("old/spec/accessModes", R"(["ReadWriteOncePod"])");
    EXPECT_EQ(stop(), "downtime");
    add_vm("db2", "2");
    EXPECT_EQ(stop(), "refused no-node");
}

TEST_F(GuardTest, TheOwnLauncherDoesNotSkewTheSpread) {
    set_spec("topologySpreadConstraints", R"([{"maxSkew":1,"whenUnsatisfiable":"DoNotSchedule",
        "labelSelector":{"matchLabels":{"app":"db"}},"topologyKey":"kubernetes.io/hostname"}])");
    set_text("n2/status/allocatable/memory", "1Gi");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, OnlyTheOwnCordonAndThoseOfADrainEnd) {
    for (const std::string node : {"n1", "n2"}) {
        set(node + "/spec", R"({"unschedulable":true,
            "taints":[{"key":"node.kubernetes.io/unschedulable","effect":"NoSchedule"}]})");
    }
    EXPECT_EQ(stop(), "downtime");
    EXPECT_EQ(cost(Restart{.vm = "prod/db"}), "downtime no-node");
    set_template("nodeSelector", R"({"kubernetes.io/hostname":"n2"})");
    EXPECT_EQ(stop(), "refused no-node");
    set_text("n2/metadata/annotations/virt-scout.io~1drain", "{}");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, TheTemplateMustFitANode) {
    for (const auto* spec :
         {R"({"nodeSelector":{"rack":"a"}})", R"({"domain":{"memory":{"guest":"8Gi"}}})",
          R"({"domain":{"memory":{"hugepages":{"pageSize":"1Gi"}}}})",
          R"({"domain":{"cpu":{"cores":200}}})",
          R"({"domain":{"cpu":{"features":[{"name":"amx"}]}}})",
          R"({"domain":{"machine":{"type":"pc-old"}}})",
          R"({"domain":{"devices":{"gpus":[{"name":"g","deviceName":"example.com/gpu"}]}}})",
          R"({"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{
             "nodeSelectorTerms":[{"matchExpressions":[{"key":"a","operator":"Exists"}]}]}}}})"}) {
        EXPECT_EQ(cost(template_patch(spec), Restart{.vm = "prod/db"}), "refused no-node") << spec;
        EXPECT_EQ(cost(Restart{.vm = "prod/db"}, template_patch(spec)), "downtime") << spec;
    }
    set_template("domain/cpu/model", R"("EPYC")");
    EXPECT_EQ(stop(), "refused no-node");
    auto undo = vm_patch(R"([{"op":"remove","path":"/spec/template/spec/domain/cpu/model"}])");
    undo.type = Patch::Type::json;
    EXPECT_EQ(cost(undo, Restart{.vm = "prod/db"}), "downtime");
}

TEST_F(GuardTest, AnUncheckedFeatureIsUnknownOnlyIfItIsNew) {
    set_template("schedulerName", R"("custom")");
    EXPECT_EQ(stop(), "unknown no-node");
    set_spec("schedulerName", R"("custom")");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, AnInstanceTypesFieldsComeFromTheVmi) {
    set_template("domain", R"({"devices":{}})");
    EXPECT_EQ(stop(), "downtime");
    set_text("vmi/spec/nodeSelector/rack", "a");
    EXPECT_EQ(stop(), "refused no-node");
    set_text("vm/spec/instancetype/name", "large");
    set_text("vmi/metadata/annotations/kubevirt.io~1instancetype-name", "small");
    add_condition("vm", "RestartRequired");
    EXPECT_EQ(stop(), "unknown no-node staged-change");
}

TEST_F(GuardTest, AHostDiskNeedsItsNode) {
    set_spec("volumes/-", R"({"name":"local","hostDisk":{"type":"DiskOrCreate"}})");
    EXPECT_EQ(stop(), "refused host-disk");
    set_spec("nodeSelector", R"({"kubernetes.io/hostname":"n1"})");
    EXPECT_EQ(stop(), "downtime");
}

TEST_F(GuardTest, AFullQuotaAdmitsOnlyWhatTheStopFrees) {
    add("quota", "v1", "ResourceQuota", "quota");
    set("quota/status", R"({"hard":{"memory":"9Gi"},"used":{"memory":"9Gi"}})");
    EXPECT_EQ(stop(), "downtime");
    set_template("domain/memory/guest", R"("5Gi")");
    EXPECT_EQ(stop(), "refused quota");
}

}  // namespace
}  // namespace scout::cluster::guard_test
