// SPDX-License-Identifier: Apache-2.0
#include "cli/check/check_output.h"

#include <algorithm>
#include <map>
#include <sstream>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <pugixml.hpp>

#include "base/text/described_json.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

constexpr std::size_t max_findings_per_code = 5;
constexpr std::size_t finding_indent = 2;

Tone finding_tone(check::Severity severity) {
    if (severity == check::Severity::info) {
        return Tone::plain;
    }
    return severity == check::Severity::error ? Tone::bad : Tone::doubtful;
}

/// "3 nodes and 2 running VMs"
std::string checked_scope(const check::Input& input) {
    const auto vms = std::ranges::count_if(input.reach.vms, [&input](const cluster::VmReach& vm) {
        return input.ns.empty() || vm.vmi.starts_with(input.ns + "/");
    });
    return fmt::format("{} and {}{}", count_of(input.dump.objects.nodes.size(), "node"),
                       count_of(static_cast<std::size_t>(vms), "running VM"),
                       input.ns.empty() ? "" : " in namespace " + input.ns);
}

std::string check_verdict(const check::Input& input, const check::Report& report,
                          const TableStyle& style) {
    if (report.findings.empty()) {
        return prose(fmt::format("No problems found in {}{}.", checked_scope(input),
                                 input.pressure.hears_agents ? "" : " (no agent reports)"),
                     style, 0, Tone::good);
    }
    std::map<check::Severity, std::size_t> counts;
    for (const auto& finding : report.findings) {
        ++counts[finding.severity];
    }
    std::vector<std::string> parts;
    parts.reserve(counts.size());
    for (const auto& [severity, count] : counts) {
        const bool is_noun =
            severity == check::Severity::error || severity == check::Severity::warning;
        parts.push_back(is_noun ? count_of(count, to_string(severity))
                                : fmt::format("{} {}", count, to_string(severity)));
    }
    return prose(fmt::format("Checked {}: {}.", checked_scope(input), fmt::join(parts, ", ")),
                 style, 0, finding_tone(counts.begin()->first));
}

std::string finding_lines(const check::Finding& finding, const TableStyle& style) {
    const auto subjects =
        finding.subjects.empty() ? "" : ": " + some_names(finding.subjects, style);
    return "\n" +
           prose(fmt::format("{} {}{}", to_string(finding.severity), finding.code, subjects), style,
                 0, finding_tone(finding.severity)) +
           prose(finding.text, style, finding_indent) +
           prose("Fix: " + finding.fix, style, finding_indent);
}

void add_finding_case(pugi::xml_node suite, const check::Finding& finding, const char* outcome) {
    auto test = suite.append_child("testcase");
    test.append_attribute("classname") = finding.code.c_str();
    test.append_attribute("name") =
        shown(finding.subjects.empty() ? finding.text : some_names(finding.subjects, {})).c_str();
    auto result = test.append_child(outcome);
    result.append_attribute("message") = printable(finding.text).c_str();
    auto text = fmt::format("{}\nFix: {}\n", printable(finding.text), printable(finding.fix));
    for (const auto& subject : finding.subjects) {
        text += fmt::format("{}\n", printable(subject));
    }
    result.text() = text.c_str();
}

}  // namespace

boost::json::value check_json(const check::Report& report) {
    // Findings quote names and messages, which may hold any bytes.
    return boost::json::parse(
        valid_utf8(boost::json::serialize(described::write(report, described::Empty::keep))));
}

std::string check_text(const check::Input& input, const check::Report& report,
                       const TableStyle& style) {
    auto out = check_verdict(input, report, style);
    std::map<std::string_view, std::size_t> counts;
    std::size_t hidden = 0;
    for (const auto& finding : report.findings) {
        if (++counts[finding.code] <= max_findings_per_code || style.wide) {
            out += finding_lines(finding, style);
        } else {
            ++hidden;
        }
    }
    if (hidden > 0) {
        out += "\n" + prose(fmt::format("Use -o wide to see {} with these codes.",
                                        count_of(hidden, "more finding")),
                            style);
    }
    return out;
}

std::string check_junit(const check::Report& report,
                        const std::function<bool(const check::Finding&)>& fails) {
    pugi::xml_document document;
    auto suite = document.append_child("testsuites").append_child("testsuite");
    std::map<std::string_view, std::size_t> counts;
    for (const auto& finding : report.findings) {
        const auto* outcome = fails(finding) ? "failure" : "skipped";
        if (finding.severity == check::Severity::unknown) {
            outcome = "error";
        }
        ++counts[outcome];
        add_finding_case(suite, finding, outcome);
    }
    if (report.findings.empty()) {
        auto test = suite.append_child("testcase");
        test.append_attribute("classname") = "cluster";
        test.append_attribute("name") = "no findings";
    }
    suite.append_attribute("name") = "scoutctl check";
    suite.append_attribute("tests") = std::max<std::size_t>(report.findings.size(), 1);
    suite.append_attribute("failures") = counts["failure"];
    suite.append_attribute("errors") = counts["error"];
    suite.append_attribute("skipped") = counts["skipped"];
    std::ostringstream text;
    document.save(text, "  ");
    return text.str();
}

}  // namespace scout::cli
