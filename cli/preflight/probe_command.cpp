// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "base/text/percent.h"
#include "cli/output/table_parts.h"
#include "cli/preflight/check_query.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "preflight/model/messages.h"

namespace scout::cli {
namespace {

struct ProbeOptions {
    std::string source;
    std::string target;
    bool throughput = false;
};

std::string trips_text(const probe::RoundTrips& trips) {
    return fmt::format("min {} µs, p50 {} µs, p99 {} µs, jitter {} µs; {} of {} lost", trips.min_us,
                       trips.p50_us, trips.p99_us, trips.jitter_us, trips.lost, trips.sent);
}

std::string mtu_text(const probe::PathMtu& mtu) {
    if (mtu.passed_bytes == 0) {
        return {};
    }
    return mtu.is_black_hole()
               ? fmt::format("{}; black hole: the sender uses {}", mtu.passed_bytes, mtu.sent_bytes)
               : std::to_string(mtu.passed_bytes);
}

boost::json::value probe_json(const probe::Path& path) {
    return boost::json::parse(preflight::to_json(preflight::Observed{.path = path}));
}

std::string probe_table(const probe::Path& path, const TableStyle& style) {
    std::vector<std::string> ports;
    std::ranges::transform(path.ports, std::back_inserter(ports), [](const auto& each) {
        return fmt::format("{} {}", each.port, to_string(each.reach));
    });
    Table runs({"DIRECTION", "STREAMS", "KIND", "MBIT/S"});
    for (const auto& run : path.throughput) {
        runs.add({{run.back ? "reverse" : "forward"},
                  {std::to_string(run.streams)},
                  {run.tls ? "TLS" : "raw"},
                  {std::to_string(run.bits_per_second / 1'000'000)}});
    }
    return field("Interfaces", path.source_interface + " to " + path.target_interface, style) +
           field("Ports", migration::join(ports), style) +
           field("UDP RTT", trips_text(path.udp), style) +
           field("TCP RTT", trips_text(path.stream), style) +
           field("MTU", mtu_text(path.mtu), style) +
           field("Reverse MTU", mtu_text(path.mtu_back), style) +
           field("Clock skew",
                 path.clock_ahead_ms ? fmt::format("{:+} ms", *path.clock_ahead_ms) : "", style) +
           (path.throughput.empty() ? "" : "\n" + runs.text(style)) +
           (path.cut_short.empty() ? "" : note_lines({path.cut_short}));
}

int run_probe(Session& session, const ProbeOptions& options) {
    auto observed =
        run_check_query(session, "/nodes/" + percent_encode(node_name(options.source)) + "/probe",
                        kube::Query{}
                            .add("to", node_name(options.target))
                            .add("throughput", options.throughput ? "true" : ""))
            .and_then(&preflight::from_json<preflight::Observed>);
    if (!observed) {
        return session.fail_with(std::move(observed.error()).within("probe"));
    }
    return session.show(observed->path.value_or(probe::Path{}), &probe_json, &probe_table);
}

}  // namespace

void add_probe_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "probe",
         .group = Group::cross_cluster,
         .summary = "Measure the migration network between two nodes",
         .examples = "  scoutctl probe n1 n2\n  scoutctl probe n1 n2 --throughput -o json\n"},
        &run_probe);
    command.add_option("SOURCE", options.source, "a node")->type_name("NODE")->required();
    command.add_option("TARGET", options.target, "another node of the same cluster")
        ->type_name("NODE")
        ->required();
    command.add_flag("--throughput", options.throughput,
                     "measure throughput; saturates the network for a few seconds");
    commands.add_access_options(command);
}

}  // namespace scout::cli
