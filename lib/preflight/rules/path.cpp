// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/path.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "cluster/model/name_list.h"

namespace scout::preflight {
namespace {

constexpr std::uint64_t mega = 1'000'000;

std::string in_ms(std::uint32_t us) {
    return fmt::format("{:.3f}", us / 1000.0);
}

/// False: none is open.
bool judge_ports(const probe::Path& path, Say say) {
    std::vector<std::string> closed;
    bool all_taken = true;
    for (const auto& [port, reach] : path.ports) {
        if (reach == probe::Reach::untried) {
            say.warn("not-tried", fmt::format("port {} on the target node was not tested", port));
        } else if (reach != probe::Reach::open) {
            closed.push_back(fmt::format("{} {}", port, to_string(reach)));
            all_taken =
                all_taken && (reach == probe::Reach::silent || reach == probe::Reach::reset);
        }
    }
    if (!closed.empty()) {
        say.fail("ports",
                 fmt::format("{} of {} random ports on the target node are unreachable ({}), and "
                             "virt-handler may use any of them: {}",
                             closed.size(), path.ports.size(), cluster::first_names(closed),
                             all_taken ? "they accept connections but do not respond, so look for "
                                         "a proxy between the nodes"
                                       : "open all ports in the node's ephemeral port range"));
    } else if (path.ports.empty()) {
        say.warn("not-tried", "no port on the target node was tested");
    }
    return closed.empty() || closed.size() < path.ports.size();
}

void judge_times(const probe::Path& path, const Limits& limits, Say say) {
    const bool by_udp = path.udp.lost < path.udp.sent;
    const auto& trips = by_udp ? path.udp : path.stream;
    if (!by_udp) {
        say.warn("not-tried",
                 "packet loss and clock skew are unknown: allow UDP between the agents");
    }
    if (trips.p50_us > std::uint64_t{limits.max_rtt_ms} * 1000) {
        say.warn("rtt", fmt::format("the round-trip time is {} ms, expected at most {}",
                                    in_ms(trips.p50_us), limits.max_rtt_ms));
    }
    if (by_udp && trips.p50_us == 0) {
        say.warn("not-tried", "the round-trip time is unknown");
    }
    say.pass(fmt::format("the round-trip time between the nodes is {} ms and the path MTU is {}",
                         in_ms(trips.p50_us), path.mtu.passed_bytes));
    say.detail("rttMs", in_ms(trips.p50_us));
    say.detail("rttP99Ms", in_ms(trips.p99_us));
    say.detail("jitterMs", in_ms(trips.jitter_us));
    say.detail("maxRttMs", limits.max_rtt_ms);
    if (by_udp) {
        say.detail("lossPercent", std::uint64_t{path.udp.lost} * 100 / path.udp.sent);
        if (path.udp.lost > 1) {
            say.warn("loss",
                     fmt::format("{} of {} datagrams were lost", path.udp.lost, path.udp.sent));
        }
    }
    if (const auto ahead = path.clock_ahead_ms) {
        if (const std::int64_t most = limits.max_clock_skew_ms; *ahead > most || *ahead < -most) {
            say.warn("clock",
                     fmt::format("the target's clock differs by {} ms, expected at most {}: new "
                                 "certificates may be rejected, and the guest's clock will jump",
                                 *ahead, most));
        }
        say.detail("clockSkewMs", *ahead);
        say.detail("maxClockSkewMs", limits.max_clock_skew_ms);
    }
}

/// False: it is a black hole, of which speed tells nothing.
bool judge_mtu(const probe::Path& path, Say say) {
    const bool there = path.mtu.is_black_hole();
    const bool back = path.mtu_back.is_black_hole();
    if (there || back) {
        const auto& mtu = there ? path.mtu : path.mtu_back;
        say.fail(
            "mtu",
            fmt::format(
                "path MTU black hole {}: packets of {} bytes are sent, and {} are silently "
                "dropped; set the same MTU on the interfaces and on every hop between them",
                mtu.passed_bytes == 0 ? "in one or both directions"
                : there && back       ? "in both directions"
                : there               ? "towards the target"
                                      : "towards the source",
                mtu.sent_bytes,
                mtu.passed_bytes == 0 ? "they" : fmt::format("those above {}", mtu.passed_bytes)));
    } else if (path.mtu.passed_bytes == 0 || path.mtu_back.passed_bytes == 0) {
        say.warn("not-tried", "the path MTU is unknown");
    }
    say.detail("pathMtuBytes", path.mtu.passed_bytes);
    say.detail("pathMtuBackBytes", path.mtu_back.passed_bytes);
    return !there && !back;
}

void judge_bandwidth(const probe::Path& path, const Limits& limits, Say say) {
    const auto bits = bandwidth_of(path, true, true);
    if (bits > 0) {
        say.at(bits / mega < limits.min_bandwidth_mbps ? Severity::warning : Severity::pass,
               "bandwidth",
               fmt::format("the measured bandwidth is {} Mbit/s, expected at least {}", bits / mega,
                           limits.min_bandwidth_mbps));
        say.detail("bandwidthMbps", bits / mega);
    } else {
        say.pass("bandwidth was not measured: use --throughput to measure it");
    }
    say.detail("minBandwidthMbps", limits.min_bandwidth_mbps);
    if (!path.cut_short.empty()) {
        say.warn("not-tried", path.cut_short);
    }
}

}  // namespace

std::uint64_t bandwidth_of(const probe::Path& path, bool tls, bool many_streams) {
    const auto nearness = [tls, many_streams](const probe::Throughput& run) {
        return std::array{!run.back, (run.streams > 1) == many_streams, run.tls == tls};
    };
    const auto best = std::ranges::max_element(path.throughput, {}, nearness);
    return best == path.throughput.end() || best->back ? 0 : best->bits_per_second;
}

bool judge_migration_path(const Observed& observed, const std::array<std::string, 2>& networks,
                          const Limits& limits, Findings& out) {
    const Say say(out, category::network);
    if (!observed.path) {
        say.warn("not-tried", "the path between the nodes was not probed" +
                                  (observed.no_path.empty() ? "" : ": " + observed.no_path));
        return false;
    }
    const auto& path = *observed.path;
    for (const auto& [network, interface] : {std::pair{networks[0], path.source_interface},
                                             std::pair{networks[1], path.target_interface}}) {
        if (!network.empty() && interface != probe::migration_interface) {
            say.warn(
                "not-migration-path",
                fmt::format(
                    "the probe did not use the migration path: an agent is not attached to network "
                    "{0}; annotate its pods with k8s.v1.cni.cncf.io/networks: {0}@migration0",
                    network));
            return false;
        }
    }
    if (!judge_ports(path, say)) {
        return false;
    }
    judge_times(path, limits, say);
    const bool passes = judge_mtu(path, say);
    if (passes) {
        judge_bandwidth(path, limits, say);
    }
    return passes;
}

void judge_guest_mtu(const std::string& network, std::int64_t here, std::int64_t there,
                     bool certain, Say say) {
    constexpr std::int64_t usual = 1500;
    if ((here == 0 ? usual : here) <= (there == 0 ? usual : there)) {
        return;
    }
    const auto said = [](std::int64_t mtu) {
        return mtu == 0 ? "no specified MTU" : fmt::format("MTU {}", mtu);
    };
    say.at(certain ? Severity::fail : Severity::warning, "guest-mtu",
           fmt::format("the VM's network {} has {} in the source and {} in the target: larger "
                       "packets would be dropped",
                       network, said(here), said(there)));
    say.detail("guestMtuBytes", here);
    say.detail("targetNetworkMtuBytes", there);
}

void judge_pod_network(Json spec, const Observed& observed, Findings& out) {
    const auto& path = observed.path;
    if (!path || path->source_pod_mtu_bytes == 0 || path->target_pod_mtu_bytes == 0) {
        return;
    }
    for (const auto network : spec["networks"].items()) {
        if (const auto name = network["name"].text(); network["pod"]) {
            // A plugin may bind it to a network of the namespace, which no agent has.
            const auto plugin = spec["domain.devices.interfaces"].find("name", name)["binding"];
            judge_guest_mtu(name, path->source_pod_mtu_bytes, path->target_pod_mtu_bytes, !plugin,
                            {out, category::network});
        }
    }
}

}  // namespace scout::preflight
