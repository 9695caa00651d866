// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace scout::drain::disk_simulation {

/// One for each of the volumes d0, d1 and so on.
using Claims = std::vector<std::string>;

/// migratedVolumes: those whose claims differ.
struct Transfer {
    Claims from;
    Claims to;
    bool operator==(const Transfer&) const = default;
};

/// The condition VolumesChange. It is False in the last two cases.
enum class Change : std::uint8_t { none, active, cancelled, no_claim };

/// What KubeVirt reads of a VM's spec.
struct VmSpec {
    std::string strategy = {};
    Claims claims = {};
    bool migrates_volumes = false;
    std::string hostname = {};  ///< a field that cannot change live
    bool operator==(const VmSpec&) const = default;
};

struct VmStatus {
    std::string strategy = {};
    int generation = 1;    ///< the last that the controller saw
    int stop_request = 0;  ///< the VMI's ID
    bool start_request = false;
    bool is_ready = false;
    bool needs_restart = false;
    bool needs_recovery = false;
    Change change = Change::none;
    std::optional<Transfer> transfer = std::nullopt;
    bool operator==(const VmStatus&) const = default;
};

/// A time of 0 is unset, here and below.
struct MigrationState {
    int migration = 0;
    int source_pod = 0;
    int target_pod = 0;
    std::string source = {};
    std::string target = {};
    bool listens = false;
    int started = 0;
    int ready = 0;
    int ended = 0;
    bool completed = false;
    bool abort_requested = false;
    std::string failure = {};
    bool operator==(const MigrationState&) const = default;
};

struct Instance {
    int id = 0;            ///< 0 if the VM has no VMI
    VmSpec revision = {};  ///< at its start
    Claims claims = {};
    std::string phase = {};
    std::string node = {};
    int pod = 0;
    int created = 0;
    int deleted = 0;
    int ended = 0;
    bool has_finalizer = true;
    bool is_migratable = false;
    bool is_evicted = false;
    Change change = Change::none;
    std::optional<Transfer> transfer = std::nullopt;
    MigrationState state = {};

    [[nodiscard]] bool is_final() const { return ended != 0; }
    [[nodiscard]] bool is_active() const { return deleted == 0 && phase == "Running"; }
    [[nodiscard]] bool is_migrating() const { return state.started != 0 && state.ended == 0; }
    bool operator==(const Instance&) const = default;
};

struct Launcher {
    Claims claims = {};
    int vmi = 0;
    int migration = 0;
    std::string selector = {};  ///< a node
    std::string node = {};
    std::string phase = "Pending";
    bool is_unschedulable = false;
    int created = 0;
    int deleted = 0;

    [[nodiscard]] bool is_down() const { return phase == "Succeeded" || phase == "Failed"; }
    bool operator==(const Launcher&) const = default;
};

enum class Origin : std::uint8_t { client, updater, evacuation };

struct Migration {
    std::string name = {};
    Origin origin = Origin::client;
    std::string selector = {};
    std::string drained = {};
    std::string phase = "Pending";
    int pod = 0;
    int created = 0;
    int deleted = 0;
    MigrationState state = {};  ///< copied from the VMI at the end

    [[nodiscard]] bool is_final() const { return phase == "Succeeded" || phase == "Failed"; }
    bool operator==(const Migration&) const = default;
};

/// What the API shows of one VM, apart from what clients write. The keys are UIDs.
struct VmObjects {
    VmStatus status;
    Instance vmi;
    std::map<int, Launcher> pods;
    std::map<int, Migration> migrations;
};

}  // namespace scout::drain::disk_simulation
