// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "assess/codes.h"
#include "base/clock.h"
#include "cluster/source/dump.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/remedy.h"

/// Gives each VM, migration, node and component one state. Only the listed good states are healthy.
/// Pure.
namespace scout::assess {

enum class State : std::uint8_t {
    healthy,
    changing,  ///< on its way to a good state, and within the usual time for that step
    problem,
    unknown,  ///< the input lacks what is needed
};
[[nodiscard]] std::string_view to_string(State state);

struct Problem {
    Code code = Code::not_checked;
    /// Problems are grouped by code and cause. It holds no names or numbers: "unschedulable".
    std::string cause;
    /// The cause as a noun phrase without names or numbers: "a launcher pod that no node accepts".
    std::string summary;
    std::string text;            ///< sentences about this subject
    remedy::Remedy remedy = {};  ///< its text is in lower case, and has no full stop
    std::optional<WallTime> since = {};
    std::vector<std::string> evidence = {};  ///< quotations from the objects
    /// The id of the subject whose problem causes this one. Output shows only the root.
    std::string root = {};
    remedy::Advice advice = {};  ///< the reviewed remedy, which is what output shows
};

/// A VirtualMachine and its VMI are one subject.
enum class Kind : std::uint8_t { component, node, vm, migration };

struct Subject {
    Kind kind = Kind::vm;
    /// "vmi/NAMESPACE/NAME", "vmim/NAMESPACE/NAME", "node/NAME" or "component/NAME". A VM without a
    /// VMI is "vm/NAMESPACE/NAME".
    std::string id;
    State state = State::unknown;
    std::string status = {};  ///< one word for tables: "running", "stopped", "starting", "down", …
    std::string node = {};    ///< where a VM runs
    std::vector<Problem> problems = {};  ///< not empty in the state `problem`
    std::string missing = {};            ///< in the state `unknown`: what the input lacks

    /// The id without its kind.
    [[nodiscard]] std::string_view name() const;
    /// Adds the problem and sets the state.
    void add(Problem problem);
};

struct Assessment {
    std::vector<Subject> subjects;  ///< sorted by kind and name

    /// Null if there is no such subject.
    [[nodiscard]] const Subject* find(Kind kind, std::string_view name) const;
};

/// The dump must have cluster::health_parts, and guard_parts for the cost of fixes. With
/// placement_parts and Part::budgets, nodes are also checked for held drains and for launchers that
/// the kubelet would reject.
[[nodiscard]] Assessment assess(const cluster::Dump& dump, WallTime now,
                                const migration::PrintedCommands& commands = {});

}  // namespace scout::assess
