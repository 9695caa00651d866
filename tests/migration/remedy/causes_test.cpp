// SPDX-License-Identifier: Apache-2.0
#include "migration/remedy/causes.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "migration/diagnosis/move_diagnosis.h"
#include "migration/remedy/messages.h"
#include "tests/support/test_data.h"

namespace scout::migration::remedy::causes_test {
namespace {

struct Reported {
    Situation situation = Situation::start;
    std::string key;
    std::string text;
};

std::vector<Reported> listed_reasons() {
    const std::map<std::string, Situation> situations{
        {"start", Situation::start}, {"migration", Situation::migration}, {"end", Situation::end}};
    std::ifstream file{scout::test::source_root() / "tests/migration/remedy/reasons.tsv"};
    std::vector<Reported> out;
    for (std::string line; std::getline(file, line);) {
        if (!line.starts_with('#')) {
            std::istringstream fields{line};
            std::string source;
            std::string situation;
            auto& each = out.emplace_back();
            std::getline(fields >> source >> situation >> each.key >> std::ws, each.text);
            each.situation = situations.at(situation);
        }
    }
    return out;
}

Match match_of(const std::string& text, Situation situation = Situation::start) {
    static constexpr Cause none{.key = "-", .is_general = true};
    return match_messages(situation, std::vector{"VMI event " + text})
        .value_or(Match{.cause = &none});
}

std::string manual() {
    std::ifstream file{scout::test::source_root() / "docs/reference/causes.md"};
    return {std::istreambuf_iterator<char>{file}, {}};
}

TEST(CauseTableTest, EachListedReasonGetsItsKeyAndEachKeyIsReached) {
    std::set<const Cause*> reached;
    for (const auto& each : listed_reasons()) {
        const auto* cause = match_of(each.text, each.situation).cause;
        ASSERT_NE(cause, nullptr) << each.text;
        EXPECT_EQ(cause->key, each.key) << each.text;
        reached.insert(cause);
    }
    for (const auto situation : {Situation::start, Situation::migration, Situation::end}) {
        for (const auto& row : known_messages(situation)) {
            EXPECT_TRUE(reached.contains(cause_row(situation, row.key))) << row.key;
        }
    }
}

TEST(CauseTableTest, TheManualCountsTheReasonsWithAFixOfTheirOwn) {
    const auto all = listed_reasons();
    const auto own = std::ranges::count_if(all, [](const Reported& each) {
        return !match_of(each.text, each.situation).cause->is_general;
    });
    const auto count = std::to_string(own) + " of the " + std::to_string(all.size());
    EXPECT_NE(manual().find(count), std::string::npos) << count;
}

TEST(CauseTableTest, RowsAreUniqueCompleteAndInTheManual) {
    const auto page = manual();
    for (const auto rows : {start_causes(), migration_causes(), end_causes()}) {
        for (const auto& row : rows) {
            SCOPED_TRACE(std::string{row.key});
            EXPECT_EQ(std::ranges::count(rows, row.key, &Cause::key), 1);
            EXPECT_EQ(std::ranges::count(rows, row.name(), &Cause::key), 1);
            EXPECT_NE(page.find("`" + std::string{row.name()} + "`"), std::string::npos);
            for (const auto& names : {Names{}, Names{.name = "a", .node = "b", .ns = "c"}}) {
                const auto text = fill(row.summary, names) + fill(row.fix, names);
                EXPECT_EQ(text.find_first_of("[]{}|"), std::string::npos) << text;
            }
        }
    }
}

TEST(CauseTableTest, AStatedFailureDecidesTheCauseOfAMigration) {
    for (const auto& each : listed_reasons()) {
        const auto* row = cause_row(each.situation, each.key);
        if (each.situation == Situation::migration && row != nullptr && !row->summary.empty()) {
            const auto found = diagnose_move({.vmi = "shop/web",
                                              .failed = true,
                                              .stage = MoveStage::transferring,
                                              .failure = each.text},
                                             {});
            EXPECT_EQ(to_string(found.cause), row->name()) << each.text;
            EXPECT_EQ(found.next_step,
                      fill(row->fix, {.name = match_of(each.text, each.situation).name}));
        }
    }
}

TEST(CauseTableTest, NamesComeFromTheMessageAndStayText) {
    EXPECT_EQ(match_of(R"(FailedCreatePodSandBox: adding container to network \"Lan\": down)").name,
              "Lan");
    EXPECT_EQ(match_of("FailedCreatePodSandBox: adding container to network ").name, "");
    EXPECT_EQ(match_of("FailedScheduling: 1 Insufficient cpu, 3 Insufficient a.io/gpu.").name,
              "a.io/gpu");
    EXPECT_EQ(fill("a[ {name}] on [{node}|it]", {.name = "[{node}]"}), "a [{node}] on it");
}

}  // namespace
}  // namespace scout::migration::remedy::causes_test
