// SPDX-License-Identifier: Apache-2.0
#include "aggregator/query/cluster_questions.h"

#include <memory>

#include "aggregator/query/query.h"

namespace scout::aggregator {
namespace {

Status check_readable(const ClusterObjects& objects, Cached informer) {
    switch (informer) {
        case Cached::nodes:
            return kube::expect_readable(objects.nodes, "nodes");
        case Cached::kubevirts:
            return kube::expect_readable(objects.kubevirts, "KubeVirt objects");
        case Cached::vmis:
            return kube::expect_readable(objects.vmis, "VMIs");
        case Cached::cpu_profiles:
            return kube::expect_readable(objects.cpu_profiles, "CPUProfiles");
        case Cached::migrations:
            return kube::expect_readable(objects.migrations, "migrations");
        case Cached::launchers:
            return kube::expect_readable(objects.launchers, "launcher pods");
        case Cached::policies:
            return kube::expect_readable(objects.policies, "MigrationPolicies");
        case Cached::namespaces:
            return kube::expect_readable(objects.namespaces, "namespaces");
        case Cached::configs:
            return kube::expect_readable(objects.configs, "ScoutConfigs");
        case Cached::plugins:
            // KubeVirt before 1.9 has no plugins.
            return objects.plugins.reflector().state() == kube::ReflectorState::absent
                       ? Status{}
                       : kube::expect_readable(objects.plugins, "plugins");
    }
    return fail(Errc::internal, "the query needs an unknown informer");
}

}  // namespace

ClusterQuestions::ClusterQuestions(Sources sources, cluster::LevelOptions levels,
                                   BlockingPool& pool, const Clock& clock)
    : context_{.objects = sources.objects,
               .settings = sources.settings,
               .history = sources.history,
               .client = sources.client,
               .pool = pool,
               .clock = clock,
               .leads = std::move(sources.leads),
               .levels = std::move(levels)} {
    if (context_.levels.map != nullptr) {
        context_.map = std::make_shared<const migration::CpuMap>(*context_.levels.map);
    }
}

Task<Result<std::string>> ClusterQuestions::answer(Question question) {
    const auto& query = *question.query;
    if (query.needs_preflight && !context_.preflight.check) {
        co_return fail(Errc::not_found,
                       "pre-flight is not installed in this cluster; set the Helm chart's "
                       "value preflight.enabled=true");
    }
    if (auto valid = check_parameters(question); !valid) {
        co_return fail(std::move(valid.error()));
    }
    for (const auto informer : query.informers) {
        if (auto readable = check_readable(context_.objects, informer); !readable) {
            co_return fail(std::move(readable.error()));
        }
    }
    auto response = co_await query.handler.value(&context_, std::move(question));
    co_return response;
}

}  // namespace scout::aggregator
