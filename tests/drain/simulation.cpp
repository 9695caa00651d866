// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/simulation.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "drain/gates.h"
#include "drain/plan_review.h"
#include "drain/run/controller.h"
#include "drain/task.h"
#include "tests/drain/api_model.h"
#include "tests/drain/invariants.h"
#include "tests/drain/window_checks.h"
#include "tests/drain/world.h"

namespace scout::drain::simulation {
namespace {

constexpr int killed = -1;
constexpr int refused = -2;

/// One process of scoutctl, and its connection to the API server.
class Process {
public:
    Process(World& world, Settings& settings, Report& report, WindowChecks& windows, int pid)
        : world_(world),
          settings_(settings),
          report_(report),
          windows_(windows),
          pid_(pid),
          cache_(std::in_place, world.store) {}

    /// Returns the exit code, `killed` or `refused`.
    int run(bool is_killed) {
        windows_.begin_run();
        auto task = plan();
        if (!task) {
            return refused;
        }
        Controller controller(std::move(*task), host(), nullptr);
        const int last_step = is_killed ? world_.dice.between(1, 200) : 20'000;
        for (int step = 0;; ++step) {
            const auto seen = observe();
            const auto operation = controller.step(seen);
            if (const auto* exit = std::get_if<op::Exit>(&operation)) {
                return finish(exit->code);
            }
            if (step >= last_step && !is_killed) {
                world_.harm("endless-run", "");
                return refused;
            }
            if ((step >= last_step && !owes_cordon_) ||
                (world_.scenario.is_killed_after_cordon && pid_ == 1 && !touched_.empty())) {
                return killed;
            }
            const auto outcome = perform(operation);
            if (!outcome.is_ok()) {
                windows_.note_failure();
            }
            controller.report(outcome, seen.now);
        }
    }

private:
    std::optional<Task> plan() {
        const auto seen = cache_->observe(world_.now);
        const auto& dump = seen.cluster;
        const auto& scenario = world_.scenario;
        Task task{.mode = Mode::upgrade,
                  .upgrade = "test",
                  .request = {.later_at_once = scenario.at_once,
                              .stop_unmovable = true,
                              .evicts_pods = scenario.evicts_pods},
                  .settings = settings_};
        task.settings.started = seen.now;
        task.settings.started_wall = seen.wall;
        for (const auto& [name, machine] : world_.machines) {
            if (machine.exists && machine.is_selected) {
                task.nodes.push_back(name);
            }
        }
        if (scenario.has(Fault::skipped_vm)) {
            task.request.skip = {world_.guests.begin()->first};
        }
        const auto progress = resume(task, dump->objects).value();
        const auto planned = plan_task(*dump, task, progress, nullptr).value();
        for (const auto& warning : planned.warnings) {
            world_.log("plan: " + warning.text);
            if (warning.code == "tolerates-cordon") {
                world_.named.insert(warning.subjects.begin(), warning.subjects.end());
            } else if (warning.code == "window-too-short" && warning.holds()) {
                report_.runs.back().reason = warning.code;
            }
        }
        accept(task, planned);
        return planned.is_refused ? std::nullopt : std::optional{task};
    }

    Host host() {
        return {
            .holder = {.id = std::to_string(pid_), .host = "test", .machine = "test", .pid = pid_},
            .is_alive =
                [this](std::int64_t pid) {
                    return world_.commands.contains(pid) && !world_.commands[pid];
                },
            .emit =
                [this](const Event& event) {
                    world_.log(std::string{event.event} + ": " + event.text);
                    read(event);
                    windows_.read(event);
                }};
    }

    void read(const Event& event) {
        if (event.event == "lost") {
            losses_.insert(event.vmi);
        } else if (event.event == "summary") {
            for (const auto& [fate, vms] : event.more) {
                for (const auto& vm : vms.as_array()) {
                    fates_[std::string{vm.as_string()}] = fate;
                }
            }
        }
    }

    void check_summary(int code) {
        for (const auto& [name, guest] : world_.guests) {
            const auto& fate = fates_[name];
            const bool is_left_stopped =
                touched_.contains(name) && guest.should_run && guest.strategy == "Halted";
            if ((touched_.contains(name) && fate.empty()) ||
                losses_.contains(name) != (fate == "lost") ||
                (is_left_stopped && fate != "stopped" && fate != "lost") ||
                (code == 0 && (fate == "left" || fate == "stopped"))) {
                world_.harm("wrong-summary", name);
            }
        }
    }

