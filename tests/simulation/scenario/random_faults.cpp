// SPDX-License-Identifier: Apache-2.0
// The fault phase of a seed. Faults at random times rarely meet, so most aim at VM "a".
#include <algorithm>
#include <chrono>
#include <string>

#include "simulation/scenario/dice.h"

namespace scout::simulation {
namespace {

using namespace std::chrono_literals;

/// Leaves time for faults that begin before the stop.
constexpr Duration first_stop = 5s;
/// From a leader's last renewal until the standby leads.
constexpr Duration takeover_time = 16s;
/// Longer than any pod of the fault phase takes to stop.
constexpr Duration for_good = 150s;

class FaultPhase {
public:
    FaultPhase(Dice& dice, Scenario& scenario)
        : dice_(dice), scenario_(scenario), phase_(scenario.faults) {}

    void fill() {
        phase_.vms.push_back(dice_.quick_vm("a"));
        phase_.steps.push_back(dice_.stop("a", first_stop));
        if (dice_.chance(0.08)) {
            harmless_fault();
            return;
        }
        if (scenario_.install == Install::current && dice_.chance(0.03)) {
            unprotected_migration();
            return;
        }
        const auto theme = dice_.one_of({&FaultPhase::mixed_faults, &FaultPhase::mixed_faults,
                                         &FaultPhase::mixed_faults, &FaultPhase::late_takeover,
                                         &FaultPhase::late_takeover, &FaultPhase::unreported_start,
                                         &FaultPhase::stale_caches, &FaultPhase::stall_at_deadline,
                                         &FaultPhase::lasting_outage, &FaultPhase::lasting_outage});
        (this->*theme)();
        for (const auto* const name : {"b", "c", "d"}) {
            // After a wait for a slot, post-copy would outlast the grace period.
            if (!a().post_copy_after && dice_.chance(0.25)) {
                add_bystander(name);
            }
        }
        for (auto& vm : phase_.vms) {
            if (dice_.chance(0.7)) {
                // KubeVirt counts whole seconds, so it grants the last one only by chance.
                const Duration grace = vm.grace;
                vm.shutdown_time = dice_.between(dice_.one_of({0ms, grace * 2 / 3}), grace - 1s);
            }
        }
        // Otherwise every stop would meet the same moment of the agent's polls.
        const auto shift = dice_.between(0s, 10s);
        for (auto& step : phase_.steps) {
            step.delay += step.after ? 0ms : shift;
        }
    }

private:
    VmSpec& a() { return phase_.vms.front(); }
    Duration deadline() { return first_stop + deadline_of(a()); }

    /// The lengths are those of tests/faults/schedule.py.
    Step fault(Lane lane) {
        using enum Action;
        Step step{.lasts = dice_.between(1s, 35s), .reset = dice_.chance(0.5)};
        if (lane == Lane::agent) {
            step.action = dice_.one_of({kill_agent, pause_agent, partition_agent});
        } else if (lane == Lane::leader) {
            step.action =
                dice_.one_of({kill_leader, pause_leader, partition_leader, cut_leader_from_api});
        } else if (lane == Lane::caches) {
            step.action =
                dice_.one_of({cut_standby_from_api, stall_pod_watches, stall_kubevirt_watches});
        } else {
            step.action = lane == Lane::api ? dice_.one_of({kill_api, pause_api, partition_api})
                                            : dice_.one_of({kill_handler, pause_virt_api});
            step.lasts =
                step.action == kill_handler ? dice_.between(40s, 60s) : dice_.between(1s, 20s);
        }
        return step;
    }

    void add_at(Step step, Duration time) {
        step.delay = std::max(time, 0ms);
        phase_.steps.push_back(step);
    }

    /// A VM with time to spare survives one short fault.
    void harmless_fault() {
        a().grace = 90s;
        scenario_.must_survive.push_back(a().name);
        auto step = fault(dice_.one_of({Lane::agent, Lane::leader, Lane::api}));
        step.lasts = dice_.between(1s, 8s);
        add_at(step, first_stop + dice_.between(2s, 6s));
    }

