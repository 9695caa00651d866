// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/backend/offline.h"
#include "cli/output/text.h"
#include "cli/placement/placement_output.h"
#include "cli/placement/placement_query.h"
#include "cli/placement/where_all.h"
#include "cli/placement/where_table.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

struct WhereOptions {
    std::string vm;
    std::vector<std::string> host_documents;
    bool all = false;
};

Result<migration::Placement> place_on_documents(Session& session, const WhereOptions& options,
                                                const Subject& subject) {
    if (session.asks_dump()) {
        return fail(Errc::invalid, "where: expected --on, or --from or --live, found both");
    }
    if (subject.kind != SubjectKind::file) {
        return fail(
            Errc::invalid,
            fmt::format(
                "where --on: expected a document as the subject, found '{}', which is not a file",
                options.vm));
    }
    const auto map = session.map();
    if (!map) {
        return fail(map.error());
    }
    const auto guest = load_side(subject.name, *map);
    if (!guest) {
        return fail(guest.error());
    }
    const auto documents = expand_documents(options.host_documents);
    if (!documents) {
        return fail(documents.error());
    }
    return place(options.vm, *guest, load_hosts(*documents, *map), *map);
}

/// `kind` precedes each name.
std::string target_name_lines(const migration::Placement& placement, const char* kind) {
    std::string out;
    for (const auto& [node, comparison] : placement.nodes) {
        if (comparison.verdict == migration::Verdict::can) {
            out += fmt::format("{}{}\n", kind, shown(node));
        }
    }
    return out;
}

int where_one(Session& session, const WhereOptions& options) {
    const auto subject = placement_subject(session, options.vm);
    if (!subject) {
        return session.fail_with(subject.error());
    }
    const bool on_nodes = options.host_documents.empty();
    const auto placement = on_nodes ? query_placement(session, *subject, options.vm, {})
                                    : place_on_documents(session, options, *subject);
    if (!placement) {
        return session.fail_with(placement.error());
    }
    const int code = exit_code_of(overall(*placement));
    if (session.format() == Format::name) {
        return session.show_text(target_name_lines(*placement, on_nodes ? "node/" : ""), code);
    }
    return session.show(*placement, &placement_json, &where_table, code);
}

int where_command(Session& session, const WhereOptions& options) {
    const auto refuse = [&session](const char* why) {
        return session.fail_with({Errc::invalid, fmt::format("where: {}", why)});
    };
    const auto& input = session.input();
    const bool names_scope = input.selection.all_namespaces || !input.selection.ns.empty();
    const bool all_vms = options.all || (names_scope && options.vm.empty());
    if (!all_vms && input.selection.selector.empty()) {
        return options.vm.empty()
                   ? refuse("expected a VM or --all, found neither; see 'scoutctl where --help'")
                   : where_one(session, options);
    }
    if (!options.vm.empty() || !options.host_documents.empty() || !input.machine_type.empty()) {
        return refuse(options.vm.empty()
                          ? "without a VM, -n, -A and -l select many VMs, and cannot be used with "
                            "--on or --machine-type"
                          : "expected a VM's name or -l to select many VMs, found both");
    }
    if (session.format() == Format::name) {
        return refuse(
            "-o name lists the target nodes of one VM, and cannot be used with --all, -A or -l");
    }
    return show_where_all(session);
}

}  // namespace

void add_where_command(Commands& commands) {
    auto [where, options] =
        commands.add({.name = "where",
                      .group = Group::everyday,
                      .summary = "Show where a VM can migrate",
                      .examples = "  scoutctl where web-2 -n shop\n"
                                  "  scoutctl where vm/web-2 -n shop -o name\n"
                                  "  scoutctl where --all -n shop -l app=web\n"
                                  "  scoutctl where -A\n"
                                  "  scoutctl where host-model@n1\n"
                                  "  scoutctl where shop/web-2 --from must-gather/\n"
                                  "  scoutctl where vm-7.xml --on hosts/\n",
                      .extra_format = Format::name},
                     where_command);
    where
        .add_option("VM", options.vm,
                    "NAME, vm/NAME, NAMESPACE/NAME or a UUID; guest/NAME@NODE for a libvirt "
                    "domain; host-model@NODE for a host-model VM that would start on that node; "
                    "PATH or file:PATH for live domain XML or a host's document")
        ->type_name("VM");
    where
        .add_option("--on", options.host_documents,
                    "check these hosts' documents instead of a cluster")
        ->type_name("FILE|DIR");
    commands.add_vm_filter_options(where);
    commands.add_source_options(where);
    commands.add_machine_type_option(where);
    where
        .add_flag("--all", options.all,
                  "count the target nodes of every running VM; the default if -n, -A or -l is "
                  "given without a VM")
        ->excludes("VM")
        ->excludes("--on")
        ->excludes("--machine-type");
}

}  // namespace scout::cli
