// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/play.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/describe/enum_to_string.hpp>

#include "simulation/scenario/deployment.h"
#include "simulation/scenario/log_capture.h"

namespace scout::simulation {
namespace {

/// The first leader creates the Plugin after 25 s, which this and the first warm-up cover.
constexpr std::chrono::seconds install_time{15};
/// For the agents to find the new launchers.
constexpr std::chrono::seconds warm_up_time{15};
/// After a fault, for a takeover and the programs' back-off.
constexpr std::chrono::seconds recovery_time{30};
/// After a migration, for the deletion of its source pod and for late commands.
constexpr std::chrono::seconds linger_time{12};
constexpr std::chrono::minutes phase_limit{15};

class Player {
public:
    Player(const Scenario& scenario, bool with_trace)
        : scenario_(scenario),
          scheduler_(scenario.seed),
          trace_(scheduler_, with_trace),
          logs_(scheduler_, trace_),
          deployment_(scheduler_, trace_, scenario) {
        trace_.subscribe(std::bind_front(&Player::receive, this));
    }

    void run() {
        scheduler_.run_for(install_time);

        for (const auto& vm : scenario_.must_survive) {
            trace_.record({.what = Happened::must_survive, .vm = vm});
        }
        run_phase(scenario_.faults);
        run_phase(scenario_.quiet);
    }

    [[nodiscard]] const Properties& properties() const { return properties_; }

    [[nodiscard]] Outcome outcome() const {
        return {.violation = properties_.violation(),
                .digest = trace_.digest(),
                .coverage = coverage_,
                .trace = trace_.text()};
    }

private:
    void run_phase(const Phase& phase) {
        if (phase.vms.empty()) {
            return;
        }
        waiting_.clear();
        eviction_grace_ = phase.eviction_grace;
        for (const auto& vm : phase.vms) {
            vms_[vm.name] = vm;
            properties_.add_vm(vm);
            deployment_.model().add_vm(vm);
        }
        scheduler_.run_for(warm_up_time);
        for (const auto& step : phase.steps) {
            if (step.after) {
                waiting_.push_back(step);
            } else {
                schedule(step);
            }
        }
        const auto limit = scheduler_.now() + phase_limit;
        while (!has_settled() && scheduler_.now() < limit) {
            scheduler_.run_for(std::chrono::seconds{1});
        }
        properties_.check_settled(trace_.now(), deployment_.leftovers());
    }

    [[nodiscard]] bool has_settled() const {
        return scheduler_.now() > busy_until_ && properties_.is_idle() &&
               deployment_.leftovers().empty();
    }

    void stay_busy(Duration time) { busy_until_ = std::max(busy_until_, scheduler_.now() + time); }

    void receive(const Event& event) {
        properties_.check(event);
        ++coverage_[boost::describe::enum_to_string(event.what, "?")];
        if (event.what == Happened::migration_ended) {
            stay_busy(linger_time);
        }
        for (auto& step : waiting_) {
            if (step.after == event.what && (step.of.empty() ? step.vm : step.of) == event.vm &&
                --step.occurrence == 0) {
                step.after.reset();
                schedule(step);
            }
        }
    }

    void schedule(const Step& step) {
        stay_busy(step.delay + linger_time);
        scheduler_.after(step.delay, [this, step] {
            if (lane_of(step.action) == Lane::workload) {
                act(step, vms_.at(step.vm));
            } else {
                begin_fault(step, vms_.at(step.vm).node);
            }
        });
    }

    void act(const Step& step, const VmSpec& vm) {
        ++coverage_["steps"];
        ++coverage_[boost::describe::enum_to_string(step.action, "?")];
        if (step.action == Action::evict || step.action == Action::delete_pod) {
            trace_.record({.what = Happened::stop_requested, .vm = vm.name});
        }
        auto& model = deployment_.model();

        switch (step.action) {
            case Action::evict:
                return model.evict(vm.name, eviction_grace_);
            case Action::delete_pod:
                return model.delete_pod(vm.name);
            case Action::migrate:
                return model.migrate(vm.name);
            case Action::delete_vmi:
                return model.delete_vmi(vm.name);
            default:
                return model.crash(vm.name);
        }
    }

    void begin_fault(const Step& step, const std::string& node) {
        const auto lane = lane_of(step.action);
        if (faults_.contains(lane)) {
            return;
        }
        stay_busy(step.lasts + recovery_time);
        const std::string name = boost::describe::enum_to_string(step.action, "?");
        ++coverage_[name];
        ++coverage_["steps"];
        const Event event{.what = Happened::fault_began,
                          .vm = step.vm,
                          .node = node,
                          .detail = name,
                          .span = step.lasts};
        trace_.record(event);
        faults_.insert(lane);
        scheduler_.after(step.lasts, [this, lane, event, heal = deployment_.inject(step, node)] {
            faults_.erase(lane);
            auto ended = event;
            ended.what = Happened::fault_ended;
            trace_.record(ended);
            heal();
        });
    }

    const Scenario& scenario_;
    Scheduler scheduler_;
    Trace trace_;
    LogCapture logs_;
    Properties properties_{scenario_.install};
    Coverage coverage_;
    std::map<std::string, VmSpec> vms_;
    std::vector<Step> waiting_;  ///< for their events
    std::set<Lane> faults_;
    SteadyTime busy_until_;
    std::chrono::seconds eviction_grace_{0};
    Deployment deployment_;
};

std::pair<Outcome, Properties> play_once(const Scenario& scenario, bool with_trace) {
    Player player{scenario, with_trace};
    player.run();
    return {player.outcome(), player.properties()};
}

Scenario on_stock(Scenario scenario) {
    scenario.install = Install::stock;
    std::erase_if(scenario.faults.steps, [](const Step& step) {
        const auto lane = lane_of(step.action);
        return lane == Lane::agent || lane == Lane::leader || lane == Lane::caches;
    });
    return scenario;
}

}  // namespace

Outcome play(const Scenario& scenario, bool with_trace) {
    auto [outcome, properties] = play_once(scenario, with_trace);
    if (properties.killed().empty() || scenario.install > Install::current) {
        return outcome;
    }
    const auto stock = play_once(on_stock(scenario), false).second;
    for (const auto& [vm, time] : properties.killed()) {
        if (!stock.killed().contains(vm)) {
            ++outcome.coverage["worse_than_stock"];
            properties.check_loss(vm);
        }
    }
    outcome.violation = properties.violation();
    return outcome;
}

}  // namespace scout::simulation
