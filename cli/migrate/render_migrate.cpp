// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <string>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "base/text/byte_text.h"
#include "base/text/duration.h"
#include "base/text/shell_word.h"
#include "cli/migrate/make_move.h"
#include "cli/output/json_parts.h"
#include "cli/output/render_json.h"
#include "cli/output/render_table.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cluster/migrate/move_forecast.h"

/// What would become of a migration.
namespace scout::cli {
namespace {

namespace json = boost::json;
using cluster::MoveVerdict;

Tone tone_of(MoveVerdict verdict) {
    switch (verdict) {
        case MoveVerdict::ok:
            return Tone::good;
        case MoveVerdict::refused:
            return Tone::bad;
        case MoveVerdict::pending:
            break;
    }
    return Tone::doubtful;
}

/// What its verdict means here.
std::string meaning(const cluster::MoveForecast& answer) {
    switch (answer.verdict) {
        case MoveVerdict::ok:
            return "it can go to " + std::to_string(answer.candidates.size()) +
                   (answer.candidates.size() == 1 ? " node" : " nodes");
        case MoveVerdict::refused:
            return "do not make it";
        case MoveVerdict::pending:
            break;
    }
    if (answer.uncertain) {
        return "it cannot be told whether the VM would move";
    }
    if (std::ranges::count(answer.reasons, "other-cluster", &migration::MoveReason::code) > 0) {
        return "the outcome depends on the other cluster: 'scoutctl preflight' checks both";
    }
    return answer.give_up_seconds ? "it would wait, and be given up after " +
                                        std::to_string(*answer.give_up_seconds) + " s"
                                  : "it would wait, and KubeVirt sets it no end";
}

std::string outlook_text(const migration::MoveJob& job) {
    using Kind = migration::MoveOutlook::Kind;
    const auto outlook = migration::outlook_of(job);
    auto left = "about " + age_text(outlook.left) + " left at this rate";
    switch (outlook.kind) {
        case Kind::unknown:
            return job.copy_rate ? "no memory is copied just now"
                                 : "how fast it is copied is not told";
        case Kind::ends:
            return left;
        case Kind::ends_if_quiet:
            return left + ", if the guest writes little";
        case Kind::never:
            break;
    }
    return "it does not converge at this rate: more is written than copied";
}

json::value number_or_null(const std::optional<std::uint64_t>& number) {
    return number ? json::value(*number) : json::value(nullptr);
}

json::value json_of(const std::optional<migration::MoveJob>& job) {
    using Kind = migration::MoveOutlook::Kind;
    if (!job) {
        return nullptr;
    }
    const auto outlook = migration::outlook_of(*job);
    json::object out;
    out["totalBytes"] = number_or_null(job->total);
    out["remainingBytes"] = number_or_null(job->remaining);
    out["copiedBytesPerSecond"] = number_or_null(job->copy_rate);
    out["dirtiedBytesPerSecond"] = number_or_null(job->dirty_rate);
    out["secondsLeft"] =
        outlook.left.count() > 0 ? json::value(outlook.left.count()) : json::value(nullptr);
    const bool told = outlook.kind == Kind::ends || outlook.kind == Kind::never;
    out["converges"] = told ? json::value(outlook.kind == Kind::ends) : json::value(nullptr);
    return out;
}

}  // namespace

json::value to_json(const cluster::MoveForecast& answer) {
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
    object["notes"] = json_sentences(answer.notes);
    return object;
}

std::string to_table(const cluster::MoveForecast& answer, const TableStyle& style) {
    constexpr std::size_t most = 8;
    auto out =
        field("VM", answer.vmi, style) + field("Runs on", answer.source, style) +
        field("Asks for", answer.wish.empty() ? "any node" : answer.wish, style) +
        field("Candidates",
              style.wide ? migration::join(answer.candidates) : short_list(answer.candidates, most),
              style) +
        paint(answer.uncertain ? "unknown" : to_string(answer.verdict), tone_of(answer.verdict),
              style.colour) +
        ": " + meaning(answer) + "\n";
    for (const auto& reason : answer.reasons) {
        out += "  " + std::string{reason.code} + "  " + shown(reason.text) + "\n";
    }
    return out + note_lines(answer.notes);
}

std::string job_text(const migration::MoveJob& job) {
    std::string text = job.remaining ? byte_text(*job.remaining) : "an unknown rest";
    if (job.total) {
        text += " of " + byte_text(*job.total);
    }
    text += " left";
    if (job.copy_rate) {
        text += ", copied " + byte_text(*job.copy_rate) + "/s";
    }
    if (job.dirty_rate && !job.source_stopped) {
        text += ", dirty rate " + byte_text(*job.dirty_rate) + "/s";
    }
    return text + ": " + outlook_text(job);
}

std::string progress_text(const MoveNews& news) {
    const auto& progress = news.progress;
    auto line = age_text(news.since) + "  " + shown(progress.phase);
    if (!progress.mode.empty()) {
        line += ", " + shown(progress.mode);
    }
    if (!progress.target.empty()) {
        line += ", to " + shown(progress.target);
    }
    if (!progress.trouble.empty()) {
        line += ": " + shown(progress.trouble);
    }
    if (news.job) {
        line += "; " + job_text(*news.job);
    }
    line += "\n";
    return news.trouble.empty()
               ? line
               : line + "  how much is left is not shown: " + shown(news.trouble) + "\n";
}

json::value to_json(const MadeMove& move) {
    auto object = to_json(move.forecast).as_object();
    object["migration"] = json_text(move.name);
    if (!move.end) {
        object["end"] = nullptr;
        return object;
    }
    const auto& progress = move.end->progress;
    json::object end;
    end["phase"] = json_text_or_null(progress.phase);
    end["moved"] = progress.moved;
    end["node"] = json_text_or_null(progress.node);
    end["mode"] = json_text_or_null(progress.mode);
    end["seconds"] = move.end->took.count();
    end["trouble"] =
        json_text_or_null(shortened(move.end->lost.empty() ? progress.trouble : move.end->lost));
    end["job"] = json_of(move.end->job);
    end["followed"] = move.end->lost.empty() && !move.end->interrupted;
    object["end"] = std::move(end);
    return object;
}

std::string to_table(const MadeMove& move, const TableStyle& style) {
    const auto& vmi = move.forecast.vmi;
    const auto cancel = "; to cancel it: " +
                        shown(move.commands.action("migrate " + shell_word(vmi) + " --cancel")) +
                        "\n";
    if (!move.end) {
        return "made " + shown(move.name) + cancel;
    }
    const auto& [progress, took, interrupted, job, lost] = *move.end;
    if (interrupted || !lost.empty()) {
        return paint(interrupted ? "not waited for" : "not followed", Tone::doubtful,
                     style.colour) +
               ": " + (lost.empty() ? "" : shown(lost) + ": ") +
               (interrupted ? "the migration goes on" : "the migration may go on") + cancel;
    }
    const auto after = " after " + age_text(took);
    if (!progress.moved) {
        return paint("not moved", Tone::bad, style.colour) + after + ": " +
               (progress.trouble.empty() ? "KubeVirt gives no reason; for one, try: " +
                                               shown(move.commands.query("why " + shell_word(vmi)))
                                         : shown(progress.trouble)) +
               (progress.node.empty() ? "" : "; it runs on " + shown(progress.node)) + "\n";
    }
    const auto& candidates = move.forecast.candidates;
    const bool expected =
        std::find(candidates.begin(), candidates.end(), progress.node) != candidates.end();
    return paint("moved", Tone::good, style.colour) + " to " + shown(progress.node) + after +
           (progress.mode.empty() ? "" : " (" + shown(progress.mode) + ")") +
           (expected ? "" : ", which was none of the candidates") + "\n";
}

json::value to_json(const CancelledMoves& answer) {
    auto object = json_answer();
    object["vmi"] = json_text(answer.vmi);
    object["migrations"] = json_list(answer.done.moves);
    object["mark"] = answer.done.mark;
    object["targetPod"] = json_text_or_null(answer.done.target_pod);
    return object;
}

std::string to_table(const CancelledMoves& answer, const TableStyle& style) {
    const auto& [moves, mark, target] = answer.done;
    if (moves.empty() && !mark) {
        return "no migration of " + shown(answer.vmi) + " goes on\n";
    }
    auto out = paint("cancelled", Tone::good, style.colour) + ": " +
               (moves.empty() ? std::string{"no migration was under way"}
                              : shown(migration::join(moves))) +
               "\n";
    if (mark) {
        out += "  KubeVirt was evacuating it and does not any more; an eviction would begin anew\n";
    }
    if (!target.empty()) {
        out +=
            "  its target pod " + shown(target) + " was deleted, for nothing else ends it then\n";
    }
    return out;
}

}  // namespace scout::cli
