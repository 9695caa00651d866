// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "cluster/disks/disk_planner.h"
#include "collect/lists.h"
#include "collect/redact.h"
#include "kube/json/json_pointer.h"
#include "tests/cluster/guard/fixture.h"

namespace scout::cluster::disks_test {

namespace pointer = kube::pointer;

/// The claim "old" has 900Mi of the static class "local" on n1. An equal volume "free" is on n2.
/// The class "lvm" provisions volumes, and has 2Gi on n2.
class DisksTest : public guard_test::GuardTest {
protected:
    DisksTest() {
        erase("new");
        erase("pv-new");
        for (const auto* key : {"vm/spec/template", "vmi", "pod"}) {
            erase(fmt::format("{}/spec/volumes", key));
        }
        add_disk("root", "old");
        set("vmi/status/conditions", R"([{"type":"LiveMigratable","status":"False",
            "reason":"DisksNotLiveMigratable"}])");
        add_volume("free", "n2");
        add_class("local", "kubernetes.io/no-provisioner");
        add_class("lvm", "lvm.example");
        add("space", "storage.k8s.io/v1", "CSIStorageCapacity", "space", "csi");
        set_text("space/storageClassName", "lvm");
        set_text("space/capacity", "2Gi");
        set("space/nodeTopology/matchLabels", R"({"kubernetes.io/hostname":"n2"})");
        add("quota", "v1", "ResourceQuota", "quota");
        add("limits", "v1", "LimitRange", "limits");
        add("profile", "cdi.kubevirt.io/v1beta1", "StorageProfile", "lvm", "");
        offer("ReadWriteOnce", "Filesystem");
    }

    void add_class(const std::string& name, std::string_view provisioner) {
        add(name, "storage.k8s.io/v1", "StorageClass", name, "");
        set_text(name + "/provisioner", provisioner);
        set_text(name + "/volumeBindingMode", "WaitForFirstConsumer");
    }

    void offer(std::string_view access, std::string_view mode) {
        set("profile/status/claimPropertySets/-",
            fmt::format(R"({{"accessModes":["{}"],"volumeMode":"{}"}})", access, mode));
    }

    void add_volume(const std::string& name, std::string_view node,
                    std::string_view size = "900Mi") {
        add(name, "v1", "PersistentVolume", name, "");
        set(name + "/spec", R"({"storageClassName":"local","accessModes":["ReadWriteOnce"],
            "nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[
                {"key":"kubernetes.io/hostname","operator":"In"}]}]}}})");
        set_text(
            name + "/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0/values/-",
            node);
        set_text(name + "/spec/capacity/storage", size);
        set_text(name + "/status/phase", "Available");
    }

    void add_local_claim(const std::string& name, std::string_view node) {
        add_claim(name);
        add_volume("pv-" + name, node);
        set_text("pv-" + name + "/status/phase", "Bound");
        set(name + "/spec/accessModes", R"(["ReadWriteOnce"])");
        set_text(name + "/spec/storageClassName", "local");
        set_text(name + "/spec/resources/requests/storage", "900Mi");
        set_text(name + "/status/capacity/storage", "900Mi");
    }

    void add_disk(std::string_view name, const std::string& claim) {
        add_local_claim(claim, "n1");
        const auto volume = fmt::format(
            R"({{"name":"{}","persistentVolumeClaim":{{"claimName":"{}"}}}})", name, claim);
        set_spec("volumes/-", volume);
        set("pod/spec/volumes/-", volume);
        set_spec("domain/devices/disks/-", fmt::format(R"({{"name":"{}"}})", name));
        set("vmi/status/volumeStatus/-", fmt::format(R"({{"name":"{}","persistentVolumeClaimInfo":
            {{"claimName":"{}","accessModes":["ReadWriteOnce"]}}}})",
                                                     name, claim));
    }

    /// Leaves what `collect` keeps.
    void redact() {
        static const auto lists = collect::lists();
        for (auto& each : tree().as_object()) {
            for (const auto& list : lists) {
                if (list.resource.kind == pointer::text(each.value(), "/kind")) {
                    each.value() = boost::json::parse(
                        collect::redact(list, boost::json::serialize(each.value())).value());
                }
            }
        }
    }

    /// The verdict and the codes, of the plan and its best target. A collected dump must agree.
    std::string result(std::string_view storage_class = {}) {
        const auto whole = tree();
        redact();
        const auto collected = evaluate(storage_class);
        const auto collected_disks = disks;
        tree() = whole;
        auto out = evaluate(storage_class);
        EXPECT_EQ(collected, out);
        EXPECT_TRUE(collected_disks == disks);
        return out;
    }

    /// The result with one field changed for the time of the call.
    std::string with(const std::string& path, std::string_view json,
                     std::string_view storage_class = {}) {
        const auto before = tree();
        set(path, json);
        auto out = result(storage_class);
        tree() = before;
        return out;
    }

    /// Of the last new claim of the latest result.
    [[nodiscard]] boost::json::value field(std::string_view path) const {
        return pointer::at(boost::json::parse(disks.at(disks.size() - 1).manifest), path);
    }
    [[nodiscard]] boost::json::value request() const {
        return field("/spec/resources/requests/storage");
    }

    std::vector<disk_move::Disk> disks;

private:
    std::string evaluate(std::string_view storage_class) {
        const auto objects = read(disk_parts);
        const DiskPlanner planner(objects);
        auto plan = planner.plan("prod/db", storage_class);
        disks.clear();
        if (plan.verdict() != migration::Verdict::cannot && !plan.disks.empty()) {
            const auto fit = planner.best_target(plan);
            disks = record_disks(plan, fit);
            for (const auto& issue : fit.issues) {
                plan.add(issue);
            }
        }
        std::string out{to_string(plan.verdict())};
        for (const auto& issue : plan.issues) {
            if (issue.verdict == plan.verdict() && !out.ends_with(issue.code)) {
                out += " " + issue.code;
            }
        }
        return out;
    }
};

}  // namespace scout::cluster::disks_test
