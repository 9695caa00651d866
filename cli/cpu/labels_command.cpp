// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/backend/offline.h"
#include "cli/cpu/profile_output.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "fleet/dump_fleet.h"
#include "migration/cpu/cpu_truth.h"
#include "migration/labels/labels.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

struct LabelsOptions {
    std::string document;
    bool check = false;
    std::vector<std::string> obsolete_models;
};

struct LabelsAnswer {
    std::string document;
    migration::Labels labels;
    /// Keys that cannot be derived from the document. A key that ends in "/" is a prefix.
    std::vector<std::string> left_out;
    std::string map;       ///< the CPU map, if one was needed
    bool assumed = false;  ///< the document is only a <cpu> element
};

json::value labels_json(const LabelsAnswer& answer) {
    auto object = json_answer();
    object["document"] = json_text(answer.document);
    object["labels"] = json_labels(answer.labels);
    object["leftOut"] = json_list(answer.left_out);
    object["map"] = json_text_or_null(answer.map);
    object["assumed"] = answer.assumed;
    return object;
}

std::string labels_text(const LabelsAnswer& answer, const TableStyle& style) {
    std::string out;
    for (const auto& [key, value] : answer.labels) {
        out += shown(key) + "=" + shown(value) + "\n";
    }
    if (!answer.left_out.empty()) {
        const auto line =
            "# cannot be derived from this document: " + migration::join(answer.left_out);
        out += paint(shown(line), Tone::faint, style.colour) + "\n";
    }
    if (answer.assumed) {
        out += paint(std::string("# assumed: ") + bare_cpu_assumption, Tone::faint, style.colour) +
               "\n";
    }
    return out;
}

int labels_of_document(Session& session, const LabelsOptions& options) {
    const auto map = session.map();
    if (!map) {
        return session.fail_with(map.error());
    }
    const auto host = load_host(options.document, *map);
    if (!host) {
        return session.fail_with(host.error());
    }
    std::set<std::string, std::less<>> obsolete(options.obsolete_models.begin(),
                                                options.obsolete_models.end());
    const migration::LabelOptions rules{.obsolete_models = obsolete.empty() ? nullptr : &obsolete};
    const auto& [profile, facts] = host->host.documents;
    return session.show(
        LabelsAnswer{.document = options.document,
                     .labels = migration::labeller_labels(profile, facts, *map, rules),
                     .left_out = migration::labels_not_derivable(profile, facts, *map),
                     .map = migration::supported_features(profile, *map).map,
                     .assumed = profile.origin == migration::ProfileOrigin::bare_cpu},
        &labels_json, &labels_text);
}

Tone severity_tone(migration::Severity severity) {
    switch (severity) {
        case migration::Severity::error:
            return Tone::bad;
        case migration::Severity::warning:
            return Tone::doubtful;
        case migration::Severity::note:
            return Tone::faint;
    }
    return Tone::plain;
}

json::object json_finding(const migration::LabelFinding& finding) {
    json::object object;
    object["severity"] = json_text(to_string(finding.severity));
    object["code"] = json_text(to_string(finding.code));
    object["text"] = json_text(shortened(finding.text));
    object["labels"] = json_list(finding.keys);
    return object;
}

json::value label_check_json(const LabelCheckAnswer& answer) {
    auto object = json_answer();
    object["map"] = json_text_or_null(answer.map);
    json::array nodes;
    for (const auto& node : answer.nodes) {
        json::array findings;
        for (const auto& finding : node.findings) {
            findings.push_back(json_finding(finding));
        }
        json::object each;
        each["node"] = json_text(node.node);
        each["findings"] = std::move(findings);
        nodes.push_back(std::move(each));
    }
    object["nodes"] = std::move(nodes);
    object["leftOut"] = json_documents(answer.left_out);
    return object;
}

std::size_t nodes_with(const LabelCheckAnswer& answer, migration::Severity worst) {
    return static_cast<std::size_t>(std::ranges::count_if(answer.nodes, [worst](const auto& node) {
        return !node.findings.empty() && node.findings.front().severity == worst;
    }));
}

/// Nodes with the same finding share a row. Errors come first.
std::string label_check_text(const LabelCheckAnswer& answer, const TableStyle& style) {
    std::map<std::tuple<migration::Severity, migration::FindingCode, std::string>,
             std::vector<std::string>>
        groups;
    for (const auto& node : answer.nodes) {
        for (const auto& finding : node.findings) {
            groups[{finding.severity, finding.code, finding.text}].push_back(node.node);
        }
    }
    Table table({"NODES", "SEVERITY", "CODE", "FINDING"});
    for (const auto& [finding, nodes] : groups) {
        const auto& [severity, code, text] = finding;
        table.add({{.text = some_names(nodes, style, 3)},
                   {.text = std::string(to_string(severity)), .tone = severity_tone(severity)},
                   {.text = std::string(to_string(code))},
                   {.text = text}});
    }
    if (!style.headers) {
        return table.text(style);
    }
    const auto verdict = fmt::format(
        "Checked the labels of {}: {} with errors, {} with warnings only.",
        count_of(answer.nodes.size(), "node"), nodes_with(answer, migration::Severity::error),
        nodes_with(answer, migration::Severity::warning));
    return prose(verdict, style, 0, Tone::strong) +
           (groups.empty() ? "" : "\n" + table.text(style));
}

int check_labels(Session& session) {
    const auto dump = session.dump();
    if (!dump) {
        return session.fail_with(dump.error());
    }
    const auto answer = (*dump)->check_labels();
    return session.show(
        answer, &label_check_json, &label_check_text,
        nodes_with(answer, migration::Severity::error) > 0 ? exit_code::cannot : exit_code::can);
}

int run_labels(Session& session, const LabelsOptions& options) {
    if (options.document.empty() != options.check) {
        return session.fail_with(
            {Errc::invalid,
             "labels: expected a document, or --check to check the cluster's nodes"});
    }
    if (!options.check && session.asks_dump()) {
        return session.fail_with(
            {Errc::invalid, "labels: --from and --live can only be used with --check"});
    }
    return options.check ? check_labels(session) : labels_of_document(session, options);
}

}  // namespace

void add_labels_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "labels",
         .group = Group::cpu,
         .summary = "Check KubeVirt's node labels, or compute them for a host",
         .examples = "  scoutctl labels --check\n"
                     "  scoutctl labels --check --from must-gather/\n"
                     "  scoutctl labels host.xml\n"
                     "  scoutctl labels host.xml --obsolete-cpu-models Conroe,Penryn\n"},
        run_labels);
    command
        .add_option("DOCUMENT", options.document,
                    "domain capabilities XML, or a node labeller folder; - for stdin")
        ->type_name("FILE|DIR|-");
    command.add_flag("--check", options.check,
                     "look for wrong, stale and missing labels on every node");
    command
        .add_option("--obsolete-cpu-models", options.obsolete_models,
                    "comma-separated keys of obsoleteCPUModels in the KubeVirt object (default: "
                    "KubeVirt's built-in list, which makes no host model obsolete)")
        ->delimiter(',')
        ->allow_extra_args(false)
        ->type_name("NAMES");
    commands.add_source_options(command);
}

}  // namespace scout::cli
