// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <exception>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <fmt/format.h>

#include "base/async/task_scope.h"
#include "base/clock.h"
#include "base/logging.h"
#include "base/text/edit_distance.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "kube/http/http_transport.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/watch/bare_object.h"
#include "kube/watch/informer.h"
#include "migration/core/feature_set.h"

/// `debug watch` runs virt-scout's informers against any API server, for support.
namespace scout::cli {
namespace {

struct DebugOptions {
    std::string action;
    std::string kind;
    std::string label_selector;
    std::string field_selector;
    bool until_synced = false;
};

struct InformerEvent {
    std::string_view event;  ///< add, update, delete or synced
    std::string kind;        ///< "nodes", "virtualmachines.kubevirt.io"
    std::string ns;
    std::string name;
    std::string uid;
    std::string version;
    std::string_view found_by;  ///< watch or list; empty for synced
    std::size_t objects = 0;    ///< the size of the cache
};

// Session::show_event() finds these two by argument-dependent lookup.
boost::json::value to_json(const InformerEvent& line) {
    auto object = json_answer();
    object["event"] = json_text(line.event);
    object["kind"] = json_text(line.kind);
    object["namespace"] = json_text_or_null(line.ns);
    object["name"] = json_text_or_null(line.name);
    object["uid"] = json_text_or_null(line.uid);
    object["resourceVersion"] = json_text_or_null(line.version);
    object["foundBy"] = json_text_or_null(line.found_by);
    object["objects"] = line.objects;
    return object;
}

std::string to_table(const InformerEvent& line, const TableStyle& style) {
    if (line.name.empty()) {
        return fmt::format("{}  {} {}", line.event, line.objects, shown(line.kind));
    }
    const auto name = shown(line.ns.empty() ? line.name : line.ns + "/" + line.name);
    return fmt::format("{}  {}  version {}  found by {}", line.event,
                       paint(name, Tone::strong, style.colour), shown(line.version), line.found_by);
}

struct KnownKind {
    std::vector<std::string_view> names;
    const kube::Resource& (*resource)();
    const char* labels = "";
};

const std::vector<KnownKind>& known_kinds() {
    namespace resources = kube::resources;
    static const std::vector<KnownKind> kinds{
        {{"nodes", "node", "no"}, resources::nodes},
        {{"pods", "pod", "po"}, resources::pods},
        {{"launchers", "launcher", "virt-launcher"}, resources::pods, kube::launcher_selector},
        {{"vmis", "vmi", "virtualmachineinstances"}, resources::virtual_machine_instances},
        {{"vmims", "vmim", "virtualmachineinstancemigrations"}, resources::migrations},
        {{"kubevirts", "kubevirt", "kv"}, resources::kubevirts},
        {{"scoutconfigs", "scoutconfig", "scout"}, resources::scout_configs},
        {{"cpuprofiles", "cpuprofile", "cpup"}, resources::cpu_profiles},
        {{"leases", "lease"}, resources::leases},
        {{"events", "event", "ev"}, resources::events},
        {{"crds", "crd", "customresourcedefinitions"}, resources::custom_resource_definitions}};
    return kinds;
}

/// "PLURAL.VERSION.GROUP", "PLURAL.VERSION" of the core group; nothing for anything else.
std::optional<kube::Resource> spelled_out(const std::string& text) {
    const auto dot = text.find('.');
    if (dot == 0 || dot == std::string::npos) {
        return std::nullopt;
    }
    const auto next = std::min(text.find('.', dot + 1), text.size());
    auto version = text.substr(dot + 1, next - dot - 1);
    const bool versioned =
        version.size() > 1 && version[0] == 'v' && version[1] >= '0' && version[1] <= '9';
    if (!versioned) {
        return std::nullopt;
    }
    return kube::Resource{.group = next == text.size() ? std::string{} : text.substr(next + 1),
                          .version = std::move(version),
                          .plural = text.substr(0, dot),
                          .kind = {}};
}

Result<kube::Reflector::Subject> watch_subject(const DebugOptions& options,
                                               const Selection& flags) {
    const auto& kind = options.kind;
    const kube::Selection selection{.space = flags.all_namespaces ? "" : flags.ns,
                                    .labels = options.label_selector,
                                    .fields = options.field_selector};
    std::vector<std::string> names;
    for (const auto& known : known_kinds()) {
        if (std::find(known.names.begin(), known.names.end(), kind) != known.names.end()) {
            kube::Reflector::Subject subject{.resource = known.resource(), .selection = selection};
            if (*known.labels != '\0') {
                auto& labels = subject.selection.labels;
                labels.insert(0, labels.empty() ? "" : ",");
                labels.insert(0, known.labels);
            }
            return subject;
        }
        names.emplace_back(known.names.front());
    }
    if (auto resource = spelled_out(kind)) {
        return kube::Reflector::Subject{.resource = std::move(*resource), .selection = selection};
    }
    const auto near = nearest(kind, names);
    return fail(Errc::invalid, "debug watch: unknown kind '" + shown(kind) + "'; " +
                                   (near.empty() ? "expected one of " + migration::join(names) +
                                                       ", or PLURAL.VERSION.GROUP"
                                                 : "did you mean '" + near + "'?"));
}

using Informer = kube::Informer<kube::BareObject>;

/// Prints an informer's events until it is done or stdout is closed.
class Watch {
public:
    Watch(Session& session, std::string kind, asio::io_context& loop, Informer& informer)
        : session_(session),
          kind_(std::move(kind)),
          scope_(loop.get_executor()),
          loop_(loop),
          informer_(informer) {}

