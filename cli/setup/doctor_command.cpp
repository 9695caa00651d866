// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/described_json.h"
#include "cli/output/advice_parts.h"
#include "cli/output/style.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "cli/setup/doctor_input.h"
#include "doctor/doctor.h"

namespace scout::cli {
namespace {

using doctor::Severity;

struct DoctorOptions {};

boost::json::value doctor_json(const doctor::Report& report) {
    // Messages quote paths and errors, which may hold any bytes.
    return boost::json::parse(
        valid_utf8(boost::json::serialize(described::write(report, described::Empty::keep))));
}

Tone severity_tone(Severity severity) {
    if (severity == Severity::ok) {
        return Tone::good;
    }
    return severity == Severity::error ? Tone::bad : Tone::doubtful;
}

const char* doctor_summary(const doctor::Report& report) {
    if (report.status == Severity::error) {
        return "virt-scout is not healthy";
    }
    if (report.status == Severity::unknown) {
        return "virt-scout could not be fully checked";
    }
    return std::ranges::count(report.findings, std::string{"evacuation-off"},
                              &doctor::Finding::code) > 0
               ? "virt-scout is healthy, but VM protection is off"
               : "virt-scout is healthy";
}

std::string doctor_verdict(const doctor::Report& report) {
    if (report.installed != true) {
        return report.findings.front().message;
    }
    const auto count = [&report](Severity severity, std::string_view noun) {
        const auto found = std::ranges::count(report.findings, severity, &doctor::Finding::status);
        return fmt::format("{} {}{}", found, noun, found == 1 ? "" : "s");
    };
    std::vector<std::string> counts{count(Severity::error, "error"),
                                    count(Severity::unknown, "unknown"),
                                    count(Severity::warning, "warning")};
    std::erase_if(counts, [](const std::string& each) { return each.starts_with('0'); });
    const auto* verdict = doctor_summary(report);
    return counts.empty() ? fmt::format("{}.", verdict)
                          : fmt::format("{}: {}.", verdict, fmt::join(counts, ", "));
}

/// Wraps prose at the terminal's width, or at a readable one.
std::string doctor_prose(std::string_view prose, std::string_view indent, const TableStyle& style) {
    constexpr std::size_t min_columns = 40;
    constexpr std::size_t piped_columns = 120;
    const auto columns = style.columns == 0 ? piped_columns : std::max(style.columns, min_columns);
    std::string out;
    for (const auto& line : wrapped(shown(prose), columns - indent.size())) {
        out += fmt::format("{}{}\n", indent, line);
    }
    return out;
}

/// Commands and YAML are never wrapped, so that they can be copied.
std::string doctor_fix_text(const doctor::Fix& fix, const TableStyle& style) {
    const auto cost = remedy::cost_text({.actions = fix.actions,
                                         .cost = fix.cost.value_or(remedy::Cost::none),
                                         .risks = fix.risks});
    auto out = doctor_prose(fix_label(cost) + fix.text, "  ", style);
    const auto config = fix.config.value_or("");
    for (std::size_t at = 0; at < config.size();) {
        const auto end = std::min(config.find('\n', at), config.size());
        out += fmt::format("    {}\n", printable(config.substr(at, end - at)));
        at = end + 1;
    }
    out += fix.config && !fix.commands.empty() ? "  Then run:\n" : "";
    for (const auto& command : fix.commands) {
        out += fmt::format("    {}\n", printable(command));
    }
    return out;
}

std::string doctor_finding_text(const doctor::Finding& finding, const TableStyle& style) {
    constexpr std::size_t max_names = 5;
    auto out = fmt::format(
        "\n{} {}\n",
        paint(doctor::to_string(finding.status), severity_tone(finding.status), style.colour),
        paint(finding.code, Tone::strong, style.colour));
    out += doctor_prose(finding.message, "  ", style);
    for (const auto& [label, names] :
         {std::pair{"Nodes", &finding.nodes}, std::pair{"Objects", &finding.objects}}) {
        if (!names->empty()) {
            const auto list = short_list(*names, style.wide ? names->size() : max_names);
            out += doctor_prose(fmt::format("{}: {}", label, list), "  ", style);
        }
    }
    const auto& details = finding.details;
    const auto count = style.wide ? details.size() : std::min(details.size(), max_names);
    for (std::size_t i = 0; i < count; ++i) {
        out += doctor_prose(details[i], "    ", style);
    }
    if (count < details.size()) {
        out += fmt::format("    {} more with -o wide\n", details.size() - count);
    }
    return finding.fix ? out + doctor_fix_text(*finding.fix, style) : out;
}

std::string doctor_table(const doctor::Report& report, const TableStyle& style) {
    auto out =
        paint(shown(doctor_verdict(report)), severity_tone(report.status), style.colour) + "\n";
    if (report.installed != true) {
        const auto& fix = report.findings.front().fix;
        return fix ? out + doctor_fix_text(*fix, style) : out;
    }
    out += fmt::format("Namespace: {}. Distribution: {}.\n",
                       shown(report.installed_namespace.value_or("")), report.distribution);
    std::vector<std::string> passed;
    for (const auto& finding : report.findings) {
        if (finding.status != Severity::ok || style.wide) {
            out += doctor_finding_text(finding, style);
        } else {
            passed.push_back(finding.check);
        }
    }
    if (!passed.empty()) {
        out += "\n" + doctor_prose(fmt::format("Passed: {}", fmt::join(passed, ", ")), "", style);
    }
    return out;
}

int run_doctor(Session& session, const DoctorOptions& /*options*/) {
    const auto input = read_doctor_input(session);
    if (!input) {
        return session.fail_with(input.error());
    }
    const auto report = doctor::examine(*input, printed_commands(session.input()));
    const auto code = report.status == Severity::error     ? exit_code::cannot
                      : report.status == Severity::unknown ? exit_code::unknown
                                                           : exit_code::can;
    return session.show(report, &doctor_json, &doctor_table, code);
}

}  // namespace

void add_doctor_command(Commands& commands) {
    auto& command = commands
                        .add({.name = "doctor",
                              .group = Group::protection,
                              .summary = "Check the installation and print a fix for each finding",
                              .examples = "  scoutctl doctor\n"
                                          "  scoutctl doctor -n virt-scout -o wide\n"
                                          "  scoutctl doctor --from must-gather/\n"},
                             &run_doctor)
                        .first;
    commands.add_namespace_option(command);
    command.get_option("--namespace")
        ->description("namespace of virt-scout (default: found by its labels)");
    commands.add_source_options(command);
}

}  // namespace scout::cli
