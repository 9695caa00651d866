// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/described_json.h"
#include "cli/backend/api_server.h"
#include "cli/output/style.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/dry_run_flag.h"
#include "cli/setup/leftovers.h"
#include "doctor/input.h"

namespace scout::cli {
namespace {

struct CleanupOptions {
    bool dry_run = false;
};

boost::json::value cleanup_json(const Cleanup& cleanup) {
    // Errors quote the server, which may send any bytes.
    return boost::json::parse(
        valid_utf8(boost::json::serialize(described::write(cleanup, described::Empty::keep))));
}

std::string cleanup_table(const Cleanup& cleanup, const TableStyle& /*style*/) {
    const auto* remark = cleanup.dry_run ? " (dry run)" : "";
    std::string out;
    for (const auto& object : cleanup.deleted) {
        out += fmt::format("{} deleted{}\n", shown(object), remark);
    }
    for (const auto& node : cleanup.nodes) {
        out += fmt::format("Node/{} cleaned{}\n", shown(node), remark);
    }
    if (!cleanup.errors.empty()) {
        return out + "The cleanup is incomplete. Fix the errors and run it again.\n";
    }
    return out.empty() ? "There is nothing to remove.\n" : out;
}

int run_cleanup(Session& session, const CleanupOptions& options) {
    const auto& given = session.input().selection.ns;
    const auto ns = given.empty() ? std::string{doctor::default_namespace} : given;
    if (!kube::is_path_segment(ns)) {
        return session.fail_with(
            {Errc::invalid, fmt::format("--namespace: expected a namespace, found '{}'", ns)});
    }
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return session.fail_with(access.error());
    }
    ApiServer server(*access, session.clock());
    const auto cleanup = remove_leftovers(server, ns, options.dry_run);
    if (!cleanup) {
        return session.fail_with(cleanup.error());
    }
    auto code = exit_code::can;
    for (const auto& error : cleanup->errors) {
        code = session.fail_with({Errc::unavailable, error});
    }
    return session.show(*cleanup, &cleanup_json, &cleanup_table, code);
}

}  // namespace

void add_cleanup_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "cleanup",
                      .summary = "Remove what virt-scout left in a cluster after an uninstall",
                      .examples = "  scoutctl cleanup --dry-run\n"
                                  "  scoutctl cleanup -n infra-virt-scout\n"},
                     &run_cleanup);
    add_dry_run_flag(command, options.dry_run, "show what would be removed, and change nothing");
    commands.add_namespace_option(command);
    command.get_option("--namespace")
        ->description("namespace in which virt-scout ran (default: virt-scout)");
    commands.add_access_options(command);
}

}  // namespace scout::cli
