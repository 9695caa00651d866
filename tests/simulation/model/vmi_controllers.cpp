// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/vmi_controllers.h"

#include <utility>

#include "simulation/model/fields.h"
#include "simulation/model/manifests.h"

namespace scout::simulation {

namespace {

boost::json::object nodes_by_pod(const VmModel& vm) {
    boost::json::object pods;
    for (const auto& pod : vm.pods) {
        pods[pod->uid] = pod_node(*pod);
    }
    return pods;
}

}  // namespace

ApiObjectPtr current_pod(const VmModel& vm) {
    ApiObjectPtr newest;
    for (const auto& pod : vm.pods) {
        if (pod_node(*pod) == vmi_node(*vm.vmi)) {
            newest = pod;
        }
    }
    return newest;
}

void VmiController::reconcile() {
    const auto vmi = vm().vmi;
    if (!vmi) {
        return;
    }
    for (const auto& pod : vm().pods) {
        if (vmi->deleting && !pod->deleting) {
            call(request_for(ApiVerb::remove, ApiKind::pods, *pod));
        }
    }
    if (is_final(*vmi)) {
        if (vm().pods.empty()) {
            remove_finalizers(ApiKind::vmis, *vmi);
        }
    } else if (const auto pod = current_pod(vm())) {
        report_pods(*pod);
    } else {
        // The patch tests the phase but not the node, so it can land after the target's report.
        patch(ApiKind::vmis, *vmi,
              [pods = nodes_by_pod(vm()), now = context().timestamp()](boost::json::object& json) {
                  if (string_at(json, {"status", "phase"}) == "Running") {
                      set_phase(json, "Failed", now);
                      object_at(json, {"status"})["activePods"] = pods;
                      set_condition(json, "Ready",
                                    {{"status", "False"}, {"reason", "PodNotExists"}});
                  }
              });
    }
}

void VmiController::report_pods(const ApiObject& current) {
    auto pods = nodes_by_pod(vm());
    const bool ready = !current.deleting && !is_final(current);
    const bool was_ready = string_at(*condition_of(*vm().vmi, "Ready"), {"status"}) == "True";
    if (ready == was_ready && vm().vmi->json.at("status").at("activePods").as_object() == pods) {
        return;
    }
    patch(ApiKind::vmis, *vm().vmi, [pods = std::move(pods), ready](boost::json::object& vmi) {
        object_at(vmi, {"status"})["activePods"] = pods;
        set_condition(
            vmi, "Ready",
            {{"status", ready ? "True" : "False"}, {"reason", ready ? "" : "PodTerminating"}});
    });
}

void EvacuationController::reconcile() {
    const auto vmi = vm().cached_vmi;
    if (!vmi || !vm().vmi || vmi->deleting || is_final(*vmi) || !must_leave(context(), *vmi) ||
        is_migrating(*vmi)) {
        return;
    }
    if (vm().spec.migratable && vm().spec.eviction_strategy.starts_with("LiveMigrate") &&
        !unfinished_migration(vm()) && active_pods(vm()) <= 1) {
        create(ApiKind::migrations, evacuation_manifest(vm()));
    }
}

}  // namespace scout::simulation
