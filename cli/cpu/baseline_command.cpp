// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/node_name.h"
#include "cli/backend/objects_behind.h"
#include "cli/cpu/default_model.h"
#include "cli/cpu/host_documents.h"
#include "cli/cpu/profile_output.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "cluster/advice/adviser.h"
#include "fleet/dump_fleet.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct BaselineOptions {
    std::vector<std::string> hosts;  ///< node names, or paths of documents
};

struct BaselineAnswer {
    migration::Baseline baseline;
    std::optional<DefaultModel> as_default = {};
};

/// The hosts have models in common, but nothing shows which is the best.
bool is_unranked(const migration::Baseline& baseline) {
    return !baseline.model && !baseline.vendor.empty() && !baseline.common.empty();
}

/// The custom baseline as the `cpu` field of a VM. Null if it is not known.
json::value cpu_stanza(const migration::Baseline& baseline) {
    if (!baseline.model || !baseline.custom_features) {
        return nullptr;
    }
    json::object object;
    object["model"] = json_text(*baseline.model);
    json::array features;
    features.reserve(baseline.custom_features->size());
    for (const auto& name : *baseline.custom_features) {
        json::object feature;
        feature["name"] = json_text(name);
        feature["policy"] = "require";
        features.push_back(std::move(feature));
    }
    object["features"] = std::move(features);
    return object;
}

json::value baseline_json(const BaselineAnswer& whole) {
    const auto& answer = whole.baseline;
    auto object = json_answer();
    object["model"] = answer.model ? json_text(*answer.model) : nullptr;
    object["vendor"] = json_text_or_null(answer.vendor);
    object["reason"] = json_text_or_null(shortened(answer.reason));
    object["common"] = json_list(answer.common);
    json::object losses;
    json::object not_known;
    for (const auto& [host, loss] : answer.losses) {
        const auto name = valid_utf8(host);
        losses.insert_or_assign(name,
                                loss.features ? json::value(json_list(*loss.features)) : nullptr);
        if (!loss.features) {
            not_known.insert_or_assign(name, json_text(shortened(loss.why)));
        }
    }
    object["losses"] = std::move(losses);
    object["lossesNotKnown"] = std::move(not_known);
    object["custom"] = cpu_stanza(answer);
    object["map"] = json_text_or_null(answer.map);
    object["assumed"] = answer.assumed;
    add_default_model_keys(object, whole.as_default);
    return object;
}

/// Hosts that lose the same features share a row.
std::string losses_table(const migration::Baseline& answer, const TableStyle& style) {
    std::vector<std::pair<migration::Loss, std::vector<std::string>>> groups;
    for (const auto& [host, loss] : answer.losses) {
        const auto group = std::ranges::find(groups, loss, &decltype(groups)::value_type::first);
        (group == groups.end() ? groups.emplace_back(loss, std::vector<std::string>{}) : *group)
            .second.push_back(host);
    }
    Table table({"HOSTS", "FEATURES-LOST", "DETAILS"});
    for (const auto& [loss, hosts] : groups) {
        table.add({{.text = some_names(hosts, style, 3)},
                   {.text = loss.features ? std::to_string(loss.features->size()) : "unknown",
                    .tone = loss.features ? Tone::plain : Tone::doubtful},
                   {.text = loss.features ? some_names(*loss.features, style) : loss.why}});
    }
    return groups.empty() ? "" : "\n" + table.text(style);
}

std::string custom_cpu_lines(const migration::Baseline& answer, const TableStyle& style) {
    if (!answer.custom_features) {
        return "\n" + field("Custom CPU",
                            "unknown, because the features of a host or of the model are unknown",
                            style);
    }
    json::object stanza;
    stanza["cpu"] = cpu_stanza(answer);
    return "\n" +
           paint(
               "# For spec.template.spec.domain of the VirtualMachine: every feature that all\n"
               "# hosts support, except invtsc, which ties a VM to its host.",
               Tone::faint, style.colour) +
           "\n" + to_yaml_text(stanza);
}