    /// No VM is migrated or stopped once the watch has shown a loss.
    void check_vm_change(const Operation& operation) {
        const auto* create = std::get_if<op::CreateMigration>(&operation);
        const auto* stop = std::get_if<op::StopVm>(&operation);
        if (create != nullptr || stop != nullptr) {
            touched_.insert(stop != nullptr ? stop->vm : "prod/" + create->vmi.name);
            if (!world_.unreported.empty() && silent_kind_ != "VirtualMachineInstance") {
                world_.harm("went-on-after-loss", *world_.unreported.begin());
            }
        }
    }

    /// The user reads the output.
    int finish(int code) {
        check_summary(code);
        windows_.check_end();
        if (code == 0) {
            check_success(world_);
        }
        for (const auto& vm : losses_) {
            if (!world_.lost.contains(vm) || code == 0) {
                world_.harm(code == 0 ? "success-after-loss" : "false-alarm", vm);
            }
            report_.counts["losses"] += static_cast<int>(world_.unreported.erase(vm));
            if (const auto& guest = world_.guests.at(vm); guest.is_dead) {
                world_.reported.insert(std::to_string(guest.uid));
            } else if (guest.runs() && world_.now >= outage_end_) {
                world_.lost.erase(vm);
            }
        }
        return code;
    }

    Observation observe() {
        const bool is_cut_off = world_.now < outage_end_;
        auto seen = is_cut_off
                        ? Observation{.now = SteadyTime{std::chrono::seconds{1000 + world_.now}},
                                      .cluster = last_}
                        : cache_->observe(world_.now, silent_kind_);
        last_ = seen.cluster;
        seen.is_stale = is_cut_off;
        std::erase_if(commands_, [&](const auto& each) {
            const auto code = world_.commands[each.second];
            if (code) {
                seen.exit_codes[each.first] = *code;
            }
            return code.has_value();
        });
        return seen;
    }

    void disturb() {
        static const std::array kinds{"Node",
                                      "Pod",
                                      "VirtualMachine",
                                      "VirtualMachineInstance",
                                      "VirtualMachineInstanceMigration",
                                      "Volume",
                                      "Replica",
                                      "PodDisruptionBudget",
                                      "Event"};
        const auto happens = [this](Fault fault, int percent) {
            return world_.now >= outage_end_ + 40 && world_.scenario.has(fault) &&
                   world_.dice.chance(percent);
        };
        if (const bool is_token = happens(Fault::expired_token, 2);
            is_token || happens(Fault::outages, 2)) {
            outage_ = is_token ? Outcome::Code::unauthorized : Outcome::Code::unavailable;
            outage_end_ = world_.now + world_.dice.between(2, 20);
            lists_again_ = is_token;
        } else if (happens(Fault::silent_watch, 5)) {
            silent_kind_ = world_.dice.one_of(kinds);
            world_.log("silent " + silent_kind_);
        } else if (silent_kind_ != "Node" && happens(Fault::lost_cordon, 10)) {
            // Nothing can guard a node while no run sees it, so only a connected run meets this.
            owes_cordon_ = world_.lift_a_cordon();
        }
    }

    Outcome perform(const Operation& operation) {
        if (std::holds_alternative<op::Wait>(operation)) {
            if (std::exchange(owes_cordon_, false) && !has_lost_response_) {
                world_.harm("cordon-not-restored", "");
            }
            has_lost_response_ = false;
            world_.tick();
            disturb();
            return {};
        }
        const auto* command = std::get_if<op::RunCommand>(&operation);
        if (command == nullptr && world_.now < outage_end_) {
            return {.code = outage_};
        }
        check_operation(world_, operation);
        windows_.check(operation);
        check_vm_change(operation);
        auto outcome = std::visit([this](const auto& each) { return call(each); }, operation);
        if (const auto* patch = std::get_if<op::PatchNode>(&operation);
            patch != nullptr && patch->unschedulable == true) {
            owes_cordon_ = false;
        }
        if (command != nullptr) {
            commands_[command->node] = outcome.pid;
        } else if (world_.scenario.has(Fault::lost_responses) && !owes_cordon_ &&
                   world_.dice.chance(3)) {
            has_lost_response_ = true;
            world_.log("response lost");
            return {.code = Outcome::Code::unavailable};
        }
        return outcome;
    }

    template <class Call>
    Outcome call(const Call& each) {
        if constexpr (requires { world_.perform(each); }) {
            return world_.perform(each);
        } else {
            if constexpr (requires { each.events; }) {
                silent_kind_ = silent_kind_ == "Event" && !each.events ? silent_kind_ : "";
            }
            if (std::exchange(lists_again_, false)) {
                cache_.emplace(world_.store);
            }
            return {};
        }
    }

