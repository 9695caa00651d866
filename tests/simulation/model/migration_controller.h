// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <utility>

#include "simulation/model/reconciler.h"

namespace scout::simulation {

/// virt-controller's work on one migration. See pkg/virt-controller/watch/migration in
/// KubeVirt 1.9.
class MigrationController final : public Reconciler {
public:
    MigrationController(ModelContext& context, VmModel& vm)
        : Reconciler(context, vm, ApiUser::virt_controller, context.spec.controller_lag) {}

    /// The latest revision; null once it is gone.
    void set_object(ApiObjectPtr migration) { migration_ = std::move(migration); }

private:
    void reconcile() override;
    [[nodiscard]] bool is_handed_off() const;
    [[nodiscard]] bool has_failed(const ApiObjectPtr& target) const;
    void advance(const ApiObjectPtr& target);
    void enter(std::string_view phase);
    void succeed(const ApiObject& target);
    void fail_on_vmi();

    void request_target();
    [[nodiscard]] Duration evacuation_back_off() const;
    [[nodiscard]] bool has_free_slot() const;
    [[nodiscard]] std::string_view choose_node() const;
    void await_target(const ApiObject& target);
    void hand_off(const ApiObject& target);

    ApiObjectPtr migration_;
    SteadyTime target_created_{};
};

}  // namespace scout::simulation
