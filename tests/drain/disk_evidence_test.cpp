// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include "cluster/disks/disk_plan.h"
#include "drain/disks/evidence.h"
#include "drain/disks/phases.h"
#include "drain/disks/reconciler.h"
#include "drain/disks/writes.h"
#include "migration/diagnosis/requester.h"

namespace scout::drain::disks::disk_evidence_test {

Record copying() {
    return {.phase = Phase::copying,
            .vm_uid = "vm",
            .vmi_uid = "vmi",
            .source = "n1",
            .arrived = "2026-01-01T10:00:00Z",
            .disks = {{.volume = "root", .old_claim = "a", .new_claim = "b"}}};
}

Side after_death(const std::string& state) {
    const View view{.vmi = json::parse(R"({"metadata": {"uid": "vmi"}, "status": {
        "phase": "Failed", "nodeName": "n1", "migrationState": {"targetNode": "n2",
        "startTimestamp": "2026-01-01T11:00:00Z", "failed": true, )" +
                                       state + "}}}")};
    return good_claims(view, copying());
}

json::value event(const std::string& time, const char* host, const char* reason,
                  const char* words) {
    json::object out{
        {"lastTimestamp", "2026-01-01T" + time + ":00Z"}, {"reason", reason}, {"message", words}};
    out["source"].emplace_object()["host"] = host;
    return out;
}

Side after_events(const std::vector<json::value>& events) {
    return good_claims({.events = json::array(events.begin(), events.end())}, copying());
}

TEST(DiskEvidence, AFailedMigrationAloneDoesNotMakeTheOldClaimsGood) {
    EXPECT_EQ(after_death(R"("failureReason": "domain is not running")"), Side::old_claims);
    EXPECT_EQ(after_death(R"("failureReason": "Target pod is down")"), Side::unknown);
    EXPECT_EQ(after_death(R"("failureReason": "lost", "mode": "PostCopy")"), Side::unknown);
    EXPECT_EQ(after_death(R"("targetNodeDomainReadyTimestamp": "2026-01-01T11:01:00Z")"),
              Side::new_claims);
}

TEST(DiskEvidence, OnlyEventsOfTheLastAttemptCount) {
    const auto died = event("11:00", "n1", "Migrated", "failed. reason:domain is not running");
    EXPECT_EQ(after_events({}), Side::unknown);
    EXPECT_EQ(after_events({died}), Side::old_claims);
    EXPECT_EQ(after_events({died, event("11:01", "n2", "PreparingTarget", "")}), Side::unknown);
    EXPECT_EQ(after_events({event("11:00", "n2", "Migrated", "migrated to node n2.")}),
              Side::new_claims);
    EXPECT_EQ(after_events({event("09:00", "n2", "Migrated", "migrated to node n2.")}),
              Side::unknown);
    EXPECT_EQ(after_events({event("11:00", "n1", "Stopped", "was shut down.")}), Side::old_claims);
    EXPECT_EQ(after_events({event("11:00", "n1", "Stopped", "crashed.")}), Side::unknown);
}

TEST(DiskRecord, RestoresADataVolumeAndItsTemplate) {
    const auto vm = json::parse(R"({"spec": {
        "dataVolumeTemplates": [{"metadata": {"name": "a"}, "spec": {"source": {"blank": {}}}}],
        "template": {"spec": {"volumes": [{"name": "root", "dataVolume": {"name": "a"}},
                                          {"name": "scratch", "emptyDisk": {}}]}}}})");
    const auto record = stored::parse_record(
        stored::record_text(first_record({.vm = "shop/db", .disks = copying().disks}, vm)));
    ASSERT_TRUE(record);
    View moved;
    moved.vm.emplace_object()["spec"] = claims_spec(vm, *record, Side::new_claims);
    EXPECT_EQ(moved.vm_side(*record), Side::new_claims);
    EXPECT_TRUE(moved.vm.at("spec").at("dataVolumeTemplates").is_null());
    EXPECT_EQ(claims_spec(moved.vm, *record, Side::old_claims), vm.at("spec").as_object());
}

