// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

/// A fix as typed actions, so that cluster::Guard can say what it costs. VMs are named
/// NAMESPACE/NAME.
namespace scout::migration::remedy {

struct ObjectRef {
    std::string kind;  ///< such as "VirtualMachine"
    std::string ns;    ///< empty for a cluster-scoped kind
    std::string name;
};

/// A command that changes nothing.
struct Inspect {
    /// `live_scoutctl` reads the cluster even if the user asked about a dump.
    enum class Tool : std::uint8_t { scoutctl, live_scoutctl, kubectl };
    Tool tool = Tool::scoutctl;
    std::string arguments;  ///< quoted for a shell
};

struct Patch {
    enum class Type : std::uint8_t { merge, json };
    ObjectRef object;
    std::string body;  ///< JSON
    Type type = Type::merge;
};

struct Migrate {
    std::string vm;
    std::string target = {};  ///< empty for any node
};

struct Restart {
    std::string vm;
};

/// A stop after which the VM is meant to start again.
struct Stop {
    std::string vm;
};

struct Delete {
    ObjectRef object;
};

/// Changes the settings of the VM's migrations.
struct Tune {
    std::string vm;
    std::string arguments = {};  ///< of `scoutctl policy tune`, quoted; empty for no command
    bool post_copy = false;
};

/// Any other change, such as a label. No rule of the guard reads it.
struct Run {
    enum class Tool : std::uint8_t { kubectl, virtctl, shell, scoutctl };
    Tool tool = Tool::kubectl;
    std::string arguments;  ///< quoted for a shell; with Tool::shell, the whole command
    bool ends_guests = false;
};

/// A step that has no command. The changes after it depend on it, so they get no command either.
struct Manual {
    std::string text = {};  ///< empty if the remedy's text describes it
    std::string vm = {};    ///< set if the step changes this VM's template
};

using Action = std::variant<Inspect, Patch, Migrate, Restart, Stop, Delete, Tune, Run, Manual>;

/// Another way to the same end. It gets no commands, and is left out if it is refused.
struct Alternative {
    std::string text;  ///< continues the remedy's text: ", or restart it"
    std::vector<Action> actions;
};

/// Each restart, stop or migration that a text advises must be among its actions.
struct Remedy {
    std::string text;
    std::vector<Action> actions = {};
    std::vector<Alternative> alternatives = {};
    std::string if_refused = {};  ///< the part of `text` that needs none of the actions
    std::string named_risk = {};  ///< the code of a risk that `text` describes already
};

[[nodiscard]] inline Inspect scoutctl(std::string arguments) {
    return {.tool = Inspect::Tool::scoutctl, .arguments = std::move(arguments)};
}

[[nodiscard]] inline Inspect kubectl(std::string arguments) {
    return {.tool = Inspect::Tool::kubectl, .arguments = std::move(arguments)};
}

/// A change by hand, and the restart that applies it.
[[nodiscard]] inline std::vector<Action> change_and_restart(std::string vm) {
    return {Manual{.vm = vm}, Restart{.vm = std::move(vm)}};
}

[[nodiscard]] inline Alternative or_restart(std::string vm) {
    return {.text = ", or restart it", .actions = {Restart{.vm = std::move(vm)}}};
}

[[nodiscard]] inline Alternative or_stop(std::string vm) {
    return {.text = ", or stop the VM", .actions = {Stop{.vm = std::move(vm)}}};
}

}  // namespace scout::migration::remedy

namespace scout {
namespace remedy = migration::remedy;
}  // namespace scout
