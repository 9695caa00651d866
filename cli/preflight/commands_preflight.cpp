// SPDX-License-Identifier: Apache-2.0
#include <array>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/os/files.h"
#include "base/text/percent.h"
#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/output/progress.h"
#include "cli/output/text.h"
#include "cli/preflight/render_preflight.h"
#include "cli/session/request.h"
#include "cluster/model/query_api.h"
#include "fleet/dump_fleet.h"
#include "kube/client/query.h"
#include "preflight/judge.h"

/// `preflight` and `probe`.
namespace scout::cli {
namespace {

using preflight::Report;

/// Of the cluster's aggregator, once, and for as long as the API server waits.
template <class Answer>
Result<Answer> ask(const Session& session, const Request& request, const std::string& path,
                   kube::Query query) {
    constexpr std::chrono::seconds limit{65};
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return fail(access.error());
    }
    const Progress progress("checking", session.progress());
    ApiServer server(*access, session.clock());
    kube::Client client(server.transport, session.clock(), {.attempt_limit = limit, .attempts = 1});
    query.add("to", request.target).add("throughput", request.preflight.throughput ? "true" : "");
    auto text = run_task(
        server.loop, client.get_path(cluster::query_api + path + query.text(), {.limit = limit}));
    if (text) {
        return preflight::from_json<Answer>(*text);
    }
    auto& failure = text.error();
    if (!failure.reason.empty()) {
        failure.error.message = failure.text;
    } else if (failure.error.code == Errc::not_found) {
        failure.error.message +=
            "; the cluster has no query API of virt-scout: is it installed there?";
    }
    return fail(failure.error);
}

Result<Report> ask_aggregator(const Session& session, const Request& request,
                              const preflight::Wish& wish) {
    if (wish.space.empty() && !wish.names.empty()) {
        return fail(Errc::invalid, "expected NAMESPACE/NAME of a VMI, found " + request.subject);
    }
    const auto space = wish.space.empty() ? "" : "/namespaces/" + percent_encode(wish.space);
    const auto vmi =
        wish.names.empty() ? "" : "/virtualmachineinstances/" + percent_encode(wish.names.front());
    auto report = ask<Report>(session, request, space + vmi + "/preflight",
                              kube::Query{}
                                  .add("labelSelector", wish.selector)
                                  .add("targetNamespace", wish.target_space));
    return report && report->vms.empty() ? fail(Errc::invalid, "the aggregator's answer has no VM")
                                         : std::move(report);
}

Result<preflight::Snapshot> read_snapshot(const Session& session, const char* option,
                                          const std::vector<std::string>& paths) {
    preflight::SnapshotReader reader;
    Progress progress("reading the dump", session.progress());
    if (auto read = reader.read_files({paths.begin(), paths.end()}); !read) {
        return fail(std::move(read.error()).within(option));
    }
    auto snapshot = reader.take();
    progress.end();
    fleet::tell_left_out(snapshot.dump.left_out,
                         [&session](std::string_view line) { session.tell(line); });
    if (snapshot.documents.empty() && snapshot.dump.objects.nodes.empty()) {
        return fail(Error{
            Errc::invalid,
            "expected objects of a cluster in files that end in .yaml, .yml or .json, found none"}
                        .within(option));
    }
    return snapshot;
}

Result<preflight::Observed> read_observed(const std::string& file) {
    if (file.empty()) {
        return {};
    }
    auto seen = read_file(file).and_then(&preflight::from_json<preflight::Observed>);
    if (seen && !seen->path && seen->from_source.ports.empty() && seen->from_target.ports.empty()) {
        seen = fail(Errc::invalid,
                    "expected path, fromSource or fromTarget, as 'scoutctl probe -o json' writes "
                    "them, found none");
    }
    return seen ? seen : fail(std::move(seen.error()).within("--observed"));
}

Result<Report> judge_dumps(Session& session, const Request& request, const preflight::Wish& wish) {
    const auto at = moment_of(request.at);
    const auto map = at ? session.map() : fail(at.error());
    const auto observed = map ? read_observed(request.preflight.observed) : fail(map.error());
    const auto source =
        observed ? read_snapshot(session, "--from", session.input().paths) : fail(observed.error());
    const auto target =
        source ? read_snapshot(session, "--target-from", request.preflight.target_paths)
               : fail(source.error());
    if (!target) {
        return fail(target.error());
    }
    const Progress progress(session.waits_for(), session.progress());
    return preflight::check_offline(*source, *target, wish, *observed, *map,
                                    at->value_or(session.clock().wall()));
}

}  // namespace

int run_preflight(Session& session, const Request& request) {
    if (request.subject.empty() && !request.all_vms) {
        return session.fail_with({Errc::invalid, "preflight: expected a VM, or --all"});
    }
    const auto& asked = request.preflight;
    preflight::Wish wish{asked.space,     {}, asked.selector, request.target, asked.target_space,
                         asked.throughput};
    if (!request.all_vms) {
        const auto slash = request.subject.find('/');
        wish.names = {request.subject.substr(slash + 1)};
        wish.space = slash == std::string::npos ? wish.space : request.subject.substr(0, slash);
    }
    auto report = session.asks_dump() ? judge_dumps(session, request, wish)
                                      : ask_aggregator(session, request, wish);
    if (!report) {
        return session.fail_with(std::move(report.error()).within("preflight"));
    }
    constexpr std::array codes{exit_code::can, exit_code::unknown, exit_code::cannot};
    const int code = codes.at(static_cast<std::size_t>(report->overall_result));
    return session.format() == Format::junit
               ? session.show_text(to_junit(*report), code)
               : session.show(PreflightListing{*std::move(report), request.all_vms}, code);
}

int run_probe(Session& session, const Request& request) {
    auto seen = ask<preflight::Observed>(
        session, request, "/nodes/" + percent_encode(request.subject) + "/probe", {});
    return seen ? session.show(ProbeListing{seen->path.value_or(probe::Path{})})
                : session.fail_with(std::move(seen.error()).within("probe"));
}

}  // namespace scout::cli
