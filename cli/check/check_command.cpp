// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>
#include <string>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/check/check_input.h"
#include "cli/check/check_output.h"
#include "cli/check/page.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

struct HealthCheckOptions {
    std::string fail_on = "error";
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

int check_exit_code(const CheckInput& input, const Report& report, const FailOn& fails) {
    if (input.missing.empty() && std::ranges::any_of(report.findings, fails)) {
        return exit_code::cannot;
    }
    return std::ranges::count(report.findings, check::Severity::unknown,
                              &check::Finding::severity) > 0
               ? exit_code::unknown
               : exit_code::can;
}

int run_health_check(Session& session, const HealthCheckOptions& options) {
    const auto fails = parse_fail_on(options.fail_on);
    const auto input = fails ? read_check_input(session) : fail(fails.error());
    if (!input) {
        return session.fail_with(Error{input.error()}.within("check"));
    }
    const auto report = check::examine(*input);
    const auto code = check_exit_code(*input, report, *fails);
    if (session.format() == Format::html) {
        return session.show_text(check_page(*input, report), code);
    }
    if (session.format() == Format::junit) {
        return session.show_text(check_junit(report, *fails), code);
    }
    const auto text = [&input](const Report& each, const TableStyle& style) {
        return check_text(*input, each, style);
    };
    return session.show(report, &check_json, text, code);
}

}  // namespace

void add_check_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "check",
                      .group = Group::diagnosis,
                      .summary = "Check the whole cluster, and rank the findings by harm",
                      .examples = "  scoutctl check\n"
                                  "  scoutctl check --fail-on warning -o junit\n"
                                  "  scoutctl check --from must-gather/ -o html\n",
                      .extra_format = Format::junit,
                      .has_html = true},
                     &run_health_check);
    command
        .add_option("--fail-on", options.fail_on,
                    "exit with 1 if a finding has this severity or a higher one (default: error)")
        ->type_name("error|warning|info|never");
    commands.add_namespace_option(command);
    command.get_option("--namespace")
        ->description("report only the VMs of this namespace (default: all namespaces)");
    commands.add_source_options(command);
}

}  // namespace scout::cli
