// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/async/alarm.h"
#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/output/progress.h"
#include "cli/output/prose.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "collect/collect.h"
#include "collect/dump_file.h"
#include "collect/logs.h"

namespace scout::cli {
namespace {

struct CollectOptions {
    std::string file;
    bool logs = false;
};

Status check_collect_options(const CollectOptions& options, const DumpRequest& input) {
    constexpr auto formats =
        std::to_array<std::string_view>({"json", "yaml", "wide", "table", "name", "junit", "html",
                                         "jsonpath", "go-template", "custom-columns"});
    const auto word = options.file.substr(0, options.file.find('='));
    if (std::ranges::count(formats, word) > 0) {
        return fail(Errc::invalid,
                    fmt::format("-o takes a file name here, found the output format '{}'; a dump "
                                "is always JSON: use -o dump.json, or -o - for stdout",
                                word));
    }
    if (options.file.empty()) {
        return fail(
            Errc::invalid,
            "a file is required: use 'scoutctl collect -o dump.json.gz', or -o - for stdout");
    }
    if (!input.selection.ns.empty()) {
        return fail(Errc::invalid,
                    "-n is not supported: answers about one VM depend on the pods of all "
                    "namespaces");
    }
    return {};
}

/// Reads the objects once more, to know which logs matter. Missing logs are only warnings.
std::vector<std::string> collect_log_items(Session& session, const kube::ClusterAccess& access) {
    const auto dump = cluster::read_source(
        cluster::ApiSource{
            .access = access, .clock = session.clock(), .limit = std::chrono::minutes{5}},
        {cluster::Part::records});
    if (!dump) {
        session.tell("warning: no logs were read: " + dump.error().message);
        return {};
    }
    ApiServer server(access, session.clock());
    const auto timeout = access.request_timeout.value_or(std::chrono::seconds{10});
    auto logs = collect::collect_logs(dump->records, [&server, timeout](const std::string& path) {
        return server.get_once(path, timeout);
    });
    for (const auto& warning : logs.warnings) {
        session.tell("warning: " + warning);
    }
    session.tell(
        fmt::format("kept the error lines of {}; logs can hold sensitive text, so review "
                    "the ScoutPodLog items before you share the dump",
                    count_of(logs.items.size(), "log")));
    return std::move(logs.items);
}

Result<cluster::Collection> collect_with(Session& session, bool with_logs,
                                         const collect::Write& write) {
    constexpr std::chrono::seconds page_timeout{60};
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return fail(access.error());
    }
    ApiServer server(*access, session.clock());
    kube::Client client(server.transport, session.clock(),
                        {.attempt_limit = page_timeout, .attempts = 3});
    const auto throttle_limit = access->request_timeout.value_or(page_timeout);
    const auto get = [&server, &client, &session, page_timeout,
                      throttle_limit](const std::string& path) {
        const auto deadline = session.clock().steady() + throttle_limit;
        for (;;) {
            auto body = run_task(server.loop, client.get_path(path, {.limit = 2 * page_timeout}));
            if (body || body.error().status != 429) {
                return body;
            }
            const auto wait = std::max(body.error().retry_after.value_or(std::chrono::seconds{}),
                                       std::chrono::seconds{1});
            if (session.clock().steady() + wait >= deadline) {
                return body;
            }
            Alarm pause(server.loop.get_executor());
            (void)run_task(server.loop, pause.wait(wait));
        }
    };
    const auto logs = with_logs ? collect_log_items(session, *access) : std::vector<std::string>{};
    Progress progress("collecting", session.progress());
    return collect::collect(
        get, write, session.clock(),
        [&progress](std::string_view resource, std::size_t count) {
            progress.say(fmt::format("collecting {}: {}", resource, count));
        },
        logs);
}

/// Prints the summary and returns the exit code.
int report_collection(const Session& session, const cluster::Collection& collection,
                      std::string_view destination) {
    std::int64_t total = 0;
    std::vector<std::string> counts;
    std::vector<std::string> failed;
    for (const auto& each : collection.kinds) {
        total += each.objects;
        if (each.objects > 0) {
            counts.push_back(fmt::format("{} {}", each.resource.substr(0, each.resource.find('.')),
                                         each.objects));
        }
        if (!each.error.empty()) {
            session.tell("warning: " + each.error);
            failed.push_back(each.resource);
        } else if (!each.served && each.kind == "VirtualMachineInstance") {
            session.tell("warning: KubeVirt is not installed in this cluster");
        }
    }
    session.tell(fmt::format("wrote {} {} to {} ({})", total, total == 1 ? "object" : "objects",
                             destination, fmt::join(counts, ", ")));
    session.tell(
        "agents' reports are not in the dump: --from assumes the CPUs of running VMs, and has no "
        "pressure forecasts");
    if (failed.empty()) {
        return exit_code::can;
    }
    session.tell(
        fmt::format("the dump is incomplete; answers that need these kinds are unknown: {}",
                    fmt::join(failed, ", ")));
    return exit_code::unknown;
}

int collect_to_stdout(Session& session, bool with_logs) {
    bool closed = false;
    const auto collection =
        collect_with(session, with_logs, [&session, &closed](std::string_view text) {
            closed = session.show_text(text) != exit_code::can;
            return closed ? Status{fail(Errc::unavailable, "stdout is closed")} : Status{};
        });
    if (!collection) {
        // show_text() has reported its own failure.
        return closed ? exit_code::error
                      : session.fail_with(Error{collection.error()}.within("collect"));
    }
    return report_collection(session, *collection, "stdout");
}

int collect_to_file(Session& session, const std::string& path, bool with_logs) {
    auto file = collect::DumpFile::open(path);
    std::size_t bytes = 0;
    const auto write = [&file, &bytes](std::string_view text) {
        bytes += text.size();
        return file->write(text);
    };
    const auto collection = file ? collect_with(session, with_logs, write) : fail(file.error());
    if (auto written = collection ? file->commit() : fail(collection.error()); !written) {
        return session.fail_with(std::move(written.error()).within("collect"));
    }
    if (const auto limit = cluster::DumpLimits{}.file_bytes; bytes > limit) {
        session.tell(fmt::format("warning: the dump has {} MiB, but --from reads at most {} MiB",
                                 bytes >> 20U, limit >> 20U));
    }
    return report_collection(session, *collection, path);
}

int run_collect(Session& session, const CollectOptions& options) {
    if (auto checked = check_collect_options(options, session.input()); !checked) {
        return session.fail_with(std::move(checked.error()).within("collect"));
    }
    return options.file == "-" ? collect_to_stdout(session, options.logs)
                               : collect_to_file(session, options.file, options.logs);
}

}  // namespace

void add_collect_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "collect",
                      .group = Group::other,
                      .summary = "Write a dump for --from, without secrets",
                      .examples = "  scoutctl collect -o dump.json.gz\n"
                                  "  scoutctl collect --context west -o west.json\n"
                                  "  scoutctl collect -o - | jq -r '.items[].kind'\n"},
                     run_collect);
    command
        .add_option("-o,--output", options.file,
                    "JSON file to write, or - for stdout; a name that ends in .gz is compressed")
        ->type_name("FILE");
    command.add_flag("--logs", options.logs,
                     "also keep the errors that launchers and virt-handler logged about failed VMs "
                     "and migrations; logs can hold sensitive text");
    commands.add_access_options(command);
}

}  // namespace scout::cli
