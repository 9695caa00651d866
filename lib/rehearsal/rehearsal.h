// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include "base/result.h"
#include "cluster/model/objects.h"
#include "migration/cpu/cpu_map.h"
#include "migration/cpu/profile.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/advice.h"
#include "rehearsal/durations.h"

/// Simulates a rolling drain, or the loss of a node. Pure. Member names, in camelCase, are the JSON
/// keys. VMs and pods are named NAMESPACE/NAME.
namespace scout::rehearsal {

/// --move-disks and --storage-class.
struct DiskChoice {
    bool move = false;
    std::string storage_class = {};  ///< empty: each disk stays in its class
};

/// What the user says about the upgrade.
struct Choices {
    std::string platform = {};  ///< a name; empty or "auto": as the nodes show
    std::optional<std::size_t> surge = std::nullopt;  ///< none: the platform's
    std::vector<std::string> ignored_budgets = {};    ///< NAMESPACE/NAME or NAMESPACE/*
    DiskChoice disks = {};
    /// The upgrade tool gives up on a drain after this time. None: the platform's deadline, if any.
    std::optional<std::chrono::seconds> drain_deadline = std::nullopt;
    /// What a node takes from the end of its drain until it is uncordoned.
    std::optional<std::chrono::seconds> node_time = std::nullopt;
    /// The length of the maintenance window.
    std::optional<std::chrono::seconds> window = std::nullopt;
    /// Nodes that are drained together in one step, besides those with a surge node. None: the
    /// platform decides, or all nodes if this is no upgrade.
    std::optional<int> max_unavailable = std::nullopt;
    // VMs as the user has typed them. A rehearsal needs them as NAMESPACE/NAME.
    std::vector<std::string> stop = {};  ///< they are down during their node's upgrade
    std::vector<std::string> skip = {};  ///< they stay on their nodes
    bool stop_unmovable = false;
};

struct Options {
    std::vector<std::string> nodes = {};  ///< empty: all
    /// The platform upgrades the nodes, in its own order. Otherwise the order is that of `nodes`.
    bool is_upgrade = true;
    Choices choices = {};
    /// The CPU profile that a node has once it is uncordoned.
    std::optional<migration::Profile> after = std::nullopt;
    bool propose_order = true;  ///< false saves a second simulation
    /// Input that the caller failed to read, one sentence each. The drain then never `completes`.
    std::vector<std::string> missing = {};
    migration::PrintedCommands commands = {};
};

enum class Verdict : std::uint8_t { completes, blocks, unknown };
BOOST_DESCRIBE_ENUM(Verdict, completes, blocks, unknown)

struct Migration {
    std::string vmi;
    std::string source;
    std::string target;
    std::int64_t start_seconds = 0;       ///< from the start of the first step
    std::optional<std::int64_t> seconds;  ///< null: there is no forecast, or it times out
    TimeRange range = {};
    Basis basis = Basis::assumed;
    std::optional<std::int64_t> disk_bytes = std::nullopt;  ///< null: it copies no claim
};
BOOST_DESCRIBE_STRUCT(Migration, (),
                      (vmi, source, target, start_seconds, seconds, range, basis, disk_bytes))

/// Nodes that are cordoned, drained and uncordoned together.
struct Step {
    std::vector<std::string> nodes;
    Verdict verdict = Verdict::completes;
    std::int64_t start_seconds = 0;
    std::int64_t seconds = 0;
    std::vector<Migration> migrations;
    std::vector<std::string> pending_pods;  ///< evicted pods that fit nowhere until the uncordon
    TimeRange range = {};
    std::int64_t node_seconds = 0;  ///< the upgrade of its nodes, after the migrations
    bool exceeds_deadline = false;  ///< by the expected time, or because it has none
};
BOOST_DESCRIBE_STRUCT(Step, (),
                      (nodes, verdict, start_seconds, seconds, migrations, pending_pods, range,
                       node_seconds, exceeds_deadline))

/// A VM, a pod or another object that keeps a node from being drained.
struct Blocker {
    std::string vmi;   ///< empty unless it is a VM
    std::string node;  ///< where it runs at that step
    std::vector<std::string> reasons;
    std::string fix;
    std::optional<std::string> pod = std::nullopt;  ///< a pod that is not a launcher
    std::size_t step = 0;                           ///< index in Rehearsal::steps
    std::string cause = {};                         ///< the main one; see causes.h
    std::vector<std::string> commands = {};         ///< that carry the fix out, or show more
    std::string nearest = {};  ///< the node that needs the smallest change; not in JSON
    std::vector<remedy::PrintedAction> actions = {};
    remedy::Cost cost = remedy::Cost::none;
    std::vector<remedy::Risk> risks = {};
    /// KIND/NAMESPACE/NAME or KIND/NAME, if the platform waits for it or refuses to begin.
    std::optional<std::string> object = std::nullopt;
};
BOOST_DESCRIBE_STRUCT(Blocker, (),
                      (vmi, node, reasons, fix, pod, step, cause, commands, actions, cost, risks,
                       object))

struct Shutdown {
    std::string vmi;
    std::string node;
    std::string reason;
    std::string cause = {};
    std::string fix = {};
    std::vector<std::string> commands = {};
    std::size_t step = 0;  ///< index in Rehearsal::steps of the first shutdown
    /// The platform stops the VM because its migration fails. Nobody has asked for that.
    bool forced = false;
    std::vector<std::string> evidence = {};  ///< why it is stopped, or cannot start again
    std::size_t times = 1;                   ///< a VM that restarts can be shut down again
    std::vector<std::string> restarts = {};  ///< the nodes on which it starts again, in turn
    std::string nearest = {};                ///< as in Blocker; not in JSON
    std::vector<remedy::PrintedAction> actions = {};
    remedy::Cost cost = remedy::Cost::none;
    std::vector<remedy::Risk> risks = {};
    bool stays_off = false;  ///< its run strategy does not start it after a clean shutdown
    bool planned = false;    ///< --stop, --stop-unmovable or --skip asks for it
};
BOOST_DESCRIBE_STRUCT(Shutdown, (),
                      (vmi, node, reason, cause, fix, commands, step, forced, evidence, times,
                       restarts, actions, cost, risks, stays_off, planned))

/// The VMs and pods that a sentence of `unknowns` is about, by that sentence.
using UnknownSubjects = std::map<std::string, std::vector<std::string>>;

struct Warning {
    /// docs/reference/json.md lists the codes.
    std::string code;
    std::vector<std::string> subjects;  ///< VMs or pods
    std::string text;
    std::string cause = {};  ///< of may-hang: "terminating" or "cordoned-target"; not in JSON
    // Of the warnings about limits, for their findings; not in JSON.
    std::string summary = {};
    std::string fix = {};

