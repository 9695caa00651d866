// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/cpu/guest_output.h"
#include "cli/describe/description.h"
#include "cli/describe/overview.h"
#include "cli/describe/vm_list.h"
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

/// What the list has besides the running guests. It is empty if an aggregator answers alone.
struct GuestExtras {
    const check::Evaluation* overview = nullptr;
    std::vector<GuestLine> others;  ///< VMs that have no guest; `state` is their status
};

json::value guests_json(const GuestsAnswer& answer, const GuestExtras& extras) {
    auto guests = json_guests(answer.guests);
    for (std::size_t i = 0; i < guests.size(); ++i) {
        add_vm_summary(guests[i].as_object(), extras.overview, answer.guests[i].name);
    }
    json::array others;
    for (const auto& vm : extras.others) {
        json::object other{{"name", json_text(vm.name)}, {"node", json_text_or_null(vm.node)}};
        add_vm_summary(other, extras.overview, vm.name);
        others.push_back(std::move(other));
    }
    auto object = json_answer();
    object["guests"] = std::move(guests);
    object["errors"] = json_list(answer.errors);
    object["otherVms"] =
        extras.overview == nullptr ? json::value(nullptr) : json::value(std::move(others));
    return object;
}

std::string guests_table(const GuestsAnswer& answer, const GuestExtras& extras,
                         const TableStyle& style) {
    auto rows = answer.guests;
    rows.insert(rows.end(), extras.others.begin(), extras.others.end());
    if (!extras.others.empty()) {
        std::ranges::stable_sort(rows, {}, &GuestLine::name);
    }
    return rows.empty() ? "" : guest_rows(rows, style, extras.overview);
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

Status check_guests_found(const GuestsAnswer& answer, const GuestExtras& extras,
                          const std::vector<std::string>& names, const std::string& node) {
    for (const auto& name : names) {
        const auto is_named = [&name](const GuestLine& guest) {
            return guest_has_name(guest.name, name);
        };
        if (std::ranges::none_of(answer.guests, is_named) &&
            std::ranges::none_of(extras.others, is_named)) {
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

/// The sentences below the table. They go to stderr if stdout is for a program.
std::string guests_footer(const Session& session, const GuestsAnswer& answer,
                          const GuestExtras& extras, const NameFilter& filter,
                          const std::string& node) {
    std::vector<std::string> remarks;
    const auto scope = scope_text(session, filter, node);
    if (answer.guests.empty() && extras.others.empty() &&
        (!scope.empty() || session.for_people())) {
        remarks.push_back(none_found("VMs", scope, filter));
    }
    if (session.for_people() || session.format() == Format::name) {
        for (const auto& error : answer.errors) {
            remarks.push_back("This list may be incomplete: " + error);
        }
    }
    if (extras.overview != nullptr && prints_prose(session)) {
        remarks.push_back(unchecked_columns_text(*extras.overview, answer.guests));
        std::erase(remarks, "");
    }
    std::string footer;
    for (const auto& remark : remarks) {
        if (prints_prose(session)) {
            footer += prose(remark, session.style());
        } else {
            session.tell(remark);
        }
    }
    return footer;
}

int show_guests(Session& session, GuestsAnswer answer, GuestExtras extras,
                const GuestSelection& selection, const std::string& node) {
    const auto is_excluded = [&selection](const GuestLine& guest) {
        return !selection.includes(guest.name);
    };
    std::erase_if(answer.guests, is_excluded);
    std::erase_if(extras.others, is_excluded);
    if (const auto found = check_guests_found(answer, extras, selection.names, node); !found) {
        return session.fail_with(found.error());
    }
    const auto footer = guests_footer(session, answer, extras, selection.filter, node);
    if (session.format() == Format::name) {
        std::vector<std::string> names;
        names.reserve(answer.guests.size());
        for (const auto& guest : answer.guests) {
            names.push_back(guest.name);
        }
        return show_vm_names(session, selection.filter, std::move(names));
    }
    if (session.for_people() && !extras.others.empty()) {
        return session.show_text(guests_table(answer, extras, session.style()) + footer);
    }
    return session.show(
        answer, [&extras](const GuestsAnswer& list) { return guests_json(list, extras); },
        [&extras, &footer](const GuestsAnswer& list, const TableStyle& style) {
            return guests_table(list, extras, style) + footer;
        });
}

GuestsAnswer guests_of_objects(const cluster::Objects& objects, const std::string& node) {
    GuestsAnswer answer;
    for (const auto& vmi : objects.vmis) {
        if (auto guest = fleet::guest_of(vmi); guest && (node.empty() || guest->node == node)) {
            answer.guests.push_back(std::move(*guest));
        }
    }
    return answer;
}

std::vector<GuestLine> vms_without_guest(const check::Evaluation& overview,
                                         const GuestsAnswer& answer, const std::string& node) {
    NameSet listed;
    for (const auto& guest : answer.guests) {
        listed.insert(guest.name);
    }
    std::vector<GuestLine> others;
    for (const auto& vm : overview.assessment().subjects) {
        if (vm.kind == assess::Kind::vm && !listed.contains(vm.name()) &&
            (node.empty() || vm.node == node)) {
            auto& line = others.emplace_back();
            line.name = vm.name();
            line.node = vm.node;
            line.state = vm.status;
        }
    }
    return others;
}

int list_from_objects(Session& session, cluster::Dump dump, const std::vector<std::string>& vms,
                      const std::string& node) {
    if (dump.files > 0 && dump.objects.nodes.empty() && dump.objects.vmis.empty() &&
        dump.records.vms.empty()) {
        // This fails, and says how to make a dump.
        return session.fail_with(
            fleet::open_dump(std::move(dump), {}, [](std::string_view) {}).error());
    }
    const auto known = check_node_exists(dump, node);
    const auto selection = known ? select_guests(session, vms) : fail(known.error());
    if (!selection) {
        return session.fail_with(selection.error());
    }
    const check::Scope scope{.ns = selection->filter.ns, .node = node};
    auto reported = reported_guests(session, scope);
    if (session.format() == Format::name) {
        return show_guests(session,
                           reported ? std::move(*reported) : guests_of_objects(dump.objects, node),
                           {}, *selection, node);
    }
    const auto overview = make_overview(session, std::move(dump), scope, reported);
    if (reported) {
        session.ignore_gaps();  // The aggregator knows every VMI.
    }
    auto answer = reported ? std::move(*reported) : guests_of_objects(overview.dump.objects, node);
    GuestExtras extras{.overview = &overview, .others = vms_without_guest(overview, answer, node)};
    return show_guests(session, std::move(answer), std::move(extras), *selection, node);
}

/// Lists only the running guests. `unread`: why the objects for more could not be read.
int list_from_fleet(Session& session, const std::vector<std::string>& vms, const std::string& node,
                    const std::string& unread = {}) {
    auto answer =
        query_fleet(session, session.fleet(), [&node](Fleet& fleet) { return fleet.guests(node); });
    const auto selection = answer ? select_guests(session, vms) : fail(answer.error());
    if (!selection) {
        return session.fail_with(selection.error());
    }
    if (!unread.empty()) {
        session.tell("health, targets and protection are not shown: " + unread);
    }
    return show_guests(session, std::move(*answer), {}, *selection, node);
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
    wanted.objects.vm = vms.size() == 1 ? vms.front() : "";
    session.expect(wanted);
    if (options.watch) {
        return watch_guests(session, vms, *node);
    }
    if (!session.reads_objects()) {
        return list_from_fleet(session, vms, *node);
    }
    constexpr cluster::Parts name_parts{cluster::Part::objects, cluster::Part::records};
    auto dump =
        read_overview(session, session.format() == Format::name ? name_parts : overview_parts);
    if (dump) {
        return list_from_objects(session, std::move(*dump), vms, *node);
    }
    // The aggregator, or fewer kinds, may still give the running guests.
    const auto& error = dump.error();
    if (!session.asks_live() || error.code == Errc::invalid) {
        return session.fail_with(error);
    }
    return list_from_fleet(session, vms, *node, error.code == Errc::refused ? "" : error.message);
}

}  // namespace

void add_guests_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "vms",
                      .group = Group::everyday,
                      .summary = "List VMs with their health, targets and protection",
                      .examples = "  scoutctl vms -n shop\n"
                                  "  scoutctl vms -A --node n1\n"
                                  "  scoutctl vms -A --watch -o json\n",
                      .extra_format = Format::name,
                      .in_namespace = true},
                     run_guests);
    command.alias("guests")->alias("vmis");
    command.add_option("VM", options.vms, "VMs to show (default: all)")->type_name("VM");
    commands.add_vm_filter_options(command);
    command.add_option("--node", options.node, "only VMs on this node")->type_name("NODE");
    command.add_flag("-w,--watch", options.watch, "after the list, print every change");
    commands.add_source_options(command);
}

}  // namespace scout::cli
