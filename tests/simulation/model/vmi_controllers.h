// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "simulation/model/reconciler.h"

// virt-controller's work on one VMI. See pkg/virt-controller/watch in KubeVirt 1.9.

namespace scout::simulation {

/// Keeps the VMI's status in line with its pods, and deletes those with the VMI.
class VmiController final : public Reconciler {
public:
    VmiController(ModelContext& context, VmModel& vm)
        : Reconciler(context, vm, ApiUser::virt_controller, context.spec.controller_lag) {}

private:
    void reconcile() override;
    void report_pods(const ApiObject& current);
};

/// Creates a migration for a marked VMI. No change of a pod wakes it.
class EvacuationController final : public Reconciler {
public:
    EvacuationController(ModelContext& context, VmModel& vm)
        : Reconciler(context, vm, ApiUser::virt_controller, context.spec.controller_lag) {}

private:
    void reconcile() override;
};

/// The newest pod on the node that the VMI names, even if it has ended. Null if there is none.
[[nodiscard]] ApiObjectPtr current_pod(const VmModel& vm);

}  // namespace scout::simulation