    /// Returns the exit code.
    int run(bool until_synced) {
        informer_.on_change([this](const Informer::Change& change) { write(line_of(change)); });
        informer_.on_synced([this, until_synced] {
            InformerEvent line;
            line.event = "synced";
            line.kind = kind_;
            line.objects = informer_.size();
            write(line);
            if (until_synced) {
                report_absence();
                end();
            }
        });
        scope_.spawn("informer", [this] { return informer_.run(); });
        loop_.run();
        return code_;
    }

private:
    [[nodiscard]] InformerEvent line_of(const Informer::Change& change) const {
        const auto& meta = change.now ? change.now->meta : change.before->meta;
        return {.event = !change.before ? "add" : (change.now ? "update" : "delete"),
                .kind = kind_,
                .ns = meta.space.str(),
                .name = meta.name,
                .uid = meta.uid,
                .version = meta.version,
                .found_by = change.found_by == kube::FoundBy::watch ? "watch" : "list",
                .objects = informer_.size()};
    }

    void write(const InformerEvent& line) {
        if (code_ == exit_code::can) {
            code_ = session_.show_event(line);
            if (code_ != exit_code::can) {
                end();
            }
        }
    }

    /// Fails if the API server does not serve the kind.
    void report_absence() {
        const auto& reflector = informer_.reflector();
        if (reflector.state() == kube::ReflectorState::absent) {
            code_ = session_.fail_with({Errc::not_found, reflector.trouble()});
        }
    }

    void end() {
        if (!std::exchange(ending_, true)) {
            asio::co_spawn(loop_, scope_.close(),
                           [this](const std::exception_ptr& /*none*/) { loop_.stop(); });
        }
    }

    Session& session_;
    std::string kind_;
    TaskScope scope_;
    asio::io_context& loop_;
    Informer& informer_;
    int code_ = exit_code::can;
    bool ending_ = false;
};

int run_debug(Session& session, const DebugOptions& options) {
    if (options.action != "watch") {
        return session.fail_with(
            {Errc::invalid, "debug: expected watch, found '" + shown(options.action) + "'"});
    }
    auto subject = watch_subject(options, session.input().selection);
    if (!subject) {
        return session.fail_with(subject.error());
    }
    const auto access = find_access(session.input().access);
    if (!access) {
        return session.fail_with(access.error());
    }
    if (const auto logging = set_up_logging({.level = "info"}, true); !logging) {
        return session.fail_with(logging.error());
    }
    asio::io_context loop(1);
    const auto& clock = session.clock();
    kube::HttpTransport transport(loop.get_executor(), *access, clock);
    auto kind = kube::display_name(subject->resource);
    kube::ReflectorSettings settings;
    settings.seed = std::random_device{}();
    Informer informer(transport, clock, std::move(*subject), &kube::decode_bare, settings);
    return Watch(session, std::move(kind), loop, informer).run(options.until_synced);
}

}  // namespace

void add_debug_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "debug",
                      .group = Group::other,
                      .summary = "Watch objects as virt-scout's informers see them",
                      .examples = "  scoutctl debug watch vmis -n shop --until-synced\n"
                                  "  scoutctl debug watch nodes -o json\n"
                                  "  scoutctl debug watch deployments.v1.apps --context prod\n"},
                     &run_debug);
    command.add_option("ACTION", options.action, "must be watch")->required()->type_name("watch");
    command
        .add_option("KIND", options.kind,
                    "nodes, pods, launchers, vmis, vmims, kubevirts, scoutconfigs, cpuprofiles, "
                    "leases, events, crds, or PLURAL.VERSION.GROUP for any other kind")
        ->required();
    command
        .add_option("-n,--namespace", commands.common().input.selection.ns,
                    "only objects in this namespace (default: all namespaces)")
        ->type_name("NAMESPACE");
    command.add_option("-l,--selector", options.label_selector, "only objects with these labels")
        ->type_name("LABELS");
    command
        .add_option("--field-selector", options.field_selector, "only objects with these fields")
        ->type_name("FIELDS");
    command.add_flag("--until-synced", options.until_synced, "exit after the initial list");
    commands.add_access_options(command);
}

}  // namespace scout::cli
