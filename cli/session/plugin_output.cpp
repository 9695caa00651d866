// SPDX-License-Identifier: Apache-2.0
#include "cli/session/plugin_output.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>

namespace scout::cli {
namespace {

PluginWording::Words words_after_program(const CLI::App& app) {
    PluginWording::Words words{"--help", "COMMAND"};
    for (const auto* command : app.get_subcommands({})) {
        words.insert(command->get_name());
        words.insert(command->get_aliases().begin(), command->get_aliases().end());
    }
    return words;
}

/// These commands write objects or scripts to stdout, and no advice.
bool writes_data(const CLI::App& app) {
    return std::ranges::any_of(app.get_subcommands(), [](const CLI::App* command) {
        const auto& name = command->get_name();
        return (name == "collect" || name == "completion" || name == "debug") &&
               command->count("--help") == 0;
    });
}

void keep_conditions(PluginWording& wording, const auto& objects) {
    for (const auto& object : objects) {
        for (const auto& condition : object.conditions) {
            wording.keep(condition.message.view());
        }
    }
}

}  // namespace

void print_as_plugin(Surroundings& surroundings, const CLI::App& app,
                     std::span<const char* const> arguments) {
    const auto wording =
        std::make_shared<PluginWording>(words_after_program(app), surroundings.columns > 0);
    for (const auto* argument : arguments) {
        wording->keep(argument);
    }
    wording->keep(R"(name="scoutctl check")");  // of the JUnit suite
    // Lines are wrapped before the name grows.
    constexpr std::size_t growth = 5;
    surroundings.columns -= surroundings.columns > growth ? growth : 0;
    surroundings.wording = wording;
    surroundings.write = [wording, &app,
                          write = std::move(surroundings.write)](std::string_view text) {
        return writes_data(app) ? write(text) : write(wording->apply(text));
    };
    surroundings.tell = [wording, tell = std::move(surroundings.tell)](std::string_view line) {
        constexpr std::string_view prefix = "scoutctl:";
        auto text = wording->apply(line);
        if (text.starts_with(prefix)) {
            text.replace(0, prefix.size(), "kubectl scout:");
        }
        tell(text);
    };
}

void keep_messages(PluginWording& wording, const cluster::Dump& dump) {
    const auto& records = dump.records;
    for (const auto& event : records.events) {
        if (!event.source.view().starts_with("virt-scout") &&
            !event.reporter.view().starts_with("virt-scout")) {
            wording.keep(event.message.view());
        }
    }
    for (const auto& pod : records.launchers) {
        wording.keep(pod.message.view());
    }
    for (const auto& move : records.moves) {
        wording.keep(move.state ? move.state->failure.view() : "");
    }
    keep_conditions(wording, dump.objects.nodes);
    keep_conditions(wording, dump.objects.vmis);
    keep_conditions(wording, records.nodes);
    keep_conditions(wording, records.vms);
    keep_conditions(wording, records.vmis);
    keep_conditions(wording, records.moves);
    keep_conditions(wording, records.launchers);
}

}  // namespace scout::cli