std::string baseline_text(const BaselineAnswer& whole, const TableStyle& style) {
    const auto& answer = whole.baseline;
    const auto basis = cpu_basis_lines(answer.map, answer.assumed, style);
    const auto vendor = answer.vendor.empty() ? "" : field("Vendor", answer.vendor, style);
    const auto common =
        answer.common.empty() ? "" : field("Common", some_names(answer.common, style), style);
    const auto details = "\n" + vendor + field("Reason", answer.reason, style) + common + basis;
    if (is_unranked(answer)) {
        return prose("The best CPU model for these hosts is unknown.", style, 0, Tone::doubtful) +
               details;
    }
    if (!answer.model) {
        return prose("No CPU model is known to run on all of these hosts.", style, 0, Tone::bad) +
               details;
    }
    const auto hosts = answer.losses.size();
    return prose(fmt::format("{} is the best CPU model that runs on {}.", *answer.model,
                             hosts < 2 ? "this host" : fmt::format("each of the {} hosts", hosts)),
                 style, 0, Tone::strong) +
           details + losses_table(answer, style) + custom_cpu_lines(answer, style) +
           (whole.as_default ? default_model_text(*whole.as_default, style) : "");
}

Result<BaselineAnswer> baseline_of_documents(Session& session,
                                             const std::vector<std::string>& paths) {
    if (const auto missing = std::ranges::find_if_not(paths, exists); missing != paths.end()) {
        return fail(
            Errc::not_found,
            *missing + ": no such file or folder (documents and node names cannot be mixed)");
    }
    const auto documents = read_host_documents(session, paths);
    if (!documents) {
        return fail(documents.error());
    }
    return make_baseline(documents->hosts, documents->map).map([](migration::Baseline baseline) {
        return BaselineAnswer{.baseline = std::move(baseline)};
    });
}

Result<BaselineAnswer> baseline_of_nodes(Session& session,
                                         const std::vector<std::string>& arguments) {
    std::vector<std::string> nodes;
    for (const auto& argument : arguments) {
        const auto& name = nodes.emplace_back(node_name(argument));
        if (!session.asks_dump() && (names_a_file(name) || !is_node_name(name))) {
            return fail(Errc::not_found,
                        argument + ": no such file or folder, and not a valid node name");
        }
    }
    const auto opened = session.fleet(cluster::guard_parts);
    if (!opened) {
        return fail(opened.error());
    }
    const auto filter = session.node_filter();
    if (!filter) {
        return fail(filter.error());
    }
    if (const auto& names = filter->names) {
        nodes.assign(names->begin(), names->end());
        if (nodes.empty()) {
            return fail(Errc::not_found, "no nodes found" + scope_text(session, *filter));
        }
    }
    auto baseline =
        query_fleet(session, opened, [&nodes](Fleet& fleet) { return fleet.baseline(nodes); });
    if (!baseline) {
        return fail(std::move(baseline.error()));
    }
    BaselineAnswer answer{.baseline = *std::move(baseline)};
    if (const auto* read = objects_behind(**opened)) {
        const cluster::Adviser adviser(read->objects(), printed_commands(session.input()));
        answer.as_default = plan_default_model(answer.baseline, read->objects(), adviser);
    }
    return answer;
}

int run_baseline(Session& session, const BaselineOptions& options) {
    if (const auto checked = check_names_or_selector(session, options.hosts); !checked) {
        return session.fail_with(checked.error());
    }
    session.expect(needs::listing({needs::all_nodes}));
    const bool documents = !session.asks_dump() && std::ranges::any_of(options.hosts, exists);
    const auto answer = documents ? baseline_of_documents(session, options.hosts)
                                  : baseline_of_nodes(session, options.hosts);
    return answer
               ? session.show(*answer, &baseline_json, &baseline_text,
                              is_unranked(answer->baseline) ? exit_code::unknown : exit_code::can)
               : session.fail_with(answer.error());
}

}  // namespace

void add_baseline_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "baseline",
                      .group = Group::cpu,
                      .summary = "Find the best CPU model that a set of nodes can run",
                      .examples = "  scoutctl baseline\n  scoutctl baseline n1 n2 n3\n"
                                  "  scoutctl baseline -l topology.kubernetes.io/zone=a\n"
                                  "  scoutctl baseline hosts/ -o yaml\n"},
                     run_baseline);
    command
        .add_option("NODES", options.hosts,
                    "nodes, or XML files and folders of hosts (default: all nodes that accept VMs)")
        ->type_name("NODE|FILE|DIR");
    commands.add_node_filter_option(command);
    commands.add_source_options(command);
}

}  // namespace scout::cli
