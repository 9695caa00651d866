// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <tuple>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "assess/codes.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/text/duration.h"
#include "check/check.h"
#include "check/report.h"
#include "cli/check/accept_flags.h"
#include "cli/check/check_input.h"
#include "cli/check/check_metrics.h"
#include "cli/exporter/latest_check.h"
#include "cli/exporter/metrics_server.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/session.h"
#include "cluster/source/api_reader.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {
namespace {

struct ExporterOptions {
    std::string listen = "127.0.0.1:8080";
    std::string interval = "1m";
    rehearsal::Choices choices;
    AcceptFlags accept;
};

Result<std::chrono::milliseconds> parse_check_interval(const std::string& text) {
    constexpr std::chrono::minutes longest{5};
    auto interval = parse_duration(text);
    if (!interval || *interval < std::chrono::seconds{1} || *interval > longest) {
        return fail(Errc::invalid,
                    fmt::format("--interval must be a duration from 1s to 5m, found '{}'", text));
    }
    return interval;
}

std::string incomplete_notice(const check::Report& report) {
    std::string text;
    for (const auto& finding : report.findings) {
        if (finding.severity == check::Severity::unknown) {
            text += fmt::format(" {}/{}: {}", finding.code, finding.cause, finding.text);
        }
    }
    return text.empty() ? text : "the check is incomplete:" + text;
}

/// Reads with a copy of the session, so that the kubeconfig and the gaps are read again too.
Result<CheckResult> check_for_metrics(Session session, const ExporterOptions& options) {
    auto accept = read_accept_rules(options.accept, session.clock().wall());
    const auto input = accept
                           ? read_check_input(session, options.choices, false, check::Use::report)
                           : fail(accept.error());
    if (!input) {
        return fail(input.error());
    }
    const auto report = check::examine(**input, metrics_options(std::move(*accept)));
    return CheckResult{.findings = finding_metrics(**input, report),
                       .is_complete = is_complete(report),
                       .time = (*input)->now(),
                       .notice = incomplete_notice(report)};
}

std::string log_line_of(const Result<CheckResult>& result) {
    if (!result) {
        return "the check failed: " + result.error().message;
    }
    return result->is_complete ? "the check is complete" : result->notice;
}

/// The API server closes watches that are not read.
void apply_changes_until(SteadyTime end, cluster::ClusterWatches& watches, const Clock& clock) {
    constexpr std::chrono::milliseconds poll_interval{100};
    while (clock.steady() < end) {
        std::ignore = watches.poll();
        std::this_thread::sleep_for(poll_interval);
    }
}

/// Returns only if the first check shows that the command line is wrong.
Error check_repeatedly(const Session& session, const ExporterOptions& options,
                       std::chrono::milliseconds interval, MetricsServer& server) {
    // Checks take at most a quarter of the time.
    constexpr int rest_factor = 3;
    const auto& clock = session.clock();
    cluster::ClusterWatches watches;
    auto reader = session;
    reader.follow(watches);
    reader.silence();
    for (std::string logged;;) {
        const auto started = clock.steady();
        auto result = check_for_metrics(reader, options);
        if (!result && logged.empty() &&
            (result.error().code == Errc::invalid || result.error().code == Errc::not_found)) {
            return result.error();
        }
        if (auto line = log_line_of(result); line != logged) {
            logged = std::move(line);
            session.tell(logged);
        }
        const auto took = clock.steady() - started;
        // A failed check has mostly waited, so it needs no longer rest.
        const auto rest = result ? rest_factor * took : SteadyTime::duration{};
        server.publish(std::move(result), took);
        apply_changes_until(started + took + std::max<SteadyTime::duration>(interval, rest),
                            watches, clock);
    }
}

int run_exporter(Session& session, const ExporterOptions& options) {
    if (!session.for_people()) {
        return session.fail_with(
            {Errc::invalid, "exporter has no output formats: use 'scoutctl check -o prometheus'"});
    }
    const auto interval = parse_check_interval(options.interval);
    if (!interval) {
        return session.fail_with(interval.error());
    }
    MetricsServer server(session.clock());
    const auto address = server.start(options.listen);
    if (!address) {
        return session.fail_with(Error{address.error()}.within("--listen-http"));
    }
    session.tell(fmt::format("serving http://{}/metrics", *address));
    return session.fail_with(check_repeatedly(session, options, *interval, server));
}

}  // namespace

void add_exporter_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "exporter",
                      .group = Group::other,
                      .summary = "Repeat the check, and serve its findings to Prometheus",
                      .examples = "  scoutctl exporter\n"
                                  "  scoutctl exporter --listen-http 0.0.0.0:8080 --interval 2m\n"},
                     &run_exporter);
    command
        .add_option("--listen-http", options.listen,
                    "address for /metrics, /healthz and /readyz (default: 127.0.0.1:8080)")
        ->type_name("HOST:PORT");
    command
        .add_option("--interval", options.interval,
                    "shortest pause between two checks, from 1s to 5m (default: 1m)")
        ->type_name("DURATION");
    add_accept_flags(command, options.accept);
    add_rehearsal_flags(command, options.choices);
    commands.add_source_options(command);
}

}  // namespace scout::cli
