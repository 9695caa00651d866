// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "launcher/launchers.h"
#include "libvirt_glue/subscribers.h"
#include "simulation/model/node_model.h"
#include "simulation/process.h"

namespace scout::simulation {

/// One agent's connections to its node's launchers. It polls them by the real LauncherTable, from
/// its construction until the process is killed.
class SimulatedLaunchers final : public launcher::Launchers {
public:
    SimulatedLaunchers(Process& process, NodeModel& node);

    [[nodiscard]] const launcher::LauncherTable& launchers() const noexcept override {
        return table_;
    }
    [[nodiscard]] bool looked() const noexcept override { return looked_; }
    [[nodiscard]] hypervisor::Subscription watch_launchers(
        std::function<void(const launcher::LauncherTable&)> handler) override {
        return updates_.add(std::move(handler));
    }
    [[nodiscard]] Task<> ask_now(std::vector<std::string> pods, Duration limit) override;
    void ask_all() override;
    [[nodiscard]] Task<Result<std::optional<launcher::DomainStats>>> stats(
        std::string pod_uid) override;
    [[nodiscard]] Task<Result<std::uint64_t>> dirty_rate(std::string pod_uid) override;
    [[nodiscard]] Task<Status> cancel_migration(std::string pod_uid) override;
    [[nodiscard]] Task<Status> shut_down(std::string pod_uid) override;

private:
    /// Runs the action inside the process, unless that has ended by then.
    Scheduler::EventId later(SteadyTime::duration delay, std::function<void()> action);
    void scan();
    void poll_due();
    void poll(const launcher::Question& question);
    void publish(bool changed);
    /// Null if nothing listens on the pod's socket.
    [[nodiscard]] LauncherProcess* listener(const std::string& pod_uid) const;
    /// Waits until a call has reached the launcher, or has failed.
    [[nodiscard]] Task<Result<LauncherProcess*>> reach(std::string pod_uid);

    Process& process_;
    NodeModel& node_;
    std::shared_ptr<Process*> lifetime_;
    launcher::LauncherTable table_;
    bool looked_ = false;
    Scheduler::EventId next_poll_;
    hypervisor::Subscribers<launcher::LauncherTable> updates_;
    hypervisor::Subscribers<launcher::LauncherTable> responses_;
    hypervisor::Subscription folder_watch_;
};

}  // namespace scout::simulation
