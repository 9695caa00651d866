// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/signatures.h"

#include <chrono>
#include <fstream>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "migration/diagnosis/causes.h"
#include "tests/migration/diagnosis/cause_fixture.h"
#include "tests/migration/diagnosis/signature_examples.h"
#include "tests/support/test_data.h"

namespace scout::migration::signatures_test {
namespace {

Evidence report_of(const Example& example) {
    return {.source = example.place.source,
            .object = example.place.object,
            .reason = std::string{example.reason},
            .message = std::string{example.message},
            .at = noon};
}

/// The pattern once for each of its phrases.
std::vector<EvidencePattern> by_phrase(EvidencePattern pattern) {
    std::vector<EvidencePattern> all;
    for (auto rest = pattern.phrase;; rest.remove_prefix(pattern.phrase.size() + 1)) {
        pattern.phrase = rest.substr(0, rest.find('|'));
        all.push_back(pattern);
        if (pattern.phrase == rest) {
            return all;
        }
    }
}

/// A launcher that failed or did not start, of which only this report is known.
CauseFacts facts_with(const Evidence& report, Weighing weighing) {
    auto facts = launcher("");
    facts.pod_there = false;
    facts.vmi_phase = "Failed";
    facts.vmi_ended_at = noon + std::chrono::seconds{1};
    if (weighing == Weighing::start) {
        facts.guest_ran = false;
        facts.pod_phase = "Pending";
        facts.vmi_phase = report.object == EvidenceObject::pod ? "Scheduling" : "Failed";
    }
    const CauseCondition condition{.type = report.reason, .message = report.message, .since = noon};
    if (report.source == EvidenceSource::event) {
        facts.events = {report};
    } else if (report.source == EvidenceSource::status) {
        facts.pod_reason = report.reason;
        facts.pod_message = report.message;
    } else if (report.object == EvidenceObject::pod) {
        facts.disruption = report.reason;
        facts.disruption_message = report.message;
    } else if (report.object == EvidenceObject::node) {
        facts.node_not_ready = condition;
    } else if (report.object == EvidenceObject::vmi) {
        facts.vmi_conditions = {condition};
    } else {
        facts.vm_failure = condition;
        facts.vmi_there = false;
        facts.vmi_phase.clear();
    }
    return facts;
}

bool shows(const EndSignature& row, const Example& example) {
    const auto report = report_of(example);
    if (find_signature(report, row.weighing) != &row) {
        return false;
    }
    const auto answer = find_cause(facts_with(report, row.weighing));
    if (answer.cause != cause_named(example.cause)) {
        return false;
    }
    if (answer.cause == Cause::unknown) {
        return row.weighing == Weighing::withdrawn || row.weighing == Weighing::mentioned ||
               row.weighing == Weighing::ignored;
    }
    return answer.cause == row.cause &&
           answer.evidence.at(0).find(example.message) != std::string::npos;
}

bool shows(const MoveSignature& row, const Example& example) {
    MoveInputs move{.vmi = "shop/web", .failed = row.role != MoveRole::retried, .stage = row.until};
    if (example.place.source == EvidenceSource::failure_reason) {
        move.failure = example.message;
    } else {
        move.clues = {report_of(example)};
    }
    const auto found = row.role == MoveRole::first_start
                           ? diagnose_first_start(report_of(example)).value()
                           : diagnose_move(move, {});
    return found.cause == row.cause && to_string(found.cause) == example.cause &&
           (row.role == MoveRole::first_start || !found.next_step.empty()) &&
           (row.summary.empty() || found.summary == row.summary);
}

void expect_examples(const auto& rows, std::span<const Example> examples) {
    std::set<const Example*> used;
    for (const auto& row : rows) {
        for (const auto& pattern : by_phrase(row.pattern)) {
            bool shown = false;
            for (const auto& example : examples) {
                if (pattern.match(report_of(example)) && shows(row, example)) {
                    shown = true;
                    used.insert(&example);
                }
            }
            EXPECT_TRUE(shown) << "no example is decided by the row " << pattern.reason << ": "
                               << pattern.phrase;
        }
    }
    for (const auto& example : examples) {
        // The table of messages decides the failures that state their cause.
        const bool is_stated =
            example.place.source == EvidenceSource::failure_reason &&
            to_string(diagnose_move({.failed = true, .failure = std::string{example.message}}, {})
                          .cause) == example.cause;
        EXPECT_TRUE(used.contains(&example) || is_stated)
            << "no row gives " << example.cause << " for " << example.reason << ": "
            << example.message;
    }
}

TEST(SignaturesTest, EveryRowAboutALauncherDecidesAnExample) {
    expect_examples(end_signatures(), end_examples);
}

TEST(SignaturesTest, EveryRowAboutAMigrationDecidesAnExample) {
    expect_examples(move_signatures(), move_examples);
}

/// Whether the first column of a table under that heading has that name.
bool is_in_manual(std::string_view heading, std::string_view name) {
    std::ifstream file{scout::test::source_root() / "docs/reference/causes.md"};
    bool in_section = false;
    for (std::string line; std::getline(file, line);) {
        in_section = line.starts_with('#') ? line == heading : in_section;
        if (in_section && line.starts_with('|') &&
            line.find("`" + std::string{name} + "`") < line.find('|', 1)) {
            return true;
        }
    }
    return false;
}

TEST(SignaturesTest, EveryCauseOfAnEndHasItsTextAndIsInTheManual) {
    for (int number = 0; number < static_cast<int>(Cause::unknown); ++number) {
        const auto cause = static_cast<Cause>(number);
        const auto text = describe_cause({.cause = cause}, {}, {});
        EXPECT_EQ(cause_named(to_string(cause)), cause);
        EXPECT_FALSE(text.reason.empty() || text.next_step.empty()) << to_string(cause);
        EXPECT_TRUE(is_in_manual("## Why a VM ended", to_string(cause))) << to_string(cause);
    }
    EXPECT_FALSE(is_in_manual("## Why a VM ended", "Evicted"));
}

TEST(SignaturesTest, EveryCauseOfAMigrationHasItsNameAndIsInTheManual) {
    for (const auto& row : move_signatures()) {
        EXPECT_EQ(move_cause_named(to_string(row.cause)), row.cause) << row.summary;
        EXPECT_TRUE(is_in_manual("## Why a migration failed", to_string(row.cause)))
            << to_string(row.cause);
    }
    for (const auto cause :
         {MoveCause::device_refused, MoveCause::waiting, MoveCause::cancelled_by_scout}) {
        EXPECT_EQ(move_cause_named(to_string(cause)), cause);
        EXPECT_TRUE(is_in_manual("## Why a migration failed", to_string(cause)))
            << to_string(cause);
    }
}

TEST(SignaturesTest, APatternMatchesWholeReasonsAndPartsOfMessages) {
    const EvidencePattern pattern{
        .place = {.object = EvidenceObject::pod, .source = EvidenceSource::event},
        .reason = "Evicted|OutOf*",
        .phrase = "^low on |limit "};
    EXPECT_EQ(pattern.match({.reason = "Evicted", .message = "low on memory"}), "memory");
    EXPECT_EQ(pattern.match({.reason = "OutOfcpu", .message = "over the limit 2"}), "2");
    EXPECT_FALSE(pattern.match({.reason = "Evicted", .message = "not low on memory"}));
    EXPECT_FALSE(pattern.match({.reason = "EvictedByVPA", .message = "low on memory"}));
    EXPECT_FALSE(pattern.match({.reason = "", .message = "low on memory"}));
    EXPECT_FALSE(pattern.match(
        {.source = EvidenceSource::status, .reason = "Evicted", .message = "low on memory"}));
    EXPECT_FALSE(pattern.match(
        {.object = EvidenceObject::node, .reason = "Evicted", .message = "low on memory"}));
}

}  // namespace
}  // namespace scout::migration::signatures_test
