// SPDX-License-Identifier: Apache-2.0
#include "cli/preflight/render_preflight.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <sstream>
#include <utility>

#include <boost/json.hpp>
#include <fmt/core.h>
#include <pugixml.hpp>

#include "base/crypto/certificate_facts.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;
using preflight::Severity;

Cell cell_of(Severity severity) {
    constexpr std::array tones{Tone::good, Tone::doubtful, Tone::bad};
    return {std::string{to_string(severity)}, tones.at(static_cast<std::size_t>(severity))};
}

std::vector<std::string> lines_of(const preflight::Check& check, bool details) {
    std::vector<std::string> lines;
    std::istringstream message(check.message + "\n");
    for (std::string line; std::getline(message, line);) {
        lines.push_back(line);
    }
    for (const auto& [key, value] : details ? check.details : preflight::Details{}) {
        lines.push_back(fmt::format("  {}: {}", key, value));
    }
    return lines;
}

std::string table_of(const preflight::VmReport& vm, const TableStyle& style) {
    const auto& result = vm.pre_flight_check_result;
    Table table({"CATEGORY", "RESULT", "FOUND"});
    for (const auto& check : result.checks) {
        Cell category{check.category};
        auto verdict = cell_of(check.result);
        for (auto& line : lines_of(check, style.wide)) {
            table.add(
                {std::exchange(category, {" "}), std::exchange(verdict, {" "}), {std::move(line)}});
        }
    }
    return field("VM", vm.vmi, style) + field("To", result.target_connection_url, style) +
           field("Result", to_string(result.overall_result), style) +
           (result.error.empty() ? "" : field("Error", result.error, style)) + "\n" +
           table.text(style);
}

void add_case(pugi::xml_node suite, const preflight::Check& check) {
    auto test = suite.append_child("testcase");
    test.append_attribute("classname") = suite.attribute("name").value();
    test.append_attribute("name") = printable(check.category).c_str();
    constexpr std::array elements{"system-out", "skipped", "failure"};
    auto said = test.append_child(elements.at(static_cast<std::size_t>(check.result)));
    std::string text;
    for (const auto& line : lines_of(check, true)) {
        text += printable(line) + "\n";
    }
    said.text() = text.c_str();
    if (check.result != Severity::pass) {
        said.append_attribute("message") = text.substr(0, text.find('\n')).c_str();
    }
}

std::string trips_text(const probe::RoundTrips& trips) {
    return fmt::format("min {} µs, p50 {}, p99 {}, jitter {}; {} of {} lost", trips.min_us,
                       trips.p50_us, trips.p99_us, trips.jitter_us, trips.lost, trips.sent);
}

std::string mtu_text(const probe::PathMtu& mtu) {
    return mtu.passed_bytes == 0
               ? ""
               : fmt::format("{}{}", mtu.passed_bytes,
                             mtu.is_black_hole()
                                 ? fmt::format(", a black hole: {} are sent", mtu.sent_bytes)
                                 : "");
}

/// An authority is replaced after two thirds of its life.
std::string renewal_of(const Validity& validity) {
    return rfc3339(validity.until - (validity.until - validity.from) / 3);
}

}  // namespace

json::value to_json(const PreflightListing& listing) {
    return json::parse(listing.all
                           ? preflight::to_json(listing.report)
                           : preflight::to_json(listing.report.vms.at(0).pre_flight_check_result));
}

std::string to_table(const PreflightListing& listing, const TableStyle& style) {
    const auto& report = listing.report;
    if (!listing.all) {
        return table_of(report.vms.at(0), style);
    }
    Table table({"VM", "RESULT", "NODE", "FIRST FINDING"});
    std::string each;
    for (const auto& vm : report.vms) {
        const auto& result = vm.pre_flight_check_result;
        table.add({{vm.vmi},
                   cell_of(result.overall_result),
                   {vm.node.empty() ? "-" : vm.node},
                   {result.message}});
        each += style.wide ? table_of(vm, style) + "\n" : "";
    }
    return each + table.text(style) + "\n" + shown(report.message) +
           (report.expected_seconds
                ? fmt::format("; those that do not fail move in {} s\n", *report.expected_seconds)
                : "\n");
}

