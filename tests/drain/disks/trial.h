// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <boost/json/value.hpp>

#include "cluster/guard/disk_state.h"
#include "drain/operations.h"
#include "tests/drain/disks/cluster.h"

namespace scout::drain::disk_simulation {

enum class Fault : std::uint8_t {
    // A move must complete despite these.
    kills,
    lost_responses,
    outage,
    slow_requests,
    lagging_watch,
    label_edits,
    no_events,  ///< the user may not list them
    // These may make it go back.
    cancel,
    target_killed,
    target_deleted,
    guest_killed,
    guest_powered_off,
    owner_stops,
    owner_restarts,
    owner_edits,  ///< the edit needs a restart
    count,
};

[[nodiscard]] Layout layout_of(unsigned seed);
[[nodiscard]] cluster::DiskComparison compare(Cache& cache, int now, const std::string& vm);

/// One seed: a cluster, the faults that hit it and the command, and the checks at the end.
class Trial : public Cluster {
public:
    Trial(const Layout& chosen, unsigned seed);

    [[nodiscard]] bool has(Fault fault) const { return faults_.contains(fault); }
    [[nodiscard]] bool must_complete() const {
        return faults_.empty() || *faults_.rbegin() < Fault::cancel;
    }
    [[nodiscard]] SteadyTime steady() const { return SteadyTime{std::chrono::milliseconds{now}}; }
    [[nodiscard]] WallTime wall() const { return simulation::wall_time(now / second); }

    /// Starts a process of the command.
    [[nodiscard]] Host start_process();
    /// Null if the process has been killed, before or after the operation took effect.
    [[nodiscard]] std::optional<Outcome> send(const Operation& operation);
    /// The user is away for a while.
    void pause() { pass(dice.between(0, dice.chance(50) ? 2 * second : 30 * second)); }
    /// Lets the cluster come to rest, and checks each VM.
    void check_end();

    Cache cache{store, true};
    std::string storage_class;  ///< the flag
    bool wants_cancel = false;

private:
    void schedule(Fault fault, Vm& vm);
    void strike(Fault fault, Vm& vm);
    void edit(Vm& vm);
    void start_later(Vm& vm);
    [[nodiscard]] bool is_killed(bool writes);
    void check_run_state(const Vm& vm);
    void check_claims(const Vm& vm);

    std::set<Fault> faults_;
    std::map<std::string, boost::json::value> first_documents_;
    Names stopped_;  ///< by their owners, and not started since
    Names ever_stopped_;
    int outage_end_ = 0;
    int process_start_ = 0;
    int kills_ = 0;
    bool is_quiet_ = false;
};

/// Runs `migrate --move-disks` until the VM has no record. Without `begins` it only continues.
void migrate(Trial& trial, Vm& vm, bool begins);
/// Runs `drain n0 --move-disks` or `drain --all --move-disks`, and then `undrain`.
void drain_nodes(Trial& trial, bool is_upgrade);

}  // namespace scout::drain::disk_simulation
