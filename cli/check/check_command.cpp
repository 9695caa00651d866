// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "assess/codes.h"
#include "base/clock.h"
#include "base/os/files.h"
#include "base/text/edit_distance.h"
#include "base/text/shell_word.h"
#include "check/check.h"
#include "check/comparison.h"
#include "check/finding_keys.h"
#include "check/known_causes.h"
#include "check/kubevirt_upgrade/upgrade_findings.h"
#include "check/kubevirt_upgrade/versions.h"
#include "check/kubevirt_upgrade/workload_update.h"
#include "cli/check/accept_flags.h"
#include "cli/check/change_output.h"
#include "cli/check/check_input.h"
#include "cli/check/check_metrics.h"
#include "cli/check/check_output.h"
#include "cli/check/page.h"
#include "cli/check/page_data.h"
#include "cli/check/upgrade_output.h"
#include "cli/output/progress.h"
#include "cli/placement/dirty_rates.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "cluster/source/dump.h"

namespace scout::cli {
namespace {

struct HealthCheckOptions {
    std::string fail_on = "error";
    std::vector<std::string> codes;
    std::vector<std::string> causes;
    bool measure = false;
    rehearsal::Choices choices;
    std::optional<std::string> kubevirt;
    AcceptFlags accept;
    std::optional<std::string> compare;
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

Result<check::Options> parse_check_filter(const HealthCheckOptions& options, check::Topic topic,
                                          WallTime now) {
    auto accept = read_accept_rules(options.accept, now);
    if (!accept) {
        return fail(std::move(accept.error()));
    }
    check::Options filter{.causes = {options.causes.begin(), options.causes.end()},
                          .accept = std::move(*accept)};
    for (const auto& word : options.codes) {
        auto code = check::parse_code(word);
        if (!code) {
            return fail(std::move(code.error()).within("--code"));
        }
        // A code that this check cannot report would select nothing, and look like a pass.
        if (!check::can_report(topic, *code)) {
            return fail(Errc::invalid, fmt::format("--code: '{}' is reported only {} --kubevirt",
                                                   word, options.kubevirt ? "without" : "with"));
        }
        filter.codes.insert(*code);
    }
    return filter;
}

bool is_list_format(const Session& session) {
    return session.format() == Format::junit || session.format() == Format::name;
}

Result<check::Baseline> read_baseline(const Session& session, const std::string& path,
                                      check::Topic topic) {
    if (!session.for_people() && !is_list_format(session) && session.format() != Format::json &&
        session.format() != Format::yaml) {
        return fail(Errc::invalid,
                    "the output format must be table, wide, json, yaml, name or junit");
    }
    auto text = read_file(path, cluster::DumpLimits{}.file_bytes);
    if (!text) {
        return fail(std::move(text.error()));
    }
    auto baseline = check::parse_baseline(*text);
    if (!baseline) {
        return fail(std::move(baseline.error()).within(path));
    }
    if (baseline->topic != topic) {
        return fail(Errc::invalid,
                    fmt::format("{} is the report of a check {} --kubevirt", path,
                                topic == check::Topic::cluster ? "with" : "without"));
    }
    return baseline;
}

/// The options, once they are parsed and their files are read.
struct CheckRequest {
    FailOn fails;
    check::Options filter;
    std::optional<check::Baseline> baseline = {};

