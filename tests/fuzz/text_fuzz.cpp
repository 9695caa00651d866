// SPDX-License-Identifier: Apache-2.0
// The small parsers: times, addresses, names, configuration files and state files.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "agent/evacuation/mark_times.h"
#include "agent/pressure/kubelet_client.h"
#include "aggregator/auth/authority_objects.h"
#include "base/text/duration.h"
#include "base/text/go_duration.h"
#include "cluster/diagnosis/move_story.h"
#include "cluster/model/kubevirt_version.h"
#include "daemon/server/http_server.h"
#include "daemon/settings.h"
#include "fleet/status.h"
#include "kube/config/access.h"
#include "kube/json/timestamps.h"
#include "libvirt_glue/adapter/host_fingerprint.h"
#include "libvirt_glue/adapter/probe_answer.h"
#include "preflight/model/connection_url.h"
#include "probe/address.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/memory_file.h"
#include "wire/grpc/endpoint.h"

namespace scout::fuzz {
namespace {

void parse_times(const std::string& text) {
    if (const auto duration = parse_duration(text)) {
        expect(parse_duration(format_duration(*duration)) == *duration);
    }
    // An offset can move a time out of the years that parse_time() accepts.
    constexpr WallTime year_10000{std::chrono::sys_days{std::chrono::year{10000} / 1 / 1}};
    if (const auto time = kube::parse_time(text);
        time && *time >= WallTime{} && *time < year_10000) {
        expect(kube::parse_time(kube::micro_time(*time)) == time);
    }
    expect_value_or_message(parse_go_duration(text));
}

void parse_addresses_and_names(const std::string& text) {
    expect_value_or_message(agent::parse_kubelet_address(text));
    expect_value_or_message(daemon::parse_listen_address(text));
    expect_value_or_message(kube::parse_server_url(text, true));
    expect_value_or_message(kube::parse_proxy_url(text));
    expect_value_or_message(preflight::parse_connection_url(text));
    expect_value_or_message(probe::parse_address(text));
    expect_value_or_message(wire::parse_endpoint(text));
    static_cast<void>(cluster::parse_kubevirt_version(text));
    static_cast<void>(cluster::parse_move_name(text));
}

void parse_config(const std::string& text) {
    std::string name;
    bool enabled = false;
    std::chrono::milliseconds interval{};
    std::vector<std::string> peers;
    const daemon::SettingList settings{
        daemon::text_setting("name", "", name), daemon::bool_setting("enabled", "", enabled),
        daemon::duration_setting("interval", "", interval, {{}, std::chrono::hours{1}}),
        daemon::list_setting("peers", "", peers)};
    daemon::Origins origins;
    for (const auto& error : daemon::read_config_text(text, "agent.yaml", settings, origins)) {
        expect(!error.text.empty());
    }
    expect(interval <= std::chrono::hours{1});
}

void parse_documents(const std::string& text) {
    if (const auto fingerprint = hypervisor::parse_fingerprint(text)) {
        expect(hypervisor::parse_fingerprint(hypervisor::format_fingerprint(*fingerprint)) ==
               *fingerprint);
    }
    static const MemoryFile boot_id{"0b007000-0000-4000-8000-000000000001\n"};
    expect_value_or_message(agent::read_marks(MemoryFile{text}.path(), boot_id.path(),
                                              SteadyTime{std::chrono::hours{1}}));
    static_cast<void>(libvirt_glue::parse_answer(text));
    expect_value_or_message(aggregator::parse_authority_secret(text));
    expect_value_or_message(aggregator::parse_bundle_map(text));
    expect_value_or_message(fleet::parse_status(text));
}

}  // namespace
}  // namespace scout::fuzz

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string text(reinterpret_cast<const char*>(data), size);
    scout::fuzz::parse_times(text);
    scout::fuzz::parse_addresses_and_names(text);
    scout::fuzz::parse_config(text);
    scout::fuzz::parse_documents(text);
    return 0;
}
