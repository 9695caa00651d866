// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "base/version.h"
#include "cli/backend/api_server.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cluster/model/objects.h"
#include "fleet/status.h"
#include "kube/client/decode_text.h"

namespace scout::cli {
namespace {

constexpr std::chrono::milliseconds version_timeout{3000};

struct VersionOptions {
    bool client = false;
};

/// The version of each component, or why it is not known.
struct Versions {
    bool client_only = false;
    Result<std::string> aggregator;
    Result<std::string> kubevirt;
};

Result<std::string> aggregator_version(kube::ApiResult<std::string> response) {
    if (response) {
        return fleet::parse_status(*response).map(
            [](const auto& status) { return status.version; });
    }
    if (response.error().error.code != Errc::not_found) {
        return fail(std::move(response.error().error));
    }
    // Only an aggregator gives a reason.
    return fail(Errc::not_found, response.error().reason.empty()
                                     ? "virt-scout's query API is not installed"
                                     : "the aggregator is 0.6.0 or older");
}

Result<std::string> installed_kubevirt_version(kube::ApiResult<std::string> response) {
    if (!response) {
        auto& error = response.error().error;
        return error.code == Errc::not_found ? fail(error.code, "KubeVirt is not installed")
                                             : fail(std::move(error));
    }
    std::vector<kube::KubeVirt> kubevirts;
    const auto take = [&kubevirts](Result<kube::KubeVirt> each) -> Status {
        if (!each) {
            return fail(std::move(each.error()));
        }
        kubevirts.push_back(std::move(*each));
        return {};
    };
    if (auto read = kube::decode_items(*response, &kube::decode_kubevirt, take); !read) {
        return fail(std::move(read.error()));
    }
    const auto* kubevirt = cluster::kubevirt_in_force(kubevirts);
    if (kubevirt == nullptr || kubevirt->observed_version.empty()) {
        return fail(Errc::not_found, "no KubeVirt object reports a version");
    }
    return kubevirt->observed_version.str();
}

Versions cluster_versions(const Session& session) {
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return {.aggregator = fail(access.error()), .kubevirt = fail(access.error())};
    }
    const auto timeout = access->request_timeout.value_or(version_timeout);
    ApiServer server(*access, session.clock());
    return {
        .aggregator = aggregator_version(server.get_once(std::string{fleet::status_path}, timeout)),
        .kubevirt = installed_kubevirt_version(
            server.get_once(kube::collection_path(kube::resources::kubevirts(), {}), timeout))};
}

boost::json::value versions_json(const Versions& versions) {
    const auto component = [&versions](const Result<std::string>& each) -> boost::json::value {
        if (versions.client_only) {
            return nullptr;
        }
        return boost::json::object{{"version", json_text_or_null(each.value_or(""))},
                                   {"error", json_text_or_null(each ? "" : each.error().message)}};
    };
    auto answer = json_answer();
    answer["client"] = boost::json::object{{"version", version}, {"commit", commit}};
    answer["aggregator"] = component(versions.aggregator);
    answer["kubevirt"] = component(versions.kubevirt);
    return answer;
}

std::string versions_text(const Versions& versions, const TableStyle& /*style*/) {
    const auto component = [](const Result<std::string>& each) {
        return shown(each ? *each : fmt::format("unknown ({})", each.error().message));
    };
    auto text = fmt::format("Client version: {} (commit {})\n", version, commit);
    if (!versions.client_only) {
        text += fmt::format("Aggregator version: {}\nKubeVirt version: {}\n",
                            component(versions.aggregator), component(versions.kubevirt));
    }
    return text;
}

int run_version(Session& session, const VersionOptions& options) {
    const auto versions = options.client
                              ? Versions{.client_only = true, .aggregator = {}, .kubevirt = {}}
                              : cluster_versions(session);
    return session.show(versions, &versions_json, &versions_text);
}

}  // namespace

void add_version_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "version",
                      .group = Group::other,
                      .summary = "Show the versions of virt-scout and KubeVirt",
                      .examples = "  scoutctl version\n  scoutctl version --client -o json\n"},
                     run_version);
    command.add_flag("--client", options.client, "show only the version of scoutctl");
    commands.add_access_options(command);
}

}  // namespace scout::cli