    /// In mode observe, a pod is deleted during a user's migration.
    void unprotected_migration() {
        scenario_.install = Install::observing;
        a().prestop = dice_.chance(0.3);
        phase_.steps = {{.action = Action::migrate, .delay = first_stop},
                        {.action = Action::delete_pod, .after = Happened::copy_started}};
        if (dice_.chance(0.7)) {
            add_at({.action = Action::kill_scout, .lasts = for_good}, 0ms);
        }
    }

    /// All of virt-scout stops, often with the API server, until every stopped pod has ended.
    void lasting_outage() {
        a().grace = dice_.one_of({15s, 30s, 60s});
        phase_.eviction_grace = dice_.one_of({40s, 75s, 600s, 600s});
        vary(a());
        const auto moment =
            dice_.between(first_stop - 1s,
                          dice_.one_of<Duration>({first_stop + 1s, first_stop + 10s, deadline()}));
        add_at({.action = Action::kill_scout, .lasts = for_good}, moment);
        if (dice_.chance(0.5)) {
            add_at({.action = Action::kill_api, .lasts = for_good},
                   moment + dice_.one_of({0ms, dice_.between(0s, 10s)}));
        }
    }

    /// Each lane has its own rate. Its faults begin at, end at or span one moment.
    void mixed_faults() {
        a().grace = dice_.one_of({15s, 30s, 30s, 60s});
        phase_.eviction_grace = dice_.one_of({40s, 600s, 600s});
        vary(a());
        const auto copy = first_stop + start_up_of(a());
        const auto moment = dice_.one_of(
            {first_stop, copy, std::min(copy + a().copy_time, deadline()), deadline()});
        for (const auto lane :
             {Lane::agent, Lane::leader, Lane::api, Lane::caches, Lane::kubevirt}) {
            const auto rate = dice_.one_of({0.0, 0.3, 0.8});
            if (dice_.chance(rate)) {
                const auto step = fault(lane);
                const auto lead = dice_.one_of({0ms, step.lasts, dice_.between(0ms, step.lasts)});
                add_at(step, moment - lead + dice_.between(-4s, 1s));
            }
            if (dice_.chance(rate / 2)) {
                add_after_event(fault(lane));
            }
        }
    }

    void add_after_event(Step step) {
        using enum Happened;
        step.after = dice_.one_of({stop_began, migration_created, handed_off, copy_started,
                                   copy_failed, copy_aborted, guest_arrived, sigterm});
        add_at(step, dice_.between(0ms, dice_.one_of({30ms, 3000ms})));
    }

    /// A new leader inherits a stop that is about to run out of time.
    void late_takeover() {
        if (!a().prestop && dice_.chance(0.25)) {
            unreported_stop();
            return;
        }
        make_late(a());
        if (!a().prestop && dice_.chance(0.7)) {
            a().target_start_time = 100s;
        }
        auto leader = fault(Lane::leader);
        leader.lasts = dice_.between(18s, 35s);
        add_at(leader, deadline() - takeover_time - dice_.between(-2s, dice_.one_of({10s, 24s})));
        if (dice_.chance(0.65)) {
            auto agent = fault(Lane::agent);
            agent.lasts = dice_.between(20s, 35s);
            add_at(agent, deadline() - agent.lasts + dice_.between(-5s, 10s));
        }
    }

    /// The agent fails before any leader has heard of the stop.
    void unreported_stop() {
        auto leader = fault(Lane::leader);
        leader.lasts = dice_.between(18s, 35s);
        add_at(leader, first_stop - dice_.between(0s, 4s));
        auto agent = fault(Lane::agent);
        agent.lasts = 35s;
        add_at(agent, first_stop + dice_.between(4s, 12s));
    }

