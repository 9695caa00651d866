// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/field_owner.h"
#include "cluster/placement/vm_reach.h"
#include "tests/cluster/guard/fixture.h"

namespace scout::cluster::guard_test {
namespace {

Patch kubevirt_patch(const std::string& spec) {
    return {.object = {.kind = "KubeVirt", .ns = "kubevirt", .name = "kubevirt"},
            .body = R"({"spec":)" + spec + "}"};
}

Patch methods_patch(const std::string& method) {
    return kubevirt_patch(R"({"workloadUpdateStrategy":{"workloadUpdateMethods":[")" + method +
                          R"("]}})");
}

Patch gate_patch() {
    return {.object = kubevirt_patch("{}").object,
            .body = R"([{"op":"add","value":"B",
                "path":"/spec/configuration/developerConfiguration/featureGates/-"}])",
            .type = Patch::Type::json};
}

Delete deletion(std::string kind, std::string name) {
    return {.object = {.kind = std::move(kind), .ns = "prod", .name = std::move(name)}};
}

TEST_F(GuardTest, AMigrationNeedsATarget) {
    add_node("n3");
    set_text("n2/status/allocatable/memory", "1Gi");
    EXPECT_EQ(cost(Migrate{.vm = "prod/db"}), "none");
    EXPECT_EQ(cost(Migrate{.vm = "prod/db", .target = "n2"}), "refused no-target");
    erase("n3");
    EXPECT_EQ(cost(Migrate{.vm = "prod/db"}), "refused no-target");
    EXPECT_EQ(cost(Migrate{.vm = "prod/other"}), "unknown no-target");
}

TEST_F(GuardTest, AKnownReachChangesNoCost) {
    const auto cost_with_reach = [this](const std::string& target) {
        const auto objects = read();
        const Guard guard(objects);
        guard.reuse(reach_of_all(objects, nullptr));
        return guard.review({.text = {}, .actions = {Migrate{.vm = "prod/db", .target = target}}})
            .cost;
    };
    add_node("n3");
    set_text("n2/status/allocatable/memory", "1Gi");
    EXPECT_EQ(cost_with_reach(""), Cost::none);
    EXPECT_EQ(cost_with_reach("n2"), Cost::refused);
    erase("n3");
    EXPECT_EQ(cost_with_reach(""), Cost::refused);
    add_node("n3");
    erase("n1");
    EXPECT_EQ(cost_with_reach(""), Cost::unknown);
}

TEST_F(GuardTest, PostCopyNeedsASoundNetwork) {
    const Tune tune{.vm = "prod/db", .post_copy = true};
    const auto patch = kubevirt_patch(R"({"configuration":{"migrations":{"allowPostCopy":true}}})");
    const std::string state = "vmi/status/migrationState/";
    start_migration();
    EXPECT_EQ(cost(tune, patch), "none post-copy post-copy");
    set_text(state + "startTimestamp", "2026-01-01T11:50:00Z");
    EXPECT_EQ(cost(tune), "refused post-copy");
    EXPECT_EQ(cost(patch), "refused post-copy");
    EXPECT_EQ(cost(Tune{.vm = "prod/db"}), "none");
    set(state + "completed", "true");
    set(state + "failed", "true");
    set_text(state + "endTimestamp", "2026-01-01T11:52:32Z");
    set_text(state + "failureReason", "read: Connection reset by peer");
    EXPECT_EQ(cost(tune), "refused post-copy");
    set_text(state + "failureReason", "internal error: client socket is closed");
    EXPECT_EQ(cost(tune), "refused post-copy");
    set_text(state + "abortStatus", "Succeeded");
    EXPECT_EQ(cost(tune), "none post-copy");
    set_text(state + "failureReason", "Live migration has been aborted");
    set_text(state + "endTimestamp", "2026-01-01T11:55:00Z");
    EXPECT_EQ(cost(tune), "refused post-copy");
}

TEST_F(GuardTest, ATargetPodMayHaveTheGuestBeforeTheVmiShowsAStart) {
    start_migration();
    set("vmi/status/migrationState",
        R"({"migrationUid":"vmim","sourceNode":"n1","targetNode":"n2"})");
    EXPECT_EQ(cost(deletion("Pod", "target")), "downtime interrupts-migration");
}

TEST_F(GuardTest, NothingMayInterruptPostCopy) {
    const auto cancel = deletion("VirtualMachineInstanceMigration", "vmim");
    const auto roll = kubevirt_patch(R"({"workloads":{"nodePlacement":{"tolerations":[]}}})");
    start_migration();
    EXPECT_EQ(cost(cancel), "none");
    EXPECT_EQ(cost(roll), "none handler-restart");
    EXPECT_EQ(cost(deletion("Pod", "target")), "downtime interrupts-migration");
    start_copy();
    EXPECT_EQ(cost(cancel), "none interrupts-migration");
    EXPECT_EQ(cost(deletion("Pod", "target")), "refused interrupts-migration");
    set_text("vmi/status/migrationState/mode", "PostCopy");
    EXPECT_EQ(cost(cancel), "refused interrupts-migration");
    EXPECT_EQ(cost(roll), "refused handler-restart");
}

