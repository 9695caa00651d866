// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/cluster_access.h"

#include <gtest/gtest.h>

#include "cli/session/printed_commands.h"

namespace scout::cli::cluster_access_test {
namespace {

using namespace std::chrono_literals;

TEST(ClusterAccessTest, ARequestTimeoutHasTheSyntaxOfKubectl) {
    EXPECT_EQ(parse_request_timeout("30").value(), 30s);
    EXPECT_EQ(parse_request_timeout("1m30s").value(), 90s);
    EXPECT_EQ(parse_request_timeout("0.25s").value(), 250ms);
    EXPECT_EQ(parse_request_timeout("5us").value(), 1ms);
    EXPECT_EQ(parse_request_timeout("99999999999999999999h").value(), 24h);
    EXPECT_EQ(parse_request_timeout("0").value(), std::nullopt);
    EXPECT_EQ(parse_request_timeout("0s").value(), std::nullopt);
    for (const auto* text : {"soon", "-1s", "1.5", "1d", "1.2.3s", "s", "1m30"}) {
        EXPECT_FALSE(parse_request_timeout(text)) << text;
    }
}

TEST(ClusterAccessTest, ImpersonationCannotAddHeaders) {
    EXPECT_TRUE(check_access_flags({.as_user = "system:admin", .as_groups = {"ops"}}));
    EXPECT_FALSE(check_access_flags({.as_user = "a\r\nHost: b"}));
    EXPECT_FALSE(check_access_flags({.as_user = "a", .as_groups = {"b\nc"}}));
    EXPECT_FALSE(check_access_flags({.as_groups = {"ops"}}));
}

TEST(ClusterAccessTest, PrintedCommandsKeepTheFlags) {
    const DumpRequest request{
        .access = {.as_user = "eve", .as_groups = {"a b", "c"}, .request_timeout = "5s"}};
    EXPECT_EQ(printed_commands(request).kubectl("get vmi"),
              "kubectl --as eve --as-group 'a b' --as-group c --request-timeout 5s get vmi");
}

}  // namespace
}  // namespace scout::cli::cluster_access_test
