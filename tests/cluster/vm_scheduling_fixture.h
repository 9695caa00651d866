// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "tests/cluster/node_objects.h"
#include "tests/support/profiles.h"

namespace scout::cluster {

namespace scheduling = migration::scheduling;

inline constexpr std::int64_t gibi = std::int64_t{1} << 30;
inline constexpr const char* host = "kubernetes.io/hostname";

inline kube::SharedText text(std::string_view value) {
    return kube::SharedText{value};
}

/// VM shop/web of host-model on node a; b and c are like it. Its launcher asks for 2 cores.
class VmSchedulingTest : public testing::Test {
protected:
    VmSchedulingTest() {
        for (const char* name : {"a", "b", "c"}) {
            auto labels = test::plain_labels();
            labels[host] = name;
            objects.nodes.push_back(test::node_object(name, labels));
            NodeRoom room;
            room.meta.name = name;
            room.allocatable =
                scheduling::Resources{{"cpu", 4000}, {"memory", 8 * gibi}, {"pods", 10}};
            told.rooms.push_back(room);
        }
        objects.kubevirts.push_back(test::kubevirt_object());
        kube::Vmi vmi;
        vmi.meta = {.space = text("shop"), .name = "web", .uid = "u", .version = "1"};
        vmi.phase = text("Running");
        vmi.node = text("a");
        vmi.architecture = text("amd64");
        vmi.cpu_model = text("host-model");
        vmi.machine = text("q35");
        objects.vmis.push_back(vmi);
        VmiWishes wishes;
        wishes.meta = vmi.meta;
        wishes.pod.labels = {{"app", "web"}};
        told.wishes.push_back(wishes);
        kube::LauncherPod launcher;
        launcher.meta = {.space = text("shop"), .name = "l", .uid = "p", .version = "1"};
        launcher.node = text("a");
        launcher.phase = text("Running");
        launcher.vmi_name = "web";
        launcher.vmi_uid = "u";
        objects.launchers.push_back(launcher);
        auto& pod = add("l", "a");
        pod.meta = launcher.meta;
        pod.launcher = true;
        pod.pod.requests = {{"cpu", 2000}};
        pod.spec_requests = pod.pod.requests;
        add("other", "b");
    }
    ScheduledPod& add(const std::string& name, const std::string& node) {
        auto& pod = told.pods.emplace_back();
        pod.meta = {.space = text("shop"), .name = name, .uid = name, .version = "1"};
        pod.pod.space = "shop";
        pod.pod.name = name;
        pod.pod.node = node;
        return pod;
    }
    kube::Vmi& vmi() { return objects.vmis.front(); }
    scheduling::Pod& wishes() { return told.wishes.front().pod; }
    [[nodiscard]] migration::Placement place(const migration::MoveWish& wish = {}) {
        objects.scheduling = std::make_shared<const SchedulingObjects>(told);
        return place_vmi(objects, vmi(), &map, wish);
    }
    /// "b: resources", "b: can"
    [[nodiscard]] std::vector<std::string> answers(const migration::MoveWish& wish = {}) {
        std::vector<std::string> out;
        for (const auto& [node, answer] : place(wish).nodes) {
            if (answer.verdict == migration::Verdict::can) {
                out.push_back(node + ": can");
            }
            for (const auto& reason : answer.reasons) {
                out.push_back(node +
                              (answer.verdict == migration::Verdict::unknown ? "?: " : ": ") +
                              std::string{to_string(reason.code)});
            }
        }
        return out;
    }

    migration::CpuMap map = scout::test::small_map();
    Objects objects;
    SchedulingObjects told;
};

}  // namespace scout::cluster