std::string to_junit(const preflight::Report& report) {
    pugi::xml_document document;
    auto suites = document.append_child("testsuites");
    for (const auto& vm : report.vms) {
        auto checks = vm.pre_flight_check_result.checks;
        if (const auto& error = vm.pre_flight_check_result.error; !error.empty()) {
            checks.push_back({"Call", Severity::fail, error});
        }
        auto suite = suites.append_child("testsuite");
        suite.append_attribute("name") = printable(vm.vmi).c_str();
        suite.append_attribute("tests") = checks.size();
        suite.append_attribute("failures") =
            std::ranges::count(checks, Severity::fail, &preflight::Check::result);
        suite.append_attribute("skipped") =
            std::ranges::count(checks, Severity::warning, &preflight::Check::result);
        for (const auto& check : checks) {
            add_case(suite, check);
        }
    }
    std::ostringstream text;
    document.save(text, "  ");
    return text.str();
}

json::value to_json(const ProbeListing& listing) {
    return json::parse(preflight::to_json(preflight::Observed{.path = listing.path}));
}

std::string to_table(const ProbeListing& listing, const TableStyle& style) {
    const auto& path = listing.path;
    std::vector<std::string> ports;
    std::ranges::transform(path.ports, std::back_inserter(ports), [](const auto& each) {
        return fmt::format("{} {}", each.port, to_string(each.reach));
    });
    Table runs({"DIRECTION", "STREAMS", "KIND", "MBIT/S"});
    for (const auto& run : path.throughput) {
        runs.add({{run.back ? "back" : "forth"},
                  {std::to_string(run.streams)},
                  {run.tls ? "TLS" : "raw"},
                  {std::to_string(run.bits_per_second / 1'000'000)}});
    }
    return field("Way", path.source_interface + " to " + path.target_interface, style) +
           field("Ports", migration::join(ports), style) +
           field("UDP", trips_text(path.udp), style) +
           field("TCP", trips_text(path.stream), style) + field("MTU", mtu_text(path.mtu), style) +
           field("MTU back", mtu_text(path.mtu_back), style) +
           field("Clock", path.clock_ahead_ms ? fmt::format("{:+} ms", *path.clock_ahead_ms) : "",
                 style) +
           (path.throughput.empty() ? "" : "\n" + runs.text(style)) +
           (path.cut_short.empty() ? "" : note_lines({path.cut_short}));
}

json::value to_json(const PeerListing& listing) {
    json::array peers;
    for (const auto& peer : listing.peers) {
        auto& authorities = peers.emplace_back(json::parse(preflight::to_json(peer)))
                                .as_object()["authorities"]
                                .emplace_array();
        for (const auto& each : certificate_facts(peer.ca_bundle)) {
            authorities.push_back({{"fingerprint", each.fingerprint},
                                   {"expires", rfc3339(each.validity.until)},
                                   {"renewed", renewal_of(each.validity)}});
        }
    }
    return {{"peers", peers}};
}

std::string to_table(const PeerListing& listing, const TableStyle& style) {
    Table table(
        {"PEER", "HOSTS", "ADDRESS", "MAY ASK ABOUT", "IMPORT ANEW AT", "EXPIRES", "SHA-256"});
    for (const auto& peer : listing.peers) {
        auto authorities = certificate_facts(peer.ca_bundle);
        if (authorities.empty()) {
            authorities.push_back({.fingerprint = "no certificate"});
        }
        for (const auto& each : authorities) {
            table.add({{peer.name},
                       {migration::join(peer.hosts)},
                       {peer.address},
                       {peer.namespaces.empty() ? "nothing" : migration::join(peer.namespaces)},
                       {renewal_of(each.validity)},
                       {rfc3339(each.validity.until)},
                       {each.fingerprint}});
        }
    }
    return table.text(style);
}

}  // namespace scout::cli
