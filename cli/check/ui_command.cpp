// SPDX-License-Identifier: Apache-2.0
#include <cstdint>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>

#include "cli/check/accept_flags.h"
#include "cli/check/check_input.h"
#include "cli/check/page_data.h"
#include "cli/check/page_feed.h"
#include "cli/check/page_server.h"
#include "cli/output/plugin_wording.h"
#include "cli/placement/rehearsal_flags.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cluster/source/api_reader.h"

namespace scout::cli {
namespace {

struct UiOptions {
    std::uint16_t port = 0;
    rehearsal::Choices choices;
    AcceptFlags accept;
};

/// Reads with a copy of the session, so that the kubeconfig and the gaps are read again too.
Result<std::string> gather_page_data(Session session, const UiOptions& options) {
    auto accept = read_accept_rules(options.accept, session.clock().wall());
    const auto input = accept ? read_check_input(session, options.choices, false, check::Use::page)
                              : fail(accept.error());
    if (!input) {
        return fail(input.error());
    }
    const auto report = check::examine(**input, {.accept = std::move(*accept)});
    const auto data = page_data(session, **input, report, false);
    const auto* wording = session.plugin_wording();
    return wording == nullptr ? data : wording->apply(data);
}

int run_ui(Session& session, const UiOptions& options) {
    if (!session.for_people()) {
        return session.fail_with(
            {Errc::invalid, "ui has no output formats: use 'scoutctl check -o json'"});
    }
    cluster::ClusterWatches watches;
    auto reader = session;
    reader.follow(watches);
    PageFeed feed({.gather = [&reader, &options] { return gather_page_data(reader, options); },
                   .poll = [&watches] { return watches.poll(); }},
                  session.clock());
    // This may replace the process with scoutctl-fleet, so it comes before the port is opened.
    feed.refresh();
    if (!feed.status()) {
        return session.fail_with(feed.status().error());
    }
    reader.silence();
    int code = exit_code::can;
    const auto served = serve_page(options.port, feed, [&session, &code](const std::string& url) {
        session.tell("Open this URL in a browser. Press Ctrl-C to stop.");
        code = session.show_text(url + "\n");
        return code == exit_code::can;
    });
    return served ? code : session.fail_with(served.error());
}

}  // namespace

void add_ui_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "ui",
                      .group = Group::everyday,
                      .summary = "Serve a live page of the cluster on this machine",
                      .examples = "  scoutctl ui\n  scoutctl ui --port 8080 --context prod\n"
                                  "  scoutctl ui --from must-gather/\n"},
                     &run_ui);
    command.add_option("--port", options.port, "port on 127.0.0.1 (default: a free one)")
        ->type_name("N");
    add_accept_flags(command, options.accept);
    add_rehearsal_flags(command, options.choices);
    commands.add_source_options(command);
}

}  // namespace scout::cli
