// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <vector>

#include "tests/drain/disks/vm.h"

namespace scout::drain::disk_simulation {

/// The workload updater, and the evacuation controller, which aborts nothing.
void Vm::update_workload() {
    if (!vmi.is_active()) {
        return;
    }
    const auto& method = stage_.layout.update_method;
    if (vmi.change != Change::active && vmi.state.ready == 0) {
        // shouldAbortMigration
        for (auto& [id, migration] : migrations) {
            if (migration.origin == Origin::updater && !migration.is_final()) {
                delete_migration(id);
            }
        }
    }
    if (method.empty() || has_open_migration() || vmi.is_migrating() || !vmi.is_migratable) {
        return;
    }
    const auto suffix = std::to_string(stage_.new_id());
    if (vmi.is_evicted) {
        stage_.count("kubevirt-evacuates");
        migrate({.name = "kubevirt-evacuation-" + suffix, .origin = Origin::evacuation});
    } else if (vmi.change == Change::active && method == "Evict") {
        vmi.is_evicted = true;
    } else if (vmi.change == Change::active) {
        stage_.count("kubevirt-migrates");
        migrate({.name = "kubevirt-workload-update-" + suffix, .origin = Origin::updater});
    }
}

/// watch/migration: execute
void Vm::sync_migrations() {
    std::vector<int> gone;
    for (auto& [id, migration] : migrations) {
        auto& state = vmi.state;
        if (vmi.id == 0 || (migration.is_final() && migration.deleted != 0)) {
            gone.push_back(id);
        }
        if (vmi.id != 0 && !migration.is_final()) {
            advance(id, migration);
        } else if (state.migration == id) {
            // handleMarkMigrationFailedOnVMI, which knows nothing of the switch.
            if (!state.completed && vmi.deleted == 0) {
                state.completed = true;
                state.failure = "Target pod is down";
                state.started = state.started == 0 ? stage_.now : state.started;
                state.ended = state.ended == 0 ? stage_.now : state.ended;
                post_event(
                    "Warning", "FailedMigration",
                    fill(
                        "VirtualMachineInstance migration uid $ failed. reason: Target pod is down",
                        {std::to_string(id)}),
                    "virt-controller");
            }
            migration.state = state;
        }
    }
    for (const int id : gone) {
        migrations.erase(id);
    }
}

/// updateStatus
bool Vm::must_fail(int id, const Migration& migration) const {
    const auto pod = pods.find(migration.pod);
    return vmi.is_final() || (migration.pod != 0 && (pod == pods.end() || pod->second.is_down())) ||
           (vmi.state.migration == id ? !vmi.state.failure.empty() : migration.deleted != 0);
}

/// sync and processMigrationPhase. After the handoff, only a Running migration is aborted.
void Vm::advance(int id, Migration& migration) {
    auto& state = vmi.state;
    if (must_fail(id, migration)) {
        migration.phase = "Failed";
        if (state.migration != id && migration.deleted != 0 && pods.contains(migration.pod)) {
            pods.at(migration.pod).deleted = stage_.now;
        } else if (migration.pod != guest_pod_) {
            exit_pod(migration.pod, "Failed");
        }
    } else if (state.migration == id) {
        if (migration.phase != "Running") {
            migration.phase = state.started != 0 ? "Running" : migration.phase;
        } else if (state.completed) {
            migration.phase = "Succeeded";
        } else if (migration.deleted != 0 && vmi.deleted == 0) {
            state.abort_requested = true;
        }
    } else if (vmi.is_active() && migration.pod == 0) {
        migration.pod = stage_.new_id();
        migration.phase = "Scheduling";
        pods[migration.pod] = {.claims = vmi.claims,
                               .vmi = vmi.id,
                               .migration = id,
                               .selector = migration.selector,
                               .created = stage_.now};
    } else if (vmi.is_active() && pods.at(migration.pod).phase == "Running") {
        migration.phase = "PreparingTarget";
        state = {.migration = id,
                 .source_pod = vmi.pod,
                 .target_pod = migration.pod,
                 .source = vmi.node,
                 .target = pods.at(migration.pod).node};
    }
}

/// virt-handler: migration-source.go. Like the target, it ignores a VMI that is being deleted.
void Vm::sync_source() {
    auto& state = vmi.state;
    if (!state.listens || state.ended != 0 || !vmi.is_active()) {
        return;
    }
    if (job_.migration != state.migration) {
        if (runs()) {
            begin_copy();
        }
    } else if (state.started == 0) {
        state.started = stage_.now;
    } else if (job_.stage == Job::failed) {
        state.completed = true;
        state.ended = stage_.now;
        state.failure = job_.failure;
        post_event("Warning", "Migrated",
                   fill("VirtualMachineInstance migration uid $ failed. reason:$",
                        {std::to_string(state.migration), state.failure}),
                   state.source);
    } else if (state.abort_requested && stage_.now + second / 2 < job_.switch_time) {
        fail_copy("Live migration aborted");
    }
}

void Vm::begin_copy() {
    const int duration = stage_.dice.between(3 * second, 7 * second);
    job_ = {.stage = Job::copying,
            .migration = vmi.state.migration,
            .target_pod = vmi.state.target_pod,
            .switch_time = stage_.now + duration};
    post_event("Normal", "Migrating", "VirtualMachineInstance is migrating.", vmi.node);
    if (!pods.contains(job_.target_pod) || exited_pods_.contains(job_.target_pod)) {
        fail_copy("virError(Code=1, Domain=7, Message='client socket is closed')");
        return;
    }
    if (!has_only_shared_or_copied(vmi.transfer)) {
        fail_copy("virError(Code=81, Domain=10, Message='Unsafe migration')");
        return;
    }
    for (const auto& claim : pods.at(job_.target_pod).claims) {
        if (std::ranges::count(pods.at(guest_pod_).claims, claim) == 0) {
            if (storage_.claims.at(claim).has_held_data) {
                stage_.harm("claim-overwritten", claim);
            }
            storage_.claims.at(claim).content = Content::partial;
        }
    }
    stage_.after(duration, [this, id = job_.migration] {
        if (job_.migration == id && is_copying()) {
            switch_over();
        }
    });
    commit();
    on_copy();
}

void Vm::fail_copy(const std::string& reason) {
    if (is_copying()) {
        job_.stage = Job::failed;
        job_.failure = reason;
        exit_pod(job_.target_pod, "Failed");
        commit();
    }
}

/// From now on the guest writes to the target's claims. No object shows that yet.
void Vm::switch_over() {
    stage_.count("switch");
    if (migrations.contains(job_.migration) && migrations.at(job_.migration).deleted != 0) {
        stage_.count("abort-too-late");
    }
    job_.stage = Job::switched;
    post_event("Normal", "Deleted", "Signaled Deletion", vmi.node);
    exit_pod(guest_pod_, "Succeeded");
    guest_pod_ = job_.target_pod;
    for (const auto& claim : newest) {
        storage_.claims.at(claim).content = Content::stale;
    }
    newest = pods.at(guest_pod_).claims;
    for (const auto& claim : newest) {
        storage_.claims.at(claim).content = Content::newest;
        storage_.claims.at(claim).has_held_data = true;
        storage_.check_label(claim);
    }
    if (pods.at(guest_pod_).deleted != 0) {
        shut_down_later();
    }
    commit();
}

/// virt-handler: migration-target.go. It reports the switch in three writes.
void Vm::sync_target() {
    auto& state = vmi.state;
    if (state.migration == 0 || state.completed || !vmi.is_active() ||
        exited_pods_.contains(state.target_pod)) {
        return;
    }
    if (!state.listens) {
        state.listens = true;
        post_event("Normal", "PreparingTarget", "VirtualMachineInstance Migration Target Prepared.",
                   state.target);
    }
    if (guest_pod_ != state.target_pod) {
        return;
    }
    if (state.ready == 0) {
        state.ready = stage_.now;
    } else if (state.ended == 0) {
        // ackMigrationCompletion
        state.started = state.started == 0 ? stage_.now : state.started;
        state.ended = stage_.now;
        vmi.node = state.target;
        vmi.pod = state.target_pod;
        vmi.is_evicted = false;
        post_event("Normal", "Migrated",
                   "The VirtualMachineInstance migrated to node " + vmi.node + ".", vmi.node);
    } else {
        // finalizeMigration
        state.completed = true;
        vmi.change = Change::none;
        vmi.transfer.reset();
    }
}

bool Vm::kill_target() {
    for (const auto& [id, pod] : pods) {
        if (id == vmi.pod || pod.migration == 0 || pod.node.empty() || exited_pods_.contains(id)) {
            continue;
        }
        if (id == guest_pod_) {
            return end_guest(true);
        }
        exit_pod(id, "Failed");
        if (id == job_.target_pod) {
            fail_copy("virError(Code=1, Domain=7, Message='client socket is closed')");
        }
        return true;
    }
    return false;
}

bool Vm::delete_target() {
    if (is_copying()) {
        pods.at(job_.target_pod).deleted = stage_.now;
        commit();
    }
    return is_copying();
}

}  // namespace scout::drain::disk_simulation
