// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/virt_api.h"

#include <string>
#include <string_view>

#include "simulation/api/server.h"
#include "simulation/model/fields.h"

namespace scout::simulation {

namespace {

/// Null if its VMI is gone.
const VmModel* existing_vm(const ModelContext& context, std::string_view name) {
    const auto found = context.vms.find(name);
    return found != context.vms.end() && found->second.vmi ? &found->second : nullptr;
}

/// An eviction that is allowed deletes the pod.
ApiReply admit_eviction(ModelContext& context, const ApiReview& review) {
    const auto& pod = review.old;
    if (!pod || is_final(*pod)) {
        return {};
    }
    const auto* const vm = existing_vm(
        context, string_at(pod->json, {"metadata", "annotations", "kubevirt.io/domain"}));
    if (vm == nullptr) {
        return {.status = 429, .message = "kubevirt failed getting the vmi"};
    }
    const auto& spec = vm->spec;
    if (spec.eviction_strategy == "LiveMigrate" && !spec.migratable) {
        return {.status = 429, .message = "VMI " + spec.name + " is not live-migratable"};
    }
    if (spec.eviction_strategy != "External" &&
        !(spec.eviction_strategy.starts_with("LiveMigrate") && spec.migratable)) {
        return {};
    }
    const auto message =
        "Eviction triggered evacuation of VMI \"" + vm_namespace + "/" + spec.name + "\"";
    if (!evacuation_mark(*vm->vmi).empty()) {
        return {.status = 429, .message = "Evacuation in progress: " + message};
    }
    if (vmi_node(*vm->vmi) != pod_node(*pod)) {
        return {.status = 429, .message = "Eviction request for target Pod"};
    }
    if (!review.request.dry_run) {
        context.api.store().update(ApiKind::vmis, vm_namespace, spec.name, [&pod](auto& vmi) {
            object_at(vmi, {"status"})["evacuationNodeName"] = pod_node(*pod);
        });
    }
    return {.status = 429, .message = message};
}

ApiReply cancel_evacuation(ModelContext& context, const ApiReview& review) {
    const auto* const vm = existing_vm(context, review.request.name);
    if (vm == nullptr || context.spec.version == "v1.6.0") {
        return {.status = 404, .message = "not found"};
    }
    if (context.tainted_nodes.contains(vmi_node(*vm->vmi))) {
        return {.status = 400, .message = "the node has the drain taint"};
    }
    const auto mark = evacuation_mark(*vm->vmi);
    if (!mark.empty() && mark != string_at(review.request.body, {"evacuationNodeName"})) {
        return {.status = 500, .message = "testing value /status/evacuationNodeName failed"};
    }
    context.api.store().update(ApiKind::vmis, vm_namespace, vm->spec.name, [](auto& vmi) {
        object_at(vmi, {"status"}).erase("evacuationNodeName");
    });
    return {};
}

ApiReply admit_migration(const ModelContext& context, boost::json::object& migration) {
    const auto* const vm = existing_vm(context, string_at(migration, {"spec", "vmiName"}));
    if (vm == nullptr || is_final(*vm->vmi) || !vm->spec.migratable) {
        return {.status = 400, .message = "Cannot migrate VMI"};
    }
    if (unfinished_migration(*vm)) {
        return {.status = 400, .message = "in-flight migration detected"};
    }
    object_at(migration, {"metadata", "labels"})["kubevirt.io/vmi-name"] = vm->spec.name;
    object_at(migration, {"metadata"})["finalizers"] =
        boost::json::array{"kubevirt.io/migrationJobFinalize"};
    return {};
}

}  // namespace

ApiReply serve_virt_api(ModelContext& context, ApiReview& review) {
    const auto& request = review.request;
    if (request.verb == ApiVerb::evict) {
        return admit_eviction(context, review);
    }
    if (request.verb == ApiVerb::cancel_evacuation) {
        return cancel_evacuation(context, review);
    }
    if (request.verb == ApiVerb::create && request.kind == ApiKind::migrations) {
        return admit_migration(context, review.object);
    }
    // Only KubeVirt may change a VMI's status. Other requests succeed without that change.
    if (request.verb == ApiVerb::update && request.kind == ApiKind::vmis &&
        !context.spec.accepts_stamp &&
        (request.user == ApiUser::aggregator || request.user == ApiUser::admin)) {
        review.object["status"] = review.old->json.at("status");
    }
    return {};
}

}  // namespace scout::simulation
