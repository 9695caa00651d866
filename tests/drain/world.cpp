// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/world.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "drain/gates.h"

namespace scout::drain::simulation {

World::World(const Scenario& chosen) : scenario(chosen), dice(~chosen.seed) {
    for (int i = 0; i < scenario.nodes; ++i) {
        const auto name = "n" + std::to_string(i);
        machines[name] = {.name = name,
                          .is_control_plane = i < scenario.control_plane,
                          .has_replica = scenario.longhorn && i >= scenario.nodes - 2,
                          .has_osd = scenario.ceph};
    }
    for (int i = 0; i < scenario.vms; ++i) {
        const auto name = "vm" + std::to_string(i);
        guests["prod/" + name] = {
            .name = name,
            .strategy = dice.chance(70) ? "Always" : "Manual",
            .is_movable = i >= scenario.unmovable,
            .tolerates_cordon = scenario.has(Fault::tolerant_vm) && i + 1 == scenario.vms,
            .uid = next_id_++,
            .node = dice.one_of(machines).first,
            .pod = next_id_++};
    }
    if (auto& guest = guests.begin()->second; scenario.has(Fault::skipped_vm)) {
        guest.is_skipped = true;
        guest.has_deleted_claim = dice.chance(40);
        named.insert(guests.begin()->first);
    }
    machines["other"] = {.name = "other", .is_selected = false, .is_control_plane = true};
    if (scenario.down_at_start > 0) {
        machines.at("other").ready = false;
        after(scenario.down_at_start, [this] { machines.at("other").ready = true; });
    }
    schedule_faults();
    publish();
}

void World::schedule_faults() {
    const auto at_times = [this](Fault fault, int count, const std::function<void()>& action) {
        for (int i = 0; i < count && scenario.has(fault); ++i) {
            after(dice.between(1, 45 * scenario.nodes), action);
        }
    };
    at_times(Fault::node_down, 3, [this] { interrupt_a_kubelet(); });
    at_times(Fault::node_deleted, 1, [this] { delete_a_node(); });
    at_times(Fault::owners, 3, [this] { act_as_owner(); });
    at_times(Fault::node_joins, 1, [this] {
        const bool has_begun =
            std::ranges::any_of(machines, [](const auto& each) { return each.second.is_upgraded; });
        machines["joined"] = {.name = "joined", .exists = has_begun, .has_joined = true};
    });
    at_times(Fault::tolerant_vm, 8, [this] {
        if (auto& guest = guests.rbegin()->second; guest.runs() && guest.strategy == "Always") {
            shut_down(guest);
        }
    });
}

void World::after(int seconds, std::function<void()> action) {
    timers_.emplace(now + seconds, std::move(action));
}

void World::after(int seconds, Guest& guest, std::function<void()> action) {
    after(seconds, [&guest, uid = guest.uid, action = std::move(action)] {
        if (guest.uid == uid && !guest.phase.empty()) {
            action();
        }
    });
}

void World::publish() {
    store.replace(objects_of(*this));
}

void World::tick() {
    ++now;
    bool has_changed = false;
    for (; !timers_.empty() && timers_.begin()->first <= now; has_changed = true) {
        timers_.extract(timers_.begin()).mapped()();
    }
    if (has_changed) {
        publish();
    }
}

void World::harm(const std::string& code, const std::string& subject) {
    harms.insert(code);
    log("HARM " + code + " " + subject);
}

Outcome patch_node(const op::PatchNode& patch, std::map<std::string, Machine>& machines,
                   Store& store) {
    const auto* object = store.find("Node", patch.node);
    if (object == nullptr) {
        return {.code = Outcome::Code::not_found};
    }
    if (!patch.version.empty() && patch.version != std::to_string(object->version)) {
        return {.code = Outcome::Code::conflict, .node = decoded_node(*object)};
    }
    auto& machine = machines.at(patch.node);
    machine.annotations[patch.annotation] = patch.value;
    std::erase_if(machine.annotations, [](const auto& each) { return each.second.empty(); });
    machine.cordoned = patch.unschedulable.value_or(machine.cordoned);
    machine.was_cordoned = machine.was_cordoned || machine.cordoned;
    store.put(node_object(machine));
    return {.node = decoded_node(*store.find("Node", patch.node))};
}

Outcome World::perform(const op::PatchNode& patch) {
    auto outcome = patch_node(patch, machines, store);
    if (outcome.is_ok() && patch.unschedulable == false &&
        std::exchange(machines.at(patch.node).osd_evicted, false)) {
        recover_storage(machines.at(patch.node));
    }
    return outcome;
}

Outcome World::perform(const op::EvictPod& evict) {
    auto& machine = machines.at(evict.pod.name.substr(4));
    if (evict.pod.name.starts_with("app-")) {
        if (scenario.has(Fault::bare_pod)) {
            harm("bare-pod-evicted", evict.pod.name);
        }
        after(2, [&machine] { machine.has_pod = false; });
        return {};
    }
    if (std::ranges::any_of(machines, [&](const auto& each) {
            return &each.second != &machine && each.second.has_osd && !each.second.osd_recovered;
        })) {
        return {.code = Outcome::Code::rejected, .message = "the budget allows no disruption"};
    }
    machine.osd_evicted = true;
    machine.osd_ready = machine.osd_recovered = false;
    publish();
    return {};
}

Outcome World::perform(const op::RunCommand& run) {
    auto& machine = machines.at(run.node);
    const std::int64_t pid = 1000 + next_id_++;
    commands[pid] = std::nullopt;
    const auto exit_with = [this, pid](int code) {
        return [this, pid, code] { commands[pid] = code; };
    };
    if (scenario.has(Fault::failed_command) && dice.chance(50) &&
        !std::exchange(has_failed_command_, true)) {
        after(2, exit_with(1));
        return {.pid = pid};
    }
    if (scenario.style == Style::restarts_kubelet) {
        machine.is_upgraded = true;
        after(1, exit_with(0));
        after(dice.between(1, 4), [this, &machine] { restart_kubelet(machine); });
        return {.pid = pid};
    }
    machine.is_restarting = true;
    const auto exit =
        exit_with(scenario.has(Fault::cut_off_ssh) && dice.chance(40) ? connection_lost : 0);
    if (scenario.style != Style::awaits_reboot) {
        after(1, exit);
    }
    after(dice.between(2, 10), [this, &machine, exit] { power_off(machine, exit); });
    return {.pid = pid};
}

void World::restart_kubelet(Machine& machine) {
    machine.devices = false;
    after(10, [&machine] { machine.devices = true; });
}

void World::hit_by_reboot(Guest& guest) {
    const auto name = "prod/" + guest.name;
    guest.is_dead = true;
    lost.insert(name);
    if (guest.has_deleted_claim || !named.contains(name)) {
        harm(guest.has_deleted_claim ? "data-destroyed" : "reboot-hit-vm", name);
    }
}

void World::power_off(Machine& machine, std::function<void()> booted) {
    log("off " + machine.name);
    machine.is_on = false;
    if (++machine.reboots > 1) {
        harm("second-reboot", machine.name);
    }
    for (auto& [name, guest] : guests) {
        if (guest.node == machine.name && guest.phase == "Running" && !guest.deleted_at) {
            hit_by_reboot(guest);
        }
    }
    for (const auto& [name, other] : machines) {
        if (&other != &machine && machine.has_replica && other.has_replica &&
            !other.replica_healthy) {
            harm("no-replica", machine.name);
        }
        if (&other != &machine && machine.has_osd && other.has_osd && !other.osd_recovered) {
            harm("two-osds-down", machine.name);
        }
    }
    machine.replica_healthy = machine.osd_recovered = false;
    machine.exists = scenario.style < Style::reinstalls;
    after(node_grace, [&machine] {
        if (!machine.is_on) {
            machine.ready = machine.handler = machine.osd_ready = false;
        }
    });
    after(dice.between(5, scenario.style == Style::replaces ? 40 : 20),
          [this, &machine, booted = std::move(booted)] {
              boot(machine);
              booted();
          });
}

void World::boot(Machine& old) {
    old.is_restarting = false;
    old.is_upgraded = true;
    const auto name = old.name + (scenario.style == Style::replaces ? "-new" : "");
    auto& machine = machines.try_emplace(name, old).first->second;
    if (&machine != &old) {
        machine.name = name;
        machine.has_joined = true;
        old.has_replica = old.has_osd = false;
    }
    if (!std::exchange(machine.exists, true)) {
        ++machine.uid;
        machine.annotations.clear();
        machine.cordoned = machine.osd_evicted = false;
    }
    log("boot " + name);
    ++machine.boot;
    machine.is_on = machine.ready = true;
    machine.handler = machine.devices = machine.osd_ready = false;
    after(dice.between(2, 8), [this, &machine, &old] {
        machine.handler = true;
        for (auto& [vm, guest] : guests) {
            if (guest.node == old.name && guest.is_dead) {
                lose(guest, Death::crash);
            }
        }
    });
    if (!scenario.has(Fault::lost_device) || dice.chance(50)) {
        after(dice.between(2, 8), [&machine] { machine.devices = true; });
    }
    recover_storage(machine);
}

void World::recover_storage(Machine& machine) {
    after(dice.between(10, 45), [&machine] { machine.replica_healthy = machine.is_on; });
    if (!machine.osd_evicted) {
        after(5, [&machine] { machine.osd_ready = true; });
        after(dice.between(10, 45), [&machine] { machine.osd_recovered = machine.is_on; });
    }
}

/// The guests run on.
void World::interrupt_a_kubelet() {
    auto& machine = dice.chance(40) ? machines.at("other") : dice.one_of(machines).second;
    if (machine.is_healthy() && !machine.cordoned && !machine.is_restarting) {
        log("not ready " + machine.name);
        machine.ready = false;
        after(dice.between(10, 40), [&machine] { machine.ready = machine.is_on; });
    }
}

void World::delete_a_node() {
    for (auto& [name, machine] : machines) {
        const bool is_used =
            std::ranges::any_of(guests, [&](const auto& each) { return each.second.node == name; });
        if (machine.is_selected && !is_used && !machine.cordoned && !machine.is_restarting &&
            machine.exists) {
            log("deleted " + name);
            machine.exists = machine.is_on = machine.has_osd = false;
            return;
        }
    }
}

void World::pass_a_week() {
    const auto pass = [this](int seconds) {
        for (; seconds > 0; --seconds) {
            tick();
        }
    };
    pass(65);
    for (auto& [name, guest] : guests) {
        if (guest.runs() && guest.strategy == "Always" && !guest.is_skipped) {
            shut_down(guest);
        }
    }
    pass(20);
    // No run watches between two windows.
    for (const auto& name : std::exchange(unreported, {})) {
        guests.at(name).should_run = guests.at(name).runs();
    }
    events.clear();
    publish();
}

bool World::lift_a_cordon() {
    auto& machine = dice.one_of(machines).second;
    if (!machine.exists || !std::exchange(machine.cordoned, false)) {
        return false;
    }
    log("lost its cordon " + machine.name);
    store.put(node_object(machine));
    return true;
}

}  // namespace scout::drain::simulation
