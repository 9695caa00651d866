// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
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
    enum class Tool : std::uint8_t { scoutctl, kubectl };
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

/// A step that has no command.
struct Manual {
    std::string text;
};

using Action = std::variant<Inspect, Patch, Migrate, Restart, Stop, Delete, Manual>;

struct Remedy {
    std::string text;
    std::vector<Action> actions = {};
};

}  // namespace scout::migration::remedy
