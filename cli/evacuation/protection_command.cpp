// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "check/evaluation.h"
#include "cli/backend/objects_behind.h"
#include "cli/evacuation/installation.h"
#include "cli/evacuation/protection_report.h"
#include "cli/evacuation/source_webhook.h"
#include "cli/listing/listing.h"
#include "cli/output/advice_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "cluster/advice/adviser.h"
#include "cluster/advice/remedies.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct ProtectionOptions {
    std::vector<std::string> vms;
    std::string node;
};

json::value json_estimate_seconds(const migration::MigrationCourse& course) {
    return course.moved()
               ? json::value(std::chrono::ceil<std::chrono::seconds>(course.duration).count())
               : json::value(nullptr);
}

json::value json_forecast(const migration::ProtectionAnswer& answer) {
    const auto& forecast = answer.forecast;
    if (!forecast) {
        return nullptr;
    }
    json::object object;
    object["optimisticSeconds"] = json_estimate_seconds(forecast->optimistic);
    object["expectedSeconds"] = json_estimate_seconds(forecast->expected);
    object["pessimisticSeconds"] = json_estimate_seconds(forecast->pessimistic);
    object["overheadSeconds"] = answer.overhead.typical.count();
    object["overheadSamples"] = answer.overhead.samples;
    return object;
}

json::object json_vm(const cluster::VmProtection& vm, const remedy::Advice& advice) {
    const auto& answer = vm.answer;
    json::object object;
    object["vmi"] = json_text(vm.vmi);
    object["node"] = json_text_or_null(vm.node);
    object["strategy"] = json_text(to_string(vm.strategy));
    object["strategyOf"] = vm.strategy_of_cluster ? "cluster" : "vmi";
    object["verdict"] = json_text(to_string(answer.verdict));
    object["why"] = json_text(shortened(answer.why));
    object["advice"] = json_text_or_null(
        advice.risks.empty() && !vm.advises_hook ? vm.advice : fix_with_command(advice));
    object["budgetSeconds"] = answer.budget.ends.count();
    object["budgetLimit"] = json_text(to_string(answer.budget.limit));
    object["forecast"] = json_forecast(answer);
    object["neededSeconds"] =
        answer.needed ? json::value(answer.needed->count()) : json::value(nullptr);
    object["memoryBytes"] = vm.memory > 0 ? json::value(vm.memory) : json::value(nullptr);
    object["withOthers"] = vm.with_others ? json::value(*vm.with_others) : json::value(nullptr);
    object["mechanism"] = json_text(to_string(vm.mechanism));
    object["needsHook"] = vm.needs_hook;
    object["olderHook"] = vm.older_hook ? json::value(*vm.older_hook) : json::value(nullptr);
    object["reserveSeconds"] = vm.reserve ? json::value(vm.reserve->count()) : json::value(nullptr);
    auto& causes = object["notAgainst"].emplace_array();
    for (const auto cause : answer.not_against) {
        causes.push_back(json_text(names_of(cause).code));
    }
    object["kubevirtChecked"] = vm.kubevirt_checked;
    object["kubeletChecked"] = vm.kubelet_checked;
    add_advice_keys(object, advice);
    return object;
}

json::value protection_json(const ProtectionListing& answer, const cluster::Adviser& adviser) {
    json::array vms;
    for (const auto& vm : answer.vms) {
        vms.push_back(json_vm(vm, adviser.advise(cluster::protection_remedy(vm))));
    }
    auto object = json_answer();
    object["vms"] = std::move(vms);
    object["notes"] = json_sentences(answer.notes);
    return object;
}

bool is_protected(const cluster::VmProtection& vm) {
    return vm.answer.verdict == migration::ProtectionVerdict::guarded;
}

/// Takes the fleet's objects, if it has any, to check the targets of the VMs in its answer.
check::Sources take_target_sources(Session& session, Fleet& source, const std::string& node,
                                   const ProtectionListing& answer) {
    check::Sources out{.map = session.map().value_or(nullptr),
                       .commands = printed_commands(session.input())};
    if (auto* objects = objects_behind(source)) {
        out.dump = objects->take_dump();
    }
    if (out.dump.objects.vmis.empty()) {
        return out;
    }
    out.scope = {.vm = answer.vms.size() == 1 ? answer.vms.front().vmi : "", .node = node};
    if (std::ranges::any_of(answer.vms, is_protected)) {
        if (const auto aggregator = session.optional_aggregator(); aggregator && *aggregator) {
            const auto reported = (*aggregator)->guests(node).value_or(GuestsAnswer{});
            fleet::add_running_cpus(out.dump, reported.guests, out.map);
        }
    }
    return out;
}

