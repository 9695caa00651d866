// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "launcher/domain_json.h"
#include "simulation/model/context.h"
#include "simulation/model/node_model.h"

namespace scout::simulation {

/// The settings of one migration, fixed at its hand-off.
struct CopyOptions {
    std::string uid;
    std::string name;
    Duration timeout{};  ///< 0: none
    bool auto_converge = false;
    bool post_copy = false;
    bool pause = false;
};

/// A virt-launcher with its libvirt and QEMU. It needs neither the API server nor, except as a
/// migration's proxy, virt-handler.
class LauncherProcess {
public:
    enum class State : std::uint8_t { waiting, running, exited };
    struct Listeners {
        std::function<void()> changed;  ///< its state or its domain
        std::function<void()> guest_arrived;
        std::function<void()> exited;
    };

    LauncherProcess(NodeModel& node, VmModel& vm, std::string pod_uid, Listeners listeners);

    [[nodiscard]] const NodeModel& node() const { return node_; }
    [[nodiscard]] const VmSpec& spec() const { return vm_.spec; }
    [[nodiscard]] const std::string& pod_uid() const { return pod_uid_; }
    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool runs() const { return state_ == State::running; }
    [[nodiscard]] bool hangs() const { return hangs_ && runs(); }
    [[nodiscard]] bool has_guest() const { return vm_.guest == this; }
    /// Null if none is defined.
    [[nodiscard]] const launcher::Domain* domain() const { return defined_ ? &domain_ : nullptr; }
    [[nodiscard]] bool is_copying() const { return target_ != nullptr; }
    [[nodiscard]] bool is_receiving() const { return source_ != nullptr; }
    [[nodiscard]] bool is_in_post_copy() const {
        return is_copying() && copy_.metadata.mode == "PostCopy";
    }
    [[nodiscard]] SteadyTime copy_began() const { return copy_.began; }
    [[nodiscard]] bool was_aborted() const { return copy_.aborting; }
    [[nodiscard]] std::optional<SteadyTime> arrived_at() const { return arrived_at_; }

    /// Records an event of its pod.
    void record(Happened what, std::string_view detail = {}, Duration span = {}) const;

    // The kubelet and the scenario.
    void start();
    void boot_guest();
    void sigterm(Duration grace);
    /// Ends all processes of the pod.
    void exit(std::string_view cause);
    void crash_guest() { end_guest(Happened::guest_crashed, "Crashed", {}); }
    /// Only its command socket hangs.
    void set_hanging(bool hangs);
    /// Its node's virt-handler has ended.
    void lose_proxy();

    /// The power button through libvirt, which virt-launcher does not notice.
    void begin_shutdown(std::string_view caller);

    // The command socket.
    void press_power_button(std::string_view caller);
    void kill_guest(std::string_view cause) {
        end_guest(Happened::guest_killed, "Destroyed", cause);
    }
    void undefine();
    void start_copy(LauncherProcess& target, CopyOptions options);
    void abort_copy(std::string_view caller);
    /// The migration into this launcher has failed.
    void clean_up_target();
    [[nodiscard]] std::optional<launcher::DomainStats> stats();
    /// Starts a measurement, and returns the previous one.
    [[nodiscard]] std::optional<std::uint64_t> measure_dirty_rate();
    static constexpr Duration measurement_time{1'000};

private:
    /// Its last outgoing migration.
    struct Copy {
        CopyOptions options;
        launcher::MigrationMetadata metadata;
        SteadyTime began{};
        Duration length{};
        bool aborting = false;
    };

    void set_status(std::string_view status, std::string_view reason);
    void remove_domain();
    void end_guest(Happened what, std::string_view reason, std::string_view cause);
    void exit_after(Duration delay);

    /// Runs the action if the current copy still runs then.
    void during_copy(Duration delay, std::function<void()> action);
    void record_copy(Happened what, std::string_view detail = {}) const;
    void time_out();
    void switch_over();
    void fail_copy(Happened what, std::string_view cause);
    LauncherProcess& end_copy(bool failed);
    [[nodiscard]] launcher::JobInfo job() const;

    Scheduler& scheduler_;
    NodeModel& node_;
    VmModel& vm_;
    std::string pod_uid_;
    Listeners listeners_;
    State state_ = State::waiting;
    bool hangs_ = false;
    bool defined_ = false;
    bool exiting_ = false;  ///< whatever signal comes
    launcher::Domain domain_;

    Copy copy_;
    LauncherProcess* target_ = nullptr;  ///< while it sends
    LauncherProcess* source_ = nullptr;  ///< while it receives
    std::optional<SteadyTime> arrived_at_;
    SteadyTime button_waits_until_{};

    launcher::DomainStats stats_;
    SteadyTime stats_expire_{};
    std::optional<SteadyTime> measured_at_;
};

}  // namespace scout::simulation
