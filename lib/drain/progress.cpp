// SPDX-License-Identifier: Apache-2.0
#include "drain/progress.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/described_json.h"
#include "drain/lookup.h"

namespace scout::drain {
namespace {

/// By the upgrade's ID.
using Checkpoints = std::map<std::string, Checkpoint, std::less<>>;

Result<Checkpoint> parse_checkpoint(std::string_view text) {
    constexpr std::size_t max_nodes = 20'000;
    auto parsed = described::parse<Checkpoint>(text, max_nodes);
    if (parsed && parsed->version != Checkpoint{}.version) {
        return fail(Errc::invalid, fmt::format("expected version 1, found {}", parsed->version));
    }
    return parsed;
}

/// Only the checkpoints of `upgrade` must be readable.
Result<Checkpoints> read_checkpoints(const cluster::Objects& objects, const std::string& upgrade) {
    Checkpoints out;
    for (const auto& node : objects.nodes) {
        for (const auto& [key, text] : node.annotations.with_prefix(checkpoint_prefix)) {
            const std::string id{key.view().substr(checkpoint_prefix.size())};
            auto parsed = parse_checkpoint(text.view());
            if (!parsed && id == upgrade) {
                return fail(std::move(parsed.error())
                                .within(fmt::format("the annotation {} of node {}", key.view(),
                                                    node.meta.name)));
            }
            if (parsed && parsed->serial >= out[id].serial) {
                out[id] = std::move(*parsed);
            }
        }
    }
    return out;
}

/// The Node's own record, or else a copy of the record that was deleted with it.
Result<Record> stored_record(const cluster::Objects& objects, const Checkpoints& checkpoints,
                             const std::string& name) {
    if (const auto* node = find_named(objects.nodes, name);
        node != nullptr && node->annotations.contains(record_annotation)) {
        return record_of(*node).map([](const auto& own) { return own.value_or(Record{}); });
    }
    for (const auto& [id, checkpoint] : checkpoints) {
        const auto copy = std::ranges::find(checkpoint.records, name, &RecordCopy::node);
        if (copy != checkpoint.records.end()) {
            return copy->record;
        }
    }
    return Record{};
}

/// An upgrade has the list on one node. A plain drain has it on each of its nodes.
std::optional<std::vector<std::string>> accepted_stops(const Progress& progress,
                                                       const std::string& upgrade) {
    auto out = progress.may_stop;
    for (const auto& [name, record] : progress.records) {
        if (const auto& own = record.may_stop; own && record.upgrade == upgrade) {
            auto& all = out ? *out : out.emplace();
            all.insert(all.end(), own->begin(), own->end());
        } else if (upgrade.empty()) {
            return std::nullopt;
        }
    }
    return out;
}

void mark_done_nodes(const Checkpoint& checkpoint, Progress& progress) {
    const bool is_finished = std::ranges::any_of(
        progress.records, [](const auto& each) { return each.second.phase == Phase::finished; });
    const Names done(checkpoint.done.begin(), checkpoint.done.end());
    for (auto& [name, record] : progress.records) {
        if (is_finished || done.contains(name)) {
            record.phase = std::max(record.phase, Phase::done);
        }
    }
}

}  // namespace

std::vector<std::string> Progress::open_nodes() const {
    std::vector<std::string> out;
    for (const auto& [name, record] : records) {
        if (record.is_open()) {
            out.push_back(name);
        }
    }
    return out;
}

bool Progress::has_begun() const {
    return std::ranges::any_of(
        records, [](const auto& each) { return each.second.phase != Phase::waiting; });
}

Record adopt(Record record, const std::string& upgrade) {
    if (record.upgrade == upgrade) {
        return record;
    }
    const bool is_out = record.is_open() && !record.returned;
    const bool has_failed = is_out && record.attempt.value_or(Attempt{}).exit_code.value_or(0) != 0;
    return {.upgrade = upgrade,
            .cordoned = record.cordoned,
            .stopped = std::move(record.stopped),
            .moved = std::move(record.moved),
            .holder = std::move(record.holder),
            .command = std::move(record.command),
            .baseline = is_out ? record.baseline : std::nullopt,
            .attempt = has_failed ? record.attempt : std::nullopt,
            .disrupted = is_out,
            .disk_moves = std::move(record.disk_moves)};
}

Result<Progress> read_progress(const cluster::Objects& objects, const std::string& upgrade,
                               const std::vector<std::string>& nodes) {
    auto checkpoints = read_checkpoints(objects, upgrade);
    if (!checkpoints) {
        return fail(std::move(checkpoints.error()));
    }
    const auto& own = (*checkpoints)[upgrade];
    auto names = own.done.empty() && own.records.empty() ? nodes : own.pending;
    names.insert(names.end(), own.done.begin(), own.done.end());
    Progress progress{.records = {},
                      .others = {own.others.begin(), own.others.end()},
                      .may_stop = own.may_stop,
                      .serial = own.serial,
                      .timings = own.timings};
    for (const auto& name : names) {
        auto record = stored_record(objects, *checkpoints, name);
        if (!record) {
            return fail(std::move(record.error()));
        }
        progress.records[name] = upgrade.empty() ? *record : adopt(*record, upgrade);
    }
    if (!upgrade.empty()) {
        mark_done_nodes(own, progress);
    }
    progress.may_stop = accepted_stops(progress, upgrade);
    return progress;
}

Names deleted_control_plane(const cluster::Objects& objects) {
    Names out;
    for (const auto& [id, checkpoint] : read_checkpoints(objects, {}).value_or(Checkpoints{})) {
        for (const auto& [node, record] : checkpoint.records) {
            if (record.is_open() && !record.returned &&
                record.baseline.value_or(Baseline{}).control_plane &&
                find_named(objects.nodes, node) == nullptr) {
                out.insert(node);
            }
        }
    }
    return out;
}

Checkpoint checkpoint_of(const Progress& progress, const cluster::Objects& objects) {
    // All annotations of a Node share 256 KiB.
    constexpr std::size_t max_watched = 500;
    Checkpoint out{.serial = progress.serial,
                   .others = {progress.others.begin(), progress.others.end()},
                   .may_stop = progress.may_stop,
                   .timings = progress.timings};
    std::size_t watched = 0;
    for (const auto& [name, record] : progress.records) {
        (record.phase >= Phase::done ? out.done : out.pending).push_back(name);
        const bool is_orphan =
            !record.watched.empty() && find_named(objects.nodes, name) == nullptr;
        watched += is_orphan ? record.watched.size() : 0;
        if (record.is_open() || !record.stopped.empty() || (is_orphan && watched <= max_watched)) {
            auto& copy =
                out.records.emplace_back(RecordCopy{.node = name, .record = record}).record;
            copy.holder.reset();
            copy.moved.clear();
        }
    }
    return out;
}

std::string checkpoint_text(const Checkpoint& checkpoint) {
    return boost::json::serialize(described::write(checkpoint));
}

std::string without_progress_of(std::string_view checkpoint, const Names& nodes) {
    auto parsed = parse_checkpoint(checkpoint);
    if (!parsed) {
        return std::string{checkpoint};
    }
    const auto is_named = [&nodes](const std::string& name) { return nodes.contains(name); };
    std::ranges::copy_if(parsed->done, std::back_inserter(parsed->pending), is_named);
    std::erase_if(parsed->done, is_named);
    std::erase_if(parsed->records,
                  [&is_named](const RecordCopy& copy) { return is_named(copy.node); });
    return parsed->done.empty() && parsed->records.empty() ? "" : checkpoint_text(*parsed);
}

}  // namespace scout::drain
