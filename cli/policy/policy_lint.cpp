// SPDX-License-Identifier: Apache-2.0
#include "cli/policy/policy_lint.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cli/output/json_parts.h"
#include "cli/output/progress.h"
#include "cli/output/text.h"
#include "cluster/policy/policy_lint.h"
#include "cluster/source/coverage.h"

namespace scout::cli {
namespace {

using cluster::LintSeverity;
using cluster::PolicyFinding;

struct LintReport {
    cluster::PolicyLint lint;
};

boost::json::object json_lint_finding(const PolicyFinding& finding) {
    boost::json::object row;
    row["file"] = json_text_or_null(finding.file);
    row["line"] =
        finding.line == 0 ? boost::json::value(nullptr) : boost::json::value(finding.line);
    row["policy"] = json_text_or_null(finding.policy);
    row["code"] = json_text(finding.code);
    row["severity"] = json_text(to_string(finding.severity));
    row["text"] = json_text(shortened(finding.text));
    return row;
}

boost::json::value lint_json(const LintReport& report) {
    boost::json::array rows;
    for (const auto& finding : report.lint.findings) {
        rows.push_back(json_lint_finding(finding));
    }
    return rows;
}

/// Session::show() finds this by argument-dependent lookup.
IncompleteForm incomplete_form(const LintReport& report) {
    return {
        .instead =
            report.lint.findings.empty() ? "It is unknown whether a policy has an error." : "",
        .entry = json_lint_finding(
            {.file = {}, .policy = {}, .code = "unreadable", .text = "the input is incomplete"})};
}

/// Uses the format of compilers, so that editors and CI systems find the line.
std::string lint_line(const PolicyFinding& finding, const TableStyle& style) {
    const bool refused = finding.severity == LintSeverity::refused;
    const auto line = finding.line == 0 ? "" : fmt::format("{}:", finding.line);
    return fmt::format(
        "{}{}: {}: {} [{}]\n",
        finding.file.empty() ? line : fmt::format("{}:{} ", shown(finding.file), line),
        paint(refused ? "refused" : "warning", refused ? Tone::bad : Tone::doubtful, style.colour),
        finding.policy.empty() ? "unnamed policy" : shown(finding.policy), shown(finding.text),
        finding.code);
}

std::string lint_text(const LintReport& report, const TableStyle& style) {
    const auto& lint = report.lint;
    if (lint.findings.empty() && lint.policies == 0) {
        return lint.templates > 0 ? "No policy was checked.\n" : "No MigrationPolicies found.\n";
    }
    if (lint.findings.empty()) {
        return fmt::format("No problems found in {} {}.\n", lint.policies,
                           lint.policies == 1 ? "policy" : "policies");
    }
    std::string out;
    for (const auto& finding : lint.findings) {
        out += lint_line(finding, style);
    }
    return out;
}

int show_lint(Session& session, cluster::PolicyLint lint) {
    const bool refused =
        std::ranges::count(lint.findings, LintSeverity::refused, &PolicyFinding::severity) > 0;
    return session.show(LintReport{std::move(lint)}, &lint_json, &lint_text,
                        refused ? exit_code::cannot : exit_code::can);
}

int lint_files(Session& session, const std::vector<std::string>& files) {
    const auto found = [&session, &files] {
        Progress progress("reading manifests", session.progress());
        const auto show = [&progress](std::size_t file, std::size_t all, std::size_t /*bytes*/) {
            progress.say("reading manifests: file " + std::to_string(file) + " of " +
                         std::to_string(all));
        };
        return cluster::lint_policy_files({files.begin(), files.end()}, show);
    }();
    if (!found) {
        return session.fail_with(Error{found.error()}.within("policy lint"));
    }
    if (found->templates > 0) {
        session.tell("policy lint: skipped " + std::to_string(found->templates) +
                     (found->templates == 1 ? " Helm template" : " Helm templates") +
                     "; render the chart first: helm template " +
                     (found->chart.empty() ? "CHART" : shell_word(found->chart)) +
                     " | scoutctl policy lint -");
    } else if (found->policies == 0 && found->findings.empty()) {
        return session.fail_with({Errc::not_found, "policy lint: found no MigrationPolicy in " +
                                                       std::to_string(found->files) + " files"});
    }
    return show_lint(session, *found);
}

int lint_cluster(Session& session) {
    const auto dump = session.objects_and_gaps();
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within("policy lint"));
    }
    auto lint = cluster::lint_policies(dump->objects);
    const cluster::Coverage coverage(*dump);
    std::erase_if(lint.findings, [&session, &coverage](const PolicyFinding& finding) {
        const auto missing = coverage.first_missing(finding.needs);
        if (missing) {
            const auto info = cluster::input_info(*missing);
            session.add_gap({.kind = std::string{info.kind},
                             .text = "the input lacks " + std::string{info.text}});
        }
        return missing.has_value();
    });
    return show_lint(session, std::move(lint));
}

}  // namespace

int run_policy_lint(Session& session, const std::vector<std::string>& paths) {
    if (!paths.empty() && session.asks_dump()) {
        return session.fail_with(
            {Errc::invalid,
             "policy lint: manifests cannot be combined with --from, --live or --cluster"});
    }
    session.expect(needs::question({needs::any_policies}));
    return paths.empty() ? lint_cluster(session) : lint_files(session, paths);
}

}  // namespace scout::cli
