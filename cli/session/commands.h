// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cli/output/settings.h"
#include "cli/session/session.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
}  // namespace CLI

namespace scout::cli {

/// The heading under which `help --all` lists a command.
enum class Group : std::uint8_t {
    everyday,  ///< --help has the summaries of only these
    placement,
    diagnosis,
    protection,
    migration,
    cross_cluster,
    cpu,
    other,
};

struct CommandInfo {
    const char* name = "";
    Group group = Group::other;
    const char* summary = "";   ///< one short line
    const char* examples = "";  ///< indented lines
    /// An output format that the command has beside table, wide, json and yaml.
    std::optional<Format> extra_format = std::nullopt;
    bool has_html = false;      ///< the command also has -o html, junit and prometheus
    bool in_namespace = false;  ///< it also answers a user whose rights cover one namespace
};

/// The options that commands share.
struct CommonOptions {
    Settings flags;
    std::optional<std::string> config;
    DumpRequest input;
    bool no_headers = false;
};

/// Builds the command line, and remembers which command was chosen.
class Commands {
public:
    struct Chosen {
        CommandInfo info;
        std::function<int(Session&)> run;
    };

    /// Both arguments must outlive parsing.
    Commands(CLI::App& app, CommonOptions& common) : app_(&app), common_(&common) {}

    /// Adds a command. The caller binds its flags to the returned options, which `run` receives.
    template <class Options>
    std::pair<CLI::App&, Options&> add(const CommandInfo& info,
                                       int (*run)(Session&, const Options&)) {
        auto options = std::make_shared<Options>();
        auto& added = add_subcommand(
            {info, [run, options](Session& session) { return run(session, *options); }});
        return {added, *options};
    }

    [[nodiscard]] CommonOptions& common() const { return *common_; }
    /// Set after a successful parse.
    [[nodiscard]] const std::optional<Chosen>& chosen() const { return chosen_; }

    /// --kubeconfig, --context and the other flags that say how to reach the API server.
    void add_access_options(CLI::App& command) const;
    /// --from and --live, with the access options.
    void add_source_options(CLI::App& command) const;
    /// -n, for a command that takes the name of a VM.
    void add_namespace_option(CLI::App& command) const;
    /// -n, -A and -l, for a command that lists VMs.
    void add_vm_filter_options(CLI::App& command) const;
    /// -l, for a command that lists nodes.
    void add_node_filter_option(CLI::App& command) const;
    void add_machine_type_option(CLI::App& command) const;
    void add_layer_option(CLI::App& command) const;
    /// The options that may stand before or after the name of any command.
    void add_global_options() const;

private:
    CLI::App& add_subcommand(Chosen command);

    CLI::App* app_;
    CommonOptions* common_;
    std::optional<Chosen> chosen_;
};

/// The exit codes as every help text shows them.
extern const char* const exit_codes;

}  // namespace scout::cli
