// SPDX-License-Identifier: Apache-2.0
#include "cli/preflight/check_query.h"

#include <chrono>
#include <utility>

#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/output/progress.h"
#include "cluster/model/query_api.h"

namespace scout::cli {

Result<std::string> run_check_query(const Session& session, const std::string& path,
                                    const kube::Query& query) {
    constexpr std::chrono::seconds limit{65};
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return fail(access.error());
    }
    const Progress progress("checking", session.progress());
    ApiServer server(*access, session.clock());
    kube::Client client(server.transport, session.clock(), {.attempt_limit = limit, .attempts = 1});
    auto text = run_task(
        server.loop, client.get_path(cluster::query_api + path + query.text(), {.limit = limit}));
    if (text) {
        return std::move(*text);
    }
    auto& failure = text.error();
    if (!failure.reason.empty()) {
        failure.error.message = failure.text;
    } else if (failure.error.code == Errc::not_found) {
        failure.error.message +=
            "; this command needs virt-scout's query API in the cluster (see 'scoutctl doctor'); "
            "without it, preflight can compare two dumps with --from and --target-from";
    }
    return fail(failure.error);
}

}  // namespace scout::cli
