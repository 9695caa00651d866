// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/source_webhook.h"

#include <chrono>
#include <string>
#include <utility>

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

/// cluster::Objects has no webhook configurations, so this is a second pass over the dump.
bool read_dump_again(const Session& session, doctor::InputReader& reader) {
    const auto& paths = session.input().paths;
    return reader.read_files({paths.begin(), paths.end()}, {}).has_value();
}

}  // namespace

bool source_webhook_is_missing(const Session& session) {
    doctor::InputReader reader;
    if (!session.asks_cluster() ||
        !(session.asks_live() ? list_source_configuration(session, reader)
                              : read_dump_again(session, reader))) {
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
