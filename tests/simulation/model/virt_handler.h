// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>

#include "simulation/model/launcher_process.h"
#include "simulation/model/node_model.h"
#include "simulation/model/reconciler.h"

// One node's virt-handler, for one VM. See pkg/virt-handler in KubeVirt 1.9.

namespace scout::simulation {

/// vm.go: shuts the guest down, and reports how it has ended.
class HandlerLifecycle final : public Reconciler {
public:
    HandlerLifecycle(NodeModel& node, VmModel& vm)
        : Reconciler(node.context, vm, ApiUser::virt_handler, node.context.spec.handler_lag),
          node_(node) {}

    /// The VM's newest launcher on the node.
    void set_launcher(LauncherProcess& launcher) { launcher_ = &launcher; }

private:
    void reconcile() override;
    [[nodiscard]] bool plugin_applies() const;
    void call_plugin();
    void shut_down();
    void report(const ApiObject& vmi, std::string_view phase, const std::string& error = {});

    NodeModel& node_;
    LauncherProcess* launcher_ = nullptr;
};

/// migration-source.go and migration-target.go.
class HandlerMigration final : public Reconciler {
public:
    HandlerMigration(NodeModel& node, VmModel& vm)
        : Reconciler(node.context, vm, ApiUser::virt_handler, node.context.spec.handler_lag),
          node_(node) {}

private:
    void reconcile() override;
    void run_source(LauncherProcess& source, LauncherProcess& target);
    void report_progress(const launcher::MigrationMetadata& copy, bool aborted);
    void run_target(LauncherProcess& target);
    void report_arrival();

    NodeModel& node_;
    std::map<std::string, SteadyTime> prepared_at_;  ///< by the target pod's UID
};

}  // namespace scout::simulation
