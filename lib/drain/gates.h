// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/guard/guard.h"
#include "cluster/model/objects.h"
#include "drain/plan.h"
#include "drain/progress.h"
#include "drain/task.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/state.h"

/// The checks that a plan shows, and that a run must pass before each change to a node.
namespace scout::drain {

/// What the run is about to do.
enum class Point : std::uint8_t { cordon, report_drained, command, uncordon, end_window, succeed };

/// The rehearsal's model and the guard, built on first use. Refers to the objects.
class LazyModel {
public:
    explicit LazyModel(const cluster::Objects& objects) : objects_(&objects), guard_(objects) {}
    [[nodiscard]] const cluster::Guard& guard() const { return guard_; }
    [[nodiscard]] const rehearsal::State& state();

private:
    const cluster::Objects* objects_;
    cluster::Guard guard_;
    std::unique_ptr<rehearsal::Model> model_;
    std::unique_ptr<rehearsal::State> state_;
};

struct GateQuery {
    const cluster::Objects& objects;
    LazyModel& model;
    const Task& task;
    const Progress& progress;
    Point point = Point::cordon;
    std::string node = {};  ///< empty at the end of a run
    Names step = {};        ///< the other nodes that are drained together with it
    Names returned = {};    ///< in a plan: nodes that will be in service again by then
    // Only a run knows the rest.
    Names new_cordons = {};     ///< nodes that were cordoned after the run began
    bool is_settled = false;    ///< the node has stayed ready, or gone, for Settings::settle
    bool is_starting = false;   ///< Record::attempt is the command that is about to start
    std::string vm_doubt = {};  ///< why the migrated VMs are not known to be well

    [[nodiscard]] const Record& record() const { return progress.records.at(node); }
    /// Null if the Node is gone.
    [[nodiscard]] const kube::Node* object() const;
};

using Warnings = std::vector<Warning>;

struct Gate {
    std::string_view name;
    std::string_view summary;
    std::vector<Point> points;
    bool (*applies)(const Task&) = nullptr;
    Warnings (*check)(const GateQuery&) = nullptr;
};

inline constexpr std::string_view loss_gate = "vm-loss";
inline constexpr std::string_view empty_node_gate = "empty-node";
inline constexpr std::string_view data_gate = "vm-data";
inline constexpr std::string_view repeat_gate = "repeat";

[[nodiscard]] const std::vector<Gate>& all_gates();

/// The objections of all gates, each with its gate's name as the code. A waived gate only warns.
[[nodiscard]] Warnings ask_gates(const GateQuery& query);

/// The objection of the gate `vm-data` to the migration of a VM that waits for a disk copy.
[[nodiscard]] Warning copy_objection(const cluster::Guard& guard, const std::string& vm);

/// The objection of the gate `repeat`. It does not hold if there is none.
[[nodiscard]] Warning repeat_objection(const GateQuery& query);

/// What keeps one of the run's nodes from taking VMs; empty if nothing does.
[[nodiscard]] std::string lack_of(const cluster::Objects& objects, const Task& task,
                                  const kube::Node& node, const Record& record);

/// A ready node that has joined in the place of the query's deleted one; null if there is none.
[[nodiscard]] const kube::Node* replacement_of(const GateQuery& query);

/// ssh's exit code when it loses the connection, as it can in a reboot.
inline constexpr int connection_lost = 255;

}  // namespace scout::drain
