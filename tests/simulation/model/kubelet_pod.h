// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "simulation/model/launcher_process.h"
#include "simulation/model/node_model.h"
#include "simulation/model/prestop_hook.h"
#include "simulation/model/reconciler.h"

namespace scout::simulation {

/// The kubelet's work for one launcher pod: its start, its stop with the preStop hook, its status
/// and its final deletion.
class KubeletPod final : public Reconciler {
public:
    /// A pod in phase Running starts at once, with the guest.
    KubeletPod(NodeModel& node, VmModel& vm, ApiObjectPtr pod,
               std::function<void()> launcher_changed);

    [[nodiscard]] const ApiObject& object() const { return *pod_; }
    [[nodiscard]] LauncherProcess& launcher() { return launcher_; }

    void on_change(const ApiChange& change);
    /// A node-pressure eviction, with the node's grace period.
    void evict();

    /// Null unless it runs.
    [[nodiscard]] PreStopHook* hook() { return hook_ && hook_->runs() ? &*hook_ : nullptr; }

private:
    enum class Stop : std::uint8_t { none, in_hook, signalled, killed };

    void reconcile() override;
    [[nodiscard]] Duration back_off(unsigned earlier_failures) const override;

    void start();
    void stop(Duration grace, std::string_view cause);
    void signal();
    void on_arrival();
    void on_exit();
    void report_end();
    void post_event(boost::json::object event, unsigned attempts);

    NodeModel& node_;
    ApiObjectPtr pod_;
    LauncherProcess launcher_;
    Stop stop_ = Stop::none;
    bool evicted_ = false;
    bool removed_ = false;
    SteadyTime grace_ends_{};
    std::optional<PreStopHook> hook_;
    WallTime finished_at_{};
    SteadyTime delete_at_{};
};

}  // namespace scout::simulation
