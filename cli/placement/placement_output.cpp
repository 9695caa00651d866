// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/placement_output.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

using migration::Reason;

/// The CPU truth names a feature, model or machine type. The stock gate names its label.
std::string_view without_label_prefix(std::string_view key) {
    const auto slash = key.rfind('/');
    return slash == std::string_view::npos ? key : key.substr(slash + 1);
}

bool repeats_reason(const Reason& later, const Reason& earlier) {
    using migration::ReasonCode;
    const bool has_labels = later.code == ReasonCode::feature || later.code == ReasonCode::model ||
                            later.code == ReasonCode::machine_type;
    return has_labels && later.code == earlier.code && later.layer != earlier.layer &&
           !later.keys.empty() && std::ranges::all_of(later.keys, [&earlier](const auto& key) {
               return std::ranges::count(earlier.keys, without_label_prefix(key),
                                         without_label_prefix) > 0;
           });
}

}  // namespace

void add_json_notes(boost::json::object& answer, const std::vector<std::string>& notes,
                    const migration::NoteKinds& kinds) {
    boost::json::array codes;
    for (const auto& note : notes) {
        codes.push_back(json_text_or_null(code_of_note(kinds, note)));
    }
    answer["notes"] = json_sentences(notes);
    answer["noteCodes"] = std::move(codes);
}

boost::json::value placement_json(const migration::Placement& placement) {
    auto object = json_answer();
    object["subject"] = json_text(placement.subject);
    object["source"] = json_text_or_null(placement.source);
    boost::json::array nodes;
    nodes.reserve(placement.nodes.size());
    for (const auto& node : placement.nodes) {
        const auto& comparison = node.comparison;
        boost::json::object line;
        line.reserve(8);
        line["node"] = json_text(node.node);
        line["verdict"] = json_text(to_string(comparison.verdict));
        line["stock"] = json_text(to_string(comparison.gate));
        line["truth"] = json_text(to_string(comparison.truth));
        line["gap"] = comparison.gap();
        line["reasons"] = json_reasons(comparison.reasons);
        line["map"] = json_text_or_null(comparison.map);
        line["assumed"] = comparison.assumed;
        nodes.push_back(std::move(line));
    }
    object["nodes"] = std::move(nodes);
    object["summary"] = json_text(summary(placement));
    add_json_notes(object, placement.notes, placement.note_kinds);
    return object;
}

std::string_view gap_explanation(const migration::Placement& placement) {
    const auto names_features = [](const Reason& reason) {
        return reason.code == migration::ReasonCode::feature && !reason.keys.empty();
    };
    for (const auto& [node, comparison] : placement.nodes) {
        if (comparison.gap() && (comparison.reasons.empty() ||
                                 !std::ranges::all_of(comparison.reasons, names_features))) {
            return libvirt_will_refuse;
        }
    }
    return "KubeVirt does not require the target to have the missing CPU features, but the running "
           "VM uses them, so libvirt will refuse the VM";
}

std::string incomplete_headline(std::string_view question, const TableStyle& style) {
    return prose(fmt::format("It is unknown {}: the input is incomplete", question), style, 0,
                 Tone::doubtful);
}

std::string incomplete_warning(bool positive, const TableStyle& style) {
    return positive && style.incomplete && !style.uncertain
               ? prose("Warning: the input is incomplete.", style, 0, Tone::doubtful)
               : "";
}

std::string relevant_notes(const std::vector<std::string>& notes, const migration::NoteKinds& kinds,
                           bool may_start, const TableStyle& style) {
    using migration::NoteKind;
    std::string out;
    for (const auto& note : notes) {
        const auto kind = kind_of_note(kinds, note);
        if (style.wide || kind == NoteKind::warning ||
            (kind == NoteKind::assumption && may_start)) {
            out += prose("note: " + note, style);
        }
    }
    return out;
}

std::string placement_notes(const migration::Placement& placement, const TableStyle& style) {
    constexpr std::size_t max_names = 6;
    bool may_start = false;
    std::vector<std::string> maps;
    std::vector<std::string> assumed;
    for (const auto& [node, comparison] : placement.nodes) {
        may_start = may_start || comparison.gate != migration::Verdict::cannot;
        if (!comparison.map.empty()) {
            maps.push_back(comparison.map);
        }
        if (comparison.assumed) {
            assumed.push_back(node);
        }
    }
    auto out = relevant_notes(placement.notes, placement.note_kinds, may_start, style);
    if (!assumed.empty()) {
        out += prose(fmt::format("note: only a bare <cpu> element describes {}: the "
                                 "hypervisor is assumed to support its features",
                                 short_list(assumed, style.wide ? assumed.size() : max_names)),
                     style);
    }
    if (style.wide && !maps.empty()) {
        out += prose("CPU map: " + migration::join(migration::make_feature_set(std::move(maps))),
                     style);
    }
    return out;
}

std::vector<Reason> distinct_reasons(const migration::Comparison& comparison) {
    std::vector<Reason> distinct;
    for (const auto& reason : comparison.reasons) {
        if (std::ranges::none_of(distinct, [&reason](const auto& earlier) {
                return repeats_reason(reason, earlier);
            })) {
            distinct.push_back(reason);
        }
    }
    return distinct;
}

}  // namespace scout::cli
