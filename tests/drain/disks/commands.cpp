// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/disks/disk_planner.h"
#include "drain/disks/reconciler.h"
#include "drain/plan_review.h"
#include "drain/run/controller.h"
#include "tests/drain/disks/trial.h"

namespace scout::drain::disk_simulation {

namespace {

using disks::End;
using disks::Side;

constexpr int max_runs = 8;

/// Whether the planner allows the move.
bool plan_move(Trial& trial, disks::Request& request) {
    const auto dump = trial.cache.observe(trial.now / second).cluster;
    const cluster::DiskPlanner planner(dump->objects);
    const auto plan = planner.plan(request.vm, trial.storage_class);
    if (plan.verdict() != migration::Verdict::can) {
        trial.log("refused: " + plan.issues.front().text);
        return false;
    }
    const auto fit = planner.best_target(plan);
    if (fit.verdict() != migration::Verdict::can) {
        trial.log("refused: " + fit.issues.front().text);
        return false;
    }
    request.disks = cluster::record_disks(plan, fit);
    request.target = request.hostname = fit.node;
    if (trial.has(Fault::lagging_watch)) {
        trial.count("stale-plan");
        trial.pass(trial.dice.between(0, 4 * second));
    }
    return true;
}

/// Null if the process was killed.
std::optional<disks::Summary> reconcile(Trial& trial, const disks::Request& request) {
    disks::Reconciler reconciler(request, trial.start_process());
    while (true) {
        if (trial.wants_cancel) {
            reconciler.cancel();
        }
        const auto operation = reconciler.step(trial.steady(), trial.wall());
        if (reconciler.summary()) {
            return reconciler.summary();
        }
        const auto outcome = trial.send(operation);
        if (!outcome) {
            return std::nullopt;
        }
        if (!std::holds_alternative<op::Wait>(operation)) {
            reconciler.report(*outcome);
        }
    }
}

/// The user checks the result and follows its advice. Asked to choose, they inspect both claims.
void read_summary(Trial& trial, const Vm& vm, const disks::Summary& summary, Side truth,
                  Side& keep) {
    trial.log(summary.text);
    trial.count(std::string{to_string(summary.end)});
    if (summary.end == End::undecided && vm.ends > 0) {
        keep = truth;
    } else if (summary.end == End::unfinished && summary.reason == "restart-required") {
        trial.wants_cancel = false;
    } else if (summary.end > End::not_begun) {
        trial.harm("gave-up", summary.reason);
    } else if ((summary.end == End::moved) != (truth == Side::new_claims) ||
               (summary.end == End::not_begun && !vm.record().empty())) {
        trial.harm("wrong-summary", vm.name);
    }
}

std::optional<Task> plan_drain(Trial& trial, Mode mode, const std::vector<std::string>& nodes) {
    const auto dump = trial.cache.observe(trial.now / second).cluster;
    Task task{.mode = mode,
              .upgrade = mode == Mode::upgrade ? "test" : "",
              .nodes = nodes,
              .settings = {.timeout = std::chrono::seconds{200},
                           .settle = std::chrono::seconds{2},
                           .reboot = Reboot::never}};
    if (mode == Mode::undrain) {
        return task;
    }
    task.request.later_at_once = mode == Mode::upgrade ? 1 : 0;
    task.request.disks = {.move = true, .storage_class = trial.storage_class};
    const auto progress = resume(task, dump->objects).value();
    const auto planned = plan_task(*dump, task, progress, nullptr).value();
    for (const auto& step : planned.steps) {
        for (const auto& vm : step.vms) {
            trial.log(fill("plan: $ $ $ $", {vm.vmi, to_string(vm.action), vm.cause,
                                             vm.reasons.empty() ? "" : vm.reasons.front()}));
        }
    }
    accept(task, planned);
    return planned.is_refused ? std::nullopt : std::optional{task};
}

/// The exit code, or null if the process was killed.
std::optional<int> control(Trial& trial, Task task) {
    static constexpr std::array kinds{"Pod",
                                      "VirtualMachine",
                                      "VirtualMachineInstance",
                                      "VirtualMachineInstanceMigration",
                                      "PersistentVolumeClaim",
                                      "PersistentVolume"};
    const bool is_undrain = task.mode == Mode::undrain;
    Controller controller(std::move(task), trial.start_process(), nullptr);
    std::map<std::string, int> exit_codes;
    std::string silent;
    while (true) {
        auto seen = trial.cache.observe(trial.now / second, silent);
        seen.now = trial.steady();
        seen.exit_codes = std::exchange(exit_codes, {});
        seen.is_interrupted = trial.wants_cancel && !is_undrain;
        const auto operation = controller.step(seen);
        if (const auto* exit = std::get_if<op::Exit>(&operation)) {
            trial.log("exit " + std::to_string(exit->code));
            return exit->code;
        }
        const auto* command = std::get_if<op::RunCommand>(&operation);
        const auto outcome = command != nullptr ? trial.perform(operation) : trial.send(operation);
        if (!outcome) {
            return std::nullopt;
        }
        if (command != nullptr) {
            exit_codes[command->node] = 0;
        } else if (std::holds_alternative<op::Sync>(operation) && outcome->is_ok()) {
            silent.clear();
        } else if (std::holds_alternative<op::Wait>(operation) && trial.has(Fault::lagging_watch) &&
                   trial.dice.chance(20)) {
            silent = trial.dice.one_of(kinds);
            trial.count("silent-watch");
            trial.log("silent " + silent);
        }
        controller.report(*outcome, trial.steady());
    }
}

/// Repeats the command after each kill. Returns whether it succeeded.
bool run_to_end(Trial& trial, Mode mode, const std::vector<std::string>& nodes) {
    for (; trial.harms.empty(); trial.pause()) {
        const bool is_over =
            mode == Mode::upgrade && std::ranges::all_of(nodes, [&trial](const auto& node) {
                return trial.machines.at(node).is_upgraded &&
                       trial.machines.at(node).annotations.empty();
            });
        auto task = is_over ? std::nullopt : plan_drain(trial, mode, nodes);
        if (!task) {
            return is_over;
        }
        if (const auto code = control(trial, std::move(*task))) {
            return code == 0;
        }
    }
    return false;
}

}  // namespace

void migrate(Trial& trial, Vm& vm, bool begins) {
    const auto record = disks::stored::parse_record(vm.record());
    const auto first = record ? claims_of(*record, Side::old_claims) : vm.newest;
    auto keep = Side::unknown;
    for (int run = 0; run < max_runs && trial.harms.empty(); ++run, trial.pause()) {
        disks::Request request{.vm = "prod/" + vm.name, .keep = keep};
        if (vm.record().empty() && !(begins && vm.newest == first && plan_move(trial, request))) {
            return;
        }
        if (const auto open = disks::stored::parse_record(vm.record())) {
            const auto dump = trial.cache.observe(trial.now / second).cluster;
            request.replanned =
                cluster::replan_disks(dump->objects, request.vm, *open, trial.storage_class);
        }
        if (const auto summary = reconcile(trial, request)) {
            read_summary(trial, vm, *summary,
                         vm.newest == first ? Side::old_claims : Side::new_claims, keep);
            // Some users try again, on what the first move has left.
            begins = begins && summary->end == End::reverted && run < 2 && trial.dice.chance(25);
            if (begins) {
                trial.count("second-move");
                trial.wants_cancel = false;
            }
        }
    }
}

void drain_nodes(Trial& trial, bool is_upgrade) {
    const auto nodes =
        is_upgrade ? std::vector<std::string>{"n0", "n1"} : std::vector<std::string>{"n0"};
    const bool is_done = run_to_end(trial, is_upgrade ? Mode::upgrade : Mode::drain, nodes);
    trial.count(!is_done ? "stopped" : is_upgrade ? "upgraded" : "drained");
    if (!is_done && trial.must_complete()) {
        trial.harm("incomplete", "");
    }
    for (const auto& [name, vm] : trial.vms) {
        if (is_done && (!vm.record().empty() || (!is_upgrade && vm.guest_node() == "n0"))) {
            trial.harm("false-success", name);
        }
    }
    run_to_end(trial, Mode::undrain, nodes);
    for (auto& [name, vm] : trial.vms) {
        migrate(trial, vm, false);
    }
    if (trial.machines.at("n0").cordoned || trial.machines.at("n1").cordoned) {
        run_to_end(trial, Mode::undrain, nodes);
    }
}

}  // namespace scout::drain::disk_simulation
