// SPDX-License-Identifier: Apache-2.0
// Checks the stored values that no program prints, by calling the readers that the programs use.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "agent/evacuation/handover.h"
#include "agent/evacuation/mark_times.h"
#include "base/os/files.h"
#include "base/text/described_json.h"
#include "cluster/model/disk_move_record.h"
#include "drain/progress.h"
#include "drain/record.h"
#include "libvirt_glue/adapter/host_fingerprint.h"
#include "migration/policy/escalation.h"
#include "preflight/model/messages.h"
#include "tests/support/temporary_folder.h"
#include "tests/support/test_data.h"

namespace scout::compat::readers_test {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

void check_marks(const fs::path& file) {
    std::ifstream lines(file);
    std::string keyword;
    std::string boot_id;
    lines >> keyword >> boot_id;
    agent::MarkTimes stored;
    std::string pod;
    for (std::int64_t ms = 0; lines >> pod >> ms;) {
        stored.emplace(pod, SteadyTime{std::chrono::milliseconds{ms}});
    }

    // Marks count only during the boot that wrote them, and only if they are in the past.
    const test::TemporaryFolder folder;
    const auto kept = agent::read_marks(file, folder.write("boot_id", boot_id + "\n"),
                                        SteadyTime{std::chrono::years{100}});
    ASSERT_TRUE(kept) << kept.error().message;
    EXPECT_EQ(kept->marks, stored);
}

void check_handover(const fs::path& file) {
    const auto text = read_file(file).value();
    std::int64_t heard_ms = 0;
    std::ifstream{file} >> heard_ms;
    const SteadyTime heard{std::chrono::milliseconds{heard_ms}};

    // The reader removes the file, and refuses one that is out of date.
    const test::TemporaryFolder folder;
    const auto read = agent::take_handover(folder.write("handover", text), heard);
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(read->leader_heard, heard);
    const auto& rules = read->rules;
    std::string pods;
    for (const auto& [uid, pod] : read->pods) {
        pods += fmt::format("{} {} {}\n", uid, pod.grace->count(),
                            pod.launcher_grace.value_or(std::chrono::seconds{0}).count());
    }
    EXPECT_EQ(fmt::format("{} {} {} {:d} {:d} {} \"{}\"\n{}", heard_ms, rules.reserve.count(),
                          rules.patience.count(), rules.stamp, rules.cancellable,
                          migration::to_string(rules.escalation), rules.eviction_strategy, pods),
              text);
}

void check_fingerprint(const fs::path& file) {
    const auto text = read_file(file).value();
    const auto read = hypervisor::parse_fingerprint(text);
    ASSERT_TRUE(read) << read.error().message;
    const json::object values{{"version", 1},
                              {"microcode", read->microcode},
                              {"kernel", read->kernel},
                              {"bios", read->bios},
                              {"source", read->source},
                              {"software", read->software},
                              {"profileDigest", read->profile_digest}};
    EXPECT_EQ(values, json::parse(text).as_object());
}

void check_preflight_settings(const fs::path& file) {
    const auto spec = json::parse(read_file(file).value()).at("spec").as_object();
    if (!spec.contains("preflight")) {
        return;
    }
    const auto read = preflight::from_json<preflight::Settings>(json::serialize(spec));
    ASSERT_TRUE(read) << read.error().message;
    const auto& limits = read->preflight;
    json::object values{{"maxRttMs", limits.max_rtt_ms},
                        {"minBandwidthMbps", limits.min_bandwidth_mbps},
                        {"maxClockSkewMs", limits.max_clock_skew_ms},
                        {"minCertificateMinutes", limits.min_certificate_minutes},
                        {"allowLocalAddresses", limits.allow_local_addresses},
                        {"allowOtherNamespaces", limits.allow_other_namespaces},
                        {"automatic", limits.automatic},
                        {"prometheusURL", limits.prometheus_url},
                        {"poolQuery", limits.pool_query}};
    for (const auto& stored : spec.at("preflight").as_object()) {
        EXPECT_EQ(values[stored.key()], stored.value()) << stored.key();
    }
}

/// `current` may have additional keys.
void expect_kept(const json::value& stored, const json::value& current) {
    if (const auto* members = stored.if_object()) {
        for (const auto& member : *members) {
            ASSERT_TRUE(current.as_object().contains(member.key())) << member.key();
            expect_kept(member.value(), current.at(member.key()));
        }
    } else if (const auto* items = stored.if_array()) {
        ASSERT_EQ(current.as_array().size(), items->size());
        for (std::size_t i = 0; i < items->size(); ++i) {
            expect_kept(items->at(i), current.at(i));
        }
    } else {
        EXPECT_EQ(current, stored);
    }
}

void check_drain_records(const fs::path& file) {
    const auto state = json::parse(read_file(file).value());
    for (const auto& node : state.at("records").as_object()) {
        const auto text = json::value_to<std::string>(node.value());
        SCOPED_TRACE(text);
        const auto read = drain::parse_record(text);
        ASSERT_TRUE(read) << read.error().message;
        expect_kept(json::parse(text), json::parse(drain::record_text(*read)));
    }
}

void check_checkpoints(const fs::path& file) {
    const auto state = json::parse(read_file(file).value());
    if (!state.as_object().contains("checkpoints")) {
        return;  // 0.8.0 writes none.
    }
    for (const auto& node : state.at("checkpoints").as_object()) {
        for (const auto& annotation : node.value().as_object()) {
            const auto text = json::value_to<std::string>(annotation.value());
            SCOPED_TRACE(text);
            const auto read = described::parse<drain::Checkpoint>(text);
            ASSERT_TRUE(read) << read.error().message;
            expect_kept(json::parse(text), json::parse(drain::checkpoint_text(*read)));
        }
    }
}

void check_disk_move(const fs::path& file) {
    const auto state = json::parse(read_file(file).value());
    const auto text = json::value_to<std::string>(
        state.at("vm").at("metadata").at("annotations").at("virt-scout.io/disk-move"));
    const auto read = cluster::disk_move::parse_record(text);
    ASSERT_TRUE(read) << read.error().message;
    expect_kept(json::parse(text), json::parse(cluster::disk_move::record_text(*read)));
}

/// Checks the files in every release folder under `parent` and returns their number.
int check_releases(const fs::path& parent) {
    int checked = 0;
    for (const auto& release : fs::directory_iterator(parent)) {
        if (!release.is_directory()) {
            continue;
        }
        for (const auto& entry : fs::directory_iterator(release)) {
            SCOPED_TRACE(entry.path().string());
            const auto name = entry.path().filename().string();
            if (name == "launcher-marks") {
                check_marks(entry.path());
            } else if (name == "handover") {
                check_handover(entry.path());
            } else if (name == "fingerprint.json") {
                check_fingerprint(entry.path());
            } else if (name.starts_with("scoutconfig")) {
                check_preflight_settings(entry.path());
            } else if (name.starts_with("drain-")) {
                check_drain_records(entry.path());
                check_checkpoints(entry.path());
            } else if (name.starts_with("disk-move-")) {
                check_drain_records(entry.path());
                check_disk_move(entry.path());
            } else {
                continue;
            }
            ++checked;
        }
    }
    return checked;
}

TEST(CompatReadersTest, ReadEveryValueOfTheFixtures) {
    EXPECT_GT(check_releases(scout::test::source_root() / "tests/compat"), 0);
}

TEST(CompatReadersTest, ReadEveryValueOfTheReleasedFiles) {
    // Unlike test::test_data(), this does not skip when the variable names a missing folder.
    const char* data = std::getenv("SCOUT_TEST_DATA");  // NOLINT(concurrency-mt-unsafe)
    if (data == nullptr || *data == '\0') {
        GTEST_SKIP() << "SCOUT_TEST_DATA is not set";
    }
    EXPECT_GT(check_releases(fs::path{data} / "../released"), 0);
}

}  // namespace
}  // namespace scout::compat::readers_test
