// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "drain/operations.h"
#include "drain/settings.h"
#include "tests/drain/api_model.h"
#include "tests/drain/scenario.h"

namespace scout::drain::simulation {

/// A Node stays Ready for this long after its machine went off. All times are in seconds, and about
/// a quarter of the real ones.
inline constexpr int node_grace = 12;
inline constexpr int settle_seconds = 25;

struct Machine {
    std::string name;
    bool is_selected = true;
    bool is_control_plane = false;
    // What its objects show.
    bool exists = true;
    int uid = 0;
    int boot = 0;
    bool ready = true;
    bool handler = true;
    bool devices = true;
    bool cordoned = false;
    std::map<std::string, std::string> annotations = {};
    bool has_pod = true;
    bool has_replica = false;
    bool replica_healthy = true;
    bool has_osd = false;
    bool osd_ready = true;
    bool osd_evicted = false;
    bool osd_recovered = true;
    // What is true.
    bool is_on = true;
    bool is_restarting = false;  ///< from its command until it has booted
    bool is_upgraded = false;
    bool was_cordoned = false;
    bool has_joined = false;  ///< after the upgrade began
    int reboots = 0;

    [[nodiscard]] bool is_healthy() const { return exists && ready && handler && devices; }
};

struct Guest {
    std::string name;
    std::string strategy = "Always";
    std::string request = {};  ///< in stateChangeRequests
    bool is_movable = true;
    bool tolerates_cordon = false;
    bool is_skipped = false;
    bool has_deleted_claim = false;
    // Its VMI, if the phase is not empty.
    std::string phase = "Running";
    int uid = 0;
    std::string node = {};
    int pod = 0;
    std::optional<int> deleted_at = std::nullopt;
    int ended_at = 0;
    bool is_paused = false;
    // What is true.
    bool should_run = true;  ///< by its owner's wish
    bool is_dead = false;    ///< although its VMI is Running
    bool is_doomed = false;  ///< it dies within 5 s of its arrival

    [[nodiscard]] bool runs() const {
        return phase == "Running" && !deleted_at && !is_dead && !is_paused;
    }
    [[nodiscard]] bool has_ended() const {
        return phase.empty() || phase == "Failed" || phase == "Succeeded";
    }
};

enum class Death : std::uint8_t { crash, pause, eviction };

struct Move {
    std::string name;
    Guest* guest = nullptr;
    int vmi = 0;
    int uid = 0;
    std::string target = {};
    std::string phase = "Pending";
    bool is_deleted = false;

    [[nodiscard]] bool has_ended() const { return phase == "Succeeded" || phase == "Failed"; }
};

/// A cluster in virtual time: machines, kubelets, KubeVirt, Longhorn and Rook.
class World {
public:
    explicit World(const Scenario& chosen);

    /// Lets one second pass.
    void tick();
    void harm(const std::string& code, const std::string& subject);
    void log(const std::string& line) { trace += std::to_string(now) + " " + line + "\n"; }

    Outcome perform(const op::PatchNode& patch);
    Outcome perform(const op::CreateMigration& create);
    Outcome perform(const op::DeleteMigration& remove);
    Outcome perform(const op::StopVm& stop);
    Outcome perform(const op::StartVm& start);
    Outcome perform(const op::EvictPod& evict);
    Outcome perform(const op::RunCommand& run);

    /// Returns whether a node has lost its cordon.
    bool lift_a_cordon();
    /// Until the next window, owners restart their VMs, and all Events expire.
    void pass_a_week();

    const Scenario scenario;
    Dice dice;
    int now = 0;
    Store store;
    std::map<std::string, Machine> machines;
    std::map<std::string, Guest> guests;  ///< by NAMESPACE/NAME
    std::deque<Move> moves;
    std::vector<Object> events;
    std::map<std::int64_t, std::optional<int>> commands;  ///< exit codes, by process ID
    Names named;                                          ///< VMs of which a plan has warned
    Names lost;                                           ///< VMs that have died or paused
    Names unreported;  ///< those whose loss the API shows, and no run has reported
    Names reported;    ///< VMIs, by uid
    Names harms;
    std::string trace;

private:
    void after(int seconds, std::function<void()> action);
    /// Only if the guest still has this VMI.
    void after(int seconds, Guest& guest, std::function<void()> action);
    void publish();
    void schedule_faults();

    // Machines
    void power_off(Machine& machine, std::function<void()> booted);
    void hit_by_reboot(Guest& guest);
    void boot(Machine& machine);
    void recover_storage(Machine& machine);
    void restart_kubelet(Machine& machine);
    void interrupt_a_kubelet();
    void delete_a_node();

    // KubeVirt
    [[nodiscard]] bool accepts(const Machine& machine, const Guest& guest) const;
    void create_vmi(Guest& guest);
    void place(Guest& guest);
    void shut_down(Guest& guest);
    void end_vmi(Guest& guest, const std::string& phase);
    void remove_vmi(Guest& guest);
    void lose(Guest& guest, Death death);
    void post_event(const Guest& guest, const std::string& reason, bool is_warning, int at);
    void advance(Move& move);
    void arrive(Move& move);
    void act_as_owner();

    std::multimap<int, std::function<void()>> timers_;
    int next_id_ = 1;
    bool has_failed_command_ = false;
    bool has_failed_migration_ = false;
};

Outcome patch_node(const op::PatchNode& patch, std::map<std::string, Machine>& machines,
                   Store& store);
[[nodiscard]] Object node_object(const Machine& machine);
[[nodiscard]] std::vector<Object> objects_of(const World& world);

}  // namespace scout::drain::simulation
