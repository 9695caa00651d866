// SPDX-License-Identifier: Apache-2.0
#include "base/yaml/yaml_tree.h"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace scout::yaml_tree_test {
namespace {

YamlNode root_of(std::string_view text) {
    return parse_yaml_tree(text).value().root;
}

TEST(YamlTreeTest, ScalarsKeepTheirSpelling) {
    for (const std::string text : {"123", "no", "0755", "1e3", "0x1F", "1_000", "1.10", ":80"}) {
        EXPECT_EQ(root_of("a: " + text)["a"].text(), text);
    }
}

TEST(YamlTreeTest, OnlyPlainWordsAreNull) {
    for (const std::string text : {"", "~", "null", "NULL"}) {
        EXPECT_TRUE(root_of("a: " + text)["a"].is_null()) << text;
    }
    EXPECT_EQ(root_of("a: 'null'")["a"].text(), "null");
    EXPECT_EQ(root_of("a: !!str null")["a"].text(), "null");
    EXPECT_TRUE(root_of("# nothing\n").is_null());
}

TEST(YamlTreeTest, OwnKeysWinAndThenTheFirstMergedMap) {
    const auto map =
        root_of("a: &a {x: 1, y: 1}\nb: &b {<<: *a, y: 2, z: 2}\nc: {z: 3, <<: [*b, *a]}")["c"];

    EXPECT_EQ(map.entries().size(), 3U);
    EXPECT_EQ(map["x"].text() + map["y"].text() + map["z"].text(), "123");
    EXPECT_EQ(root_of("<<: name")["<<"].text(), "name");
}

TEST(YamlTreeTest, ReportsLinesRepeatedKeysAndFurtherDocuments) {
    const auto tree = parse_yaml_tree("a: 1\n\na: 2\n---\n[").value();

    EXPECT_TRUE(tree.has_more);
    EXPECT_EQ(tree.root["a"].text(), "1");
    EXPECT_EQ(tree.root.entries().at(1).first.line(), 3U);
    EXPECT_FALSE(parse_yaml_tree("---\na: 1\n...\n").value().has_more);
    EXPECT_EQ(parse_yaml_tree("a: 1\nb: *c\n").error().line, 2U);
    EXPECT_EQ(parse_yaml_tree("a: 1\n\tb: 2\n").error().line, 2U);
}

TEST(YamlTreeTest, ReadsWhatEarlierReleasesAccepted) {
    EXPECT_EQ(root_of("\t# note\na: 'b'\n\t\n")["a"].text(), "b");
    EXPECT_EQ(root_of("a: caf\xE9\x7F # \xFC\n")["a"].text(), "caf\xE9\x7F");
    EXPECT_EQ(root_of("a: \"é it\\'s\"")["a"].text(), "é it's");
    EXPECT_EQ(root_of("a:\n-\tb\n")["a"].items().at(0).text(), "b");
    EXPECT_EQ(root_of("a: [b, ::1]")["a"].items().at(1).text(), "::1");
    EXPECT_EQ(root_of("a: &x.y 1\nb: &x_y 2\nc: *x.y")["c"].text(), "1");
    EXPECT_EQ(root_of("\xEF\xBB\xBF"
                      "a: b\r\n")["a"]
                  .text(),
              "b");
    EXPECT_EQ(root_of({"\xFF\xFE"
                       "a\0:\0 \0b\0",
                       10})["a"]
                  .text(),
              "b");
}

TEST(YamlTreeTest, LimitsNestingAndMerges) {
    std::string chain = "- &a []\n";
    std::string keys;
    std::string merges;
    for (int i = 0; i < 1500; ++i) {
        chain += "- &a [*a]\n";
        keys += "  k" + std::to_string(i) + ": v\n";
        merges += "- <<: *a\n";
    }
    EXPECT_FALSE(parse_yaml_tree(chain));
    EXPECT_TRUE(parse_yaml_tree("- &a\n" + keys + "- <<: *a\n"));
    EXPECT_FALSE(parse_yaml_tree("- &a\n" + keys + merges));
    EXPECT_FALSE(parse_yaml_tree(std::string(100'000, '[')));
}

}  // namespace
}  // namespace scout::yaml_tree_test
