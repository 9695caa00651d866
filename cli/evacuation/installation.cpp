// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/installation.h"

#include <chrono>
#include <string>

#include <fmt/format.h>

#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cluster/model/query_api.h"
#include "kube/kubevirt/scout_config.h"

namespace scout::cli {

bool scout_is_absent(const Session& session) {
    if (!session.reads_objects() || !session.asks_live()) {
        return false;
    }
    const auto access = find_access(session.input().access);
    if (!access) {
        return false;
    }
    ApiServer server(*access, session.clock());
    const auto is_absent = [&server](const std::string& path) {
        constexpr unsigned not_found = 404;
        constexpr std::chrono::seconds timeout{5};
        kube::CallOptions options;
        options.limit = timeout;
        const auto response = run_task(server.loop, server.client.get_path(path, options));
        return !response && response.error().status == not_found;
    };
    return is_absent(cluster::query_api) &&
           is_absent(fmt::format("/apis/virt-scout.io/v1alpha1/scoutconfigs/{}",
                                 kube::ScoutConfig::name_in_force));
}

}  // namespace scout::cli