TEST_F(GuardTest, DeletionsSpareTheGuestAndItsData) {
    add_launcher("left", "db", "vmi");
    set_text("left/spec/nodeName", "n2");
    EXPECT_EQ(cost(deletion("Pod", "left")), "none");
    EXPECT_EQ(cost(deletion("Pod", "pod")), "refused deletes-launcher");
    EXPECT_EQ(cost(deletion("PersistentVolumeClaim", "old")), "refused deletes-data");
    EXPECT_EQ(cost(deletion("PersistentVolumeClaim", "new")), "loses-state deletes-data");
    set_text("vm/spec/runStrategy", "Once");
    EXPECT_EQ(cost(deletion("VirtualMachineInstance", "db")), "downtime");
    mark_deleted("old");
    EXPECT_EQ(cost(deletion("VirtualMachineInstance", "db")), "refused claim-deleted");
}

TEST_F(GuardTest, AnUpdateMethodActsOnOutdatedVms) {
    EXPECT_EQ(cost(methods_patch("LiveMigrate")), "none");
    set_text("vmi/metadata/labels/kubevirt.io~1outdatedLauncherImage", "");
    EXPECT_EQ(cost(methods_patch("LiveMigrate")), "none workload-update");
    EXPECT_EQ(cost(methods_patch("Evict")), "downtime workload-update");
    set_text("vmi/status/conditions/0/status", "False");
    EXPECT_EQ(cost(methods_patch("Evict")), "refused workload-update");
}

TEST_F(GuardTest, ACpuModelNamesTheLostFeatures) {
    const auto patch = template_patch(R"({"domain":{"cpu":{"model":"Haswell"}}})");
    EXPECT_EQ(cost(patch), "none cpu-features");
    EXPECT_NE(review({patch}).risks.at(0).text.find("ssbd"), std::string::npos);
    set_template("domain/cpu/features", R"([{"name":"ssbd"}])");
    EXPECT_EQ(cost(patch), "none");
}

TEST_F(GuardTest, AnEvictionStrategyCanLeaveAVmOff) {
    const auto patch = template_patch(R"({"evictionStrategy":"LiveMigrateIfPossible"})");
    set_text("vmi/status/conditions/0/status", "False");
    EXPECT_EQ(cost(patch), "none");
    set_text("vm/spec/runStrategy", "RerunOnFailure");
    EXPECT_EQ(cost(patch), "none stays-off");
}

TEST_F(GuardTest, AnUnreadablePatchIsUnknown) {
    EXPECT_EQ(cost(vm_patch("{")), "unknown unreadable-patch");
}

TEST_F(GuardTest, HyperConvergedGetsItsOwnFields) {
    const auto wanted =
        kubevirt_patch(R"({"configuration":{"migrations":{"progressTimeout":null}}})");
    EXPECT_EQ(cost(wanted), "none");
    set_owner("kv", "HyperConverged", "hco");
    const auto patch = patch_for_owner(read(), wanted).patch.value_or(Patch{});
    EXPECT_EQ(patch.object.name, "hco");
    EXPECT_EQ(patch.body, R"({"spec":{"liveMigrationConfig":{"progressTimeout":null}}})");
    EXPECT_EQ(cost(patch), "none");
    EXPECT_EQ(cost(wanted), "refused field-owner");
    EXPECT_FALSE(patch_for_owner(read(), gate_patch()).patch);
}

TEST_F(GuardTest, HarvestersChartKeepsItsGates) {
    set_text("n1/metadata/labels/harvesterhci.io~1managed", "true");
    set("kv/spec/configuration/developerConfiguration/featureGates", R"(["A"])");
    const auto patch = patch_for_owner(read(), gate_patch()).patch.value_or(Patch{});
    EXPECT_EQ(patch.object.kind, "ManagedChart");
    EXPECT_EQ(boost::json::parse(patch.body), boost::json::parse(R"({"spec":{"values":{"kubevirt":
        {"spec":{"configuration":{"developerConfiguration":{"featureGates":["A","B"]}}}}}}})"));
    EXPECT_EQ(cost(methods_patch("LiveMigrate")), "refused field-owner");
}

TEST_F(GuardTest, TheOwnerOfAVmsFieldIsNamed) {
    const auto unpin = template_patch(R"({"nodeSelector":{"rack":null}})");
    const auto expect_owner = [this, &unpin](const char* name, bool has_patch) {
        const auto owned = patch_for_owner(read(), unpin);
        EXPECT_NE(owned.note.find(name), std::string::npos) << owned.note;
        EXPECT_EQ(owned.patch.has_value(), has_patch) << name;
    };
    set_spec("nodeSelector/rack", R"("a")");
    set_text("vm/spec/instancetype/name", "on-rack-a");
    set_text("vm/metadata/labels/kustomize.toolkit.fluxcd.io~1name", "apps");
    expect_owner("Flux", true);
    set_owner("vm", "VirtualMachinePool", "pool-7");
    expect_owner("pool-7", true);
    set_template("nodeSelector", "null");
    expect_owner("on-rack-a", false);
    erase("vm");
    set_owner("vmi", "VirtualMachineInstanceReplicaSet", "set-7");
    expect_owner("set-7", false);
}

}  // namespace
}  // namespace scout::cluster::guard_test
