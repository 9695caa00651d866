// SPDX-License-Identifier: Apache-2.0
#include "cli/command_line.h"

#include <algorithm>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/complete_names.h"
#include "cli/output/text.h"
#include "cli/session/selection.h"
#include "migration/core/feature_set.h"

namespace scout::cli {
namespace {

std::string in_quotes(std::string_view word) {
    return "'" + shown(word) + "'";
}

std::vector<std::string> command_names(const CLI::App& app) {
    std::vector<std::string> names;
    for (const auto* command : app.get_subcommands(nullptr)) {
        names.push_back(command->get_name());
        names.insert(names.end(), command->get_aliases().begin(), command->get_aliases().end());
    }
    return names;
}

void add_option_names(const CLI::App& app, std::vector<std::string>& names) {
    for (const auto* option : app.get_options()) {
        for (const auto& name : option->get_lnames()) {
            names.push_back("--" + name);
        }
    }
}

std::string unknown_command(const CLI::App& app) {
    const auto rest = app.remaining();
    const auto word = std::find_if(rest.begin(), rest.end(),
                                   [](const std::string& each) { return !each.starts_with('-'); });
    return word == rest.end() ? "expected a command: " + migration::join(command_names(app))
                              : unknown_command_text(app, *word);
}

/// Documents are options where a question can go to the aggregator too.
std::string documents_option(const CLI::App& command) {
    for (const auto* name : {"--documents", "--on"}) {
        if (command.get_option_no_throw(name) != nullptr) {
            return std::string("; to read files, use ") + name;
        }
    }
    return {};
}

/// What a word such as "vmi" or "nodes" stands for in kubectl's KIND/NAME.
NameKind kind_named(const std::string& word) {
    if (word.find('/') != std::string::npos) {
        return NameKind::none;
    }
    if (has_vm_kind(word + "/x")) {
        return NameKind::vm;
    }
    return node_name(word + "/x") == "x" ? NameKind::node : NameKind::none;
}

/// Suggests KIND/NAME if they were given as two words, which left `extra` over. Otherwise empty.
std::string kind_and_name_hint(const CLI::App& command, const std::string& extra) {
    std::string kind;
    const auto hint = [&kind](const std::string& name) {
        return fmt::format("; did you mean {}?", in_quotes(kind + "/" + name));
    };
    for (const auto* option : command.get_options()) {
        if (!option->get_positional() || option->results().empty()) {
            continue;
        }
        const auto& word = option->results().front();
        if (!kind.empty()) {
            return hint(word);
        }
        if (kind_named(word) != NameKind::none && kind_named(word) == name_kind(*option)) {
            kind = word;
        }
    }
    return kind.empty() ? "" : hint(extra);
}

std::string unexpected_word(const CLI::App& app, const CLI::App& command) {
    auto rest = command.remaining();
    const auto of_app = app.remaining();
    rest.insert(rest.end(), of_app.begin(), of_app.end());
    if (rest.empty()) {
        return {};
    }
    const auto option = std::find_if(rest.begin(), rest.end(), [](const std::string& each) {
        return each.size() > 1 && each.starts_with('-');
    });
    if (option == rest.end()) {
        const auto hint = kind_and_name_hint(command, rest.front());
        return "unexpected argument " + in_quotes(rest.front()) +
               (hint.empty() ? documents_option(command) : hint);
    }
    std::vector<std::string> known;
    add_option_names(app, known);
    add_option_names(command, known);
    const auto name = option->substr(0, option->find('='));
    if (std::find(known.begin(), known.end(), name) != known.end()) {
        return "option " + in_quotes(name) + " must come after the command";
    }
    return "unknown option " + in_quotes(name) + suggestion(name, known);
}

/// CLI11 counts values; people think of options.
std::string wrong_count(const CLI::App& app, const CLI::App& command, std::string_view what) {
    for (const auto* each : {&app, &command}) {
        for (const auto* option : each->get_options()) {
            if (!what.starts_with(option->get_name() + ":")) {
                continue;
            }
            const auto given = option->results().size();
            return given > 1 ? option->get_name() + ": expected once, found " +
                                   std::to_string(given) + " times"
                             : option->get_name() + ": expected a value (" +
                                   option->get_type_name() + "), found none";
        }
    }
    return shown(what);
}

}  // namespace

std::vector<std::string> parser_arguments(std::span<const char* const> words) {
    std::vector<std::string> arguments(words.begin() + (words.empty() ? 0 : 1), words.end());
    for (auto& word : arguments) {
        if (word == "--") {
            break;
        }
        if (word.size() > 3 && word[0] == '-' && word[1] != '-' && word[2] == '=') {
            word.erase(2, 1);
        }
    }
    if (arguments.size() > 1 && arguments[0] == "get" &&
        kind_named(arguments[1]) != NameKind::none) {
        arguments.erase(arguments.begin());
        arguments[0] = kind_named(arguments[0]) == NameKind::vm ? "vms" : "nodes";
    }
    std::ranges::reverse(arguments);
    return arguments;
}

const CLI::App* find_command(const CLI::App& app, const std::string& name) {
    const auto found =
        app.get_subcommands([&name](const CLI::App* each) { return each->check_name(name); });
    return found.empty() ? nullptr : found.front();
}

std::string unknown_command_text(const CLI::App& app, std::string_view word) {
    const auto known = command_names(app);
    const auto near = suggestion(word, known);
    return "unknown command " + in_quotes(word) +
           (near.empty() ? "; expected one of " + migration::join(known) : near);
}

std::optional<std::string> option_without_value(std::span<const char* const> words) {
    for (const std::string_view word : words) {
        if (word == "--") {
            break;
        }
        if (word.starts_with('-') && word.find('=') == word.size() - 1) {
            return "expected a value after " + in_quotes(word);
        }
    }
    return std::nullopt;
}

std::optional<std::string> empty_value(const CLI::App& app) {
    for (const auto* option : app.get_options()) {
        const auto& values = option->results();
        if (std::find(values.begin(), values.end(), std::string{}) != values.end()) {
            return option->get_name() + ": expected a value, found an empty one";
        }
    }
    for (const auto* command : app.get_subcommands()) {
        if (auto fault = empty_value(*command)) {
            return fault;
        }
    }
    return std::nullopt;
}

std::string fault_text(const CLI::App& app, const CLI::ParseError& error) {
    const auto chosen = app.get_subcommands();
    if (const auto rest = app.remaining(); !rest.empty() && rest.front() == "get") {
        return "unknown command 'get'; to list VMs or nodes, use 'scoutctl vms' or 'scoutctl "
               "nodes'";
    }
    if (chosen.empty() && dynamic_cast<const CLI::RequiredError*>(&error) != nullptr) {
        return unknown_command(app);
    }
    if (!chosen.empty() && dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr) {
        if (auto text = unexpected_word(app, *chosen.front()); !text.empty()) {
            return text;
        }
    }
    if (dynamic_cast<const CLI::ArgumentMismatch*>(&error) != nullptr) {
        return wrong_count(app, chosen.empty() ? app : *chosen.front(), error.what());
    }
    return shown(error.what());
}

}  // namespace scout::cli
