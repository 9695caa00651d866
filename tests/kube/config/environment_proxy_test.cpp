// SPDX-License-Identifier: Apache-2.0
#include "kube/config/environment_proxy.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace scout::kube::environment_proxy_test {
namespace {

bool uses_proxy(const std::string& url, const std::string& no_proxy) {
    const auto server = parse_server_url(url, false).value();
    return proxy_for(server, {.https_proxy = "proxy:3128", .no_proxy = no_proxy})
        .value()
        .has_value();
}

TEST(EnvironmentProxyTest, IsUsedUnlessTheServerIsLocalOrListed) {
    EXPECT_TRUE(uses_proxy("https://api.example:6443", ""));
    EXPECT_TRUE(uses_proxy("https://api.example:6443", "ample, .api.example,api.example:443"));
    EXPECT_TRUE(uses_proxy("https://10.1.2.3", "10.2.0.0/16,1.2.3,fd00::/8"));
    EXPECT_FALSE(uses_proxy("https://localhost:6443", ""));
    EXPECT_FALSE(uses_proxy("https://[::1]:6443", ""));
    for (const auto* entry : {"*", "other, Example", ".example", "*.example", "example:6443"}) {
        EXPECT_FALSE(uses_proxy("https://api.example:6443", entry)) << entry;
    }
    for (const auto* entry : {"10.1.2.3", "10.1.2.3:443", "10.0.0.0/8"}) {
        EXPECT_FALSE(uses_proxy("https://10.1.2.3", entry)) << entry;
    }
    EXPECT_FALSE(uses_proxy("https://[fd00::5]", "fd00::/8"));
}

TEST(EnvironmentProxyTest, AnUnsupportedProxyIsNotBypassed) {
    const auto server = parse_server_url("https://api.example", false).value();

    const auto proxy = proxy_for(server, {.https_proxy = "socks5://proxy:1080", .no_proxy = ""});

    ASSERT_FALSE(proxy);
    EXPECT_THAT(proxy.error().message, testing::HasSubstr("add api.example to NO_PROXY"));
}

}  // namespace
}  // namespace scout::kube::environment_proxy_test
