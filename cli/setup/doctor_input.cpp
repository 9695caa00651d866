// SPDX-License-Identifier: Apache-2.0
#include "cli/setup/doctor_input.h"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/output/progress.h"
#include "cli/session/printed_commands.h"
#include "kube/client/query.h"
#include "kube/json/list_document.h"

namespace scout::cli {
namespace {

struct DoctorList {
    kube::Resource resource;
    kube::Selection selection = {};
    bool optional = false;  ///< the checks notice by themselves if these objects are absent
};

namespace known = kube::resources;

/// Nodes come before the Lease, whose age is measured by their heartbeats.
std::vector<DoctorList> doctor_lists(const std::string& ns) {
    const std::string admission = "admissionregistration.k8s.io";
    const kube::Selection ours{
        .space = ns,
        .labels = fmt::format("app.kubernetes.io/name in ({},{},{})", doctor::agent_name,
                              doctor::aggregator_name, doctor::exporter_name)};
    const auto named = [](const std::string& name, const std::string& in_namespace = {}) {
        return kube::Selection{.space = in_namespace, .fields = "metadata.name=" + name};
    };
    return {
        {known::nodes()},
        {{"apps", "v1", "deployments", "Deployment"}, ours},
        {{"apps", "v1", "daemonsets", "DaemonSet"}, ours},
        {known::leases(), named(doctor::aggregator_name, ns)},
        {known::pods(), ours},
        {{"", "v1", "services", "Service"}, named(doctor::aggregator_name, ns)},
        {known::config_maps(), named(doctor::ca_name, ns)},
        {known::config_maps(), named("kubeadm-config", "kube-system"), true},
        {known::custom_resource_definitions(), named("cpuprofiles.virt-scout.io")},
        {known::custom_resource_definitions(), named("scoutconfigs.virt-scout.io")},
        {known::mutating_webhook_configurations()},
        {known::validating_webhook_configurations()},
        {{admission, "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy", false}},
        {{admission, "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding",
          false}},
        {{"apiregistration.k8s.io", "v1", "apiservices", "APIService", false},
         named(doctor::api_service_name)},
        {known::scout_configs()},
        {known::kubevirts()},
        {known::plugins()},
        {known::virtual_machine_instances()},
        {known::namespaces(), {}, true},
        {known::migration_policies(), {}, true},
        {known::migrations(), {}, true},
        {{"kubevirt.io", "v1", "virtualmachines", "VirtualMachine"}, {}, true},
        {{"", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"}, {}, true},
        {{"", "v1", "persistentvolumes", "PersistentVolume", false}, {}, true},
        {known::pods(), {.labels = "kubevirt.io=virt-launcher"}, true},
        {known::pods(), {.labels = kube::component_selector}, true},
    };
}

kube::ApiResult<void> read_doctor_list(ApiServer& server, const DoctorList& list,
                                       doctor::InputReader& reader) {
    std::string next;
    do {
        kube::Query query;
        query.add("labelSelector", list.selection.labels)
            .add("fieldSelector", list.selection.fields)
            .add("limit", "100")
            .add("continue", next);
        const auto path = kube::collection_path(list.resource, list.selection.space) + query.text();
        auto page = run_task(server.loop, server.client.get_path(path));
        if (!page) {
            return tl::unexpected(std::move(page.error()));
        }
        const auto document = kube::split_list(kube::PaddedText::of(*page));
        if (!document) {
            return tl::unexpected(kube::ApiError{.error = document.error()});
        }
        next = document->continue_token;
        reader.add_list(list.resource.kind, std::move(*page));
    } while (!next.empty());
    return {};
}

/// The server's own words, without the request's path if it answered.
std::string doctor_failure(std::string_view what, const kube::ApiError& error) {
    const auto& text = error.text.empty() ? error.error.message : error.text;
    return fmt::format("failed to {}: {}", what,
                       text.substr(0, text.find_last_not_of(" \t\r\n") + 1));
}

/// Only the leader knows the agents. Another replica closes its connection after answering, so a
/// retry may reach the leader.
Result<fleet::AggregatorStatus> ask_leader_for_status(ApiServer& server) {
    constexpr int max_attempts = 12;
    constexpr std::chrono::seconds timeout{5};
    for (int attempt = 1;; ++attempt) {
        const auto body =
            run_task(server.loop,
                     server.client.get_path(std::string{fleet::status_path}, {.limit = timeout}));
        if (!body) {
            return fail(body.error().error.code,
                        doctor_failure("query the aggregator's status", body.error()));
        }
        auto status = fleet::parse_status(*body);
        if (!status || status->hears_agents || attempt == max_attempts) {
            return status;
        }
    }
}

Result<doctor::Input> read_doctor_cluster(const Session& session) {
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return fail(access.error());
    }
    ApiServer server(*access, session.clock());
    Progress progress("reading the cluster", session.progress());
    doctor::InputReader reader;
    for (const auto& list : doctor_lists(session.input().selection.ns)) {
        const auto read = read_doctor_list(server, list, reader);
        if (read) {
            continue;
        }
        const auto& error = read.error();
        auto why = doctor_failure("list " + kube::display_name(list.resource), error);
        // Without a usable API server, every further request would wait for its timeout.
        if (error.status == 0 || (list.resource.kind == "Node" && error.status != 403)) {
            return fail(error.error.code, std::move(why));
        }
        if (error.status == 404) {
            reader.add_unserved(list.resource.kind);
        } else if (!list.optional) {
            reader.add_failure(list.resource.kind, std::move(why));
        }
    }
    if (reader.has_hyperconverged()) {
        // Only a fix needs it, and says so if it is absent.
        static_cast<void>(read_doctor_list(
            server, {{"hco.kubevirt.io", "v1beta1", "hyperconvergeds", "HyperConverged"}}, reader));
    }
    auto input = reader.take();
    input.live = true;
    input.status = fail(Errc::refused, "only the aggregator knows them, and it was not asked");
    if (!session.input().live) {
        input.status = ask_leader_for_status(server);
    }
    return input;
}

Result<doctor::Input> read_doctor_dump(const Session& session) {
    const auto& paths = session.input().paths;
    Progress progress("reading the dump", session.progress());
    doctor::InputReader reader;
    if (auto read = reader.read_files({paths.begin(), paths.end()}, {}); !read) {
        return fail(std::move(read.error()));
    }
    auto input = reader.take();
    if (input.dump.files == 0) {
        return fail(Errc::invalid, "--from: found no .yaml, .yml or .json files");
    }
    return input;
}

/// The access flags of this command line, under Helm's names.
std::string helm_access_flags(const AccessRequest& access) {
    std::string flags;
    const auto add = [&flags](std::string_view flag, const std::string& value) {
        flags += value.empty() ? "" : fmt::format(" {} {}", flag, quoted_argument(value));
    };
    add("--kubeconfig", access.kubeconfig);
    add("--kube-context", access.context);
    add("--kube-as-user", access.as_user);
    for (const auto& group : access.as_groups) {
        add("--kube-as-group", group);
    }
    return flags;
}

}  // namespace

Result<doctor::Input> read_doctor_input(const Session& session) {
    const auto& request = session.input();
    if (request.live && !request.paths.empty()) {
        return fail(Errc::invalid, "expected --from or --live, found both");
    }
    if (!request.selection.ns.empty() && !kube::is_path_segment(request.selection.ns)) {
        return fail(Errc::invalid, fmt::format("--namespace: expected a namespace, found '{}'",
                                               request.selection.ns));
    }
    auto input = session.asks_live() ? read_doctor_cluster(session) : read_doctor_dump(session);
    if (input) {
        input->ns = request.selection.ns;
        input->helm_access = helm_access_flags(request.access);
    }
    return input;
}

}  // namespace scout::cli
