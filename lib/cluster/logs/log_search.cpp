// SPDX-License-Identifier: Apache-2.0
#include "cluster/logs/log_search.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <string_view>

namespace scout::cluster {
namespace {

using migration::Cause;
using migration::MoveCause;

/// A launcher waits up to 6 minutes for its guest to start.
constexpr std::chrono::minutes log_time_before_end{10};
constexpr std::chrono::seconds log_time_after_end{30};

LogSearch search_of(const std::string& vmi) {
    const auto slash = vmi.find('/');
    return {.ns = vmi.substr(0, slash), .name = vmi.substr(slash + 1)};
}

void add_pod_log(LogSearch& search, std::string_view ns, std::string_view pod,
                 std::string_view container) {
    if (!pod.empty() && std::ranges::count(search.logs, pod, &PodLog::pod) == 0) {
        search.logs.push_back(
            {.ns = std::string{ns}, .pod = std::string{pod}, .container = std::string{container}});
    }
}

void add_launcher_log(LogSearch& search, const Records& records, std::string_view name) {
    add_pod_log(search, search.ns, name, launcher_container);
    for (const auto& pod : records.launchers) {
        if (pod.meta.name == name && pod.meta.space == search.ns) {
            search.uid = pod.vmi_uid;
        }
    }
}

void add_handler_log(LogSearch& search, const Records& records, std::string_view node) {
    bool found = node.empty();
    for (const auto& pod : records.handlers) {
        if (!node.empty() && pod.node == node) {
            add_pod_log(search, pod.meta.space.view(), pod.meta.name, handler_container);
            found = true;
        }
    }
    if (!found) {
        search.unknown_handlers.emplace_back(node);
    }
}

/// Between the attempts of a crash loop there is no pod. The latest Event from a node names it.
void add_handlers_of_unknown_node(LogSearch& search, const Records& records) {
    const kube::SeenEvent* latest = nullptr;
    for (const auto& event : records.events) {
        if (event.kind == "VirtualMachineInstance" && event.space == search.ns &&
            event.name == search.name && !event.host.empty() &&
            (latest == nullptr || event.at > latest->at)) {
            latest = &event;
        }
    }
    constexpr std::size_t few_nodes = 5;
    if (latest != nullptr) {
        add_handler_log(search, records, latest->host.view());
    } else if (records.handlers.size() <= few_nodes) {
        for (const auto& pod : records.handlers) {
            add_handler_log(search, records, pod.node.view());
        }
    }
}

void add_launchers_of_move(LogSearch& search, const Records& records,
                           const kube::MoveRecord& move) {
    const auto vmi = std::ranges::find_if(records.vmis, [&search](const kube::VmiRecord& each) {
        return each.meta.space == search.ns && each.meta.name == search.name;
    });
    add_launcher_log(search, records,
                     source_pod(records, move, vmi == records.vmis.end() ? nullptr : &*vmi));
    if (move.state) {
        add_launcher_log(search, records, move.state->target_pod.view());
    }
    for (const auto& pod : records.launchers) {
        if (!pod.migration_uid.empty() && pod.migration_uid == move.meta.uid) {
            add_launcher_log(search, records, pod.meta.name);
        }
    }
}

}  // namespace

bool LogSearch::covers(const PodLog& log, const LogLine& line) const {
    if (line.at != WallTime{} &&
        (line.at < from.value_or(line.at) || line.at > to.value_or(line.at))) {
        return false;
    }
    if (log.container != handler_container) {
        return true;
    }
    // A restarted VM has the same name and another UID. The migration proxy logs only the UID.
    return !uid.empty() && !line.uid.empty() ? line.uid == uid : line.ns == ns && line.name == name;
}

std::optional<LogSearch> search_for_end(const Records& records, const CauseStory& story) {
    const auto cause = story.answer.cause;
    // A crash and a failed start say what happened, but not why.
    const bool is_open =
        cause == Cause::guest_crash || cause == Cause::launcher_crash ||
        cause == Cause::handler_restart || cause == Cause::start_failure ||
        (cause == Cause::unknown && (story.answer.ended || story.vmi_phase != "Running"));
    if (!is_open || story.pod_phase == "Pending") {
        return std::nullopt;
    }
    auto search = search_of(story.vmi);
    if (story.ended) {
        search.from = *story.ended - log_time_before_end;
        search.to = *story.ended + log_time_after_end;
    }
    add_launcher_log(search, records, story.pod);
    if (story.node.empty()) {
        add_handlers_of_unknown_node(search, records);
    } else {
        add_handler_log(search, records, story.node);
    }
    return search;
}

std::optional<LogSearch> search_for_move(const Records& records, const std::string& vmi,
                                         const PastMove& move) {
    // Only the logs show why the target pod ended, or that the nodes could not reach each other.
    constexpr std::array open{MoveCause::unknown, MoveCause::target_pod_died, MoveCause::timeout,
                              MoveCause::network};
    const bool is_open = move.diagnosis ? std::ranges::count(open, move.diagnosis->cause) > 0
                                        : move.phase == "Failed";
    if (!is_open || vmi.empty() || (move.source.empty() && move.target.empty())) {
        return std::nullopt;
    }
    auto search = search_of(vmi);
    search.from = move.created;
    if (move.ended) {
        search.to = *move.ended + log_time_after_end;
    }
    for (const auto& record : records.moves) {
        if (record.meta.space == search.ns && record.meta.name == move.name) {
            add_launchers_of_move(search, records, record);
        }
    }
    add_handler_log(search, records, move.source);
    add_handler_log(search, records, move.target);
    return search;
}

}  // namespace scout::cluster
