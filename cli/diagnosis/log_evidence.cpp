// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/log_evidence.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/backend/api_server.h"
#include "cli/diagnosis/report_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/plugin_wording.h"
#include "cli/output/progress.h"
#include "cli/session/printed_commands.h"
#include "cluster/advice/adviser.h"
#include "cluster/advice/network_context.h"
#include "cluster/advice/remedies.h"
#include "cluster/advice/storage_context.h"
#include "cluster/logs/log_causes.h"
#include "cluster/logs/log_search.h"

namespace scout::cli {
namespace {

using cluster::LogState;
using cluster::PodLog;

constexpr std::size_t log_lines_shown = 3;
constexpr std::size_t log_lines_shown_wide = 20;

struct LogEvidence {
    cluster::LogSearch search;
    bool live = false;
    std::string cause = {};   ///< the code of a signature that a line matches; may be empty
    std::string advice = {};  ///< for the end of a VM; may be empty
};

void fetch_logs(Session& session, cluster::LogSearch& search, const cluster::LogFilter& keep) {
    const auto access = access_to_change(session.input().access);
    if (!access) {
        for (auto& log : search.logs) {
            log.state = LogState::failed;
            log.error = access.error().message;
        }
        return;
    }
    ApiServer server(*access, session.clock());
    // The API server waits long for the kubelet of a lost node.
    const auto timeout = access->request_timeout.value_or(std::chrono::seconds{10});
    const auto get = [&server, timeout](const std::string& path) {
        return server.get_once(path, timeout);
    };
    for (auto& log : search.logs) {
        cluster::fetch_log(get, search.from, keep, log);
    }
}

std::optional<LogEvidence> read_logs(Session& session, std::optional<cluster::LogSearch> wanted) {
    if (!wanted || wanted->logs.empty() || !session.reads_objects()) {
        return std::nullopt;
    }
    LogEvidence found{.search = *std::move(wanted), .live = session.asks_live()};
    auto& search = found.search;
    const auto keep = [&search](const PodLog& log, const cluster::LogLine& line) {
        return search.covers(log, line);
    };
    const Progress progress("reading logs", session.progress());
    if (found.live) {
        fetch_logs(session, search, keep);
    } else {
        const auto& paths = session.input().paths;
        cluster::read_dumped_logs({paths.begin(), paths.end()}, keep, search.logs);
    }
    for (const auto& log : search.logs) {
        for (const auto& line : log.lines) {
            if (auto* wording = session.plugin_wording()) {
                wording->keep(line.text);
            }
        }
    }
    return found;
}

/// A cause that the logs state becomes the migration's cause.
std::optional<LogEvidence> read_logs_of_move(Session& session, const cluster::Records& records,
                                             const std::string& vmi, cluster::PastMove& move) {
    auto found = read_logs(session, cluster::search_for_move(records, vmi, move));
    if (!found) {
        return found;
    }
    if (auto diagnosis = cluster::move_diagnosis_in(found->search.logs, vmi, move,
                                                    printed_commands(session.input()))) {
        found->cause = to_string(diagnosis->cause);
        move.diagnosis = std::move(diagnosis);
    }
    return found;
}

auto last_lines(const PodLog& log, std::size_t count) {
    const auto size = log.lines.size();
    return log.lines | std::views::drop(static_cast<std::ptrdiff_t>(size - std::min(size, count)));
}

boost::json::value json_pod_log(const PodLog& log) {
    boost::json::array lines;
    for (const auto& line : last_lines(log, log_lines_shown_wide)) {
        boost::json::object entry;
        entry["at"] = json_rfc3339(line.at == WallTime{} ? std::nullopt : std::optional{line.at});
        entry["text"] = json_text(line.text);
        lines.push_back(std::move(entry));
    }
    const auto* unread = log.state == LogState::forbidden ? "forbidden"
                         : log.state == LogState::failed  ? "failed"
                                                          : "absent";
    boost::json::object object;
    object["pod"] = json_text(log.ns + "/" + log.pod);
    object["container"] = json_text(log.container);
    object["state"] = log.state == LogState::read ? "read" : unread;
    object["error"] = json_text_or_null(log.error);
    object["lines"] = std::move(lines);
    return object;
}

boost::json::value json_log_evidence(const LogEvidence& found) {
    boost::json::array pods;
    for (const auto& log : found.search.logs) {
        pods.push_back(json_pod_log(log));
    }
    boost::json::object object;
    object["cause"] = json_text_or_null(found.cause);
    object["nextStep"] = json_text_or_null(found.advice);
    object["pods"] = std::move(pods);
    return object;
}

std::string unread_log_lines(const LogEvidence& found, const TableStyle& style) {
    std::string out;
    std::vector<std::string> quiet;
    std::vector<std::string> forbidden;
    std::vector<std::string> absent;
    for (const auto& log : found.search.logs) {
        if (log.state == LogState::failed) {
            out += prose_field("Logs", fmt::format("failed to read {}: {}", log.pod, log.error),
                               style);
        } else if (log.state != LogState::read) {
            (log.state == LogState::forbidden ? forbidden : absent).push_back(log.pod);
        } else if (log.lines.empty()) {
            quiet.push_back(log.pod);
        }
    }
    const auto add = [&out, &style](const char* text, const std::vector<std::string>& names) {
        if (!names.empty()) {
            out += prose_field("Logs", fmt::format("{} {}", text, fmt::join(names, ", ")), style);
        }
    };
    add("no related error in", quiet);
    add("you are not allowed to get pods/log of", forbidden);
    add(found.live ? "deleted with the pod" : "the dump has none of", absent);
    add("no virt-handler pod was found for", found.search.unknown_handlers);
    return out;
}

std::string log_evidence_text(const LogEvidence& found, const TableStyle& style) {
    const auto& logs = found.search.logs;
    if (!found.live && std::ranges::all_of(
                           logs, [](const PodLog& log) { return log.state == LogState::absent; })) {
        return prose_field("Logs", "not in the dump; 'scoutctl collect --logs' keeps them", style);
    }
    std::string out;
    for (const auto& log : logs) {
        for (const auto& line :
             last_lines(log, style.wide ? log_lines_shown_wide : log_lines_shown)) {
            out += prose_field("Log", migration::cite(log.pod, {}, line.text, line.at), style);
        }
    }
    if (!out.empty()) {
        out = prose_field("Logs",
                          found.cause.empty() ? "these are the last errors; none has a known cause"
                                              : "an error below shows the cause " + found.cause,
                          style) +
              out + prose_field("Next step", found.advice, style);
    }
    return "\n" + out + unread_log_lines(found, style);
}

/// It comes last, because the logs can change a migration's cause.
void review_next_steps(const Session& session, const cluster::Dump& dump, const std::string& vm,
                       std::span<cluster::PastMove> moves) {
    const cluster::Adviser adviser(dump.objects, printed_commands(session.input()));
    for (auto& move : moves) {
        if (auto& diagnosis = move.diagnosis) {
            auto fix = cluster::migration_remedy(*diagnosis, vm);
            cluster::qualify_network(dump.objects, vm, diagnosis->evidence, fix);
            cluster::StorageContext(dump).complete(vm, diagnosis->evidence, fix);
            diagnosis->next_step = adviser.advise(fix).fix;
        }
    }
}

template <class Answer>
int show_answer_and_logs(Session& session, const Answer& answer,
                         const std::optional<LogEvidence>& found) {
    const auto json = [&found](const Answer& each) {
        auto value = to_json(each);
        value.as_object()["logs"] = found ? json_log_evidence(*found) : boost::json::value{};
        return value;
    };
    const auto table = [&found](const Answer& each, const TableStyle& style) {
        return to_table(each, style) + (found ? log_evidence_text(*found, style) : "");
    };
    return session.show(answer, json, table);
}

}  // namespace

int show_with_logs(Session& session, VmWhy answer, const cluster::Dump& dump) {
    const auto& records = dump.records;
    auto& story = answer.story;
    auto found = read_logs(session, cluster::search_for_end(records, story));
    const auto* troubled = answer.troubled_move();
    if (found) {
        auto shown = cluster::end_cause_in(found->search.logs, story);
        found->cause = std::move(shown.cause);
        found->advice = std::move(shown.advice);
    } else if (troubled != nullptr) {
        auto& move = *std::ranges::find(story.moves, troubled->name, &cluster::PastMove::name);
        found = read_logs_of_move(session, records, story.vmi, move);
    }
    review_next_steps(session, dump, story.vmi, story.moves);
    return show_answer_and_logs(session, answer, found);
}

int show_with_logs(Session& session, MoveWhy answer, const cluster::Dump& dump) {
    const auto& records = dump.records;
    const auto found = read_logs_of_move(session, records, answer.story.vmi, answer.story.move);
    review_next_steps(session, dump, answer.story.vmi, {&answer.story.move, 1});
    return show_answer_and_logs(session, answer, found);
}

}  // namespace scout::cli
