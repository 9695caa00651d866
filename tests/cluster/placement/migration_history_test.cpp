// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "cluster/placement/target_change.h"

namespace scout::cluster::migration_history_test {
namespace {

using namespace std::chrono_literals;

TEST(MigrationHistoryTest, OnlyAProfileThatIsNewerThanTheFailureIsACertainChange) {
    const auto present = "cpu-" + std::string(40, 'a');
    const auto former = "cpu-" + std::string(40, 'b');
    const kube::MigrationState state{.uid = "m"};
    const Attempt move{.state = &state, .ended = WallTime{2h}};
    kube::Node node;
    Objects objects;
    objects.profiles = {{.meta = {.name = present}, .creation = WallTime{3h}},
                        {.meta = {.name = former}}};

    node.annotations = {{profile_annotation, present}};
    EXPECT_FALSE(change_since(objects, move, node)) << "the first profile of a new installation";

    node.annotations = {{profile_annotation, present}, {former_profile_annotation, former}};
    EXPECT_TRUE(change_since(objects, move, node).value_or(TargetChange{}).certain);

    objects.profiles[0].creation = WallTime{1h};
    EXPECT_FALSE(change_since(objects, move, node));

    objects.profiles[1].unused_since = "1970-01-01T03:00:00Z";
    EXPECT_FALSE(change_since(objects, move, node).value_or(TargetChange{true, {}}).certain);
}

}  // namespace
}  // namespace scout::cluster::migration_history_test
