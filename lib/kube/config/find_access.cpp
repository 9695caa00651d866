// SPDX-License-Identifier: Apache-2.0
#include "kube/config/find_access.h"

#include <cstdlib>
#include <string>
#include <utility>

namespace scout::kube {
namespace {

std::string variable(const char* name) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): see the header
    return value == nullptr ? std::string{} : value;
}

std::string variable(const char* name, const char* fallback) {
    auto value = variable(name);
    return value.empty() ? variable(fallback) : value;
}

Result<ClusterAccess> with_proxy(Result<ClusterAccess> access, const ProxyVariables& variables) {
    if (access && !access->proxy) {
        auto proxy = proxy_for(access->server, variables);
        if (!proxy) {
            return fail(std::move(proxy.error()));
        }
        access->proxy = *std::move(proxy);
    }
    return access;
}

}  // namespace

AccessPlaces places_of_environment() {
    AccessPlaces places;
    places.kubeconfig.environment = variable("KUBECONFIG");
    places.kubeconfig.home = variable("HOME");
    places.pod.host = variable("KUBERNETES_SERVICE_HOST");
    places.pod.port = variable("KUBERNETES_SERVICE_PORT");
    places.proxy = {.https_proxy = variable("HTTPS_PROXY", "https_proxy"),
                    .no_proxy = variable("NO_PROXY", "no_proxy")};
    return places;
}

Result<ClusterAccess> find_access(const AccessPlaces& places) {
    const auto files = read_kubeconfigs(places.kubeconfig);
    if (files) {
        return with_proxy(access_from_kubeconfig(*files, places.options), places.proxy);
    }
    const bool chosen = !places.kubeconfig.chosen.empty() || !places.options.context.empty();
    if (chosen || files.error().code != Errc::not_found) {
        return fail(files.error());
    }
    auto access = access_in_cluster(places.pod);
    if (!access && access.error().code == Errc::not_found) {
        return fail(files.error());
    }
    return access;
}

}  // namespace scout::kube
