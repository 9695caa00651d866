// SPDX-License-Identifier: Apache-2.0
#include "cli/help_format.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/output/style.h"

namespace scout::cli {
namespace {

constexpr std::size_t help_columns = 80;
constexpr std::size_t option_text_column = 30;
constexpr std::size_t command_text_column = 20;

/// A term, and its description from `column` on.
std::string help_entry(const std::string& term, std::string text, std::size_t column) {
    std::ranges::replace(text, '\n', ' ');
    auto start = "  " + term;
    std::string out;
    if (start.size() + 2 > column) {
        out = start + "\n";
        start.clear();
    }
    for (const auto& line : wrapped(text, help_columns - column)) {
        out += fmt::format("{:{}}{}\n", start, column, line);
        start.clear();
    }
    return out;
}

/// Breaks a long command before an option, so that a shell still reads it as one.
std::string help_example(std::string line) {
    constexpr std::size_t indent = 10;
    std::string out;
    while (line.size() > help_columns) {
        const auto cut = line.rfind(" -", help_columns - 2);
        if (cut == std::string::npos || cut < indent) {
            break;
        }
        out += line.substr(0, cut) + " \\\n";
        line.replace(0, cut + 1, indent, ' ');
    }
    return out + line + "\n";
}

/// Wraps each line of the text, and keeps its indent.
std::string help_lines(const std::string& text) {
    std::string out;
    std::istringstream in(text);
    for (std::string line; std::getline(in, line);) {
        if (line.starts_with("  ") && line.find("scoutctl ") != std::string::npos) {
            out += help_example(line);
            continue;
        }
        const auto indent = std::min(line.find_first_not_of(' '), line.size());
        for (const auto& part : wrapped(line.substr(indent), help_columns - indent)) {
            out.append(indent, ' ').append(part).append("\n");
        }
    }
    return out;
}

/// The first group of commands with their summaries, and the names of the others.
std::string command_overview(const CLI::App& app) {
    const auto commands = app.get_subcommands({});
    if (commands.empty()) {
        return {};
    }
    const auto& heading = commands.front()->get_group();
    auto out = "\n" + heading + ":\n";
    std::vector<std::string> others;
    for (const auto* command : commands) {
        if (command->get_group() == heading) {
            out += help_entry(command->get_name(), command->get_description(), command_text_column);
        } else {
            others.push_back(command->get_name());
        }
    }
    std::ranges::sort(others);
    return out + help_lines(fmt::format("\nOther commands:\n  {}", fmt::join(others, ", ")));
}

class HelpFormat : public CLI::Formatter {
public:
    /// Lists the commands before the options, as kubectl does.
    std::string make_help(const CLI::App* app, std::string name,
                          CLI::AppFormatMode mode) const override {
        const auto normal = CLI::AppFormatMode::Normal;
        const auto commands =
            mode == normal ? command_overview(*app) : make_subcommands(app, normal);
        return help_lines(make_description(app)) + "\n" + make_usage(app, name) + commands +
               make_positionals(app) + make_groups(app, normal) + "\n" +
               help_lines(make_footer(app));
    }

    std::string make_subcommand(const CLI::App* command) const override {
        return help_entry(command->get_display_name(true), command->get_description(),
                          command_text_column);
    }

    std::string make_option(const CLI::Option* option, bool is_positional) const override {
        auto term = make_option_name(option, is_positional);
        auto text = option->get_description();
        const auto type = option->get_type_name();
        // An argument's name says what it is, unless it has a choice of words.
        const bool has_words =
            type.find_first_of("abcdefghijklmnopqrstuvwxyz") != std::string::npos;
        if (!type.empty() && (is_positional ? has_words : option->get_items_expected_max() > 0)) {
            term += " " + type;
        }
        if (!option->get_default_str().empty() && option->get_items_expected_max() > 0) {
            text += fmt::format(" (default: {})", option->get_default_str());
        }
        if (option->get_required() && !is_positional) {
            text += " (required)";
        }
        return help_entry(term, text, option_text_column);
    }
};

}  // namespace

void set_help_format(CLI::App& app) {
    const auto format = std::make_shared<HelpFormat>();
    format->label("SUBCOMMAND", "COMMAND");
    format->label("Positionals", "Arguments");
    app.formatter(format);
}

}  // namespace scout::cli
