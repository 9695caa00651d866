// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "cli/backend/offline.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/placement/placement_output.h"
#include "cli/placement/placement_query.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

struct WhyNotOptions {
    std::string vm;
    std::string target;
};

std::string why_not_verdict(const std::string& vm, const migration::NodeAnswer& answer) {
    if (answer.comparison.verdict == migration::Verdict::unknown) {
        return fmt::format("It is unknown whether {} can migrate to {}", vm, answer.node);
    }
    return fmt::format("{} {} migrate to {}", vm, to_string(answer.comparison.verdict),
                       answer.node);
}

std::string why_not_text(const migration::Placement& placement, const TableStyle& style) {
    std::string out;
    for (const auto& answer : placement.nodes) {
        const auto& comparison = answer.comparison;
        out += style.uncertain ? incomplete_headline(fmt::format("whether {} can migrate to {}",
                                                                 placement.subject, answer.node),
                                                     style)
                               : prose(why_not_verdict(placement.subject, answer), style, 0,
                                       tone_of(comparison.verdict));
        out += incomplete_warning(comparison.verdict == migration::Verdict::can, style);
        for (const auto& reason : distinct_reasons(comparison)) {
            const auto origin =
                fmt::format(" [{} {}]", to_string(reason.layer), to_string(reason.code));
            out += prose(fmt::format("- {}{}", reason.text, style.wide ? origin : ""), style, 2);
        }
        if (comparison.gap()) {
            out +=
                prose(fmt::format("Warning: {}.", gap_explanation(placement)), style, 0, Tone::bad);
        }
        out += prose(fmt::format("Label check and scheduler: {}. CPU check: {}.",
                                 gate_text(comparison.gate), gate_text(comparison.truth)),
                     style);
    }
    if (style.wide && !placement.source.empty()) {
        out += prose("Source: " + placement.source, style);
    }
    return out + placement_notes(placement, style);
}

Result<migration::Placement> compare_with_document(Session& session, const WhyNotOptions& options,
                                                   const std::string& guest_path) {
    const auto map = session.map();
    if (!map) {
        return fail(map.error());
    }
    const auto guest = load_side(guest_path, *map);
    if (!guest) {
        return fail(guest.error());
    }
    const auto target = load_host(options.target, *map);
    if (!target) {
        return fail(target.error());
    }
    migration::Placement placement;
    placement.subject = options.vm;
    placement.source = guest->host_model ? guest->path : std::string{};
    placement.nodes.push_back(
        {.node = options.target,
         .comparison = migration::compare(guest->guest, guest->stock, target->host.view(), *map)});
    return placement;
}

Result<migration::Placement> check_target(Session& session, const WhyNotOptions& options) {
    const auto subject = placement_subject(session, options.vm);
    if (!subject) {
        return fail(subject.error());
    }
    const bool is_file = !flags_name_cluster(session) && exists(options.target);
    if (is_file && subject->kind == SubjectKind::file) {
        return compare_with_document(session, options, subject->name);
    }
    const auto node = node_name(options.target);
    if (names_a_file(node)) {
        if (!is_file) {
            return fail(Errc::not_found, options.target + ": no such file");
        }
        return fail(Errc::invalid,
                    fmt::format("why-not: expected a document as the subject because the target {} "
                                "is a document, found '{}', which is not a file",
                                options.target, options.vm));
    }
    if (const auto valid = check_node_name("why-not NODE", node); !valid) {
        return fail(valid.error());
    }
    return query_placement(session, *subject, options.vm, node);
}

int why_not_command(Session& session, const WhyNotOptions& options) {
    const auto placement = check_target(session, options);
    if (!placement) {
        return session.fail_with(placement.error());
    }
    return session.show(*placement, &placement_json, &why_not_text,
                        exit_code_of(overall(*placement)));
}

}  // namespace

void add_why_not_command(Commands& commands) {
    auto [why_not, options] =
        commands.add({.name = "why-not",
                      .group = Group::placement,
                      .summary = "Explain why a VM cannot migrate to a node",
                      .examples = "  scoutctl why-not web-2 n3 -n shop\n"
                                  "  scoutctl why-not vm/web-2 node/n3 --from must-gather/\n"
                                  "  scoutctl why-not vm-7.xml n2-domcapabilities.xml\n"},
                     why_not_command);
    why_not
        .add_option("VM", options.vm,
                    "NAME, vm/NAME, NAMESPACE/NAME, or another form that 'where' accepts")
        ->type_name("VM")
        ->required();
    why_not.add_option("NODE", options.target, "NAME, node/NAME, or the path of a host's document")
        ->type_name("NODE")
        ->required();
    commands.add_namespace_option(why_not);
    commands.add_source_options(why_not);
    commands.add_machine_type_option(why_not);
}

}  // namespace scout::cli
