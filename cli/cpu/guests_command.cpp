// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/cpu/guest_output.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct GuestsOptions {
    std::vector<std::string> vms;
    std::string node;
    bool watch = false;
};

json::value guests_json(const GuestsAnswer& answer) {
    auto object = json_answer();
    object["guests"] = json_guests(answer.guests);
    object["errors"] = json_list(answer.errors);
    return object;
}

/// `name` is NAMESPACE/NAME, or a bare NAME that stands for the VMs of that name in any namespace.
bool guest_has_name(std::string_view guest, const std::string& name) {
    return guest == name || guest.ends_with("/" + name);
}

/// The VMs that the command line asks for.
struct GuestSelection {
    NameFilter filter;
    std::vector<std::string> names;

    [[nodiscard]] bool includes(std::string_view guest) const {
        return filter.includes(guest) &&
               (names.empty() || std::ranges::any_of(names, [guest](const auto& name) {
                    return guest_has_name(guest, name);
                }));
    }
};

Result<GuestSelection> select_guests(Session& session, const std::vector<std::string>& arguments) {
    auto filter = session.vm_filter();
    if (!filter) {
        return fail(std::move(filter.error()));
    }
    GuestSelection selection{.filter = *filter, .names = {}};
    for (const auto& argument : arguments) {
        auto name = session.vm(argument);
        if (!name) {
            return fail(std::move(name.error()));
        }
        if (argument.find('/') == std::string::npos) {
            *name = filter->ns.empty() ? argument : fmt::format("{}/{}", filter->ns, argument);
        }
        // A VM that is named is shown even if it is outside the context's namespace.
        if (!filter->includes(*name)) {
            selection.filter.ns.clear();
        }
        selection.names.push_back(std::move(*name));
    }
    return selection;
}

Status check_guests_found(const GuestsAnswer& answer, const std::vector<std::string>& names,
                          const std::string& node) {
    for (const auto& name : names) {
        if (std::ranges::none_of(answer.guests, [&name](const GuestLine& guest) {
                return guest_has_name(guest.name, name);
            })) {
            return fail(Errc::not_found,
                        fmt::format("no running VM '{}' found{}{}", name,
                                    node.empty() ? "" : " on node " + node,
                                    answer.errors.empty() ? ""
                                                          : "; the list may be incomplete: " +
                                                                answer.errors.front()));
        }
    }
    return {};
}

int watch_guests(Session& session, const std::vector<std::string>& vms, const std::string& node) {
    if (!session.input().selection.selector.empty()) {
        return session.fail_with(
            {Errc::invalid, "--selector cannot be used with --watch: events have no labels"});
    }
    const auto fleet = session.fleet();
    if (!fleet) {
        return session.fail_with(fleet.error());
    }
    const auto selection = select_guests(session, vms);
    if (!selection) {
        return session.fail_with(selection.error());
    }
    int code = exit_code::can;
    const auto ended =
        (*fleet)->watch_guests(node, [&session, &selection, &code](const GuestEvent& event) {
            if (selection->includes(event.guest.name)) {
                code = session.format() == Format::name
                           ? show_vm_names(session, selection->filter, {event.guest.name})
                           : session.show_event(event);
            }
            return code == exit_code::can;
        });
    return ended ? code : session.fail_with(ended.error());
}

int show_guests(Session& session, const GuestsAnswer& answer, const NameFilter& filter,
                const std::string& node) {
    std::vector<std::string> remarks;
    const auto scope = scope_text(session, filter, node);
    if (answer.guests.empty() && (!scope.empty() || session.for_people())) {
        remarks.push_back(none_found("VMs", scope, filter));
    }
    if (session.for_people() || session.format() == Format::name) {
        for (const auto& error : answer.errors) {
            remarks.push_back("This list may be incomplete: " + error);
        }
    }
    std::string footer;
    for (const auto& remark : remarks) {
        if (prints_prose(session)) {
            footer += prose(remark, session.style());
        } else {
            session.tell(remark);
        }
    }
    if (session.format() == Format::name) {
        std::vector<std::string> names;
        names.reserve(answer.guests.size());
        for (const auto& guest : answer.guests) {
            names.push_back(guest.name);
        }
        return show_vm_names(session, filter, std::move(names));
    }
    return session.show(
        answer, &guests_json, [&footer](const GuestsAnswer& list, const TableStyle& style) {
            return list.guests.empty() ? footer : guest_rows(list.guests, style) + footer;
        });
}

int run_guests(Session& session, const GuestsOptions& options) {
    const auto& vms = options.vms;
    if (const auto checked = check_names_or_selector(session, vms); !checked) {
        return session.fail_with(checked.error());
    }
    const auto node = node_option(options.node);
    if (!node) {
        return session.fail_with(node.error());
    }
    auto wanted = needs::listing({needs::all_vmis}, *node);
    wanted.works_without_nodes = true;
    session.expect(wanted);
    if (options.watch) {
        return watch_guests(session, vms, *node);
    }
    auto answer = query_fleet(session, session.fleet(),
                              [&node](Fleet& fleet) { return fleet.guests(*node); });
    if (!answer) {
        return session.fail_with(answer.error());
    }
    const auto selection = select_guests(session, vms);
    if (!selection) {
        return session.fail_with(selection.error());
    }
    std::erase_if(answer->guests, [&selection](const GuestLine& guest) {
        return !selection->includes(guest.name);
    });
    if (const auto found = check_guests_found(*answer, selection->names, *node); !found) {
        return session.fail_with(found.error());
    }
    return show_guests(session, *answer, selection->filter, *node);
}

}  // namespace

void add_guests_command(Commands& commands) {
    auto [command, options] = commands.add({.name = "guests",
                                            .group = Group::placement,
                                            .summary = "List or watch the running VMs",
                                            .examples = "  scoutctl vms -n shop\n"
                                                        "  scoutctl guests -A --node n1\n"
                                                        "  scoutctl guests -A --watch -o json\n",
                                            .extra_format = Format::name},
                                           run_guests);
    command.alias("vms")->alias("vmis");
    command.add_option("VM", options.vms, "VMs to show (default: all)")->type_name("VM");
    commands.add_vm_filter_options(command);
    command.add_option("--node", options.node, "only VMs on this node")->type_name("NODE");
    command.add_flag("-w,--watch", options.watch, "after the list, print every change");
    commands.add_source_options(command);
}

}  // namespace scout::cli
