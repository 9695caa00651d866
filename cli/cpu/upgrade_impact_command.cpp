// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/backend/offline.h"
#include "cli/cpu/profile_output.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct UpgradeImpactOptions {
    std::string node;
    std::string before;
    std::string after;
};

json::value impact_json(const migration::UpgradeImpact& answer) {
    auto object = json_answer();
    json::object model;
    model["before"] = json_text_or_null(answer.model_before);
    model["after"] = json_text_or_null(answer.model_after);
    model["changed"] = answer.model_changed();
    object["hostModel"] = std::move(model);
    json::object named;
    named["before"] = json_text(usable_text(answer.named_usable_before));
    named["after"] = json_text(usable_text(answer.named_usable_after));
    object["namedModelUsable"] = std::move(named);
    object["comparable"] = answer.comparable;
    object["missingAfter"] = json_list(answer.missing_after);
    object["missingBefore"] = json_list(answer.missing_before);
    object["machinesMissingAfter"] = json_list_or_null(answer.machines_missing_after);
    object["machinesMissingBefore"] = json_list_or_null(answer.machines_missing_before);
    object["notes"] = json_sentences(answer.notes);
    object["advice"] = json_text(shortened(answer.advice));
    object["map"] = json_text_or_null(answer.map);
    object["assumed"] = answer.assumed;
    return object;
}

std::string impact_text(const migration::UpgradeImpact& answer, const TableStyle& style) {
    const auto features = [&answer](const migration::FeatureSet& names) -> std::string {
        if (!answer.comparable) {
            return "unknown";
        }
        return names.empty() ? "none" : migration::join(names);
    };
    const auto machines =
        [&style](const std::optional<migration::FeatureSet>& names) -> std::string {
        if (!names) {
            return "unknown";
        }
        return names->empty() ? "none" : some_names(*names, style);
    };
    const auto model = [](const std::string& name) { return name.empty() ? "none" : name; };
    const auto change = answer.model_changed()
                            ? model(answer.model_before) + " → " + model(answer.model_after)
                            : model(answer.model_after) + " (unchanged)";
    auto out = field("Advice", answer.advice, style) + "\n" + field("Host model", change, style);
    if (style.wide || answer.named_usable_before != answer.named_usable_after) {
        out += field("  usable",
                     fmt::format("as a named model: before {}, after {}",
                                 usable_text(answer.named_usable_before),
                                 usable_text(answer.named_usable_after)),
                     style);
    }
    const auto heading = [&style](const char* text) { return prose(text, style, 0, Tone::strong); };
    out += heading("CPU features:") + field("  removed", features(answer.missing_after), style) +
           field("  added", features(answer.missing_before), style) + heading("Machine types:") +
           field("  removed", machines(answer.machines_missing_after), style) +
           field("  added", machines(answer.machines_missing_before), style);
    for (const auto& note : answer.notes) {
        out += field("Note", note, style);
    }
    return out + cpu_basis_lines(answer.map, answer.assumed, style);
}

Result<migration::UpgradeImpact> impact_of_documents(Session& session,
                                                     const UpgradeImpactOptions& options) {
    if (const auto once = check_one_input(options.before, options.after); !once) {
        return fail(once.error());
    }
    const auto map = session.map();
    if (!map) {
        return fail(map.error());
    }
    const auto before = load_host(options.before, *map);
    if (!before) {
        return fail(before.error());
    }
    const auto after = load_host(options.after, *map);
    if (!after) {
        return fail(after.error());
    }
    const auto facts_of = [](const HostSide& side) {
        const auto& [profile, facts] = side.host.documents;
        return migration::Target{.profile = profile, .facts = facts};
    };
    return migration::upgrade_impact(facts_of(*before), facts_of(*after), *map);
}

Result<migration::UpgradeImpact> impact_of_node(Session& session, const std::string& argument) {
    const auto node = node_argument("upgrade-impact", argument);
    if (!node) {
        return fail(node.error());
    }
    return query_fleet(session, session.fleet(),
                       [&node](Fleet& fleet) { return fleet.upgrade_impact(*node); });
}

int run_upgrade_impact(Session& session, const UpgradeImpactOptions& options) {
    const bool documents = options.node.empty();
    if (options.before.empty() == documents || options.after.empty() == documents) {
        return session.fail_with(
            {Errc::invalid, "upgrade-impact: expected a node name, or both --before and --after"});
    }
    if (documents && session.asks_dump()) {
        return session.fail_with({Errc::invalid,
                                  "upgrade-impact: expected documents (--before, --after) or a "
                                  "cluster (--from, --live), found both"});
    }
    const auto answer =
        documents ? impact_of_documents(session, options) : impact_of_node(session, options.node);
    return answer ? session.show(*answer, &impact_json, &impact_text)
                  : session.fail_with(answer.error());
}

}  // namespace

void add_upgrade_impact_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "upgrade-impact",
                      .group = Group::cpu,
                      .summary = "Show how a host upgrade affects its VMs",
                      .examples = "  scoutctl upgrade-impact n1\n"
                                  "  scoutctl upgrade-impact --before old.xml --after new.xml\n"},
                     run_upgrade_impact);
    command.add_option("NODE", options.node, "node whose CPU profile has changed")
        ->type_name("NODE");
    command
        .add_option("--before", options.before,
                    "the host's XML file or folder before the upgrade; - for stdin")
        ->type_name("FILE|DIR|-");
    command
        .add_option("--after", options.after,
                    "the host's XML file or folder after the upgrade; - for stdin")
        ->type_name("FILE|DIR|-");
    commands.add_source_options(command);
    commands.add_machine_type_option(command);
}

}  // namespace scout::cli