    [[nodiscard]] bool is_filtered() const {
        return !filter.codes.empty() || !filter.causes.empty();
    }
};

Result<CheckRequest> parse_check_request(const Session& session,
                                         const HealthCheckOptions& options) {
    const auto topic = options.kubevirt ? check::Topic::kubevirt_upgrade : check::Topic::cluster;
    const auto fails = parse_fail_on(options.fail_on);
    auto filter =
        fails ? parse_check_filter(options, topic, session.clock().wall()) : fail(fails.error());
    if (!filter) {
        return fail(std::move(filter.error()));
    }
    CheckRequest request{.fails = *fails, .filter = std::move(*filter)};
    if (options.compare) {
        auto baseline = read_baseline(session, *options.compare, topic);
        if (!baseline) {
            return fail(std::move(baseline.error()).within("--compare"));
        }
        request.baseline = std::move(*baseline);
    }
    return request;
}

/// A cause that does not exist would select nothing, and look like a pass.
Status check_cause_spelling(const check::Options& filter, const Report& report) {
    for (const auto& cause : filter.causes) {
        const auto known = check::known_causes();
        if (std::ranges::count(known, cause) > 0 ||
            std::ranges::count(report.findings, cause, &check::Finding::cause) > 0 ||
            std::ranges::count(report.accepted, cause, &check::Accepted::cause) > 0) {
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

int show_finding_list(Session& session, const Report& report, const FailOn& fails, int code) {
    if (session.format() == Format::junit) {
        return session.show_text(check_junit(report, fails), code);
    }
    if (code == exit_code::unknown) {
        session.tell("warning: the list may be incomplete, because some checks lack data");
    }
    return session.show_text(check_names(report), code);
}

/// What differs between the check of a cluster and that of an upgrade of KubeVirt.
struct CheckForm {
    std::string command;
    std::function<std::string(const TableStyle&)> headline;
    std::function<boost::json::value(const Report&)> json;
};

/// With --compare, JSON keeps every finding, so that it can be the next run's earlier report.
int show_check(Session& session, const check::Evaluation& input, const Report& report,
               const CheckRequest& request, const CheckForm& form) {
    std::optional<check::Comparison> comparison;
    Report added;
    if (request.baseline) {
        comparison = check::compare(*request.baseline, report, input, request.filter);
        added = check::new_findings(report, *comparison, input);
    }
    const auto& listed = comparison ? added : report;
    const auto code = check_exit_code(input, listed, request.fails);
    if (is_list_format(session)) {
        return show_finding_list(session, listed, request.fails, code);
    }
    const auto json = [&form, &comparison](const Report& all) {
        auto value = form.json(all);
        if (comparison) {
            value.as_object()["comparison"] = comparison_json(*comparison);
        }
        return value;
    };
    const auto text = [&form, &comparison, &listed, &input](const Report& /*all*/,
                                                            const TableStyle& style) {
        const auto changes = comparison ? comparison_text(*comparison, listed, style) : "";
        return findings_text(changes + form.headline(style), form.command, input, listed, style);
    };
    return session.show(report, json, text, code);
}

/// The printed command lists the same subjects as this one.
std::string check_command_line(const HealthCheckOptions& options) {
    std::string line = "check";
    line += options.kubevirt ? " --kubevirt " + shell_word(*options.kubevirt) : "";
    for (const auto& file : options.accept.files) {
        line += " --accept " + quoted_argument(file);
    }
    line += options.accept.ignore_annotations ? " --ignore-accept-annotations" : "";
    return line + (options.compare ? " --compare " + quoted_argument(*options.compare) : "");
}

int run_upgrade_check(Session& session, const HealthCheckOptions& options,
                      const std::string& version) {
    if (session.format() == Format::html) {
        return session.fail_with(
            Error{.code = Errc::invalid, .message = "--kubevirt does not support -o html"}.within(
                "check"));
    }
    const auto request = parse_check_request(session, options);
    const auto wanted = request ? check::parse_wanted_version(version) : fail(request.error());
    const auto input = wanted ? read_upgrade_input(session, options.measure) : fail(wanted.error());
    if (!input) {
        return session.fail_with(Error{input.error()}.within("check"));
    }
    Progress progress("simulating the upgrade", session.progress());
    const auto upgrade = check::simulate_upgrade(**input, *wanted);
    progress.end();
    const auto report = check::examine_upgrade(**input, upgrade, request->filter);
    if (const auto spelled = check_cause_spelling(request->filter, report); !spelled) {
        return session.fail_with(Error{spelled.error()}.within("check"));
    }
    // The verdict counts every finding, also those that are accepted or not selected.
    const auto headline = [&input, &upgrade](const TableStyle& style) {
        return kubevirt_upgrade_summary(
            upgrade, check::examine_upgrade(**input, upgrade, {.with_details = false}), style);
    };
    const auto json = [&upgrade](const Report& all) { return kubevirt_upgrade_json(upgrade, all); };
    return show_check(session, **input, report, *request,
                      {.command = check_command_line(options), .headline = headline, .json = json});
}

int run_metrics_check(Session& session, const HealthCheckOptions& options) {
    auto request = parse_check_request(session, options);
    // The codes that were not checked would be 0.
    if (request && (request->is_filtered() || options.kubevirt)) {
        request = fail(Errc::invalid,
                       "-o prometheus has every code, so it does not support --code, --cause and "
                       "--kubevirt");
    }
    const auto input =
        request ? read_check_input(session, options.choices, options.measure, check::Use::report)
                : fail(request.error());
    if (!input) {
        return session.fail_with(Error{input.error()}.within("check"));
    }
    const auto report = check::examine(**input, metrics_options(request->filter.accept));
    return session.show_text(check_metrics_text(**input, report),
                             check_exit_code(**input, report, request->fails));
}

int run_health_check(Session& session, const HealthCheckOptions& options) {
    if (session.format() == Format::prometheus) {
        return run_metrics_check(session, options);
    }
    if (options.kubevirt) {
        return run_upgrade_check(session, options, *options.kubevirt);
    }
    const auto request = parse_check_request(session, options);
    const auto use = session.format() == Format::html ? check::Use::page : check::Use::report;
    const auto input = request ? read_check_input(session, options.choices, options.measure, use)
                               : fail(request.error());
    if (!input) {
        return session.fail_with(Error{input.error()}.within("check"));
    }
    const auto report = check::examine(**input, request->filter);
    if (const auto spelled = check_cause_spelling(request->filter, report); !spelled) {
        return session.fail_with(Error{spelled.error()}.within("check"));
    }
    if (use == check::Use::page) {
        return session.show_text(
            page_html(page_data(session, **input, report, request->is_filtered()), PageMode::file),
            check_exit_code(**input, report, request->fails));
    }
    const auto headline = [&input, &report, &request](const TableStyle& style) {
        return check_headline(**input, report, request->is_filtered(), style);
    };
    return show_check(
        session, **input, report, *request,
        {.command = check_command_line(options), .headline = headline, .json = &check_json});
}

void add_nightly_options(CLI::App& command, HealthCheckOptions& options) {
    add_accept_flags(command, options.accept);
    command
        .add_option_function<std::string>(
            "--compare", [&options](const std::string& path) { options.compare = path; },
            "report what is new and what is resolved since this output of 'check -o json'; only "
            "new findings set the exit code")
        ->type_name("REPORT");
}

void add_kubevirt_option(CLI::App& command, std::optional<std::string>& version) {
    auto* option = command.add_option_function<std::string>(
        "--kubevirt", [&version](const std::string& text) { version = text; },
        "check what an upgrade of KubeVirt to this version would do to the running VMs");
    option->type_name("VERSION");
    // These flags describe a drain, and KubeVirt's own upgrade drains no node.
    for (const auto* name : {"--platform", "--surge", "--ignore-pdb", "--max-unavailable",
                             "--move-disks", "--storage-class", "--stop", "--stop-unmovable",
                             "--skip", "--drain-deadline", "--node-time", "--window"}) {
        if (auto* other = command.get_option_no_throw(name)) {
            option->excludes(other);
        }
    }
}

}  // namespace

void add_check_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "check",
                      .group = Group::everyday,
                      .summary = "Check the whole cluster, and rank the findings by harm",
                      .examples = "  scoutctl check\n"
                                  "  scoutctl check --code drain-blocked --cause pinned -o name\n"
                                  "  scoutctl check --accept accept.yaml --compare yesterday.json\n"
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
    add_nightly_options(command, options);
    add_rehearsal_flags(command, options.choices);
    add_kubevirt_option(command, options.kubevirt);
    add_measure_flag(command, options.measure);
    commands.add_namespace_option(command);
    command.get_option("--namespace")
        ->description("report only the VMs of this namespace (default: all namespaces)");
    commands.add_source_options(command);
}

}  // namespace scout::cli
