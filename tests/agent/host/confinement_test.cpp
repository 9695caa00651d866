// SPDX-License-Identifier: Apache-2.0
#include "agent/host/confinement.h"

#include <string>

#include <gmock/gmock.h>

namespace scout::agent::confinement_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const std::string mounts =
    "10 1 0:1 / / ro - overlay overlay rw\n"
    "11 10 8:1 /var/lib/kubelet/pods /pods ro master:1 - ext4 /dev/sda1 rw\n"
    "12 11 0:2 / /pods/a/token rw - tmpfs tmpfs rw\n"
    "13 11 8:2 / /pods/b/my\\040disk\\134 rw - ext4 /dev/sdb rw\n"
    "14 13 0:3 / /pods/b/my\\040disk\\134/inner rw - tmpfs tmpfs rw\n"
    "15 10 0:4 / /pods-other rw shared:7 - tmpfs tmpfs rw\n";

TEST(ConfinementTest, ListsTheMountsDirectlyBelowTheFolder) {
    EXPECT_THAT(private_submounts(mounts, "/pods").value(),
                ElementsAre("/pods/a/token", "/pods/b/my disk\\"));
}

TEST(ConfinementTest, RefusesWhereAnUnmountCouldReachTheHost) {
    EXPECT_THAT(private_submounts(mounts, "/pods/a").error().message, HasSubstr("mount point"));
    EXPECT_THAT(private_submounts(mounts, "/pods-other").error().message, HasSubstr("shared"));
    const auto below = mounts + "16 11 0:5 / /pods/c rw shared:8 - tmpfs tmpfs rw\n";
    EXPECT_THAT(private_submounts(below, "/pods").error().message, HasSubstr("/pods/c"));
}

}  // namespace
}  // namespace scout::agent::confinement_test