    /// The guest leaves during an outage that ends near the deadline.
    void unreported_start() {
        auto outage = fault(Lane::api);
        outage.action = dice_.one_of({Action::kill_api, Action::pause_api, Action::pause_virt_api});
        outage.lasts = dice_.between(8s, 20s);
        outage.after = Happened::copy_started;
        a().target_start_time = deadline_of(a()) - outage.lasts - dice_.between(0s, 10s);
        a().report_time = dice_.between(1s, 12s);
        add_at(outage, 0ms);
        if (dice_.chance(0.7)) {
            auto agent = fault(Lane::agent);
            agent.lasts = dice_.between(20s, 35s);
            agent.after = Happened::handed_off;
            add_at(agent, dice_.between(0s, 3s));
        }
    }

    /// The source pod ends while a replica's view is old.
    void stale_caches() {
        phase_.steps.front().action = Action::delete_pod;
        auto stall = fault(Lane::caches);
        stall.lasts = dice_.between(10s, 35s);
        stall.after = dice_.one_of({Happened::stop_began, Happened::copy_started});
        add_at(stall, dice_.between(0ms, dice_.one_of({10ms, 1000ms})));
    }

    /// The agent fails while its hook's last lease runs.
    void stall_at_deadline() {
        a().prestop = true;
        make_late(a());
        if (scenario_.escalation == "none" && dice_.chance(0.5)) {
            a().post_copy_after = 30s;
            a().final_copy_time = deadline_of(a()) - start_up_of(a()) - 30s + dice_.between(0s, 4s);
        } else {
            a().abort_time = dice_.between(1s, 3s);
        }
        add_at(fault(Lane::agent), deadline() - dice_.between(0s, dice_.one_of({2s, 5s})));
    }

    /// Its migration looks on time until the deadline.
    static void make_late(VmSpec& vm) {
        vm.memory_mib = 64;
        vm.copy_time = 100s;
    }

    void vary(VmSpec& vm) {
        const auto barely = deadline_of(vm) - start_up_of(vm) + dice_.between(-6s, 1s);
        vm.copy_time = dice_.one_of<Duration>({vm.copy_time, vm.copy_time, 8s, barely, 100s});
        vm.failing_copies = dice_.chance(0.2) ? dice_.one_of({1U, 1U, 3U}) : 0;
        vm.earlier_failures = dice_.chance(0.1) ? dice_.one_of({1U, 3U}) : 0;
        vm.schedulable = dice_.chance(0.95);
        vm.migratable = dice_.chance(0.97);
        if (scenario_.escalation != "none" && dice_.chance(0.6)) {
            vm.memory_mib = 1024;
            vm.dirty_mib_s = 2000;
            vm.copy_time = 100s;
            vm.converged_copy_time = dice_.between(5s, 20s);
        }
    }

    void add_bystander(const std::string& name) {
        auto vm = dice_.quick_vm(name);
        vm.node = dice_.one_of({"n1", "n1", "n1", "n2"});
        vary(vm);
        phase_.vms.push_back(vm);
        if (dice_.chance(0.1)) {
            return;
        }
        const auto stop = first_stop + dice_.one_of({0ms, dice_.between(0s, 20s)});
        phase_.steps.push_back(dice_.stop(name, stop));
        if (dice_.chance(0.2)) {
            add_at({.action = Action::migrate, .vm = name}, stop - dice_.between(0s, 3s));
        } else if (dice_.chance(0.1)) {
            const auto action = dice_.one_of({Action::delete_vmi, Action::crash});
            add_at({.action = action, .vm = name}, stop + dice_.between(0s, 10s));
        }
    }

    Dice& dice_;
    Scenario& scenario_;
    Phase& phase_;
};

}  // namespace

void add_fault_phase(Dice& dice, Scenario& scenario) {
    FaultPhase{dice, scenario}.fill();
}

}  // namespace scout::simulation
