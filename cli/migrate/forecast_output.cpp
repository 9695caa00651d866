// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/forecast_output.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "cli/output/answers.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cli/placement/placement_output.h"

namespace scout::cli {
namespace {

namespace json = boost::json;
using cluster::MoveVerdict;

Tone forecast_tone(MoveVerdict verdict) {
    if (verdict == MoveVerdict::pending) {
        return Tone::doubtful;
    }
    return verdict == MoveVerdict::ok ? Tone::good : Tone::bad;
}

std::string forecast_verdict(const cluster::MoveForecast& answer, const TableStyle& style) {
    constexpr std::size_t max_names = 8;
    const auto vm = answer.vmi.empty() ? "the VM" : answer.vmi;
    if (style.uncertain) {
        return fmt::format("unknown: {} may or may not migrate: the input is incomplete", vm);
    }
    if (answer.uncertain) {
        const bool crosses =
            std::ranges::count(answer.reasons, "other-cluster", &migration::MoveReason::code) > 0;
        return fmt::format("unknown: {} may or may not migrate{}", vm,
                           crosses ? ": 'scoutctl preflight' checks both clusters" : "");
    }
    const auto count = answer.candidates.size();
    switch (answer.verdict) {
        case MoveVerdict::ok:
            return fmt::format("ok: {} can migrate to {} {}: {}", vm, count,
                               count == 1 ? "node" : "nodes",
                               short_list(answer.candidates, style.wide ? count : max_names));
        case MoveVerdict::refused:
            return fmt::format("refused: {} cannot migrate as requested", vm);
        case MoveVerdict::pending:
            break;
    }
    if (std::ranges::count(answer.reasons, "node-absent", &migration::MoveReason::code) > 0) {
        return fmt::format("pending: {} cannot migrate to a node that does not exist", vm);
    }
    return fmt::format("pending: the migration of {} would wait {}", vm,
                       answer.give_up_seconds
                           ? fmt::format("and time out after {} s", *answer.give_up_seconds)
                           : "without a timeout");
}

}  // namespace

int forecast_exit_code(const cluster::MoveForecast& forecast) {
    if (forecast.verdict == cluster::MoveVerdict::ok) {
        return exit_code::can;
    }
    return forecast.uncertain ? exit_code::unknown : exit_code::cannot;
}

json::value move_forecast_json(const cluster::MoveForecast& answer) {
    auto object = json_answer();
    object["vmi"] = json_text_or_null(answer.vmi);
    object["source"] = json_text_or_null(answer.source);
    object["verdict"] = json_text(to_string(answer.verdict));
    object["uncertain"] = answer.uncertain;
    object["candidates"] = json_list(answer.candidates);
    object["ignoredKeys"] = json_list(answer.ignored_keys);
    object["giveUpSeconds"] =
        answer.give_up_seconds ? json::value(*answer.give_up_seconds) : json::value(nullptr);
    json::array reasons;
    for (const auto& reason : answer.reasons) {
        json::object entry;
        entry["code"] = json_text(reason.code);
        entry["text"] = json_text(shortened(reason.text));
        reasons.push_back(std::move(entry));
    }
    object["reasons"] = std::move(reasons);
    add_json_notes(object, answer.notes, answer.note_kinds);
    return object;
}

std::string move_forecast_text(const cluster::MoveForecast& answer, const TableStyle& style) {
    auto out = prose(forecast_verdict(answer, style), style, 0,
                     style.uncertain ? Tone::doubtful : forecast_tone(answer.verdict));
    out += incomplete_warning(answer.verdict == MoveVerdict::ok, style);
    for (const auto& reason : answer.reasons) {
        out += prose(fmt::format("{}: {}", reason.code, reason.text), style, 2);
    }
    if (!answer.source.empty()) {
        out += prose("Current node: " + answer.source, style);
    }
    if (!answer.wish.empty()) {
        out += prose("Requested target: " + answer.wish, style);
    }
    const bool may_start = answer.verdict == MoveVerdict::ok || answer.uncertain;
    return out + relevant_notes(answer.notes, answer.note_kinds, may_start, style);
}

}  // namespace scout::cli
