// SPDX-License-Identifier: Apache-2.0
#include "cli/setup/leftovers.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "cli/backend/run_task.h"
#include "cluster/evacuation/hook_plugin.h"
#include "cluster/levels/levels.h"
#include "cluster/model/cpu_profile.h"
#include "cluster/policy/move_policy.h"
#include "cluster/policy/tuned_policy.h"
#include "doctor/input.h"
#include "doctor/object.h"
#include "kube/client/query.h"

namespace scout::cli {
namespace {

/// Objects that may be ours, and the test that decides it.
struct Leftover {
    kube::Resource resource;
    kube::Selection selection;
    bool (*is_ours)(const doctor::Object&);
};

kube::Selection select_name(std::string_view name, std::string ns = {}) {
    return {.space = std::move(ns), .fields = fmt::format("metadata.name={}", name)};
}

/// `map` is "labels" or "annotations". A JSON null if the key is absent.
const doctor::Object& metadata_entry(const doctor::Object& object, std::string_view map,
                                     std::string_view key) {
    auto escaped = std::string{key};
    escaped.replace(escaped.find('/'), 1, "~1");
    return doctor::part(object, fmt::format("/metadata/{}/{}", map, escaped));
}

bool is_terminating(const doctor::Object& object) {
    return !doctor::text(object, "/metadata/deletionTimestamp").empty();
}

bool has_our_name(const doctor::Object& /*object*/) {
    return true;
}

bool is_our_api_service(const doctor::Object& service) {
    return doctor::text(service, "/spec/service/name") == doctor::aggregator_name;
}

bool is_our_webhook(const doctor::Object& configuration) {
    return std::ranges::all_of(doctor::items(configuration, "/webhooks"), [](const auto& webhook) {
        return doctor::text(webhook, "/name").ends_with(".virt-scout.io");
    });
}

bool is_our_plugin(const doctor::Object& plugin) {
    return !doctor::entry(doctor::items(plugin, "/spec/nodeHooks"), "/socket", cluster::hook_socket)
                .is_null();
}

/// The policies that the leader would delete: those of one migration, and those with an expiry.
bool is_temporary_policy(const doctor::Object& policy) {
    const auto vmi = doctor::text(metadata_entry(policy, "labels", cluster::move_policy_label), "");
    const auto& expires = metadata_entry(policy, "annotations", cluster::expires_annotation);
    return (!vmi.empty() && doctor::name_of(policy) == cluster::move_policy_name(vmi)) ||
           (doctor::text(metadata_entry(policy, "labels", cluster::tune_label), "") == "true" &&
            !doctor::text(expires, "").empty());
}

/// Users who bring their own certificate create an object of the same name.
bool is_our_ca(const doctor::Object& object) {
    return std::ranges::any_of(
        doctor::items(object, "/metadata/managedFields"), [](const auto& fields) {
            return doctor::text(fields, "/manager").starts_with("virt-scout") &&
                   doctor::text(fields, "/operation") == "Apply";
        });
}

/// What blocks other requests comes first.
std::vector<Leftover> possible_leftovers(const std::string& ns) {
    namespace known = kube::resources;
    const auto& mutating = known::mutating_webhook_configurations();
    const auto& crds = known::custom_resource_definitions();
    return {
        {known::plugins(), select_name(cluster::hook_plugin_name), &is_our_plugin},
        {{"apiregistration.k8s.io", "v1", "apiservices", "APIService", false},
         select_name(doctor::api_service_name),
         &is_our_api_service},
        {mutating, select_name("virt-scout-first"), &is_our_webhook},
        {mutating, select_name("virt-scout-grace"), &is_our_webhook},
        {mutating, select_name("virt-scout-target"), &is_our_webhook},
        {known::validating_webhook_configurations(), select_name("virt-scout-policies"),
         &is_our_webhook},
        {known::migration_policies(), {}, &is_temporary_policy},
        {known::leases(), select_name(doctor::aggregator_name, ns), &has_our_name},
        {known::secrets(), select_name(doctor::ca_name, ns), &is_our_ca},
        {known::config_maps(), select_name(doctor::ca_name, ns), &is_our_ca},
        {crds, select_name("scoutconfigs.virt-scout.io"), &has_our_name},
        {crds, select_name("cpuprofiles.virt-scout.io"), &has_our_name},
        {crds, select_name("migrationpreflights.virt-scout.io"), &has_our_name},
    };
}

Result<doctor::Object> parse_list_page(const std::string& body) {
    constexpr std::size_t max_depth = 128;  // schemas of CRDs are deep
    boost::json::parse_options options;
    options.max_depth = max_depth;
    boost::system::error_code error;
    auto page = boost::json::parse(body, error, {}, options);
    if (error || !page.is_object() || !page.get_object().contains("items")) {
        return fail(Errc::invalid, "expected a list in JSON, found another response");
    }
    return page;
}

/// The objects for which `wanted` is true. A kind that is not served has no objects.
Result<std::vector<doctor::Object>> list_matching(
    ApiServer& server, const kube::Resource& resource, const kube::Selection& selection,
    const std::function<bool(const doctor::Object&)>& wanted) {
    std::vector<doctor::Object> found;
    std::string next;
    do {
        kube::Query query;
        query.add("fieldSelector", selection.fields).add("limit", "100").add("continue", next);
        const auto path = kube::collection_path(resource, selection.space) + query.text();
        const auto body = run_task(server.loop, server.client.get_path(path));
        if (!body && body.error().status == 404) {
            break;
        }
        const auto page = kube::plain(body).and_then(&parse_list_page);
        if (!page) {
            return fail(page.error().code,
                        fmt::format("failed to list {}: {}", kube::display_name(resource),
                                    page.error().message));
        }
        for (const auto& item : doctor::items(*page, "/items")) {
            if (wanted(item)) {
                found.emplace_back(
                    boost::json::object{{"metadata", doctor::part(item, "/metadata")}});
            }
        }
        next = doctor::text(*page, "/metadata/continue");
    } while (!next.empty());
    return found;
}

kube::Resource cluster_role_bindings() {
    return {"rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding", false};
}

/// Whether the aggregator's account is known to be gone, as after the deletion of its namespace.
bool has_no_account(ApiServer& server) {
    const auto found = list_matching(server, {"", "v1", "serviceaccounts", "ServiceAccount"},
                                     select_name(doctor::aggregator_name), &has_our_name);
    return found && found->empty();
}

/// An aggregator that is still terminating needs its account and its ClusterRoleBinding to write.
/// Returns whether the binding has outlived the account.
Result<bool> check_uninstalled(ApiServer& server) {
    const kube::Resource deployments{"apps", "v1", "deployments", "Deployment"};
    for (const auto& resource : {deployments, cluster_role_bindings()}) {
        const auto found = list_matching(server, resource, select_name(doctor::aggregator_name),
                                         std::not_fn(&is_terminating));
        if (!found) {
            return fail(found.error());
        }
        if (!found->empty()) {
            if (resource.kind != deployments.kind && has_no_account(server)) {
                return true;
            }
            return fail(Errc::refused,
                        fmt::format("virt-scout is still installed: the {} {} exists; run 'helm "
                                    "uninstall' or 'kubectl delete -k' first",
                                    resource.kind, doctor::aggregator_name));
        }
    }
    return false;
}

/// Returns whether the request changed the object. One that is already gone is no error.
bool record_request(const kube::ApiResult<void>& result, Cleanup& cleanup) {
    if (!result && result.error().status != 404) {
        cleanup.errors.push_back(result.error().error.message);
    }
    return result.has_value();
}

void delete_leftover(ApiServer& server, const Leftover& leftover, Cleanup& cleanup) {
    const auto found = list_matching(
        server, leftover.resource, leftover.selection,
        [&leftover](const auto& each) { return !is_terminating(each) && leftover.is_ours(each); });
    if (!found) {
        cleanup.errors.push_back(found.error().message);
        return;
    }
    for (const auto& object : *found) {
        const auto name = doctor::name_of(object);
        auto request = server.client.remove(
            {.resource = leftover.resource, .object = {doctor::namespace_of(object), name}},
            {.uid = doctor::text(object, "/metadata/uid"), .resource_version = {}},
            {.dry_run = cleanup.dry_run});
        if (record_request(run_task(server.loop, std::move(request)), cleanup)) {
            cleanup.deleted.push_back(fmt::format("{}/{}", leftover.resource.kind, name));
        }
    }
}

bool has_our_metadata(const doctor::Object& node) {
    return !metadata_entry(node, "labels", cluster::level_label).is_null() ||
           !metadata_entry(node, "annotations", cluster::profile_annotation).is_null() ||
           !metadata_entry(node, "annotations", cluster::former_profile_annotation).is_null();
}

void clean_nodes(ApiServer& server, Cleanup& cleanup) {
    const auto& resource = kube::resources::nodes();
    const auto found = list_matching(server, resource, {}, &has_our_metadata);
    if (!found) {
        cleanup.errors.push_back(found.error().message);
        return;
    }
    const auto patch = fmt::format(
        R"({{"metadata":{{"labels":{{"{}":null}},"annotations":{{"{}":null,"{}":null}}}}}})",
        cluster::level_label, cluster::profile_annotation, cluster::former_profile_annotation);
    for (const auto& node : *found) {
        const auto name = doctor::name_of(node);
        auto request = server.client.merge_patch({.resource = resource, .object = {{}, name}},
                                                 patch, {.dry_run = cleanup.dry_run});
        if (record_request(kube::without_body(run_task(server.loop, std::move(request))),
                           cleanup)) {
            cleanup.nodes.push_back(name);
        }
    }
}

}  // namespace

Result<Cleanup> remove_leftovers(ApiServer& server, const std::string& ns, bool dry_run) {
    const auto has_bindings = check_uninstalled(server);
    if (!has_bindings) {
        return fail(has_bindings.error());
    }
    Cleanup cleanup{.dry_run = dry_run};
    for (const auto& leftover : possible_leftovers(ns)) {
        delete_leftover(server, leftover, cleanup);
    }
    // Whoever creates the namespace again would get these rights.
    if (*has_bindings) {
        for (const auto* name :
             {doctor::agent_name, "virt-scout-preflight", doctor::aggregator_name}) {
            delete_leftover(server, {cluster_role_bindings(), select_name(name), &has_our_name},
                            cleanup);
        }
    }
    clean_nodes(server, cleanup);
    return cleanup;
}

}  // namespace scout::cli
