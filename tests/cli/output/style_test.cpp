// SPDX-License-Identifier: Apache-2.0
#include "cli/output/style.h"

#include <gtest/gtest.h>

namespace scout::cli::style_test {
namespace {

using Lines = std::vector<std::string>;

Table reasons(const std::string& node) {
    Table table({"NODE", "REASON"});
    table.add({{.text = node}, {.text = "the target lacks avx512f and two other features"}});
    return table;
}

TEST(StyleTest, TextWrapsAtSpacesAndKeepsLongWords) {
    EXPECT_EQ(wrapped("one two three", 13), Lines{"one two three"});
    EXPECT_EQ(wrapped("one two three", 7), (Lines{"one two", "three"}));
    EXPECT_EQ(wrapped("a kubevirt.io/schedulable b", 5),
              (Lines{"a", "kubevirt.io/schedulable", "b"}));
    EXPECT_EQ(wrapped("äöü äöü äöü", 7), (Lines{"äöü äöü", "äöü"}));
}

TEST(StyleTest, APipedRowIsOneLine) {
    EXPECT_EQ(reasons("n1").text({.headers = false}),
              "n1  the target lacks avx512f and two other features\n");
}

TEST(StyleTest, ALongCellContinuesInItsColumn) {
    EXPECT_EQ(reasons("n1").text({.columns = 36}),
              "NODE  REASON\n"
              "n1    the target lacks avx512f and\n"
              "      two other features\n");
}

TEST(StyleTest, TheLastCellGoesBelowARowThatCannotFit) {
    const std::string node(30, 'n');
    EXPECT_EQ(reasons(node).text({.headers = false, .columns = 36}),
              node + "\n    the target lacks avx512f and two\n    other features\n");
}

TEST(StyleTest, AShortLastCellStaysInItsRow) {
    const std::string node(40, 'n');
    Table table({"NODE", "LEVEL"});
    table.add({{.text = node}, {.text = "100"}});
    EXPECT_EQ(table.text({.headers = false, .columns = 36}), node + "  100\n");
}

}  // namespace
}  // namespace scout::cli::style_test
