// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "cluster/guard/guard.h"
#include "cluster/guard/patches.h"
#include "cluster/source/dump.h"
#include "tests/support/temporary_folder.h"

namespace scout::cluster::guard_test {

using migration::remedy::Action;
using migration::remedy::Cost;
using migration::remedy::Delete;
using migration::remedy::Inspect;
using migration::remedy::Manual;
using migration::remedy::Migrate;
using migration::remedy::Patch;
using migration::remedy::Restart;
using migration::remedy::Review;
using migration::remedy::Stop;
using migration::remedy::Tune;

/// The VM prod/db runs on n1 from the claim "old". n2 is empty, and the claim "new" is unused.
/// The first part of a path names an object.
class GuardTest : public testing::Test {
protected:
    GuardTest() {
        add("kv", "kubevirt.io/v1", "KubeVirt", "kubevirt", "kubevirt");
        set("kv/status", R"({"phase":"Deployed","observedKubeVirtVersion":"v1.9.0"})");
        add_node("n1");
        add_node("n2");
        add_claim("old");
        add_claim("new");
        add_vm("db", "");
    }

    void set(const std::string& path, std::string_view json) {
        guarding::apply_edit({.path = "/" + path, .value = boost::json::parse(json)}, objects_);
    }
    void set_text(const std::string& path, std::string_view text) {
        set(path, fmt::format("\"{}\"", text));
    }
    [[nodiscard]] boost::json::value& tree() { return objects_; }
    void erase(const std::string& path) { set(path, "null"); }
    void set_template(const std::string& path, std::string_view json) {
        set("vm/spec/template/spec/" + path, json);
    }
    /// In the template and in the VMI.
    void set_spec(const std::string& path, std::string_view json) {
        set_template(path, json);
        set("vmi/spec/" + path, json);
    }
    void add_condition(const std::string& key, std::string_view type) {
        set(key + "/status/conditions/-", fmt::format(R"({{"type":"{}","status":"True"}})", type));
    }
    void mark_deleted(const std::string& key) {
        set_text(key + "/metadata/deletionTimestamp", "2026-01-01T10:00:00Z");
    }
    void set_owner(const std::string& key, std::string_view kind, std::string_view name) {
        set(key + "/metadata/ownerReferences",
            fmt::format(R"([{{"kind":"{}","name":"{}","controller":true}}])", kind, name));
    }
    void name_claim(const std::string& key, std::string_view claim) {
        set_text(key + (key == "vm" ? "/spec/template" : "") +
                     "/spec/volumes/0/persistentVolumeClaim/claimName",
                 claim);
    }

    void add(const std::string& key, std::string_view api, std::string_view kind,
             std::string_view name, std::string_view ns = "prod") {
        set_text(key + "/apiVersion", api);
        set_text(key + "/kind", kind);
        set(key + "/metadata",
            fmt::format(R"({{"name":"{}","namespace":"{}","uid":"{}"}})", name, ns, key));
    }

