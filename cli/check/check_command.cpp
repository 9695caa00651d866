// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/codes.h"
#include "base/text/edit_distance.h"
#include "base/text/shell_word.h"
#include "check/check.h"
#include "check/known_causes.h"
#include "check/kubevirt_upgrade/upgrade_findings.h"
#include "check/kubevirt_upgrade/versions.h"
#include "check/kubevirt_upgrade/workload_update.h"
#include "cli/check/check_input.h"
#include "cli/check/check_output.h"
#include "cli/check/page.h"
#include "cli/check/page_data.h"
#include "cli/check/upgrade_output.h"
#include "cli/output/progress.h"
#include "cli/placement/dirty_rates.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

struct HealthCheckOptions {
    std::string fail_on = "error";
    std::vector<std::string> codes;
    std::vector<std::string> causes;
    bool measure = false;
    rehearsal::Choices choices;
    std::optional<std::string> kubevirt;
};

/// Selects the findings that make the check fail.
struct FailOn {
    std::optional<check::Severity> threshold;  ///< empty: never

    [[nodiscard]] bool operator()(const check::Finding& finding) const {
        return threshold && finding.severity <= *threshold &&
               finding.severity != check::Severity::unknown;
    }
};

Result<FailOn> parse_fail_on(const std::string& word) {
    for (const auto severity :
         {check::Severity::error, check::Severity::warning, check::Severity::info}) {
        if (word == to_string(severity)) {
            return FailOn{severity};
        }
    }
    if (word == "never") {
        return FailOn{};
    }
    return fail(Errc::invalid,
                fmt::format("--fail-on must be error, warning, info or never, found '{}'", word));
}

Result<check::Options> parse_check_filter(const HealthCheckOptions& options) {
    std::vector<std::string> names;
    names.reserve(assess::code_infos.size());
    for (const auto& info : assess::code_infos) {
        names.emplace_back(info.name);
    }
    check::Options filter{.causes = {options.causes.begin(), options.causes.end()}};
    for (const auto& word : options.codes) {
        const auto found = std::ranges::find(names, word);
        if (found == names.end()) {
            const auto near = nearest(word, names);
            return fail(
                Errc::invalid,
                fmt::format("--code: there is no code '{}'; {}", word,
                            near.empty() ? fmt::format("the codes are {}", fmt::join(names, ", "))
                                         : fmt::format("did you mean '{}'?", near)));
        }
        // A code that this check cannot report would select nothing, and look like a pass.
        if (word.starts_with("upgrade-") != options.kubevirt.has_value() &&
            word != "missing-input" && word != "not-checked") {
            return fail(Errc::invalid, fmt::format("--code: '{}' is reported only {} --kubevirt",
                                                   word, options.kubevirt ? "without" : "with"));
        }
        filter.codes.insert(static_cast<check::Code>(found - names.begin()));
    }
    return filter;
}

/// A cause that does not exist would select nothing, and look like a pass.
Status check_cause_spelling(const check::Options& filter, const Report& report) {
    for (const auto& cause : filter.causes) {
        const auto known = check::known_causes();
        if (std::ranges::count(known, cause) > 0 ||
            std::ranges::count(report.findings, cause, &check::Finding::cause) > 0) {
            continue;
        }
        std::string hint = "'scoutctl check' prints each cause after its code";
        if (cause.find(',') != std::string::npos) {
            hint = "repeat --cause for each one";
        } else if (const auto near = nearest(cause, known); !near.empty()) {
            hint = fmt::format("did you mean '{}'?", near);
        }
        return fail(Errc::invalid, fmt::format("--cause: there is no cause '{}'; {}", cause, hint));
    }
    return {};
}

int check_exit_code(const check::Evaluation& input, const Report& report, const FailOn& fails) {
    if (input.missing.empty() && std::ranges::any_of(report.findings, fails)) {
        return exit_code::cannot;
    }
    return report.hides_unknown || std::ranges::count(report.findings, check::Severity::unknown,
                                                      &check::Finding::severity) > 0
               ? exit_code::unknown
               : exit_code::can;
}

bool is_list_format(const Session& session) {
    return session.format() == Format::junit || session.format() == Format::name;
}

int show_finding_list(Session& session, const Report& report, const FailOn& fails, int code) {
    if (session.format() == Format::junit) {
        return session.show_text(check_junit(report, fails), code);
    }
    if (code == exit_code::unknown) {
        session.tell("warning: the list may be incomplete, because some checks lack data");
    }
    return session.show_text(check_names(report), code);
}

