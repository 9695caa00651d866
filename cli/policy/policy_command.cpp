// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "cli/diagnosis/report_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/number_text.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/policy/policy_lint.h"
#include "cli/policy/policy_tune.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cluster/model/find_vmi.h"
#include "cluster/policy/policy_answer.h"

namespace scout::cli {
namespace {

struct PolicyOptions {
    std::string subject;                 ///< a VM, "lint" or "tune"
    std::vector<std::string> arguments;  ///< manifests for lint, a VM for tune
    TuneOptions tune;
};

boost::json::value json_name(const std::optional<std::string>& name) {
    return name ? json_text(*name) : boost::json::value(nullptr);
}

boost::json::value policy_json(const cluster::PolicyAnswer& answer) {
    auto object = json_answer();
    object["vmi"] = json_text(answer.vmi);
    object["stock"] = json_name(answer.stock);
    object["stockEnds"] = json_rfc3339(answer.stock_ends);
    object["proposal"] = json_name(answer.proposal);
    object["why"] = json_text(shortened(answer.why));
    boost::json::object effective;
    for (const auto& number : answer.effective) {
        boost::json::object entry;
        entry["value"] = json_value(number);
        entry["origin"] = json_text(to_string(number.origin));
        effective[std::string{number.name}] = std::move(entry);
    }
    object["effective"] = std::move(effective);
    object["matching"] = json_list(answer.matching);
    object["recorded"] = json_text_or_null(answer.recorded);
    object["notes"] = json_sentences(answer.notes);
    return object;
}

std::string policy_headline(const cluster::PolicyAnswer& answer) {
    return fmt::format(
        "{} applies to {}{}{}.",
        answer.stock ? "MigrationPolicy " + *answer.stock : "No MigrationPolicy", answer.vmi,
        answer.stock_ends ? " until " + rfc3339(*answer.stock_ends) : "",
        answer.uncertain ? ", unless labels that are not in the input change that" : "");
}

std::string policy_table(const cluster::PolicyAnswer& answer, const TableStyle& style) {
    auto out = prose(policy_headline(answer), style, 0, Tone::strong) + "\n" +
               prose_field("Reason", answer.why, style);
    if (style.wide && answer.stock != answer.proposal) {
        out += prose_field("Proposal", answer.proposal.value_or("none"), style);
    }
    out += prose_field("Last used", answer.recorded, style);
    Table table({"SETTING", "VALUE", "SOURCE"});
    for (const auto& number : answer.effective) {
        const bool is_default = number.origin == migration::SettingOrigin::built_in;
        std::string source = is_default ? "default" : "the KubeVirt object";
        if (number.origin == migration::SettingOrigin::policy) {
            source = answer.stock.value_or("");
        }
        table.add({{.text = std::string{number.name}},
                   {.text = value_text(number), .tone = is_default ? Tone::plain : Tone::strong},
                   {.text = std::move(source)}});
    }
    return out + "\n" + table.text(style) + note_lines(answer.notes);
}

int show_vm_policy(Session& session, const std::string& vm) {
    session.expect(
        needs::question({needs::any_vmis, needs::kubevirt_object, needs::any_policies}, vm));
    const auto objects = session.objects();
    if (!objects) {
        return session.fail_with(Error{objects.error()}.within("policy"));
    }
    const auto name = session.vm(vm);
    const auto vmi = name ? cluster::find_vmi(*objects, *name) : fail(name.error());
    if (!vmi) {
        return session.fail_with(vmi.error());
    }
    const auto answer = cluster::policy_answer(*objects, **vmi);
    return session.show(answer, &policy_json, &policy_table,
                        answer.uncertain ? exit_code::unknown : exit_code::can);
}

int run_policy(Session& session, const PolicyOptions& options) {
    if (options.subject == "tune") {
        return run_policy_tune(session, options.tune, options.arguments);
    }
    if (options.tune != TuneOptions{}) {
        return session.fail_with(
            {Errc::invalid,
             fmt::format("policy: expected 'policy tune' before options such as --for, found '{}'",
                         options.subject)});
    }
    if (options.subject == "lint") {
        if (session.input().live && !session.asks_live()) {
            return session.fail_with(
                {Errc::invalid, "policy lint: --from cannot be used with --cluster or --live"});
        }
        return run_policy_lint(session, options.arguments);
    }
    if (!options.arguments.empty()) {
        return session.fail_with(
            {Errc::invalid, "policy: expected one VM, 'lint [MANIFEST...]' or 'tune'"});
    }
    return show_vm_policy(session, options.subject);
}

}  // namespace

void add_policy_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "policy",
         .group = Group::migration,
         .summary = "Show a VM's migration policy, or lint or tune policies",
         .examples = "  scoutctl policy web-2 -n shop\n"
                     "  scoutctl policy web-2 --from must-gather/ -o json\n"
                     "  scoutctl policy lint\n"
                     "  scoutctl policy lint policies/\n"
                     "  scoutctl policy tune web-2 -n shop --for 2h --post-copy --dry-run\n"
                     "  scoutctl policy tune -n shop --for 8h --bandwidth 512Mi\n"
                     "  scoutctl policy tune --list\n"},
        &run_policy);
    command
        .add_option("VM", options.subject,
                    "a VM; or lint, to check policies; or tune, to create a temporary policy")
        ->type_name("VM")
        ->required();
    command
        .add_option("MANIFESTS", options.arguments,
                    "lint: files and folders (default: the cluster's policies); tune: a VM")
        ->type_name("FILE|DIR");
    command
        .add_option("-n,--namespace", commands.common().input.selection.ns,
                    "the VM's namespace (default: the context's); tune without a VM: select the "
                    "VMs in this namespace")
        ->type_name("NAMESPACE");
    commands.add_source_options(command);
    command.add_flag("--cluster", commands.common().input.live, "lint: the same as --live");
    add_tune_options(command, options.tune);
}

}  // namespace scout::cli
