// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/rights.h"

#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/result.h"
#include "cli/backend/run_task.h"
#include "cli/drain/live_cluster.h"
#include "drain/disks/writes.h"
#include "drain/lookup.h"
#include "drain/plan.h"
#include "kube/auth/reviews.h"
#include "kube/client/api_error.h"
#include "kube/client/resource.h"

namespace scout::cli {
namespace {

/// One right, on each of these objects. A cluster-wide grant covers them all.
struct Right {
    kube::AccessQuestion question;
    std::vector<kube::ObjectName> objects;
};

std::vector<kube::ObjectName> vm_objects(const drain::Names& vms) {
    std::vector<kube::ObjectName> out;
    for (const auto& vm : vms) {
        out.push_back(drain::object_name(vm));
    }
    return out;
}

std::vector<kube::ObjectName> namespaces_of(const drain::Names& vms) {
    std::vector<kube::ObjectName> out;
    for (const auto& vm : vm_objects(vms)) {
        if (out.empty() || out.back().space != vm.space) {
            out.push_back({.space = vm.space, .name = {}});
        }
    }
    return out;
}

Right right(const char* verb, kube::Resource resource, std::vector<kube::ObjectName> objects,
            const char* subresource = "") {
    return {.question = {.verb = verb, .resource = std::move(resource), .subresource = subresource},
            .objects = std::move(objects)};
}

std::vector<Right> rights_for(const Changes& changes) {
    namespace api = kube::resources;
    std::vector<kube::ObjectName> nodes;
    nodes.reserve(changes.nodes.size());
    for (const auto& node : changes.nodes) {
        nodes.push_back({.space = {}, .name = node});
    }
    auto migrated = changes.migrated;
    migrated.insert(changes.disks_moved.begin(), changes.disks_moved.end());
    const auto spaces = namespaces_of(migrated);
    const auto disk_spaces = namespaces_of(changes.disks_moved);
    const auto& claims = resource_of_kind("PersistentVolumeClaim");
    const std::vector<kube::ObjectName> watched(nodes.empty() ? 0 : 1);
    const auto started = vm_objects(changes.started);
    return {right("get", api::nodes(), nodes),
            right("patch", api::nodes(), nodes),
            right("watch", api::virtual_machine_instances(), watched),
            right("watch", api::migrations(), watched),
            right("get", api::virtual_machine_instances(), spaces),
            right("create", api::migrations(), spaces),
            right("delete", api::migrations(), spaces),
            right("list", api::migrations(), disk_spaces),
            right("list", api::pods(), disk_spaces),
            right("get", claims, disk_spaces),
            right("create", claims, disk_spaces),
            right("patch", claims, disk_spaces),
            right("get", vm_resource(), vm_objects(changes.disks_moved)),
            right("patch", vm_resource(), vm_objects(changes.disks_moved)),
            right("get", vm_resource(), started),
            right("list", vm_resource(), std::vector<kube::ObjectName>(started.empty() ? 0 : 1)),
            right("create", api::pods(), vm_objects(changes.evicted), "eviction"),
            right("get", api::virtual_machine_instances(), started),
            right("update", vm_actions_resource(), vm_objects(changes.stopped), "stop"),
            right("update", vm_actions_resource(), started, "start")};
}

Result<bool> is_allowed(LiveCluster& cluster, kube::AccessQuestion question,
                        kube::ObjectName object) {
    question.object = std::move(object);
    kube::Reviews reviews(cluster.server().client);
    return kube::plain(run_task(cluster.server().loop, reviews.may_we(question)))
        .map([](const kube::AccessDecision& decision) { return decision.allowed; });
}

}  // namespace

Status check_rights(LiveCluster& cluster, const Changes& changes) {
    std::set<std::string> lacking;
    for (const auto& [question, objects] : rights_for(changes)) {
        if (objects.empty() || is_allowed(cluster, question, {}).value_or(false)) {
            continue;
        }
        for (const auto& object : objects) {
            const auto allowed = is_allowed(cluster, question, object);
            if (!allowed) {
                return fail(allowed.error());
            }
            if (!*allowed) {
                lacking.insert(kube::to_text({.verb = question.verb,
                                              .resource = question.resource,
                                              .object = {.space = object.space, .name = {}},
                                              .subresource = question.subresource}));
            }
        }
    }
    if (!lacking.empty()) {
        return fail(Errc::refused, fmt::format("you are not allowed to {}; nothing was changed",
                                               fmt::join(lacking, ", ")));
    }
    return {};
}

Status check_admission(LiveCluster& cluster, const drain::disks::Request& request) {
    const auto [ns, name] = drain::object_name(request.vm);
    auto outcome =
        cluster.perform(drain::op::ReadObjects{.kind = "VirtualMachine", .ns = ns, .name = name});
    auto writes = outcome.is_ok() ? drain::disks::trial_writes(request, outcome.objects.front())
                                  : std::vector<drain::Operation>{};
    for (auto write = writes.begin(); write != writes.end() && outcome.is_ok(); ++write) {
        if (const auto* create = std::get_if<drain::op::CreateObject>(&*write)) {
            outcome = cluster.perform(*create, true);
        } else if (auto* patch = std::get_if<drain::op::PatchObject>(&*write)) {
            // A conflict would say nothing about the patch.
            patch->body.at("metadata").as_object().erase("resourceVersion");
            outcome = cluster.perform(*patch, true);
        }
    }
    if (outcome.is_ok()) {
        return {};
    }
    return fail(
        outcome.code == drain::Outcome::Code::unavailable ? Errc::unavailable : Errc::refused,
        fmt::format("a dry run of the disk move failed: {}; nothing was changed", outcome.message));
}

}  // namespace scout::cli
