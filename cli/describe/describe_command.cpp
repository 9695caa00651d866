// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/describe/description.h"
#include "cli/describe/overview.h"
#include "cli/listing/listing.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/needs.h"
#include "cluster/model/domain_records.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"

namespace scout::cli {
namespace {

struct DescribeOptions {
    std::string subject;
    std::string name;  ///< if `subject` is only a kind
};

/// Every VM of the dump as NAMESPACE/NAME.
NameSet described_vm_names(const cluster::Records& records) {
    NameSet names;
    for (const auto& vm : records.vms) {
        names.insert(cluster::full_name(vm.meta));
    }
    for (const auto& vmi : records.vmis) {
        names.insert(cluster::full_name(vmi.meta));
    }
    return names;
}

/// The VMIs of that name of which libvirt's events remain.
std::vector<std::string> deleted_vm_names(const cluster::Records& records,
                                          const std::string& name) {
    NameSet names;
    for (const auto& event : records.events) {
        const auto vm = fmt::format("{}/{}", event.space.view(), event.name.view());
        if ((vm == name || event.name == name) && cluster::guest_event(event)) {
            names.insert(vm);
        }
    }
    return {names.begin(), names.end()};
}

/// `name` is NAMESPACE/NAME, or a NAME in any namespace.
Result<std::string> find_described_vm(const cluster::Dump& dump, const std::string& name) {
    std::vector<std::string> found;
    std::vector<std::string> known;
    for (const auto& each : described_vm_names(dump.records)) {
        if (each == name || each.ends_with("/" + name)) {
            found.push_back(each);
        }
        known.insert(known.end(), {each, each.substr(each.find('/') + 1)});
    }
    if (found.empty()) {
        found = deleted_vm_names(dump.records, name);
    }
    if (found.size() > 1) {
        return fail(Errc::invalid,
                    fmt::format("several VMs are named '{}': {}; specify one as NAMESPACE/NAME",
                                name, cluster::first_names(found)));
    }
    if (!found.empty()) {
        return found.front();
    }
    const auto hint = cluster::find_node(dump.objects, name)
                          ? fmt::format("; did you mean 'node/{}'?", name)
                          : suggestion(name, known);
    return fail(Errc::not_found, fmt::format("no VM '{}'{}", name, hint));
}

Result<check::Scope> described_scope(const Session& session, const cluster::Dump& dump,
                                     const std::string& text, const std::string& node) {
    if (node.empty()) {
        return session.vm(text)
            .and_then([&dump](const std::string& name) { return find_described_vm(dump, name); })
            .map([](const std::string& vm) {
                return check::Scope{.ns = vm.substr(0, vm.find('/')), .vm = vm};
            });
    }
    if (dump.objects.nodes.empty() && session.asks_live()) {
        return fail(Errc::refused, "describe: no nodes were read; you need the right to list them");
    }
    return cluster::find_node(dump.objects, node).map([&node](const auto* /*found*/) {
        return check::Scope{.node = node};
    });
}

Description make_description(const check::Evaluation& overview, const check::Scope& scope) {
    const auto kind = scope.node.empty() ? assess::Kind::vm : assess::Kind::node;
    const auto* subject = overview.assessment().find(kind, scope.vm + scope.node);
    Description out{.overview = &overview,
                    .subject = {.kind = kind,
                                .id = scope.node.empty() ? "vm/" + scope.vm : "node/" + scope.node,
                                .missing = "its status"}};
    if (subject != nullptr) {
        out.subject = *subject;
    }
    for (const auto& each : overview.assessment().subjects) {
        if (each.kind == assess::Kind::vm &&
            (scope.node.empty() ? &each == subject : each.node == scope.node)) {
            out.vms.push_back(&each);
        }
    }
    const auto& dump = overview.dump;
    const bool with_policies = has_policies(dump);
    for (const auto& vmi : dump.objects.vmis) {
        auto name = cluster::full_name(vmi.meta);
        if (cluster::is_running(vmi) && (vmi.node == scope.node || name == scope.vm)) {
            out.running.insert(std::move(name));
            if (with_policies) {
                out.policies.push_back(cluster::policy_answer(dump.objects, vmi));
            }
        }
    }
    out.history = history_of(dump.records, out.subject);
    return out;
}

int described_exit_code(assess::State state) {
    if (state == assess::State::unknown) {
        return exit_code::unknown;
    }
    return state == assess::State::problem ? exit_code::cannot : exit_code::can;
}

int run_describe(Session& session, const DescribeOptions& options) {
    const auto text = options.subject + (options.name.empty() ? "" : "/" + options.name);
    const bool is_node = node_name(text) != text;
    if (!options.name.empty() && !is_node && !has_vm_kind(text)) {
        return session.fail_with(
            {Errc::invalid,
             fmt::format("describe: expected vm, vmi or node before a name, found '{}'",
                         options.subject)});
    }
    if (!session.reads_objects() && session.asks_cluster()) {
        return session.fail_with(
            {Errc::invalid, "describe needs the cluster's objects: run it without --aggregator"});
    }
    const auto node = is_node ? node_argument("describe", text) : Result<std::string>{};
    if (!node) {
        return session.fail_with(node.error());
    }
    session.expect(needs::question({needs::any_vmis, needs::any_pods, needs::any_migrations},
                                   is_node ? "" : text, *node));
    auto dump = read_overview(session);
    const auto scope = dump ? described_scope(session, *dump, text, *node) : fail(dump.error());
    if (!scope) {
        return session.fail_with(scope.error());
    }
    const auto overview =
        make_overview(session, std::move(*dump), *scope, reported_guests(session, *scope));
    const auto answer = make_description(overview, *scope);
    return session.show(answer, &description_json, &description_text,
                        described_exit_code(answer.subject.state));
}

}  // namespace

std::vector<const assess::Subject*> Description::roots() const {
    std::vector<const assess::Subject*> chain{&subject};
    overview->assessment().add_roots(chain);
    return {chain.begin() + 1, chain.end()};
}

void add_describe_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "describe",
                      .group = Group::everyday,
                      .summary = "Show the health, targets and history of a VM or a node",
                      .examples = "  scoutctl describe vm/web-2 -n shop\n"
                                  "  scoutctl describe node n1\n"
                                  "  scoutctl describe shop/web-2 --from must-gather/ -o json\n",
                      .in_namespace = true},
                     &run_describe);
    command
        .add_option("SUBJECT", options.subject,
                    "vm/NAME, vmi/NAME, NAMESPACE/NAME or node/NAME; or vm, vmi or node")
        ->type_name("VM")
        ->required();
    command.add_option("NAME", options.name, "the name, if SUBJECT is vm, vmi or node");
    commands.add_namespace_option(command);
    commands.add_source_options(command);
}

}  // namespace scout::cli
