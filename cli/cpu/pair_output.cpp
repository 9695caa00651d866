// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/pair_output.h"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "cli/cpu/profile_output.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

std::string pair_verdict(const PairAnswer& answer) {
    using migration::Verdict;
    const auto& comparison = answer.comparison;
    if (comparison.truth == Verdict::unknown) {
        return fmt::format("It is unknown whether a VM from {} can run on {}.", answer.source,
                           answer.target);
    }
    std::string_view contrast;
    if (comparison.gap()) {
        contrast = " KubeVirt's node labels allow the migration, so it would start and then fail.";
    } else if (comparison.truth == Verdict::can && comparison.gate == Verdict::cannot) {
        contrast = " However, KubeVirt's node labels do not allow the migration.";
    }
    return fmt::format("A VM from {} {} run on {}.{}", answer.source, to_string(comparison.truth),
                       answer.target, contrast);
}

std::string padded_verdict(std::string_view word, migration::Verdict verdict,
                           const TableStyle& style) {
    constexpr std::size_t column_width = 9;
    return paint(word, tone_of(verdict), style.colour) +
           std::string(column_width - word.size(), ' ');
}

}  // namespace

json::value pair_json(const PairAnswer& answer) {
    const auto& comparison = answer.comparison;
    auto object = json_answer();
    object["source"] = json_text(answer.source);
    object["target"] = json_text(answer.target);
    object["verdict"] = json_text(to_string(comparison.truth));
    object["gate"] = json_text(gate_text(comparison.gate));
    object["missing"] = json_list(comparison.missing);
    object["reasons"] = json_reasons(comparison.reasons);
    object["map"] = json_text_or_null(comparison.map);
    object["assumed"] = comparison.assumed;
    return object;
}

std::string pair_text(const PairAnswer& answer, const TableStyle& style) {
    const auto& comparison = answer.comparison;
    std::string details;
    const auto names_missing = [&comparison](const migration::Reason& reason) {
        return reason.code == migration::ReasonCode::feature && reason.keys == comparison.missing;
    };
    if (!comparison.missing.empty() && std::ranges::none_of(comparison.reasons, names_missing)) {
        details += field("Missing", migration::join(comparison.missing), style);
    }
    for (const auto& reason : comparison.reasons) {
        details += field(reason.layer == migration::Layer::truth ? "CPU check" : "Label check",
                         reason.text, style);
    }
    details += cpu_basis_lines(comparison.map, comparison.assumed, style);
    return prose(pair_verdict(answer), style, 0, tone_of(comparison.truth)) +
           (details.empty() ? "" : "\n") + details;
}

std::string pair_header(const TableStyle& style) {
    return paint("CPU      LABELS   SOURCE → TARGET  REASON", Tone::strong, style.colour);
}

std::string pair_line(const PairAnswer& answer, const TableStyle& style) {
    const auto& comparison = answer.comparison;
    std::string reason;
    if (!comparison.missing.empty()) {
        reason = "  missing " + some_names(comparison.missing, style);
    } else if (!comparison.reasons.empty()) {
        reason = "  " + comparison.reasons.front().text;
    }
    return fmt::format(
        "{}{}{} → {}{}{}", padded_verdict(to_string(comparison.truth), comparison.truth, style),
        padded_verdict(gate_text(comparison.gate), comparison.gate, style), shown(answer.source),
        shown(answer.target), shown(reason),
        comparison.gap() ? paint(" (the migration would start and fail)", Tone::bad, style.colour)
                         : "");
}

}  // namespace scout::cli
