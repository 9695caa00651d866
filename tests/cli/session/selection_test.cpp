// SPDX-License-Identifier: Apache-2.0
#include "cli/session/selection.h"

#include <gtest/gtest.h>

namespace scout::cli::selection_test {
namespace {

std::string resolved(std::string_view text, std::string_view ns, std::string_view default_ns) {
    const NameSet vms{"shop/web", "vault/web", "vault/db", "vms/old"};
    const auto name =
        vm_name(text, ns, default_ns, [&vms](std::string_view each) { return vms.contains(each); });
    return name ? *name : name.error().message;
}

TEST(SelectionTest, TheNamespaceFlagWinsOverTheContext) {
    EXPECT_EQ(resolved("web", "vault", "shop"), "vault/web");
    EXPECT_EQ(resolved("web", "", "shop"), "shop/web");
    EXPECT_EQ(resolved("vault/web", "", "shop"), "vault/web");
    EXPECT_EQ(resolved("db", "shop", ""), "shop/db");
}

TEST(SelectionTest, OnlyAPlainNameIsSearchedForInOtherNamespaces) {
    EXPECT_EQ(resolved("db", "", "shop"), "db");
    EXPECT_EQ(resolved("vm/db", "", "shop"), "shop/db");
    EXPECT_EQ(resolved("vm/db", "", ""), "db");
}

TEST(SelectionTest, AKindIsRemovedUnlessItIsTheNamespace) {
    EXPECT_EQ(resolved("vmi/web", "shop", ""), "shop/web");
    EXPECT_EQ(resolved("virtualmachineinstance.kubevirt.io/vault/web", "", "shop"), "vault/web");
    EXPECT_EQ(resolved("vms/old", "", "shop"), "vms/old");
    EXPECT_EQ(resolved("vms/old", "shop", ""), "shop/old");
    EXPECT_EQ(resolved("vms/web", "", "shop"), "shop/web");
}

TEST(SelectionTest, TwoNamespacesAreAnError) {
    EXPECT_EQ(resolved("vault/web", "shop", ""),
              "'vault/web' does not match -n shop: specify one namespace");
}

TEST(SelectionTest, ANodeMayHaveAKind) {
    EXPECT_EQ(node_name("node/n1"), "n1");
    EXPECT_EQ(node_name("node"), "node");
    EXPECT_EQ(node_name("node/"), "node/");
    EXPECT_EQ(node_name("hosts/n1.xml"), "hosts/n1.xml");
}

TEST(SelectionTest, AFilterNeedsTheWholeNamespaceAndTheLabels) {
    const NameFilter shop{.ns = "shop", .names = std::nullopt};
    EXPECT_TRUE(shop.includes("shop/web"));
    EXPECT_FALSE(shop.includes("shopping/web"));
    const NameFilter none{.ns = "", .names = NameSet{}};
    EXPECT_FALSE(none.includes("shop/web"));
    EXPECT_FALSE(none.includes_all());
    EXPECT_TRUE(NameFilter{}.includes_all());
}

}  // namespace
}  // namespace scout::cli::selection_test
