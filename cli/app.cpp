// SPDX-License-Identifier: Apache-2.0
#include "cli/app.h"

#include <span>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/version.h"
#include "cli/command_line.h"
#include "cli/complete_names.h"
#include "cli/help_format.h"
#include "cli/output/progress.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/plugin_output.h"

namespace scout::cli {
namespace {

constexpr const char* description =
    "scoutctl explains where KubeVirt VMs can migrate, why they ended, and whether they are "
    "protected. It reads the cluster of your kubeconfig, or a dump that --from names.";

/// What plain `scoutctl` prints, line by line.
void tell_short_help(const CLI::App& app, std::string_view program,
                     const Surroundings& surroundings) {
    surroundings.tell("scoutctl: expected a command. These are the most common:");
    surroundings.tell("");
    const auto commands = app.get_subcommands({});
    for (const auto* command : commands) {
        if (command->get_group() == commands.front()->get_group()) {
            surroundings.tell(
                fmt::format("  {:12}{}", command->get_name(), command->get_description()));
        }
    }
    surroundings.tell("");
    surroundings.tell("Commands read the cluster of your kubeconfig, or a dump with --from PATH.");
    surroundings.tell(fmt::format("'{} --help' lists all commands and options.", program));
}

/// Prints the help, the version, or what is wrong with the command line.
int end_of_parsing(const CLI::App& app, const CLI::ParseError& error,
                   const Surroundings& surroundings) {
    if (error.get_exit_code() == 0) {
        const auto* help = dynamic_cast<const CLI::CallForHelp*>(&error);
        const auto chosen = app.get_subcommands();
        const auto& asked = chosen.empty() ? app : *chosen.front();
        const auto text = help != nullptr ? asked.help(&asked == &app ? "" : app.get_name())
                                          : std::string(error.what()) + "\n";
        if (!surroundings.write(text)) {
            surroundings.tell(cannot_write);
            return exit_code::error;
        }
        return exit_code::can;
    }
    const auto chosen = app.get_subcommands();
    const auto name = chosen.empty() ? std::string{} : " " + chosen.front()->get_name();
    surroundings.tell("scoutctl: " + fault_text(app, error) + "; see 'scoutctl" + name +
                      " --help'");
    return exit_code::error;
}

/// `kubectl scout` runs the program of this name.
bool is_plugin(std::string_view program) {
    return program.substr(program.rfind('/') + 1) == "kubectl-scout";
}

Result<Format> format_of(const Settings& settings, const CommandInfo& command) {
    const auto text = settings.output.value_or("table");
    if ((text == "html" || text == "junit") && command.has_html) {
        return text == "html" ? Format::html : Format::junit;
    }
    if (text == "prometheus" && command.has_html) {
        return Format::prometheus;
    }
    if (text != "name" && text != "junit" && text != "html" && text != "prometheus") {
        return parse_format(text);
    }
    const auto format = text == "name" ? Format::name : Format::junit;
    if (text == "html" || text == "prometheus" || command.extra_format != format) {
        return fail(Errc::invalid,
                    fmt::format("{} does not support -o {}; use table, wide, json or yaml",
                                command.name, text));
    }
    return format;
}

/// Merges the flags with the settings file.
Result<SessionOptions> session_options(const CommonOptions& common, const CommandInfo& command) {
    auto file = read_settings(common.config);
    if (!file) {
        return fail(std::move(file.error()));
    }
    auto settings = merge(common.flags, std::move(*file));
    auto format = format_of(settings, command);
    if (!format) {
        return fail(std::move(format.error()));
    }
    if (settings.deadline) {
        if (auto deadline = parse_deadline(*settings.deadline); !deadline) {
            return fail(std::move(deadline.error()));
        }
    }
    if (auto checked = check_access_flags(common.input.access); !checked) {
        return fail(std::move(checked.error()));
    }
    return SessionOptions{.settings = std::move(settings),
                          .format = *format,
                          .no_headers = common.no_headers,
                          .input = common.input,
                          .in_namespace = command.in_namespace};
}

struct HelpOptions {
    std::vector<std::string> words;
    bool all = false;
};

int run_help(Session& session, const HelpOptions& options) {
    const auto& [words, all] = options;
    const CommandLine command_line;
    const auto& app = command_line.app();
    if (words.empty()) {
        return session.show_text(
            app.help("", all ? CLI::AppFormatMode::All : CLI::AppFormatMode::Normal));
    }
    const auto* command = find_command(app, words.front());
    return command != nullptr
               ? session.show_text(command->help(app.get_name()))
               : session.fail_with({Errc::invalid, unknown_command_text(app, words.front())});
}

}  // namespace

void add_help_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "help",
                      .group = Group::other,
                      .summary = "Show the help of a command",
                      .examples = "  scoutctl help where\n  scoutctl help --all\n"},
                     run_help);
    command.add_option("COMMAND", options.words, "the command (default: list all commands)");
    command.add_flag("--all", options.all, "list every command with its summary and aliases");
}

CommandLine::CommandLine()
    : app_(std::make_unique<CLI::App>(description, "scoutctl")), commands_(*app_, common_) {
    app_->set_version_flag("--version", fmt::format("scoutctl {} (commit {})", version, commit));
    set_help_format(*app_);
    app_->fallthrough();
    app_->require_subcommand(1);
    app_->footer(std::string("'scoutctl COMMAND --help' shows a command's options and examples.\n"
                             "'scoutctl help --all' shows the summary of every command.\n\n") +
                 exit_codes);
    commands_.add_global_options();
    for (const auto add : command_list) {
        add(commands_);
    }
}

CommandLine::~CommandLine() = default;

int run(int argc, const char* const* argv, Surroundings surroundings) {
    CommandLine command_line;  // NOLINT(misc-const-correctness): parsing fills it
    auto& app = command_line.app();
    const std::span words{argv, static_cast<std::size_t>(argc)};
    if (words.size() > 2 && std::string_view{words[1]} == complete_names_command) {
        const auto names =
            complete_names(app, {words.begin() + 3, words.end()}, words[2], *surroundings.clock);
        return surroundings.write(names) ? exit_code::can : exit_code::error;
    }
    if (words.size() == 1) {
        tell_short_help(app, is_plugin(words[0]) ? "kubectl scout" : "scoutctl", surroundings);
        return exit_code::error;
    }
    if (argc > 0 && is_plugin(argv[0])) {
        print_as_plugin(surroundings, app, words);
    }
    auto fault = option_without_value(words);
    try {
        if (!fault) {
            app.parse(parser_arguments(words));
            fault = empty_value(app);
        }
    } catch (const CLI::ParseError& error) {
        return end_of_parsing(app, error, surroundings);
    }
    const auto& command = command_line.commands().chosen();
    if (fault || !command) {
        surroundings.tell("scoutctl: " + fault.value_or("expected a command") +
                          "; see 'scoutctl --help'");
        return exit_code::error;
    }
    auto options = session_options(command_line.commands().common(), command->info);
    if (!options) {
        surroundings.tell("scoutctl: " + shown(options.error().message));
        return exit_code::error;
    }
    options->is_plugin = argc > 0 && is_plugin(argv[0]);
    Progress progress(fmt::format("running {}", command->info.name), surroundings.progress);
    surroundings.write = [&progress, write = std::move(surroundings.write)](std::string_view text) {
        progress.end();
        return write(text);
    };
    Session session(std::move(*options), std::move(surroundings));
    return command->run(session);
}

}  // namespace scout::cli
