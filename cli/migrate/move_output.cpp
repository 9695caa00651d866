// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/move_output.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <boost/json/object.hpp>

#include "base/text/byte_text.h"
#include "base/text/duration.h"
#include "base/text/shell_word.h"
#include "cli/migrate/forecast_output.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cluster/model/domain_records.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

std::string outlook_text(const migration::MoveJob& job) {
    using Kind = migration::MoveOutlook::Kind;
    const auto outlook = migration::outlook_of(job);
    auto left = "about " + age_text(outlook.left) + " left at this rate";
    switch (outlook.kind) {
        case Kind::unknown:
            return job.copy_rate ? "no memory is being copied at the moment"
                                 : "the copy rate is not reported";
        case Kind::ends:
            return left;
        case Kind::ends_if_quiet:
            return left + ", if the guest writes little";
        case Kind::never:
            break;
    }
    return "the migration does not converge at this rate: the guest writes faster than memory is "
           "copied";
}

json::value number_or_null(const std::optional<std::uint64_t>& number) {
    return number ? json::value(*number) : json::value(nullptr);
}

}  // namespace

json::value job_json(const std::optional<migration::MoveJob>& job) {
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
    if (job->disks) {
        out["diskCopiedBytes"] = job->disks->copied;
        out["diskTotalBytes"] = job->disks->total;
    }
    const bool told = outlook.kind == Kind::ends || outlook.kind == Kind::never;
    out["converges"] = told ? json::value(outlook.kind == Kind::ends) : json::value(nullptr);
    return out;
}

std::string job_text(const migration::MoveJob& job) {
    // The memory follows once the disks are copied.
    if (job.disks && (!job.remaining || job.total == 0U ||
                      (job.disks->copied < job.disks->total && job.copy_rate.value_or(0) == 0))) {
        return byte_text(job.disks->copied) + " of " + byte_text(job.disks->total) +
               " of its disks copied";
    }
    if (job.total == 0U) {
        return "the transfer is starting";
    }
    std::string text = job.remaining ? byte_text(*job.remaining) : "an unknown amount";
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
               : line + "  progress is not available: " + shown(news.trouble) + "\n";
}

json::value to_json(const MadeMove& move) {
    auto object = move_forecast_json(move.forecast).as_object();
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
    end["job"] = job_json(move.end->job);
    if (progress.stats) {
        end["stats"] = cluster::stats_json(progress.stats);
    }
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
        return "created migration " + shown(move.name) + cancel;
    }
    const auto& [progress, took, interrupted, job, lost] = *move.end;
    if (interrupted || !lost.empty()) {
        return paint(interrupted ? "stopped waiting" : "failed to watch the migration",
                     Tone::doubtful, style.colour) +
               ": " + (lost.empty() ? "" : shown(lost) + ": ") +
               (interrupted ? "the migration continues" : "it may still be running") + cancel;
    }
    const auto after = " after " + age_text(took);
    if (!progress.moved) {
        return paint("not migrated", Tone::bad, style.colour) + after + ": " +
               (progress.trouble.empty() ? "KubeVirt reports no reason; to find it, run: " +
                                               shown(move.commands.query("why " + shell_word(vmi)))
                                         : shown(progress.trouble)) +
               (progress.node.empty() ? "" : "; the VM runs on " + shown(progress.node)) + "\n";
    }
    const auto& candidates = move.forecast.candidates;
    const bool expected =
        candidates.empty() || std::ranges::find(candidates, progress.node) != candidates.end();
    return paint("migrated", Tone::good, style.colour) + " to " + shown(progress.node) + after +
           (progress.mode.empty() ? "" : " (" + shown(progress.mode) + ")") +
           (expected ? "" : ", which was not one of the candidates") +
           (progress.stats ? "; " + stats_text(*progress.stats) : "") + "\n";
}

}  // namespace scout::cli
