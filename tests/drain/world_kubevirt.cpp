// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "tests/drain/world.h"

namespace scout::drain::simulation {

bool World::accepts(const Machine& machine, const Guest& guest) const {
    return machine.is_selected && machine.is_healthy() &&
           (!machine.cordoned || guest.tolerates_cordon);
}

void World::create_vmi(Guest& guest) {
    guest = {.name = guest.name,
             .strategy = guest.strategy,
             .is_movable = guest.is_movable,
             .tolerates_cordon = guest.tolerates_cordon,
             .is_skipped = guest.is_skipped,
             .phase = "Scheduling",
             .uid = next_id_++,
             .pod = next_id_++,
             .should_run = guest.should_run};
    after(1, guest, [this, &guest] { place(guest); });
}

/// The scheduler prefers an empty node, and so one that is drained.
void World::place(Guest& guest) {
    const auto load = [this](const std::string& node) {
        return std::ranges::count_if(guests,
                                     [&](const auto& each) { return each.second.node == node; });
    };
    const Machine* best = nullptr;
    for (const auto& [name, machine] : machines) {
        if (accepts(machine, guest) && (best == nullptr || machine.cordoned ||
                                        (!best->cordoned && load(name) < load(best->name)))) {
            best = &machine;
        }
    }
    guest.node = best == nullptr ? "" : best->name;
    after(dice.between(3, 6), guest, [this, &guest, best] {
        if (guest.has_ended()) {
            return;
        }
        if (best != nullptr && best->is_on) {
            guest.phase = "Running";
            log("runs " + guest.name + " on " + guest.node);
        } else {
            guest.node.clear();
            guest.pod = next_id_++;
            place(guest);
        }
    });
}

void World::post_event(const Guest& guest, const std::string& reason, bool is_warning, int at) {
    const auto id = std::to_string(next_id_++);
    const bool of_vm = reason == "SuccessfulDelete";
    events.push_back(
        {"Event", "prod", id, id, "",
         fmt::format(R"("reason":"{0}","type":"{1}","note":"instance {2}","eventTime":"{3}",)"
                     R"("deprecatedSource":{{"host":"{7}"}},)"
                     R"("regarding":{{"kind":"{4}","namespace":"prod","name":"{5}","uid":"{6}"}})",
                     reason, is_warning ? "Warning" : "Normal", guest.uid, rfc3339(wall_time(at)),
                     of_vm ? "VirtualMachine" : "VirtualMachineInstance", guest.name,
                     of_vm ? guest.name : std::to_string(guest.uid), guest.node)});
}

/// A guest that ignores its power button ends as Failed.
void World::shut_down(Guest& guest) {
    log("shuts down " + guest.name);
    if (guest.has_ended()) {
        remove_vmi(guest);
        return;
    }
    guest.deleted_at = now;
    guest.is_doomed = false;
    post_event(guest, "SuccessfulDelete", false, now);
    post_event(guest, "ShuttingDown", false, now);
    after(dice.between(1, 5), guest,
          [this, &guest] { end_vmi(guest, dice.chance(30) ? "Failed" : "Succeeded"); });
}

/// KubeVirt replaces an ended VMI so fast that only a watch sees it.
void World::end_vmi(Guest& guest, const std::string& phase) {
    guest.phase = phase;
    guest.ended_at = now;
    guest.is_doomed = guest.is_dead = guest.is_paused = false;
    post_event(guest, "Stopped", phase == "Failed", now);
    publish();
    if (guest.deleted_at || guest.strategy != "Manual") {
        if (!guest.deleted_at) {
            guest.deleted_at = now;
            post_event(guest, "SuccessfulDelete", false, now);
        }
        publish();
        remove_vmi(guest);
    }
}

void World::remove_vmi(Guest& guest) {
    guest.phase.clear();
    guest.node.clear();
    guest.request.clear();
    if (guest.strategy == "Always") {
        create_vmi(guest);
    }
}

void World::lose(Guest& guest, Death death) {
    guest.is_doomed = false;
    if (guest.phase != "Running" || guest.deleted_at || guest.is_paused) {
        return;
    }
    log("lost " + guest.name);
    lost.insert("prod/" + guest.name);
    if (!guest.is_skipped && !reported.contains(std::to_string(guest.uid))) {
        unreported.insert("prod/" + guest.name);
    }
    if (death == Death::pause) {
        guest.is_paused = true;
    } else if (death == Death::eviction) {
        post_event(guest, "ShuttingDown", false, now - 1);
        end_vmi(guest, "Succeeded");
    } else {
        end_vmi(guest, "Failed");
    }
}

void World::act_as_owner() {
    auto& guest = dice.one_of(guests).second;
    if (!guest.runs() || !guest.is_movable) {
        return;
    }
    const int choice = dice.between(0, 2);  // a stop, a restart, or the guest's own poweroff
    if (choice == 0 && guest.strategy == "Always") {
        guest.strategy = "Halted";
    }
    guest.should_run = guest.strategy == "Always";
    if (choice == 2 && !machines.at(guest.node).is_restarting) {
        log("powers off " + guest.name);
        end_vmi(guest, "Succeeded");
    } else {
        shut_down(guest);
    }
}

Outcome World::perform(const op::StopVm& stop) {
    auto& guest = guests.at(stop.vm);
    if (guest.strategy == "Halted" || !guest.request.empty() || guest.phase.empty()) {
        return {.code = Outcome::Code::conflict};
    }
    if (guest.strategy == "Always") {
        guest.strategy = "Halted";
    } else {
        guest.request = "Stop";
    }
    after(1, guest, [this, &guest] { shut_down(guest); });
    publish();
    return {};
}

Outcome World::perform(const op::StartVm& start) {
    auto& guest = guests.at(start.vm);
    if (guest.strategy == "Always" || !guest.request.empty() || !guest.has_ended()) {
        return {.code = Outcome::Code::conflict};
    }
    if (guest.strategy == "Halted") {
        guest.strategy = "Always";
    } else {
        guest.request = "Start";
    }
    after(1, [this, &guest] { create_vmi(guest); });
    publish();
    return {};
}

Outcome World::perform(const op::CreateMigration& create) {
    auto& guest = guests.at("prod/" + create.vmi.name);
    const auto* vmi = store.find("VirtualMachineInstance", guest.name);
    const bool is_moving = std::ranges::any_of(
        moves, [&](const Move& each) { return each.vmi == guest.uid && !each.has_ended(); });
    if (vmi == nullptr || std::to_string(vmi->version) != create.vmi.version || is_moving ||
        store.find("VirtualMachineInstanceMigration", create.name) != nullptr) {
        return {.code = Outcome::Code::conflict};
    }
    if (!guest.is_movable) {
        return {.code = Outcome::Code::rejected, .message = "cannot migrate the VMI"};
    }
    auto& move = moves.emplace_back(Move{.name = create.name,
                                         .guest = &guest,
                                         .vmi = guest.uid,
                                         .uid = next_id_++,
                                         .target = create.hostname});
    after(1, [this, &move] { advance(move); });
    publish();
    return {};
}

Outcome World::perform(const op::DeleteMigration& remove) {
    const auto* object = store.find("VirtualMachineInstanceMigration", remove.migration.name);
    if (object == nullptr || std::to_string(object->version) != remove.migration.version) {
        return {.code = object == nullptr ? Outcome::Code::not_found : Outcome::Code::conflict};
    }
    for (auto& move : moves) {
        move.is_deleted = move.is_deleted || std::to_string(move.uid) == object->uid;
    }
    return {};
}

void World::advance(Move& move) {
    auto& guest = *move.guest;
    const auto& target = machines.at(move.target);
    if (move.is_deleted || guest.uid != move.vmi || !guest.runs()) {
        move.phase = "Failed";
    } else if (move.phase != "Running") {
        move.phase = accepts(target, guest) ? "Running" : "Scheduling";
        after(dice.between(2, 4), [this, &move] { advance(move); });
    } else if (!target.is_on || (scenario.has(Fault::failed_migration) &&
                                 !std::exchange(has_failed_migration_, true))) {
        log("migration fails " + guest.name);
        move.phase = "Failed";
    } else {
        arrive(move);
    }
}

void World::arrive(Move& move) {
    auto& guest = *move.guest;
    const bool is_lethal = scenario.has(Fault::lethal_nodes) &&
                           machines.at(move.target).is_upgraded && dice.chance(60);
    if (is_lethal && dice.chance(20)) {
        move.phase = "Failed";
        lose(guest, Death::crash);
        return;
    }
    guest.node = move.target;
    guest.pod = move.uid;
    after(1, [&move] { move.phase = "Succeeded"; });
    if (scenario.pauses_briefly) {
        lose(guest, Death::pause);
        publish();
        guest.is_paused = false;
    }
    if (is_lethal) {
        guest.is_doomed = dice.chance(60);
        after(guest.is_doomed ? dice.between(0, 4) : dice.between(5, 60), guest,
              [this, &guest] { lose(guest, static_cast<Death>(dice.between(0, 2))); });
    }
}

}  // namespace scout::drain::simulation
