// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/block_yaml.h"

#include <cstddef>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "tests/cluster/manifest/yaml_documents.h"

namespace scout::cluster::block_yaml_test {
namespace {

using yaml_test::Documents;

/// False if the fast parser gave up.
bool expect_same_as_libyaml(const std::string& text) {
    Documents fast;
    if (!parse_block_yaml(text, fast.sink())) {
        return false;
    }
    Documents reference;
    EXPECT_TRUE(parse_yaml_events(text, 1, reference.sink())) << text;
    EXPECT_EQ(fast.complete, reference.complete) << text;
    return true;
}

const std::string printed = R"(---
# A comment.
apiVersion: v1
items:
- metadata:
    annotations:
      applied: |
        {"a": 1}

        # no comment
      kept: |+
        a

      "on": 'it''s'
      ? a very long key
      : its value
    managedFields:
    - fieldsV1:
        .: {}
        k:{"name":"a"}:
          f:image: []
    empty:
  args:
  - --name
  - "2"
  - - a
    -
  - "a": 1
    b: &b c
  message: a long text that
    goes on - here
  quoted: "a \"long\" text: that\
    \ goes on"
  url: http://a/b#c # why
  list:
      - é
      - {a: *b}
kind: List
---
a: ''
)";

TEST(BlockYamlTest, ReadsAllThatKubectlPrints) {
    EXPECT_TRUE(expect_same_as_libyaml(printed));
    std::string windows;
    for (const char c : printed) {
        windows += c == '\n' ? std::string{"\r\n"} : std::string{c};
    }
    EXPECT_TRUE(expect_same_as_libyaml(windows));
}

TEST(BlockYamlTest, GivesUpOnOtherStructuresAndOnErrors) {
    for (const char* text : {"{a: 1}", "a:\n  b", "a: [1,\n2]", "a: 'x\nb: y'", "a: b: c",
                             "a:\n    b: 1\n  c: 2", "- a\nb: 1", "--- a", "a: 1\n...\nb: 2"}) {
        EXPECT_FALSE(expect_same_as_libyaml(text)) << text;
    }
}

TEST(BlockYamlTest, AgreesWithLibyamlOnEditedText) {
    const std::vector<std::string_view> edits{
        "",   " ",  "  ", "\n", "\n\n", "\t", "\r", "- ", "-",   ": ",  ":", "? ",      "#",
        " #", "\"", "'",  "|",  ">",    "[",  "]",  "{",  "&a ", "*b ", "!", "\n---\n", "\\"};
    std::mt19937 random(1);
    std::size_t taken = 0;
    for (int round = 0; round < 5000 && !HasFailure(); ++round) {
        auto text = printed;
        for (auto count = 1 + random() % 3; count > 0; --count) {
            const auto at = random() % text.size();
            const auto removed = random() % 3;
            text.replace(at, removed, edits[random() % edits.size()]);
        }
        taken += expect_same_as_libyaml(text) ? 1U : 0U;
    }
    EXPECT_GT(taken, 1000U);
}

}  // namespace
}  // namespace scout::cluster::block_yaml_test
