// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/describe/enum.hpp>

#include "simulation/scenario/outages.h"
#include "simulation/trace.h"

namespace scout::simulation {

/// README.md states each one.
BOOST_DEFINE_FIXED_ENUM_CLASS(Property, std::uint8_t, one_migration, hold_ends, hold_lasts,
                              shutdown_in_time, guest_survives, true_reports, calm_takeover,
                              quiet_saves, settles, commands, withdrawal, never_worse, whole_grace,
                              ends_alone, observe_is_inert)

struct Violation {
    Property property{};
    Duration at{0};
    std::string text;
};

[[nodiscard]] std::string to_string(const Violation& violation);

/// Checks a history event by event. It shares no code or constant with the product.
class Properties {
public:
    /// The stop of the pod that runs a guest.
    struct Stop {
        std::string vm;
        std::string node;
        Duration began{0};
        Duration kill_at{0};
        Duration reserve{0};
        bool copied_before = false;  ///< stock KubeVirt would not press the button either
        bool hooked = false;
        bool open = true;  ///< the guest still runs in the pod
        bool hook_runs = false;
        bool judged = false;  ///< its shutdown
        std::optional<Duration> arrived;
        std::string reported;
        Duration reported_cancel_at = Duration::max();  ///< the earliest
        std::optional<Duration> moving_since;           ///< the first report of that state

        [[nodiscard]] Duration deadline() const;
    };

    explicit Properties(Install install = Install::as_released) : install_(install) {}

    void add_vm(const VmSpec& vm) { vms_[vm.name].grace = vm.grace; }
    void check(const Event& event);
    /// Ends a phase. `leftovers` names what should be gone by now.
    void check_settled(Duration now, const std::vector<std::string>& leftovers);

    /// The first one.
    [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }
    /// No guest is in a stopping pod, and no migration is unfinished.
    [[nodiscard]] bool is_idle() const;
    /// The guests that were killed outside post-copy, with the times.
    [[nodiscard]] const std::map<std::string, Duration>& killed() const { return killed_; }
    /// Checks a guest that was killed, although stock KubeVirt spares it.
    void check_loss(const std::string& vm);

private:
    struct Vm {
        std::set<std::string> migrations;  ///< the unfinished ones
        std::optional<Duration> post_copy_since;
        bool handed_off = false;  ///< ever
        bool safe = true;         ///< the scenario has not stopped the pod that runs the guest
        bool evacuated = false;   ///< safe after a stop
        bool doomed = false;      ///< by its owner or by a crash
        bool shuts_down = false;
        bool must_survive = false;
        bool copying = false;
        bool got_whole_cap = false;  ///< less the hook's delay, under a cap below its grace period
        Duration grace{0};
    };

    void check_holds();
    void check_vm(const Event& event, Vm& vm);
    void check_migration(const Event& event, Vm& vm);
    void check_stop(const Event& event, Stop& stop);
    void check_shutdown(const Event& event, Stop& stop);
    [[nodiscard]] Property unless_alone(Property property) const;
    void check_lapse(const Stop& stop);
    void check_report(const Event& event, Stop& stop);
    void check_takeover(const Event& event);
    void note_arrival(const std::string& name, Vm& vm);
    void require(bool holds, Property property, const std::string& subject, const char* otherwise);

    Install install_;
    Duration now_{0};
    Outages outages_;
    std::map<std::string, Vm> vms_;
    std::map<std::string, Stop> stops_;  ///< by pod UID
    std::optional<Violation> violation_;
    std::map<std::string, Duration> killed_;
};

}  // namespace scout::simulation
