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
#include "drain/settings.h"
#include "migration/cpu/cpu_map.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/review.h"
#include "rehearsal/rehearsal.h"

/// Plans drains with targeted migrations. Pure. Member names, in camelCase, are the JSON keys. VMs
/// are named NAMESPACE/NAME.
namespace scout::drain {

/// How long a run waits for a plan that is settling.
inline constexpr std::chrono::seconds settling_time{45};

enum class Action : std::uint8_t {
    migrate,
    wait,  ///< it is migrating, starting or stopping already
    stop,
    skip,
    unmovable,
    evict,  ///< a node of a guest cluster, which its provider shuts down after an eviction
};
[[nodiscard]] std::string_view to_string(Action action) noexcept;

struct PlannedVm {
    std::string vmi;
    std::string node;  ///< where it runs at that step
    Action action = Action::unmovable;
    std::optional<std::string> target = std::nullopt;
    std::optional<std::int64_t> seconds = std::nullopt;  ///< of its migration
    std::string cause = {};                              ///< why it cannot move; see causes.h
    std::vector<std::string> reasons = {};  ///< for that cause, or why its migration is uncertain
    std::string fix = {};
    std::vector<std::string> commands = {};
    std::vector<migration::remedy::PrintedAction> actions = {};
    migration::remedy::Cost cost = migration::remedy::Cost::none;  ///< of the fix
    std::vector<migration::remedy::Risk> risks = {};
    /// Of a VM that is stopped or cannot move.
    std::optional<migration::remedy::Cost> stop_cost = std::nullopt;
    std::vector<migration::remedy::Risk> stop_risks = {};
    std::optional<std::int64_t> disk_bytes = std::nullopt;  ///< null: it copies no claim
    bool moves_disks = false;                               ///< the drain begins that copy
    std::string disk_issue = {};  ///< the code of what keeps its disks from moving
    std::string hostname = {};    ///< the target's label; not in JSON
    bool evacuates = false;       ///< KubeVirt migrates it after an eviction; not in JSON
};
BOOST_DESCRIBE_STRUCT(PlannedVm, (),
                      (vmi, node, action, target, seconds, cause, reasons, fix, commands, actions,
                       cost, risks, stop_cost, stop_risks, disk_bytes, moves_disks, disk_issue))

/// Nodes that are drained together.
struct Step {
    std::vector<std::string> nodes;
    std::int64_t seconds = 0;
    std::vector<PlannedVm> vms = {};  ///< migrations are in the order of their start
    // With --node-time or a measured step.
    std::optional<std::int64_t> node_seconds = std::nullopt;
    std::optional<std::int64_t> end_seconds = std::nullopt;  ///< from the start of the run

    [[nodiscard]] bool blocks() const;
    /// Whether a VM cannot move, also if it is stopped for that reason.
    [[nodiscard]] bool has_unmovable() const;
};
BOOST_DESCRIBE_STRUCT(Step, (), (nodes, seconds, vms, node_seconds, end_seconds))

enum class Effect : std::uint8_t {
    warns,
    unknown,  ///< something could not be checked, and the run goes on
    waits,
    blocks,
};
BOOST_DESCRIBE_ENUM(Effect, warns, unknown, waits, blocks)
[[nodiscard]] std::string_view to_string(Effect effect) noexcept;

/// A gate's objection, or something else that the run would meet.
struct Warning {
    std::string code = {};
    Effect effect = Effect::warns;
    std::vector<std::string> subjects = {};
    std::string text = {};
    bool lists_subjects = false;  ///< the text does not name them; not in JSON

    [[nodiscard]] bool holds() const { return effect >= Effect::waits; }
};
BOOST_DESCRIBE_STRUCT(Warning, (), (code, effect, subjects, text))

struct PlannedGate {
    std::string name;
    std::string summary;
    bool waived = false;
};
BOOST_DESCRIBE_STRUCT(PlannedGate, (), (name, summary, waived))

/// How much of the plan fits into the maintenance window.
struct PlannedWindow {
    std::int64_t seconds = 0;
    std::size_t steps = 0;
    std::size_t nodes = 0;
    std::optional<std::size_t> windows = std::nullopt;  ///< for all steps; null if one is too long
};
BOOST_DESCRIBE_STRUCT(PlannedWindow, (), (seconds, steps, nodes, windows))

struct Plan {
    int schema = 1;
    rehearsal::Verdict verdict = rehearsal::Verdict::completes;
    std::int64_t seconds = 0;  ///< of the migrations alone
    std::size_t migrations = 0;
    std::vector<Step> steps = {};
    std::vector<std::string> unknowns = {};
    std::vector<std::string> notes = {};
    std::vector<PlannedGate> gates = {};
    std::vector<Warning> warnings = {};
    std::size_t pods = 0;  ///< ordinary ones on the nodes
    bool evicts_pods = false;
    std::int64_t disk_bytes = 0;                               ///< of all copies
    std::optional<std::int64_t> total_seconds = std::nullopt;  ///< with the nodes' own upgrades
    std::size_t measured_steps = 0;  ///< earlier ones, which correct that time
    std::optional<PlannedWindow> window = std::nullopt;
    /// Capacity is about to return, from ended launchers or a restarted kubelet; not in JSON.
    bool is_settling = false;
    bool is_refused = false;  ///< a run must not begin; not in JSON
};
BOOST_DESCRIBE_STRUCT(Plan, (),
                      (schema, verdict, seconds, migrations, steps, unknowns, notes, gates,
                       warnings, pods, evicts_pods, disk_bytes, total_seconds, measured_steps,
                       window))

struct Request {
    std::vector<std::string> nodes = {};  ///< the first step; may be empty
    std::vector<std::string> later = {};  ///< drained afterwards, so they are poor targets
    /// If not 0, the plan also has the steps of `later`, of this size and in the best order found.
    std::size_t later_at_once = 0;
    Names stop = {};            ///< named by --stop
    Names accepted_stops = {};  ///< what --stop-unmovable stood for in an accepted plan
    Names skip = {};
    Names given_up = {};  ///< they get no target, but they must leave
    bool stop_unmovable = false;
    bool evicts_pods = false;
    Names our_cordons = {};  ///< nodes that are uncordoned after their step
    std::map<std::string, Names> failed_targets = {};  ///< by VM; they are the last resort
    std::vector<std::string> missing = {};             ///< as in rehearsal::Options
    migration::PrintedCommands commands = {};
    rehearsal::DiskChoice disks = {};
    std::vector<std::string> ignored_budgets = {};  ///< as in rehearsal::Choices
};

/// `map` may be null. Errors: not_found for an unknown node; invalid for objects without their
/// `scheduling`.
[[nodiscard]] Result<Plan> plan_drain(const cluster::Objects& objects, const Request& request,
                                      const migration::CpuMap* map);

/// One step that takes these VMs to the node. Those that do not fit are unmovable. Errors: as
/// above.
[[nodiscard]] Result<Plan> plan_return(const cluster::Objects& objects, const std::string& node,
                                       const Names& vms, const migration::CpuMap* map);

}  // namespace scout::drain