    /// Whether it only tells what happens, and gives the user nothing to check.
    [[nodiscard]] bool is_note() const {
        return code == "operator-waits" || code == "quota-raised" || code == "budget-ignored" ||
               code == "migrating" || code == "maintenance-refused" || code == "vm-skipped" ||
               code == "deadline-retried";
    }
};
BOOST_DESCRIBE_STRUCT(Warning, (), (code, subjects, text))

/// The best order that a heuristic found. A better one may exist.
struct Order {
    std::vector<std::string> nodes;
    Verdict verdict = Verdict::completes;
    std::size_t migrations = 0;
    std::int64_t seconds = 0;
    std::int64_t disk_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(Order, (), (nodes, verdict, migrations, seconds, disk_bytes))

/// What fits into a maintenance window, by the expected times and by the slow ends of the ranges.
struct Window {
    std::int64_t seconds = 0;
    std::size_t steps = 0;  ///< the leading ones
    std::size_t nodes = 0;
    /// For all steps. Null: a step is longer than the window, or its duration is unknown.
    std::optional<std::size_t> windows = std::nullopt;
    std::size_t slow_steps = 0;
    std::size_t slow_nodes = 0;
    std::optional<std::size_t> slow_windows = std::nullopt;
};
BOOST_DESCRIBE_STRUCT(Window, (),
                      (seconds, steps, nodes, windows, slow_steps, slow_nodes, slow_windows))

/// Nodes that take too long for the drain deadline or the window.
struct Overrun {
    enum class Kind : std::uint8_t {
        blocks,    ///< the upgrade tool would give up
        assumed,   ///< the same, but only by assumed defaults
        untimed,   ///< the duration is unknown
        possible,  ///< only at the slow end of the range
        retried,   ///< the tool keeps trying after its deadline
        window,    ///< one step is longer than the window
    };
    Kind kind = Kind::blocks;
    std::map<std::string, std::string> nodes = {};  ///< each with a sentence on its duration
    std::string text = {};                          ///< sentences about all of them
    std::string fix = {};
};

struct Rehearsal {
    int schema = 1;
    Verdict verdict = Verdict::completes;
    std::int64_t seconds = 0;  ///< of the migrations alone, without the upgrade of the nodes
    /// Steps after a blocked one are simulated too, with the blockers left on their nodes.
    std::vector<Step> steps;
    std::vector<Blocker> blockers;
    std::vector<Shutdown> shutdowns;
    std::vector<Warning> warnings;
    std::vector<std::string> unknowns;    ///< what could not be checked, one sentence each
    std::optional<Order> proposed_order;  ///< null: no better order was found
    UnknownSubjects unknown_subjects;     ///< not in JSON
    std::string platform = "kubernetes";  ///< its name
    std::size_t surge = 0;
    bool is_upgrade = false;  ///< the platform's upgrade was rehearsed; not in JSON
    bool evicts_vms = true;   ///< false if the platform empties a node by itself; not in JSON
    TimeRange range = {};     ///< around `seconds`
    std::vector<NotConverging> not_converging = {};
    bool moves_disks = false;   ///< DiskChoice::move; not in JSON
    bool is_own_drain = false;  ///< see Procedure; not in JSON
    /// `seconds` and the upgrades of the nodes.
    std::int64_t total_seconds = 0;
    std::optional<std::int64_t> drain_deadline_seconds = std::nullopt;
    std::optional<Window> window = std::nullopt;
    /// Not in JSON. Each is also a blocker or a warning, or to_json() adds it to the unknowns.
    std::vector<Overrun> overruns = {};

