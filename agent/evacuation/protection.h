// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/any_io_executor.hpp>
#include <prometheus/registry.h>

#include "agent/evacuation/evacuation_metrics.h"
#include "agent/evacuation/evacuator.h"
#include "agent/evacuation/hook_service.h"
#include "agent/evacuation/hook_socket.h"
#include "agent/evacuation/state_files.h"
#include "agent/evacuation/stop_hook_fifos.h"
#include "base/async/offload.h"
#include "base/async/task.h"
#include "base/async/task_scope.h"
#include "base/clock.h"
#include "daemon/server/health.h"
#include "launcher/launchers.h"

namespace scout::agent {

/// What keeps a node from killing its VMs: their evacuations, and the node hook that holds them
/// meanwhile. Loop thread; its parts must outlive it.
class Protection {
public:
    struct Options {
        Evacuations::Options evacuations;
        std::string hook_socket;  ///< empty: no hook, so nothing is held
        /// Where a restart finds since when launchers are marked; empty: nowhere.
        std::filesystem::path state_dir;
        std::filesystem::path pods_dir = {};  ///< where preStop hooks wait; empty: nowhere
    };
    struct Parts {
        asio::any_io_executor loop;
        const Clock& clock;
        BlockingPool& pool;
        launcher::Launchers& launchers;
        prometheus::Registry& registry;
        bool has_leader;             ///< somebody may tell the rules
        std::function<void()> tell;  ///< there are messages for the leader
    };
    /// The node's files and sockets, each of which may be missing. tests/simulation replaces them.
    struct Ports {
        std::shared_ptr<StateFiles> state;
        std::shared_ptr<StopHookFifos> fifos;
        std::function<std::unique_ptr<HookSocket>(HookService&)> make_socket;
    };
    Protection(Options options, Parts parts);
    Protection(const Evacuations::Options& options, Parts parts, Ports ports);

    /// Continues with the rules that the previous agent has just left, if any. Call it first.
    [[nodiscard]] Task<> take_over();
    void spawn(TaskScope& scope);
    /// After the scope is closed.
    [[nodiscard]] Task<> stop();
    /// What protects, and what keeps the agent from it.
    void tell(daemon::Health& health) const;

    [[nodiscard]] Evacuations& evacuations() noexcept { return evacuator_.evacuations(); }

private:
    [[nodiscard]] Task<> serve_hook();
    [[nodiscard]] Task<> hand_over();
    [[nodiscard]] Task<> keep_handover();

    std::shared_ptr<StateFiles> state_;
    Parts parts_;
    EvacuationMetrics metrics_;
    Evacuator evacuator_;
    HookService service_;
    std::unique_ptr<HookSocket> server_;
};

}  // namespace scout::agent
