// SPDX-License-Identifier: Apache-2.0
#include "cli/check/check_output.h"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <pugixml.hpp>

#include "base/text/described_json.h"
#include "base/text/shell_word.h"
#include "check/check.h"
#include "cli/check/change_output.h"
#include "cli/output/cause_entries.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cli/placement/drain_tables.h"
#include "cli/placement/time_limit_text.h"
#include "migration/remedy/advice.h"
#include "rehearsal/causes.h"

namespace scout::cli {
namespace {

Tone finding_tone(check::Severity severity) {
    if (severity == check::Severity::info) {
        return Tone::plain;
    }
    return severity == check::Severity::error ? Tone::bad : Tone::doubtful;
}

/// "3 nodes and 2 running VMs"
std::string checked_scope(const check::Evaluation& input) {
    const auto vms = std::ranges::count_if(input.reach().vms, [&input](const cluster::VmReach& vm) {
        return input.ns.empty() || vm.vmi.starts_with(input.ns + "/");
    });
    return fmt::format("{} and {}{}", count_of(input.dump.objects.nodes.size(), "node"),
                       count_of(static_cast<std::size_t>(vms), "running VM"),
                       input.ns.empty() ? "" : " in namespace " + input.ns);
}

std::string check_verdict(const check::Evaluation& input, const check::Report& report,
                          bool is_filtered, const TableStyle& style) {
    if (report.findings.empty() && is_filtered) {
        return prose(fmt::format("No finding matches in {}{}.", checked_scope(input),
                                 report.accepted.empty() ? "" : ", except the accepted ones"),
                     style);
    }
    if (report.findings.empty()) {
        return prose(fmt::format("No problems found in {}{}{}.", checked_scope(input),
                                 input.pressure().hears_agents ? "" : " (no agent reports)",
                                 report.accepted.empty() ? "" : ", except the accepted ones"),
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
    return prose(fmt::format("Checked {}: {}{}.{}", checked_scope(input), fmt::join(parts, ", "),
                             is_filtered ? " selected" : "",
                             input.missing.empty() ? "" : " The input is incomplete."),
                 style, 0, finding_tone(counts.begin()->first));
}

/// "56 VMs block the upgrade: 39 have a ReadWriteOnce disk, …", if there are several. Accepted
/// ones count too.
std::string blocker_summary(const check::Report& report, const TableStyle& style) {
    std::vector<rehearsal::CauseCount> counts;
    std::size_t pods = 0;
    std::size_t vms = 0;
    const auto add = [&counts, &pods, &vms](const auto& finding, const std::string& subject) {
        const bool is_pod = subject.starts_with("pod/");
        if (finding.code != info_of(check::Code::drain_blocked).name ||
            (!is_pod && !subject.starts_with("vmi/"))) {
            return;
        }
        ++(is_pod ? pods : vms);
        const auto same = std::ranges::find(counts, finding.cause, &rehearsal::CauseCount::key);
        if (same == counts.end()) {
            counts.push_back({.key = finding.cause, .count = 1});
        } else {
            ++same->count;
        }
    };
    for (const auto& finding : report.findings) {
        for (const auto& subject : finding.subjects) {
            add(finding, subject);
        }
    }
    for (const auto& each : report.accepted) {
        add(each, each.subject);
    }
    if (vms + pods < 2) {
        return {};
    }
    return prose(fmt::format("{} the upgrade: {}.", rehearsal::blockers_text(vms, pods),
                             rehearsal::counts_text(counts)),
                 style, 0, Tone::bad);
}

CauseEntry finding_entry(const check::Finding& finding, const TableStyle& style) {
    const auto& subjects = finding.subjects;
    const auto who = subjects.size() == 1 ? subjects.front() : check::count_subjects_text(subjects);
    const auto affected = check::count_subjects_text(finding.affected);
    CauseEntry entry{
        .label =
            fmt::format("{} {} ({})", to_string(finding.severity), finding.code, finding.cause),
        .tone = finding_tone(finding.severity),
        .brief = fmt::format("{}{}{}{}", who, who.empty() ? "" : ", ",
                             affected.empty() ? "" : "affects " + affected + ", ", finding.summary),
        .subjects = subjects,
        .text = finding.text,
        .fix = finding.fix,
        .effect = affected.empty() ? ""
                                   : fmt::format("This affects {}.", finding.affected.size() == 1
                                                                         ? finding.affected.front()
                                                                         : affected),
        .affected = finding.affected,
        .cost = cost_text(remedy::advice_of(finding))};
    for (const auto& each : finding.details) {
        entry.cases.push_back({.subject = each.subject,
                               .text = each.text,
                               .since = each.since.value_or(""),
                               .evidence = each.evidence,
                               .advice = remedy::advice_of(each)});
        if (!style.wide && entry.cases.size() > 1) {
            break;
        }
    }
    return entry;
}

/// How to see what the screen leaves out.
std::string check_footer(const check::Evaluation& input, const check::Report& report,
                         std::string_view command, const TableStyle& style) {
    const auto several = std::ranges::find_if(
        report.findings, [](const check::Finding& each) { return each.subjects.size() > 1; });
    if (several == report.findings.end()) {
        return "\n" + prose("-o wide shows all details and commands.", style);
    }
    const auto words = fmt::format("{} --code {} --cause {} -o name{}", command, several->code,
                                   shell_word(several->cause),
                                   input.ns.empty() ? "" : " -n " + shell_word(input.ns));
    return "\n" +
           prose("-o wide shows all details and commands. To list the subjects of one finding:",
                 style) +
           "  " + shown(input.commands.query(words)) + "\n";
}

void add_finding_case(pugi::xml_node suite, const check::Finding& finding, const char* outcome) {
    auto test = suite.append_child("testcase");
    test.append_attribute("classname") = finding.code.c_str();
    test.append_attribute("name") =
        shown(finding.subjects.empty() ? finding.text : some_names(finding.subjects, {})).c_str();
    auto result = test.append_child(outcome);
    result.append_attribute("message") = printable(finding.text).c_str();
    auto text = fmt::format("{}\nFix: {}\n", printable(finding.text), printable(finding.fix));
    for (const auto& detail : finding.details) {
        text += detail.subject.empty() ? "" : printable(detail.subject) + "\n";
        text += detail.text == finding.text ? "" : fmt::format("  {}\n", printable(detail.text));
        text += detail.risks.empty() || detail.fix == finding.fix
                    ? ""
                    : fmt::format("  Fix: {}\n", printable(detail.fix));
        for (const auto* lines : {&detail.evidence, &detail.commands}) {
            for (const auto& line : *lines) {
                text += fmt::format("  {}\n", printable(line));
            }
        }
    }
    result.text() = text.c_str();
}

void add_accepted_case(pugi::xml_node suite, const check::Accepted& accepted) {
    auto test = suite.append_child("testcase");
    test.append_attribute("classname") = accepted.code.c_str();
    test.append_attribute("name") =
        shown(accepted.subject.empty() ? accepted.text : accepted.subject).c_str();
    test.append_child("skipped").append_attribute("message") =
        printable("Accepted: " + (accepted.reason.empty() ? accepted.source : accepted.reason))
            .c_str();
}

/// Findings quote names and messages, which may hold any bytes.
template <class Described>
boost::json::value valid_json(const Described& value) {
    return boost::json::parse(
        valid_utf8(boost::json::serialize(described::write(value, described::Empty::keep))));
}

}  // namespace

boost::json::value check_json(const check::Report& report) {
    return valid_json(report);
}

boost::json::value comparison_json(const check::Comparison& comparison) {
    return valid_json(comparison);
}

std::string check_headline(const check::Evaluation& input, const check::Report& report,
                           bool is_filtered, const TableStyle& style) {
    return check_verdict(input, report, is_filtered, style) + blocker_summary(report, style) +
           platform_line(input.lasting_drain(), false, style) +
           time_limits_text(input.lasting_drain(), style);
}

std::string findings_text(std::string head, std::string_view command,
                          const check::Evaluation& input, const check::Report& report,
                          const TableStyle& style) {
    head += accepted_text(report, style);
    if (report.hides_unknown) {
        head += prose("Some checks lack data. --code not-checked shows them.", style, 0,
                      Tone::doubtful);
    }
    std::vector<CauseEntry> entries;
    entries.reserve(report.findings.size());
    for (const auto& finding : report.findings) {
        entries.push_back(finding_entry(finding, style));
    }
    const auto footer = check_footer(input, report, command, style);
    const auto used = std::min(screen_lines(head + footer, style), screen_height);
    const auto body = fit_entries(entries, screen_height - used, style);
    return head + body.text + (body.is_complete ? "" : footer);
}

std::string check_names(const check::Report& report) {
    std::string text;
    std::set<std::string_view> seen;
    for (const auto& finding : report.findings) {
        for (const std::string_view subject : finding.subjects) {
            if (!seen.insert(subject).second) {
                continue;
            }
            const auto kind = subject.substr(0, subject.find('/'));
            const auto name = subject.substr(kind.size() + 1);
            const auto slash = kind == "component" ? std::string_view::npos : name.find('/');
            text += slash == std::string_view::npos
                        ? fmt::format("{}/{}\n", kind, shell_word(name))
                        : fmt::format("{}/{} -n {}\n", kind, shell_word(name.substr(slash + 1)),
                                      shell_word(name.substr(0, slash)));
        }
    }
    return text;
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
    for (const auto& each : report.accepted) {
        ++counts["skipped"];
        add_accepted_case(suite, each);
    }
    const auto tests = report.findings.size() + report.accepted.size();
    if (tests == 0) {
        auto test = suite.append_child("testcase");
        test.append_attribute("classname") = "cluster";
        test.append_attribute("name") = "no findings";
    }
    suite.append_attribute("name") = "scoutctl check";
    suite.append_attribute("tests") = std::max<std::size_t>(tests, 1);
    suite.append_attribute("failures") = counts["failure"];
    suite.append_attribute("errors") = counts["error"];
    suite.append_attribute("skipped") = counts["skipped"];
    std::ostringstream text;
    document.save(text, "  ");
    return text.str();
}

}  // namespace scout::cli
