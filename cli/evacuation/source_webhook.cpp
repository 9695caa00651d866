// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/source_webhook.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "cli/backend/api_server.h"
#include "doctor/input.h"
#include "kube/client/query.h"
#include "kube/client/resource.h"

namespace scout::cli {
namespace {

// Names from daemonset/base/policy-lint.yaml.
constexpr const char* source_configuration = "virt-scout-policies";
constexpr const char* source_webhook = "source.virt-scout.io";

bool list_source_configuration(const Session& session, doctor::InputReader& reader) {
    constexpr std::chrono::seconds timeout{5};
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return false;
    }
    const auto& resource = kube::resources::validating_webhook_configurations();
    kube::Query query;
    query.add("fieldSelector", std::string{"metadata.name="} + source_configuration)
        .add("limit", "100");
    ApiServer server(*access, session.clock());
    auto list = server.get_once(kube::collection_path(resource, {}) + query.text(), timeout);
    if (list) {
        reader.add_list(resource.kind, std::move(*list));
    }
    return list.has_value();
}

bool lacks_source_webhook(const std::vector<cluster::WebhookConfiguration>& configurations) {
    return std::ranges::none_of(configurations, [](const auto& each) {
        return each.meta.name == source_configuration &&
               std::ranges::count(each.webhooks, source_webhook) > 0;
    });
}

}  // namespace

bool source_webhook_is_missing(const Session& session) {
    if (!session.asks_live()) {
        const auto& configurations = session.webhooks();
        return configurations && lacks_source_webhook(*configurations);
    }
    doctor::InputReader reader;
    if (!session.asks_cluster() || !list_source_configuration(session, reader)) {
        return false;
    }
    const auto input = reader.take();
    const auto kind = kube::resources::validating_webhook_configurations().kind;
    if (input.why_unread(kind)) {
        return false;
    }
    const auto* const found = input.find(kind, source_configuration);
    return found == nullptr ||
           doctor::entry(doctor::items(*found, "/webhooks"), "/name", source_webhook).is_null();
}

}  // namespace scout::cli
