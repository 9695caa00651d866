// SPDX-License-Identifier: Apache-2.0
#include "cluster/levels/node_classes.h"

#include <array>
#include <random>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cluster/levels/same_cpu.h"
#include "cluster/model/node_state.h"
#include "cluster/placement/vm_search.h"
#include "migration/labels/label_profile.h"
#include "tests/cluster/node_objects.h"
#include "tests/support/profiles.h"

namespace scout::cluster::node_classes_test {
namespace {

namespace label = migration::label;

kube::Node with(std::string_view key, const char* value) {
    auto labels = test::plain_labels();
    labels[std::string{key}] = value;
    return test::node_object(value, labels);
}

TEST(NodeClassesTest, WhatTheGateDoesNotReadMakesNoClass) {
    const Objects objects{.nodes = {with("zone", "a"), with(migration::hostname_label, "b"),
                                    with(label::tsc_frequency, "2294787000"),
                                    with(label::arch, "s390x")}};

    const NodeClasses classes(objects, nullptr, TscLabels::ignored);

    EXPECT_EQ(classes.class_of(1), 0U);
    EXPECT_EQ(classes.class_of(2), 0U);
    EXPECT_EQ(classes.class_of(3), 1U);
    EXPECT_THAT(classes.carry({{"kubernetes.io/arch", "amd64"}, {"zone", "z"}}),
                testing::ElementsAre(true, false));
    EXPECT_EQ(NodeClasses(objects, nullptr, TscLabels::told_apart).class_of(2), 1U);
}

/// Each label that the gate reads is missing or otherwise now and then.
migration::Labels random_labels(std::mt19937& random) {
    auto labels = test::plain_labels(random() % 2 == 0 ? "Large" : "Small");
    labels[std::string{label::cpu_model} + "Small"] = "true";
    labels[std::string{label::required_feature} + "sse"] = "true";
    labels[std::string{label::tsc_scheduling} + "2000000000"] = "true";
    labels[std::string{label::tsc_frequency}] = random() % 2 == 0 ? "2000000000" : "3000000000";
    labels[std::string{label::tsc_scalable}] = "true";
    if (random() % 10 == 0) {
        labels[std::string{label::obsolete}] = "true";
    }
    std::erase_if(labels, [&](const auto& /*entry*/) { return random() % 30 == 0; });
    for (auto& [key, value] : labels) {
        value = random() % 60 == 0 ? "false" : value;
    }
    return labels;
}

TEST(NodeClassesTest, AClassAnswersAsEachOfItsNodesByAllOfItsLabels) {
    std::mt19937 random(7);
    const auto map = scout::test::small_map();
    Objects objects;
    for (int i = 0; i < 200; ++i) {
        objects.nodes.push_back(test::node_object(std::to_string(i), random_labels(random)));
    }
    for (std::size_t round = 0; round < 12; ++round) {
        const migration::MovingVm vm{
            .arch = "amd64",
            .machine_type = "q35",
            .cpu_model = std::array{"host-model", "Small", "host-passthrough"}.at(round % 3),
            .tsc_hz = round % 2 == 0 ? std::optional<std::uint64_t>{2'000'000'000} : std::nullopt,
            .source = random_labels(random)};
        const NodeClasses classes(objects, &map, tsc_labels_for(vm));
        const CpuDemand demand(vm, classes, &map);
        ASSERT_LT(demand.answers.size(), objects.nodes.size());

        for (std::size_t i = 0; i < objects.nodes.size(); ++i) {
            const auto state = node_state(objects.nodes[i], {});
            const auto profile = migration::label_profile(state.stock, &map);
            const auto facts = migration::label_facts(state.stock);
            const migration::NodeView alone{.profile = profile,
                                            .facts = facts,
                                            .labels = state.labels,
                                            .labels_derived = false};
            auto expected = migration::compare(demand.cpu, demand.pod.stock, alone, &map);
            if (needs_same_cpu(expected)) {
                compare_with_source(demand.cpu, migration::stock_node(*vm.source), state.stock,
                                    expected);
            }
            ASSERT_EQ(demand.answers[classes.class_of(i)], expected)
                << "round " << round << ", node " << i;
        }
    }
}

}  // namespace
}  // namespace scout::cluster::node_classes_test
