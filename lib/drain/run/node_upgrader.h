// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "drain/run/node_drainer.h"
#include "drain/run/run_state.h"
#include "drain/run/vm_starter.h"

namespace scout::drain {

/// Runs the user's command on drained nodes, and returns them to service.
class NodeUpgrader {
public:
    NodeUpgrader(RunState& run, NodeDrainer& drainer, VmStarter& starter)
        : run_(&run), drainer_(&drainer), starter_(&starter) {}

    void note_exit(const std::string& node, int code);
    [[nodiscard]] bool is_running() const { return !running_.empty(); }
    /// Takes back the record of a command that has not started.
    void cancel_start();

    /// Waits for a command that an earlier run has left behind on the held node.
    [[nodiscard]] Next await_orphan(const std::string& node);
    /// Empty unless a command of this run has failed.
    [[nodiscard]] Next handle_failure();
    /// Takes an open node on towards Phase::done. Empty if it is done, or still has VMs.
    [[nodiscard]] Next next(const std::string& node);

private:
    void skip_finished_command(const std::string& node);
    [[nodiscard]] Next run_command(const std::string& node);
    [[nodiscard]] Decision start(const std::string& node);
    [[nodiscard]] Next return_to_service(const std::string& node);
    void report_return(const GateQuery& query);

    RunState* run_;
    NodeDrainer* drainer_;
    VmStarter* starter_;
    std::string starting_;  ///< the node whose command is recorded and not yet started
    Names running_;
    std::map<std::string, int> failed_;  ///< exit codes, by node
};

}  // namespace scout::drain
