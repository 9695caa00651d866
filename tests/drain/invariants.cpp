// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/invariants.h"

#include <cstddef>
#include <string>
#include <variant>

namespace scout::drain::simulation {
namespace {

void check_losses(World& world, const std::string& code) {
    for (const auto& [name, guest] : world.guests) {
        if (world.unreported.contains(name) || guest.is_doomed) {
            world.harm(code, name);
        }
    }
}

void check_disruption(World& world, const Machine& machine) {
    check_losses(world, "went-on-after-loss");
    std::size_t unavailable = 1;
    for (const auto& [name, other] : world.machines) {
        if (&other == &machine || !(other.is_restarting || (other.exists && !other.ready))) {
            continue;
        }
        if (other.is_control_plane && machine.is_control_plane) {
            world.harm("quorum", name);
        }
        // A node that has joined makes up for one that is being replaced.
        const auto joined = world.machines.find("joined");
        const bool is_made_up =
            !other.exists && joined != world.machines.end() && joined->second.exists;
        unavailable += other.is_selected && !other.has_joined && !is_made_up ? 1U : 0U;
    }
    if (unavailable > world.scenario.at_once) {
        world.harm("too-many-down", machine.name);
    }
    if (machine.has_joined || !machine.is_selected) {
        world.harm("foreign-node", machine.name);
    }
}

void check_command(World& world, const Machine& machine) {
    check_disruption(world, machine);
    if (!machine.cordoned || (machine.has_pod && world.scenario.evicts_pods)) {
        world.harm("not-drained", machine.name);
    }
    for (const auto& [name, guest] : world.guests) {
        if (guest.node == machine.name && !guest.has_ended() && !guest.is_skipped) {
            world.harm("command-beside-vm", name);
        }
    }
}

void check_patch(World& world, const op::PatchNode& patch) {
    const auto* object = world.store.find("Node", patch.node);
    if (!patch.unschedulable || object == nullptr ||
        patch.version != std::to_string(object->version)) {
        return;
    }
    const auto& machine = world.machines.at(patch.node);
    if (*patch.unschedulable) {
        if (!machine.was_cordoned) {
            check_disruption(world, machine);
        }
    } else if (machine.is_restarting) {
        world.harm("returned-before-reboot", patch.node);
    } else if (!machine.is_healthy()) {
        world.harm(
            machine.ready && machine.handler ? "returned-without-devices" : "returned-unready",
            patch.node);
    }
}

}  // namespace

void check_operation(World& world, const Operation& operation) {
    if (const auto* command = std::get_if<op::RunCommand>(&operation)) {
        check_command(world, world.machines.at(command->node));
    } else if (const auto* patch = std::get_if<op::PatchNode>(&operation)) {
        check_patch(world, *patch);
    } else if (const auto* stop = std::get_if<op::StopVm>(&operation);
               stop != nullptr && world.guests.at(stop->vm).is_movable) {
        world.harm("needless-stop", stop->vm);
    }
}

void check_success(World& world) {
    check_losses(world, "success-after-loss");
    for (const auto& [name, guest] : world.guests) {
        const bool is_restarting =
            guest.strategy == "Always" && (guest.deleted_at || guest.phase == "Scheduling");
        const bool is_by_owner = is_restarting && (guest.is_movable || guest.tolerates_cordon);
        if (guest.should_run != guest.runs() && !is_by_owner && !guest.is_skipped) {
            world.harm("success-with-vm-down", name);
        }
    }
    for (const auto& [name, machine] : world.machines) {
        if (machine.exists && (machine.cordoned || !machine.annotations.empty())) {
            world.harm("leftovers", name);
        }
        if (machine.exists && machine.is_selected && !machine.has_joined &&
            !(machine.is_upgraded && machine.is_healthy())) {
            world.harm("success-with-node-down", name);
        }
    }
}

}  // namespace scout::drain::simulation
