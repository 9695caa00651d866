// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/drain_run.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "cli/drain/processes.h"
#include "cli/drain/progress_meter.h"
#include "drain/operations.h"
#include "drain/run/controller.h"

namespace scout::cli {
namespace {

class OperationRunner {
public:
    OperationRunner(LiveCluster& cluster, const UpgradeCommand& command)
        : cluster_(&cluster), command_(&command) {}

    [[nodiscard]] drain::Observation observe() {
        auto seen = cluster_->observe();
        for (const auto& [node, pid] : pids_) {
            if (const auto code = command_exit_code(pid)) {
                seen.exit_codes[node] = *code;
            }
        }
        std::erase_if(pids_,
                      [&seen](const auto& each) { return seen.exit_codes.contains(each.first); });
        seen.is_interrupted = is_interrupted();
        return seen;
    }

    drain::Outcome operator()(const drain::op::Wait& /*wait*/) {
        cluster_->pause(std::chrono::milliseconds{100});
        return {};
    }

    drain::Outcome operator()(const drain::op::RunCommand& run) {
        const auto pid = start_command(command_->text, run.node, command_->writes_to_stderr);
        if (!pid) {
            return {.code = drain::Outcome::Code::rejected, .message = pid.error().message};
        }
        pids_[run.node] = *pid;
        return {.pid = *pid};
    }

    drain::Outcome operator()(const drain::op::Exit& /*exit*/) { return {}; }

    template <class Call>
    drain::Outcome operator()(const Call& call) {
        return cluster_->perform(call);
    }

private:
    LiveCluster* cluster_;
    const UpgradeCommand* command_;
    std::map<std::string, std::int64_t> pids_;  ///< by node
};

}  // namespace

int run_drain(LiveCluster& cluster, DrainOutput& output, drain::Task task,
              const UpgradeCommand& command, const migration::CpuMap* map) {
    catch_interrupts();
    drain::Controller controller(
        std::move(task),
        {.holder = this_holder(),
         .is_alive = is_process_alive,
         .emit = [&output](const drain::Event& event) { output.emit(event); }},
        map);
    OperationRunner runner(cluster, command);
    ProgressMeter meter(cluster);
    for (;;) {
        const auto seen = runner.observe();
        const auto operation = controller.step(seen);
        if (const auto* exit = std::get_if<drain::op::Exit>(&operation)) {
            return exit->code;
        }
        if (const auto* mover = controller.mover(); mover == nullptr || mover->jobs().empty()) {
            output.clear();
        } else if (std::holds_alternative<drain::op::Wait>(operation)) {
            output.show(meter.measure(*mover, seen.cluster->objects));
        }
        const auto outcome = std::visit(runner, operation);
        controller.report(outcome, cluster.now());
    }
}

}  // namespace scout::cli
