// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>

#include "simulation/api/request.h"
#include "simulation/model/context.h"

namespace scout::simulation {

/// One key in a controller's work queue. A pass lasts until its calls have returned, and passes
/// never overlap. A failed pass is repeated after a back-off.
class Reconciler {
public:
    Reconciler(ModelContext& context, VmModel& vm, ApiUser user, Duration lag)
        : context_(context), vm_(vm), user_(user), lag_(lag) {}
    virtual ~Reconciler() = default;
    Reconciler(const Reconciler&) = delete;
    Reconciler& operator=(const Reconciler&) = delete;
    Reconciler(Reconciler&&) = delete;
    Reconciler& operator=(Reconciler&&) = delete;

    /// Something that it watches has changed.
    void wake();
    /// Its process has ended or started: it forgets its back-off and its calls.
    void restart();

protected:
    virtual void reconcile() = 0;
    /// client-go's default: 5 ms, doubling up to 1,000 s.
    [[nodiscard]] virtual Duration back_off(unsigned earlier_failures) const;

    /// Only the earliest of these times counts.
    void wake_at(SteadyTime time);
    void wake_after(Duration delay) { wake_at(context_.scheduler.now() + delay); }
    /// Returns whether the time has come, and otherwise wakes then.
    [[nodiscard]] bool has_reached(SteadyTime time);

    /// Keeps the pass open until the first call of the result, whose argument continues the pass
    /// and returns whether it has succeeded.
    using Resume = std::function<void(const std::function<bool()>&)>;
    [[nodiscard]] Resume suspend();

    /// An error fails the pass.
    void call(ApiRequest request, ApiDone then = {});
    void create(ApiKind kind, boost::json::object object, ApiDone then = {});
    /// Conflicts with any later revision of the object.
    void update(ApiKind kind, const ApiObject& object, ApiEdit edit);
    void patch(ApiKind kind, const ApiObject& object, ApiEdit edit);
    void remove_finalizers(ApiKind kind, const ApiObject& object);

    [[nodiscard]] ModelContext& context() const { return context_; }
    [[nodiscard]] VmModel& vm() const { return vm_; }

private:
    void run();
    void finish();

    ModelContext& context_;
    VmModel& vm_;
    ApiUser user_;
    Duration lag_;
    std::optional<Scheduler::EventId> timer_;
    unsigned starts_ = 0;
    unsigned open_ = 0;  ///< calls of this pass, and reconcile() itself
    unsigned failures_ = 0;
    bool woken_ = false;
    bool repeat_ = false;
    bool failed_ = false;
};

}  // namespace scout::simulation
