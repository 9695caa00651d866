// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/cluster_access.h"

#include "kube/config/find_access.h"

namespace scout::cli {

Result<kube::ClusterAccess> find_access(const AccessRequest& request) {
    auto places = kube::places_of_environment();
    places.kubeconfig.chosen = request.kubeconfig;
    places.options = {.context = request.context, .allow_insecure = request.insecure};
    auto access = kube::find_access(places);
    if (access && access->exec) {
        access->exec->attended = true;
    }
    return access;
}

}  // namespace scout::cli