    /// Whether a VM's eviction strategy decides what happens to it.
    [[nodiscard]] bool follows_strategies() const { return evicts_vms && !is_own_drain; }
};
BOOST_DESCRIBE_STRUCT(Rehearsal, (),
                      (schema, verdict, seconds, steps, blockers, shutdowns, warnings, unknowns,
                       proposed_order, platform, surge, range, not_converging, total_seconds,
                       drain_deadline_seconds, window))

/// `map` may be null. Errors: not_found for an unknown node;
/// invalid for bad options, or objects without their `scheduling`.
[[nodiscard]] Result<Rehearsal> rehearse(const cluster::Objects& objects, const Options& options,
                                         const migration::CpuMap* map);

struct Restart {
    std::string vmi;
    std::string target;
    bool automatic = true;  ///< false: the VMI has no VM, so someone must create it again
};
BOOST_DESCRIBE_STRUCT(Restart, (), (vmi, target, automatic))

/// The loss of one node. `completes`: its VMs that restart and its bare VMIs fit elsewhere.
struct NodeLoss {
    std::string node;
    Verdict verdict = Verdict::completes;
    std::vector<Restart> restarts;
    std::vector<std::string> stay_down;  ///< VMs that KubeVirt does not start again
};
BOOST_DESCRIBE_STRUCT(NodeLoss, (), (node, verdict, restarts, stay_down))

struct Failover {
    int schema = 1;
    Verdict verdict = Verdict::completes;
    std::vector<NodeLoss> steps;
    std::vector<Blocker> blockers;  ///< VMs that cannot restart; `node` is the lost node
    std::vector<std::string> unknowns;
    UnknownSubjects unknown_subjects;  ///< not in JSON
};
BOOST_DESCRIBE_STRUCT(Failover, (), (schema, verdict, steps, blockers, unknowns))

/// The N+1 check. An empty `node` checks the loss of each node that runs VMs, one at a time.
/// `missing` and errors are as for rehearse().
[[nodiscard]] Result<Failover> fail_node(const cluster::Objects& objects, std::string_view node,
                                         const migration::CpuMap* map,
                                         const std::vector<std::string>& missing = {},
                                         const migration::PrintedCommands& commands = {});

/// Every key is present; an empty optional is written as null.
[[nodiscard]] std::string to_json(const Rehearsal& rehearsal);
[[nodiscard]] std::string to_json(const Failover& failover);
[[nodiscard]] std::string_view to_string(Verdict verdict) noexcept;

}  // namespace scout::rehearsal