Result<ProtectionListing> read_protection(Session& session, const std::vector<std::string>& names,
                                          const std::string& node, check::Sources& sources) {
    const auto opened = session.protected_fleet();
    if (!opened) {
        return fail(opened.error());
    }
    fleet::ProtectionQuestion question{.vms = {}, .node = node};
    for (const auto& name : names) {
        auto vm = session.vm(name);
        if (!vm) {
            return fail(std::move(vm.error()));
        }
        question.vms.push_back(std::move(*vm));
    }
    return query_fleet(session, opened, [&session, &question, &sources](Fleet& fleet) {
        auto answer = fleet.protection(question);
        if (answer) {
            sources = take_target_sources(session, fleet, question.node, *answer);
        }
        return answer;
    });
}

bool has_hook(const cluster::VmProtection& vm) {
    return vm.mechanism == cluster::Mechanism::prestop ||
           vm.mechanism == cluster::Mechanism::plugin;
}

/// Only a protected VM depends on the webhook.
void add_webhook_note(const Session& session, ProtectionListing& answer) {
    if (session.format() != Format::name && std::ranges::any_of(answer.vms, is_protected) &&
        source_webhook_is_missing(session)) {
        answer.notes.insert(answer.notes.begin(),
                            "the webhook source.virt-scout.io is not installed, so KubeVirt can "
                            "fail a protected VM after it has migrated: run 'scoutctl doctor' for "
                            "the fix");
    }
}

int show_protection(Session& session, const ProtectionListing& answer, const NameFilter& filter,
                    const std::string& node, const cluster::Adviser& adviser) {
    const auto scope = scope_text(session, filter, node);
    const ProtectionContext context{.scope = scope,
                                    .none_found = none_found("running VMs", scope, filter),
                                    .not_installed = prints_prose(session) &&
                                                     std::ranges::none_of(answer.vms, has_hook) &&
                                                     scout_is_absent(session),
                                    .adviser = &adviser};
    if (answer.vms.empty() && !scope.empty() && !prints_prose(session)) {
        session.tell(context.none_found);
    }
    if (session.format() == Format::name) {
        std::vector<std::string> names;
        names.reserve(answer.vms.size());
        for (const auto& vm : answer.vms) {
            names.push_back(vm.vmi);
        }
        return show_vm_names(session, filter, std::move(names));
    }
    return session.show(
        answer,
        [&adviser](const ProtectionListing& list) { return protection_json(list, adviser); },
        [&context](const ProtectionListing& list, const TableStyle& style) {
            return protection_report(list, context, style);
        });
}

int run_protection(Session& session, const ProtectionOptions& options) {
    if (!options.vms.empty() && !options.node.empty()) {
        return session.fail_with(
            {Errc::invalid, "protection: expected VM names or --node, found both"});
    }
    if (const auto checked = check_names_or_selector(session, options.vms); !checked) {
        return session.fail_with(checked.error());
    }
    const auto node = node_option(options.node);
    if (!node) {
        return session.fail_with(node.error());
    }
    session.expect(needs::question(
        {needs::all_vmis, needs::all_pods, needs::kubevirt_object, needs::any_policies},
        options.vms.size() == 1 ? options.vms.front() : "", *node));
    check::Sources sources;
    auto answer = read_protection(session, options.vms, *node, sources);
    if (!answer) {
        return session.fail_with(answer.error());
    }
    // A VM that is named is shown even if it is outside the context's namespace.
    const Result<NameFilter> filter =
        options.vms.empty()
            ? session.vm_filter()
            : Result<NameFilter>{NameFilter{.ns = session.input().selection.ns, .names = {}}};
    if (!filter) {
        return session.fail_with(filter.error());
    }
    std::erase_if(answer->vms, [&filter](const auto& vm) { return !filter->includes(vm.vmi); });
    const check::Evaluation evaluation(std::move(sources), {.protection = std::move(*answer)});
    auto listing = evaluation.protection();
    add_webhook_note(session, listing);
    return show_protection(session, listing, *filter, *node, evaluation.adviser());
}

}  // namespace

void add_protection_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "protection",
                      .group = Group::protection,
                      .summary = "Show which VMs would migrate if their node stopped them",
                      .examples = "  scoutctl protection -n shop\n"
                                  "  scoutctl protection web-2 -n shop\n"
                                  "  scoutctl protection -A --node n1 -o wide\n"
                                  "  scoutctl protection --from must-gather/ -o json\n",
                      .extra_format = Format::name},
                     run_protection);
    command
        .add_option("VM", options.vms, "VMs to check (default: all running VMs in the namespace)")
        ->type_name("VM");
    commands.add_vm_filter_options(command);
    command.add_option("--node", options.node, "only VMs on this node")->type_name("NODE");
    commands.add_source_options(command);
}

}  // namespace scout::cli