    void add_node(const std::string& name) {
        add(name, "v1", "Node", name, "");
        set(name + "/metadata/labels", R"({"kubevirt.io/schedulable":"true",
            "kubernetes.io/arch":"amd64", "cpu-vendor.node.kubevirt.io/Intel":"true",
            "host-model-cpu.node.kubevirt.io/Haswell":"true",
            "cpu-model.node.kubevirt.io/Haswell":"true",
            "cpu-model-migration.node.kubevirt.io/Haswell":"true",
            "cpu-feature.node.kubevirt.io/ssbd":"true",
            "host-model-required-features.node.kubevirt.io/ssbd":"true"})");
        set_text(name + "/metadata/labels/kubernetes.io~1hostname", name);
        set(name + "/status", R"({"allocatable":{"cpu":"8","memory":"6Gi","pods":"110"},
            "conditions":[{"type":"Ready","status":"True",
                           "lastHeartbeatTime":"2026-01-01T12:00:00Z"}]})");
    }

    void add_claim(const std::string& name) {
        add(name, "v1", "PersistentVolumeClaim", name);
        set(name + "/metadata/annotations", R"({"pv.kubernetes.io/bind-completed":"yes"})");
        set(name + "/spec/accessModes", R"(["ReadWriteMany"])");
        set_text(name + "/spec/volumeName", "pv-" + name);
        add("pv-" + name, "v1", "PersistentVolume", "pv-" + name, "");
        set_text("pv-" + name + "/spec/csi/driver", "csi.example");
    }

    /// Its objects are "vm", "vmi" and "pod", each with the suffix.
    void add_vm(const std::string& name, const std::string& suffix) {
        constexpr auto spec = R"({"domain":{"memory":{"guest":"4Gi"}},
            "volumes":[{"name":"root","persistentVolumeClaim":{"claimName":"old"}}]})";
        const auto vm = "vm" + suffix;
        const auto vmi = "vmi" + suffix;
        const auto pod = "pod" + suffix;
        add(vm, "kubevirt.io/v1", "VirtualMachine", name);
        set(vm + "/spec", R"({"runStrategy":"Always",
            "template":{"metadata":{"labels":{"app":"db"}}}})");
        set(vm + "/spec/template/spec", spec);
        add(vmi, "kubevirt.io/v1", "VirtualMachineInstance", name);
        set_owner(vmi, "VirtualMachine", name);
        set(vmi + "/spec", spec);
        set(vmi + "/status", R"({"phase":"Running","nodeName":"n1"})");
        add_condition(vmi, "LiveMigratable");
        add_launcher(pod, name, vmi);
    }

    void add_launcher(const std::string& pod, const std::string& vm, const std::string& vmi_uid) {
        add(pod, "v1", "Pod", pod);
        set(pod + "/metadata/labels", R"({"kubevirt.io":"virt-launcher","app":"db"})");
        set_text(pod + "/metadata/labels/kubevirt.io~1created-by", vmi_uid);
        set_text(pod + "/metadata/annotations/kubevirt.io~1domain", vm);
        set(pod + "/spec", R"({"nodeName":"n1",
            "containers":[{"name":"compute","resources":{"requests":{"memory":"4364Mi"}}}],
            "volumes":[{"name":"root","persistentVolumeClaim":{"claimName":"old"}}]})");
        set_text(pod + "/status/phase", "Running");
        add_condition(pod, "Ready");
    }

    /// It began a minute ago, and its timeout is 150 s.
    void start_migration() {
        add("vmim", "kubevirt.io/v1", "VirtualMachineInstanceMigration", "vmim");
        set_text("vmim/spec/vmiName", "db");
        set_text("vmim/status/phase", "Running");
        set("vmi/status/migrationState", R"({"migrationUid":"vmim","sourceNode":"n1",
            "targetNode":"n2","startTimestamp":"2026-01-01T11:59:00Z",
            "migrationConfiguration":{"completionTimeoutPerGiB":30}})");
        add_launcher("target", "db", "vmi");
        set_text("target/spec/nodeName", "n2");
        set_text("target/metadata/labels/kubevirt.io~1migrationJobUID", "vmim");
    }

    void start_copy() {
        constexpr auto volumes = R"([{"volumeName":"root","sourcePVCInfo":{"claimName":"old"},
            "destinationPVCInfo":{"claimName":"new"}}])";
        set_text("vm/spec/updateVolumesStrategy", "Migration");
        set("vm/status/volumeUpdateState/volumeMigrationState/migratedVolumes", volumes);
        set("vmi/status/migratedVolumes", volumes);
        name_claim("vm", "new");
        name_claim("vmi", "new");
        add_condition("vm", "VolumesChange");
    }

    [[nodiscard]] Objects read(Parts parts = guard_parts) const {
        const test::TemporaryFolder folder;
        const auto path = folder.path() / "dump.json";
        std::ofstream file(path);
        for (const auto& each : objects_.as_object()) {
            file << boost::json::serialize(each.value()) << '\n';
        }
        file.close();
        return read_dump({path}, {}, {}, parts).value().objects;
    }

    [[nodiscard]] Review review(std::vector<Action> actions) const {
        const auto objects = read();
        auto out = Guard(objects).review({.text = {}, .actions = std::move(actions)});
        for (const auto& risk : out.risks) {
            EXPECT_TRUE(risk.cost != Cost::refused || !risk.way_out.empty()) << risk.code;
        }
        return out;
    }

    /// The cost, and the code of each risk.
    template <class... Actions>
    [[nodiscard]] std::string cost(Actions... actions) const {
        const auto result = review({std::move(actions)...});
        std::string out{to_string(result.cost)};
        for (const auto& risk : result.risks) {
            out += " " + risk.code;
        }
        return out;
    }

    [[nodiscard]] std::string stop() const { return cost(Stop{.vm = "prod/db"}); }

    [[nodiscard]] static Patch vm_patch(std::string body) {
        return {.object = {.kind = "VirtualMachine", .ns = "prod", .name = "db"},
                .body = std::move(body)};
    }
    [[nodiscard]] static Patch template_patch(const std::string& spec) {
        return vm_patch(R"({"spec":{"template":{"spec":)" + spec + "}}}");
    }

private:
    boost::json::value objects_;
};

}  // namespace scout::cluster::guard_test
