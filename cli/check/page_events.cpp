// SPDX-License-Identifier: Apache-2.0
#include "cli/check/page_events.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <fmt/format.h>

#include "cli/output/text.h"
#include "cluster/advice/adviser.h"
#include "cluster/advice/remedies.h"
#include "cluster/diagnosis/move_story.h"

namespace scout::cli {
namespace {

/// migrations.js states this number.
constexpr std::size_t max_page_events = 100;

struct PageEvent {
    WallTime at;
    std::string ns;
    std::string name;
    const kube::SeenEvent* event = nullptr;  ///< null: `name` is a migration
};

bool is_page_event(const kube::SeenEvent& event) {
    if (event.kind == "Pod") {
        return event.name.view().starts_with("virt-launcher-") &&
               (event.reason == "Evicted" || event.reason == "Preempted");
    }
    return event.kind == "VirtualMachineInstance" &&
           event.reporter.view().starts_with("virt-scout");
}

std::vector<PageEvent> newest_page_events(const check::Evaluation& input) {
    const auto& records = input.dump.records;
    std::vector<PageEvent> out;
    std::set<std::pair<std::string, std::string>> migrations;
    const auto add_migration = [&out, &migrations](WallTime at, const std::string& ns,
                                                   const std::string& name) {
        if (migrations.emplace(ns, name).second) {
            out.push_back({.at = at, .ns = ns, .name = name});
        }
    };
    for (const auto& move : records.moves) {
        if (move.phase == "Failed" || move.evacuation ||
            move.meta.name.starts_with(migration::own_move_prefix)) {
            add_migration(move.creation.value_or(WallTime{}), move.meta.space.str(),
                          move.meta.name);
        }
    }
    for (const auto& event : records.events) {
        if (event.kind == "VirtualMachineInstanceMigration" && event.reason == "FailedMigration") {
            add_migration(event.at, event.space.str(), event.name.str());
        } else if (is_page_event(event)) {
            out.push_back({event.at, event.space.str(), event.name.str(), &event});
        }
    }
    std::erase_if(out, [&ns = input.ns](const auto& each) { return !ns.empty() && each.ns != ns; });
    std::ranges::stable_sort(out, std::greater{}, &PageEvent::at);
    out.resize(std::min(out.size(), max_page_events));
    return out;
}

boost::json::object page_migration(const cluster::MoveStory& story,
                                   const cluster::Adviser& adviser) {
    const auto& move = story.move;
    const auto diagnosis = move.diagnosis.value_or(migration::MoveDiagnosis{});
    const auto cause = diagnosis.text().empty() ? move.failure : diagnosis.text();
    const auto text = fmt::format(
        "{}{}{}, requested by {}{}{}", move.name, move.source.empty() ? "" : " from " + move.source,
        move.target.empty() ? "" : " to " + move.target, to_string(move.request.requester),
        cause.empty() ? "" : ": ", shortened(cause));
    boost::json::object out{
        {"vmi", story.vmi},
        {"text", text},
        {"fix", adviser.advise(cluster::migration_remedy(diagnosis, story.vmi)).fix}};
    out["nodes"] = boost::json::array{move.source, move.target};
    if (move.phase == "Succeeded") {
        out["tone"] = "ok";
        out["title"] = "evacuated";
    } else if (move.phase == "Failed") {
        out["tone"] = "error";
        out["title"] = "migration failed";
    } else {
        out["tone"] = move.diagnosis ? "warning" : "info";
        out["title"] = move.diagnosis ? "migration stuck" : "migrating";
    }
    return out;
}

}  // namespace

boost::json::array page_events(const check::Evaluation& input) {
    const auto& adviser = input.adviser();
    boost::json::array out;
    for (const auto& each : newest_page_events(input)) {
        boost::json::object row;
        if (each.event != nullptr) {
            row["vmi"] = fmt::format("{}/{}", each.ns, each.name);
            row["tone"] = each.event->kind == "Pod" ? "error" : "info";
            row["title"] = each.event->reason.str();
            row["text"] = shortened(each.event->message.view());
        } else if (const auto story =
                       cluster::find_move_story(input.dump.records, {each.ns, each.name},
                                                input.dump.latest, input.commands)) {
            row = page_migration(*story, adviser);
        } else {
            continue;
        }
        row["at"] = each.at == WallTime{} ? "" : rfc3339(each.at);
        out.push_back(std::move(row));
    }
    return out;
}

}  // namespace scout::cli
