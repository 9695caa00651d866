// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/action_commands.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "base/text/shell_word.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/remedy.h"

namespace scout::migration::remedy {
namespace {

std::string resource_of(std::string kind) {
    constexpr auto resources = std::to_array<std::pair<std::string_view, std::string_view>>({
        {"VirtualMachine", "vm"},
        {"VirtualMachineInstance", "vmi"},
        {"VirtualMachineInstanceMigration", "vmim"},
        // Its fields moved in v1.
        {"HyperConverged", "hyperconvergeds.v1beta1.hco.kubevirt.io"},
        {"ManagedChart", "managedcharts.management.cattle.io"},
    });
    for (const auto& [known, resource] : resources) {
        if (known == kind) {
            return std::string{resource};
        }
    }
    std::ranges::transform(kind, kind.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return kind;
}

std::string id_of(const ObjectRef& object) {
    return resource_of(object.kind) + "/" + (object.ns.empty() ? "" : object.ns + "/") +
           object.name;
}

std::string arguments_of(const ObjectRef& object) {
    return resource_of(object.kind) + " " + shell_word(object.name) +
           (object.ns.empty() ? "" : " -n " + shell_word(object.ns));
}

std::string quoted_json(std::string_view json) {
    std::string out = "'";
    for (const char each : json) {
        out += each == '\'' ? std::string{R"(\u0027)"} : std::string(1, each);
    }
    return out + "'";
}

struct ActionPrinter {
    const PrintedCommands* commands;

    [[nodiscard]] std::string virtctl(const std::string& words) const {
        return "virtctl" + commands->access + " " + words;
    }

    [[nodiscard]] PrintedAction power(const std::string& verb, const std::string& vm) const {
        const auto slash = vm.find('/');
        return {.type = verb,
                .object = "vm/" + vm,
                .command = virtctl(verb + " " + shell_word(vm.substr(slash + 1)) + " -n " +
                                   shell_word(vm.substr(0, slash)))};
    }

    PrintedAction operator()(const Inspect& action) const {
        const auto& words = action.arguments;
        if (action.tool == Inspect::Tool::kubectl) {
            return {.type = "inspect", .command = commands->kubectl(words)};
        }
        return {.type = "inspect",
                .command = action.tool == Inspect::Tool::scoutctl ? commands->query(words)
                                                                  : commands->action(words)};
    }

    PrintedAction operator()(const Patch& action) const {
        const bool merges = action.type == Patch::Type::merge;
        return {.type = merges ? "patch" : "json-patch",
                .object = id_of(action.object),
                .patch = action.body,
                .command = commands->kubectl("patch " + arguments_of(action.object) + " --type " +
                                             (merges ? "merge" : "json") + " -p " +
                                             quoted_json(action.body))};
    }

    PrintedAction operator()(const Migrate& action) const {
        const auto to =
            action.target.empty() ? "" : " --to " + shell_word(action.target) + " --wait";
        return {.type = "migrate",
                .object = "vmi/" + action.vm,
                .command = commands->action("migrate " + shell_word(action.vm) + to)};
    }

    PrintedAction operator()(const Restart& action) const { return power("restart", action.vm); }
    PrintedAction operator()(const Stop& action) const { return power("stop", action.vm); }

    PrintedAction operator()(const Delete& action) const {
        return {.type = "delete",
                .object = id_of(action.object),
                .command = commands->kubectl("delete " + arguments_of(action.object))};
    }

    PrintedAction operator()(const Tune& action) const {
        PrintedAction out{.type = "tune", .object = "vmi/" + action.vm};
        if (!action.arguments.empty()) {
            out.command = commands->action("policy tune " + action.arguments);
        }
        return out;
    }

    PrintedAction operator()(const Run& action) const {
        const auto& words = action.arguments;
        if (action.tool == Run::Tool::scoutctl) {
            return {.type = "run", .command = commands->action(words)};
        }
        if (action.tool == Run::Tool::shell) {
            return {.type = "run", .command = words};
        }
        return {.type = "run",
                .command =
                    action.tool == Run::Tool::kubectl ? commands->kubectl(words) : virtctl(words)};
    }

    PrintedAction operator()(const Manual& /*action*/) const { return {.type = "manual"}; }
};

}  // namespace

PrintedAction printed(const Action& action, const PrintedCommands& commands) {
    return std::visit(ActionPrinter{.commands = &commands}, action);
}

}  // namespace scout::migration::remedy