    World& world_;
    Settings& settings_;
    Report& report_;
    WindowChecks& windows_;
    int pid_;
    std::optional<Cache> cache_;
    std::shared_ptr<const cluster::Dump> last_;
    std::map<std::string, std::int64_t> commands_;
    Names losses_;
    Names touched_;
    std::map<std::string, std::string> fates_;
    std::string silent_kind_;
    Outcome::Code outage_ = Outcome::Code::ok;
    int outage_end_ = -100;
    bool lists_again_ = false;
    bool owes_cordon_ = false;
    bool has_lost_response_ = false;
};

/// Whether the upgrade has removed its last record. The same command would begin a new one.
bool is_over(const World& world) {
    return std::ranges::all_of(world.machines,
                               [](const auto& each) {
                                   return !each.second.exists || each.second.annotations.empty();
                               }) &&
           std::ranges::any_of(world.machines,
                               [](const auto& each) { return each.second.is_upgraded; });
}

Names rebooted_nodes(const World& world) {
    Names out;
    for (const auto& [name, machine] : world.machines) {
        if (machine.reboots > 0) {
            out.insert(name);
        }
    }
    return out;
}

/// Only a failed command may end a run of an upgrade that must complete.
int max_failures(const Scenario& scenario) {
    if (!scenario.must_complete()) {
        return 2;
    }
    return (scenario.has(Fault::failed_command) ? 1 : 0) +
           (scenario.has(Fault::cut_off_ssh) ? scenario.nodes + 1 : 0);
}

/// Returns whether the run has ended because of its window.
bool await_next_window(World& world, Settings& settings, Report& report) {
    const auto& reason = report.runs.back().reason;
    if (reason.empty()) {
        return false;
    }
    if (reason == "window-too-short") {
        settings.window = 2 * settings.window.value_or(std::chrono::seconds{1});
    } else {
        ++report.counts["windows"];
    }
    // A refusal changes nothing, so a killed run may have left watched VMs.
    if (report.runs.back().exit_code != refused) {
        world.pass_a_week();
    }
    if (report.runs.size() > 40) {
        world.harm("endless-windows", "");
    }
    return true;
}

void pause_between_runs(World& world) {
    for (int pause = world.dice.between(0, 30); pause > 0; --pause) {
        world.tick();
    }
}

/// `code` is the exit code of the last run.
void conclude(const Scenario& scenario, int code, World& world, Report& report) {
    const bool has_begun = code != refused || world.now > 0;
    if (code != 0 && (has_begun ? scenario.must_complete() : !scenario.may_be_refused()) &&
        world.harms.empty()) {
        world.harm("incomplete", "");
    }
    ++report.counts[code == 0 ? "completed" : has_begun ? "stopped" : "refused"];
    report.harms = world.harms;
    report.trace = world.trace;
}

}  // namespace

Report simulate(const Scenario& scenario) {
    World world(scenario);
    Report report;
    Settings settings{.timeout = std::chrono::seconds{200},
                      .settle = std::chrono::seconds{settle_seconds},
                      .reboot = scenario.reboot,
                      .waived = scenario.waived};
    WindowChecks windows(world, settings, report);
    int code = refused;
    int failures = 0;
    for (int pid = 1; failures <= max_failures(scenario) && world.harms.empty(); ++pid) {
        if (scenario.window > 0 && pid == (scenario.is_killed_after_cordon ? 2 : 1)) {
            settings.window = std::chrono::seconds{scenario.window};
            settings.node_time = std::chrono::seconds{scenario.node_time};
        }
        code = Process(world, settings, report, windows, pid)
                   .run(scenario.has(Fault::kills) && pid <= 4);
        report.runs.back().exit_code = code;
        world.log("exit " + std::to_string(code));
        if (code == killed && is_over(world)) {
            check_success(world);
            code = 0;
        }
        if (await_next_window(world, settings, report)) {
            continue;
        }
        if (code == 0 || (code == refused && world.now == 0)) {
            break;
        }
        ++(code == killed ? report.counts["kills"] : failures);
        // The user first repeats the command line, and then follows the advice.
        if (code == 1 && failures > 1 && scenario.has(Fault::cut_off_ssh)) {
            settings.upgraded = rebooted_nodes(world);
        }
        pause_between_runs(world);
    }
    conclude(scenario, code, world, report);
    return report;
}

}  // namespace scout::drain::simulation