TEST(DiskRecord, OneThatCannotBeUsedEndsTheRunWithoutAWrite) {
    auto newer = copying();
    newer.version = 2;
    auto cloned = copying();
    cloned.vm_uid = "other";
    for (const auto& value :
         {stored::record_text(newer), stored::record_text(cloned),
          std::string{R"({"version": 1, "phase": "later"})"}, std::string{"{"}}) {
        Outcome read;
        auto& vm = read.objects.emplace_back(json::parse(R"({"metadata": {"uid": "vm"}})"));
        vm.at("metadata").as_object()["annotations"].emplace_object()[stored::record_annotation] =
            value;
        Reconciler reconciler({.vm = "shop/db", .disks = copying().disks}, {});
        ASSERT_TRUE(std::holds_alternative<op::ReadObjects>(reconciler.step({}, {})));
        reconciler.report(read);
        EXPECT_EQ(reconciler.summary().value_or(Summary{}).reason, "bad-record") << value;
        EXPECT_TRUE(std::holds_alternative<op::Wait>(reconciler.step({}, {})));
    }
}

TEST(DiskRecord, AnEditedOneGivesOnlyBlankClaimsAndClaimVolumes) {
    auto record = copying();
    auto& disk = record.disks.front();
    disk.old_volume = R"({"name": "other", "hostDisk": {"path": "/disk"}})";
    disk.manifest = R"({"metadata": {"finalizers": ["a"], "annotations": {"a": "b"}},
                        "spec": {"volumeMode": "Block", "dataSourceRef": {"name": "c"}}})";
    const auto vm = json::parse(R"({"spec": {"template": {"spec": {"volumes": [
        {"name": "root", "persistentVolumeClaim": {"claimName": "b"}}]}}}})");
    const json::value claim(create_claim(vm, record, disk).body);
    EXPECT_EQ(at(claim, "/spec"), json::parse(R"({"volumeMode": "Block"})"));
    EXPECT_FALSE(has(claim, "/metadata/finalizers") || has(claim, "/metadata/annotations/a"));
    const json::value spec(claims_spec(vm, record, Side::old_claims));
    EXPECT_EQ(at(spec, "/template/spec/volumes/0"),
              json::parse(R"({"name": "root", "persistentVolumeClaim": {"claimName": "a"}})"));
    View view;
    view.claims.push_back(claim);
    EXPECT_TRUE(view.has_made(record, disk));
    disk.old_claim = "foreign";
    EXPECT_FALSE(view.has_made(record, disk));
}

TEST(DiskRecord, AClaimIsCreatedOnlyFromTheCommandsOwnPlan) {
    const std::string spec = R"("spec": {"nodeName": "n1", "volumes": [
        {"name": "root", "persistentVolumeClaim": {"claimName": "a"}}]})";
    View view;
    view.vm = json::parse(R"({"status": {"runStrategy": "Manual"},
        "spec": {"runStrategy": "Manual", "template": {)" +
                          spec + "}}}");
    view.vmi = json::parse(R"({"metadata": {"uid": "vmi"},
        "status": {"phase": "Running", "nodeName": "n1"}, )" +
                           spec + "}");
    view.pods.push_back(view.vmi);
    auto record = copying();
    record.phase = Phase::holding;
    record.disks.front().manifest = R"({"spec": {"volumeName": "edited"}})";
    auto planned = record.disks;
    planned.front().manifest = R"({"spec": {"volumeName": "free"}})";
    Memory memory;
    for (const auto& request : {Request{.vm = "shop/db", .disks = planned},
                                Request{.vm = "shop/db", .replanned = planned}}) {
        const auto next = continue_move(view, record, request, memory);
        EXPECT_EQ(text(std::get<op::CreateObject>(next.operation).body.at("spec"), "/volumeName"),
                  "free");
    }
    const auto unplanned = continue_move(view, record, {.vm = "shop/db"}, memory);
    EXPECT_TRUE(std::holds_alternative<op::Wait>(unplanned.operation));
    EXPECT_EQ(unplanned.record.reason, "changed");
}

TEST(DiskRecord, TheCreatedClaimHasThePlannedSpec) {
    cluster::DiskPlan plan;
    plan.disks.emplace_back().selector.labels.emplace("owner", "db");
    cluster::DiskFit fit;
    fit.bindings.push_back({.volume = "pv-1"});
    const auto disk = cluster::record_disks(plan, fit).front();
    const auto planned = json::parse(disk.manifest);
    const json::value claim(create_claim(nullptr, copying(), disk).body);
    EXPECT_EQ(text(claim, "/spec/selector/matchLabels/owner"), "db");
    EXPECT_EQ(at(claim, "/spec"), at(planned, "/spec"));
}

TEST(DiskRecord, AFenceIsNotTakenForAnEvacuation) {
    EXPECT_EQ(migration::who_wanted({.name = std::string{stored::fence_prefix} + "a"}).requester,
              migration::Requester::user);
}

}  // namespace scout::drain::disks::disk_evidence_test
