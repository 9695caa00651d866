// SPDX-License-Identifier: Apache-2.0
// Compares what the agent reads from a real node's files with its kubelet's /stats/summary.
#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include "agent/pressure/launcher_ranks.h"
#include "base/os/files.h"
#include "migration/pressure/pressure_report.h"
#include "pressure/kubelet_config.h"
#include "pressure/node_sample.h"
#include "pressure/pod_cgroups.h"
#include "tests/support/temporary_folder.h"
#include "tests/support/test_data.h"

namespace scout::agent::captured_node_test {
namespace {

namespace json = boost::json;
using migration::PressureSignal;

constexpr double mib = 1 << 20U;

double number(const json::value& value, std::string_view pointer) {
    return value.at_pointer(pointer).to_number<double>();
}

std::string uid_of(const json::value& pod) {
    return pod.at_pointer("/podRef/uid").as_string().c_str();
}

class CapturedNodeTest : public testing::TestWithParam<const char*> {
protected:
    void SetUp() override {
        SCOUT_TEST_DATA_OR_SKIP(data);
        const auto base = (data / "cgroup-v2" / GetParam()).string();
        summary = json::parse(read_file(base + ".summary.json", 1 << 20U).value());
        config =
            pressure::parse_configz(read_file(data / "cgroup-v2/configz.json", 1 << 20U).value())
                .value();
        unpack(base + ".files.txt");
    }

    /// Each file follows a line "==> /PATH".
    void unpack(const std::string& path) const {
        constexpr std::string_view marker = "==> /";
        std::map<std::string, std::string> files;
        std::ifstream stream(path);
        for (std::string line, name; std::getline(stream, line);) {
            if (line.starts_with(marker)) {
                name = line.substr(marker.size());
            } else {
                files[name] += line + "\n";
            }
        }
        for (const auto& [name, text] : files) {
            folder.write(name, text);
        }
    }

    [[nodiscard]] std::filesystem::path cgroups() const { return folder.path() / "sys/fs/cgroup"; }

    [[nodiscard]] pressure::NodeSample sample() const {
        return pressure::read_node(
            {.proc = folder.path() / "proc", .cgroups = cgroups(), .kubelet = folder.path()},
            config.cgroup_root,
            pressure::PodsPidLimit{.cgroup_root = config.cgroup_root,
                                   .reserved = config.reserved_pids});
    }

    [[nodiscard]] LauncherRanks ranks() const {
        LauncherRanks found;
        for (const auto& pod : summary.at("pods").as_array()) {
            const auto usage =
                pressure::PodCgroups(cgroups(), config.cgroup_root).read(uid_of(pod));
            found.pods.push_back({.pod_uid = uid_of(pod)});
            found.usages[uid_of(pod)] = usage.value();
        }
        return found;
    }

    [[nodiscard]] std::vector<std::string> agent_order(PressureSignal signal) const {
        std::vector<std::string> uids;
        for (const auto& launcher : ranks().ranked(signal)) {
            uids.push_back(launcher.pod_uid);
        }
        return uids;
    }

    /// With equal priorities and requests, the kubelet evicts the largest user first.
    [[nodiscard]] std::vector<std::string> kubelet_order(std::string_view pointer) const {
        auto pods = summary.at("pods").as_array();
        std::stable_sort(pods.begin(), pods.end(), [pointer](const auto& a, const auto& b) {
            return number(a, pointer) > number(b, pointer);
        });
        std::vector<std::string> uids;
        for (const auto& pod : pods) {
            uids.push_back(uid_of(pod));
        }
        return uids;
    }

    test::TemporaryFolder folder;
    json::value summary;
    pressure::KubeletConfig config;
};

/// The summary is some seconds older than the files, so usage differs a little.
void expect_memory(const migration::SignalRoom& room, const json::value& memory, double tolerance) {
    const auto available = number(memory, "/availableBytes");
    EXPECT_EQ(static_cast<double>(room.capacity), available + number(memory, "/workingSetBytes"));
    EXPECT_NEAR(static_cast<double>(room.available), available, tolerance);
}

TEST_P(CapturedNodeTest, MemorySignalsMatch) {
    const auto node = sample();
    EXPECT_TRUE(node.faults.empty());
    expect_memory(node.room.at(PressureSignal::memory_available),
                  summary.at_pointer("/node/memory"), 16 * mib);
    const auto& containers = summary.at_pointer("/node/systemContainers").as_array();
    const auto* pods = std::ranges::find_if(
        containers, [](const auto& each) { return each.at("name") == "pods"; });
    ASSERT_NE(pods, containers.end());
    expect_memory(node.room.at(PressureSignal::allocatable_memory_available), pods->at("memory"),
                  2 * mib);
}

TEST_P(CapturedNodeTest, ThePidSignalMatches) {
    const auto room = sample().room.at(PressureSignal::pid_available);
    EXPECT_EQ(static_cast<double>(room.capacity), number(summary, "/node/rlimit/maxpid"));
    EXPECT_NEAR(static_cast<double>(room.capacity - room.available),
                number(summary, "/node/rlimit/curproc"), 10);
}

TEST_P(CapturedNodeTest, PodsMatchInMemorySwapAndOrder) {
    const auto found = ranks();
    for (const auto& pod : summary.at("pods").as_array()) {
        const auto& usage = found.usages.at(uid_of(pod));
        EXPECT_NEAR(static_cast<double>(usage.working_set), number(pod, "/memory/workingSetBytes"),
                    mib);
        EXPECT_EQ(static_cast<double>(usage.swap.value_or(1)), number(pod, "/swap/swapUsageBytes"));
    }
    EXPECT_EQ(agent_order(PressureSignal::memory_available),
              kubelet_order("/memory/workingSetBytes"));
}

/// The capture has no cgroup.procs. The test writes them from the kubelet's counts, beside the real
/// thread counts that give another order.
TEST_P(CapturedNodeTest, ThePidOrderMatches) {
    constexpr std::string_view count = "/process_stats/process_count";
    for (const auto& pod : summary.at("pods").as_array()) {
        const auto qos = ranks().usages.at(uid_of(pod)).qos;
        const auto place =
            "sys/fs/cgroup" / pod_cgroup("", pressure::CgroupDriver::systemd, qos, uid_of(pod));
        std::string processes;
        for (int i = 0; i < static_cast<int>(number(pod, count)); ++i) {
            processes += "0\n";
        }
        folder.write(place / "cri-containerd-sandbox.scope/cgroup.procs", "0\n");
        folder.write(place / "cri-containerd-compute.scope/cgroup.procs", processes);
    }
    EXPECT_EQ(agent_order(PressureSignal::pid_available), kubelet_order(count));
}

INSTANTIATE_TEST_SUITE_P(CgroupV2, CapturedNodeTest, testing::Values("swap", "page-cache"));

}  // namespace
}  // namespace scout::agent::captured_node_test
