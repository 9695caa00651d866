// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "assess/codes.h"
#include "base/clock.h"
#include "cluster/source/coverage.h"
#include "cluster/source/dump.h"
#include "cluster/source/gaps.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/diagnosis/stuck.h"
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
    /// What the rule concludes from. If the dump lacks one of these, the problem is dropped, and
    /// the result names that input instead.
    cluster::Inputs needs = {};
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
    cluster::Input missing_input = cluster::Input::vmis;  ///< of a VM or a migration

    /// The id without its kind.
    [[nodiscard]] std::string_view name() const;
    /// Adds the problem and sets the state.
    void add(Problem problem);
    /// What a VM or a migration in the state `unknown` lacks.
    [[nodiscard]] cluster::Gap gap() const;
};

/// The status of a VM that is only a manifest.
inline constexpr std::string_view not_created = "not-created";
inline constexpr std::string_view controller_id = "component/virt-controller";

struct Assessment {
    std::vector<Subject> subjects;                   ///< sorted by kind and name
    std::vector<migration::StuckAnswer> stuck = {};  ///< migrations and evacuations, by VM

    /// Null if there is no such subject.
    [[nodiscard]] const Subject* find(Kind kind, std::string_view name) const;
    /// Appends the subjects that cause the problems of those in the list, the nearest first.
    void add_roots(std::vector<const Subject*>& list) const;
};

/// What the assessment reads. Commands agree on a state only if they all read these.
inline constexpr cluster::Parts assessed_parts =
    cluster::health_parts.with(cluster::guard_parts).with({cluster::Part::drains});

[[nodiscard]] Assessment assess(const cluster::Dump& dump, WallTime now,
                                const migration::PrintedCommands& commands = {});

}  // namespace scout::assess
