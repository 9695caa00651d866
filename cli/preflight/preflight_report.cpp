// SPDX-License-Identifier: Apache-2.0
#include "cli/preflight/preflight_report.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <sstream>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/core.h>
#include <pugixml.hpp>

#include "cli/diagnosis/report_parts.h"
#include "cli/output/prose.h"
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
    Table table({"CATEGORY", "RESULT", "DETAILS"});
    for (const auto& check : result.checks) {
        Cell category{check.category};
        auto verdict = cell_of(check.result);
        for (auto& line : lines_of(check, style.wide)) {
            table.add(
                {std::exchange(category, {" "}), std::exchange(verdict, {" "}), {std::move(line)}});
        }
    }
    const auto overall = cell_of(result.overall_result);
    const auto& url = result.target_connection_url;
    return prose(fmt::format("Pre-flight result for {}{}: {}", vm.vmi,
                             url.empty() ? "" : " to " + url, overall.text),
                 style, 0, overall.tone) +
           prose_field("Error", result.error, style) + "\n" + table.text(style);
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
        each += style.wide ? "\n" + table_of(vm, style) : "";
    }
    if (!style.headers) {
        return table.text(style);
    }
    const auto duration = report.expected_seconds
                              ? fmt::format("; the VMs that do not fail would migrate in {} s",
                                            *report.expected_seconds)
                              : "";
    return prose(report.message + duration, style, 0, cell_of(report.overall_result).tone) + "\n" +
           table.text(style) + each;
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

}  // namespace scout::cli
