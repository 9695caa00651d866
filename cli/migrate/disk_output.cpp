// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/disk_output.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "base/text/byte_text.h"
#include "base/text/duration.h"
#include "cli/migrate/forecast_output.h"
#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "cluster/model/domain_records.h"
#include "kube/json/json_pointer.h"

namespace scout::cli {
namespace {

using cluster::DiskForecast;

/// With the issues of the disks among its reasons. It refers to the answer.
cluster::MoveForecast with_disk_issues(const DiskForecast& answer) {
    auto move = answer.move;
    for (const auto& issue : answer.plan.issues) {
        move.reasons.push_back(
            {.code = issue.code,
             .text = issue.text + (issue.way_out.empty() ? "" : "; " + issue.way_out)});
    }
    return move;
}

/// An open move has only the names, and a move without a target has no new claims.
std::vector<cluster::PlannedDisk> shown_disks(const DiskForecast& answer) {
    auto disks = answer.plan.disks;
    disks.resize(std::max(disks.size(), answer.disks.size()));
    for (std::size_t i = 0; i < disks.size(); ++i) {
        disks[i].swap.new_claim.clear();
        if (i < answer.disks.size()) {
            const auto& named = answer.disks[i];
            disks[i].swap = {
                .volume = named.volume, .old_claim = named.old_claim, .new_claim = named.new_claim};
        }
    }
    return disks;
}

/// The static volume that a new claim takes. Empty if it is provisioned, or the claim exists.
std::string static_volume(const DiskForecast& answer, const std::string& volume) {
    const auto disk = std::ranges::find(answer.disks, volume, &drain::disks::Disk::volume);
    boost::system::error_code ignored;
    const auto claim =
        boost::json::parse(disk == answer.disks.end() ? "" : disk->manifest, ignored);
    return std::string{kube::pointer::text(claim, "/spec/volumeName")};
}

boost::json::value positive_or_null(std::int64_t number) {
    return number > 0 ? boost::json::value(number) : boost::json::value(nullptr);
}

const char* volume_mode_of(const cluster::PlannedDisk& disk) {
    if (disk.access_mode.empty()) {
        return "";
    }
    return disk.is_block ? "Block" : "Filesystem";
}

std::string disks_table(const DiskForecast& answer, const TableStyle& style) {
    const auto cell = [](const std::string& text) {
        return Cell{.text = text.empty() ? "-" : text};
    };
    std::vector<std::string> headers{"VOLUME", "CLAIM", "NEW CLAIM", "CLASS",
                                     "ACCESS", "MODE",  "SIZE"};
    headers.resize(answer.open ? 3 : headers.size());
    Table table(headers);
    for (const auto& disk : shown_disks(answer)) {
        std::vector row{
            cell(disk.swap.volume),
            cell(disk.swap.old_claim),
            cell(disk.swap.new_claim),
            cell(disk.storage_class),
            cell(disk.access_mode),
            cell(volume_mode_of(disk)),
            cell(disk.request > 0 ? byte_text(static_cast<std::uint64_t>(disk.request)) : "")};
        row.resize(headers.size());
        table.add(std::move(row));
    }
    return table.text(style);
}

std::string copy_sentences(const DiskForecast& answer) {
    auto out = fmt::format("The move copies up to {}{}.",
                           byte_text(static_cast<std::uint64_t>(answer.plan.bytes())),
                           answer.target.empty() ? "" : " to " + answer.target);
    const auto time = answer.time.value_or(cluster::Forecast{});
    if (const auto& seconds = time.seconds) {
        out += fmt::format(" That takes about {}{}.", age_text(std::chrono::seconds{*seconds}),
                           time.basis == cluster::Basis::assumed ? " at an assumed speed" : "");
    }
    for (const auto& disk : answer.disks) {
        if (const auto name = static_volume(answer, disk.volume); !name.empty()) {
            out += fmt::format(" The copy of {} overwrites the PersistentVolume {}.", disk.volume,
                               name);
        }
    }
    return out + " The old claims are kept.";
}

std::string end_word(drain::disks::End end) {
    std::string word{to_string(end)};
    std::ranges::replace(word, '_', '-');
    return word;
}

}  // namespace

boost::json::value disk_forecast_json(const DiskForecast& answer) {
    boost::json::array disks;
    for (const auto& disk : shown_disks(answer)) {
        disks.push_back(boost::json::object{
            {"volume", json_text(disk.swap.volume)},
            {"claim", json_text(disk.swap.old_claim)},
            {"newClaim", json_text_or_null(disk.swap.new_claim)},
            {"persistentVolume", json_text_or_null(static_volume(answer, disk.swap.volume))},
            {"storageClass", json_text_or_null(disk.storage_class)},
            {"accessMode", json_text_or_null(disk.access_mode)},
            {"volumeMode", json_text_or_null(volume_mode_of(disk))},
            {"requestBytes", positive_or_null(disk.request)},
            {"bytes", positive_or_null(disk.bytes)}});
    }
    const auto& time = answer.time;
    const auto& open = answer.open;
    auto object = move_forecast_json(with_disk_issues(answer)).as_object();
    object["target"] = json_text_or_null(answer.target);
    object["disks"] = std::move(disks);
    object["bytes"] = positive_or_null(answer.plan.bytes());
    object["seconds"] = positive_or_null(time ? time->seconds.value_or(0) : 0);
    object["basis"] = json_text_or_null(time ? to_string(time->basis) : "");
    object["openPhase"] = json_text_or_null(open ? to_string(*open) : "");
    return object;
}

std::string disk_forecast_text(const DiskForecast& answer, const TableStyle& style) {
    if (const auto& open = answer.open; open && answer.plan.issues.empty()) {
        return prose(fmt::format("ok: the open disk move of {} continues from its phase '{}'",
                                 answer.move.vmi, to_string(*open)),
                     style, 0, Tone::good) +
               "\n" + disks_table(answer, style);
    }
    auto out = move_forecast_text(with_disk_issues(answer), style);
    if (answer.plan.bytes() > 0 && (answer.move.uncertain || !answer.target.empty())) {
        out += "\n" + disks_table(answer, style) + "\n" + prose(copy_sentences(answer), style);
    }
    return out;
}

boost::json::value disk_end_json(const DiskMoveEnd& end) {
    const auto& summary = end.summary;
    boost::json::array commands;
    for (const auto& each : end.next) {
        commands.push_back(json_text(each.command));
    }
    return boost::json::object{{"result", end_word(summary.end)},
                               {"reason", json_text_or_null(summary.reason)},
                               {"text", json_text(shortened(summary.text))},
                               {"node", json_text_or_null(summary.node)},
                               {"guestEnded", summary.guest_ended},
                               {"seconds", end.took.count()},
                               {"stats", cluster::stats_json(end.stats)},
                               {"oldClaims", json_list(summary.old_claims)},
                               {"unusedClaims", json_list(summary.unused_claims)},
                               {"commands", std::move(commands)}};
}

std::string disk_end_text(const DiskMoveEnd& end, const TableStyle& style) {
    const auto& summary = end.summary;
    const bool is_clean = summary.end == drain::disks::End::moved && summary.reason.empty();
    auto out = prose(
        fmt::format("{} after {}: {}", end_word(summary.end), age_text(end.took), summary.text),
        style, 0, is_clean ? Tone::good : Tone::doubtful);
    if (end.stats) {
        out += prose(fmt::format("The migration had {}.", stats_text(*end.stats)), style);
    }
    if (summary.end == drain::disks::End::moved) {
        out += prose(
            "Put the new claims into the VM's manifest before you apply it again. The old names "
            "would start an unguarded copy back.",
            style);
    }
    for (const auto& [purpose, command] : end.next) {
        out += fmt::format("{}  {}\n", prose(purpose, style), printable(command));
    }
    out.pop_back();
    return out;
}

}  // namespace scout::cli