int run_upgrade_check(Session& session, const HealthCheckOptions& options,
                      const std::string& version) {
    if (session.format() == Format::html) {
        return session.fail_with(
            Error{.code = Errc::invalid, .message = "--kubevirt does not support -o html"}.within(
                "check"));
    }
    const auto fails = parse_fail_on(options.fail_on);
    const auto filter = fails ? parse_check_filter(options) : fail(fails.error());
    const auto wanted = filter ? check::parse_wanted_version(version) : fail(filter.error());
    const auto input = wanted ? read_upgrade_input(session, options.measure) : fail(wanted.error());
    if (!input) {
        return session.fail_with(Error{input.error()}.within("check"));
    }
    Progress progress("simulating the upgrade", session.progress());
    const auto upgrade = check::simulate_upgrade(**input, *wanted);
    progress.end();
    const auto report = check::examine_upgrade(**input, upgrade, *filter);
    const auto unfiltered = [&input, &upgrade, &filter, &report] {
        return filter->codes.empty() && filter->causes.empty()
                   ? report
                   : check::examine_upgrade(**input, upgrade, {.with_details = false});
    };
    if (const auto spelled = check_cause_spelling(*filter, report); !spelled) {
        return session.fail_with(Error{spelled.error()}.within("check"));
    }
    const auto code = check_exit_code(**input, report, *fails);
    if (is_list_format(session)) {
        return show_finding_list(session, report, *fails, code);
    }
    const auto json = [&upgrade](const Report& all) { return kubevirt_upgrade_json(upgrade, all); };
    const auto text = [&input, &upgrade, &unfiltered, &version](const Report& each,
                                                                const TableStyle& style) {
        return findings_text(kubevirt_upgrade_summary(upgrade, unfiltered(), style),
                             "check --kubevirt " + shell_word(version), **input, each, style);
    };
    return session.show(report, json, text, code);
}

int run_health_check(Session& session, const HealthCheckOptions& options) {
    if (options.kubevirt) {
        return run_upgrade_check(session, options, *options.kubevirt);
    }
    const auto fails = parse_fail_on(options.fail_on);
    const auto filter = fails ? parse_check_filter(options) : fail(fails.error());
    const auto use = session.format() == Format::html ? check::Use::page : check::Use::report;
    const auto input = filter ? read_check_input(session, options.choices, options.measure, use)
                              : fail(filter.error());
    if (!input) {
        return session.fail_with(Error{input.error()}.within("check"));
    }
    const auto report = check::examine(**input, *filter);
    if (const auto spelled = check_cause_spelling(*filter, report); !spelled) {
        return session.fail_with(Error{spelled.error()}.within("check"));
    }
    const auto code = check_exit_code(**input, report, *fails);
    const bool is_filtered = !options.codes.empty() || !options.causes.empty();
    if (use == check::Use::page) {
        return session.show_text(
            page_html(page_data(session, **input, report, is_filtered), PageMode::file), code);
    }
    if (is_list_format(session)) {
        return show_finding_list(session, report, *fails, code);
    }
    const auto text = [&input, is_filtered](const Report& each, const TableStyle& style) {
        return check_text(**input, each, is_filtered, style);
    };
    return session.show(report, &check_json, text, code);
}

void add_kubevirt_option(CLI::App& command, std::optional<std::string>& version) {
    auto* option = command.add_option_function<std::string>(
        "--kubevirt", [&version](const std::string& text) { version = text; },
        "check what an upgrade of KubeVirt to this version would do to the running VMs");
    option->type_name("VERSION");
    // These flags describe a drain, and KubeVirt's own upgrade drains no node.
    for (const auto* name : {"--platform", "--surge", "--ignore-pdb"}) {
        if (auto* other = command.get_option_no_throw(name)) {
            option->excludes(other);
        }
    }
}

}  // namespace

void add_check_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "check",
                      .group = Group::diagnosis,
                      .summary = "Check the whole cluster, and rank the findings by harm",
                      .examples = "  scoutctl check\n"
                                  "  scoutctl check --code drain-blocked --cause pinned -o name\n"
                                  "  scoutctl check --kubevirt v1.9.0\n"
                                  "  scoutctl check --fail-on warning -o junit\n"
                                  "  scoutctl check --from must-gather/ -o html\n",
                      .extra_format = Format::name,
                      .has_html = true},
                     &run_health_check);
    command
        .add_option("--fail-on", options.fail_on,
                    "exit with 1 if a finding has this severity or a higher one (default: error)")
        ->type_name("error|warning|info|never");
    command.add_option("--code", options.codes, "report only findings with this code; repeatable")
        ->type_name("CODE")
        ->allow_extra_args(false);
    command
        .add_option("--cause", options.causes, "report only findings with this cause; repeatable")
        ->type_name("CAUSE")
        ->allow_extra_args(false);
    add_rehearsal_flags(command, options.choices);
    add_kubevirt_option(command, options.kubevirt);
    add_measure_flag(command, options.measure);
    commands.add_namespace_option(command);
    command.get_option("--namespace")
        ->description("report only the VMs of this namespace (default: all namespaces)");
    commands.add_source_options(command);
}

}  // namespace scout::cli
