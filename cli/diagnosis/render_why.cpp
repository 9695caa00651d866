// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include <boost/json/array.hpp>

#include "cli/diagnosis/why_answers.h"
#include "cli/output/json_parts.h"
#include "cli/output/render_json.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

using migration::MoveDiagnosis;

void add_diagnosis_keys(boost::json::object& object, const std::optional<MoveDiagnosis>& found) {
    const auto diagnosis = found.value_or(MoveDiagnosis{});
    object["cause"] = json_text_or_null(found ? to_string(diagnosis.cause) : "");
    object["summary"] = json_text_or_null(shortened(diagnosis.summary));
    object["evidence"] = json_sentences(diagnosis.evidence);
    object["nextStep"] = json_text_or_null(shortened(diagnosis.next_step));
}

boost::json::value json_moment(const std::optional<WallTime>& time) {
    return json_text_or_null(time ? rfc3339(*time) : "");
}

boost::json::array json_node_reasons(const NodeReasons& nodes) {
    boost::json::array list;
    for (const auto& each : nodes) {
        boost::json::object object;
        object["node"] = json_text(each.node);
        object["verdict"] = json_text(to_string(each.comparison.verdict));
        object["reasons"] = json_reasons(each.comparison.reasons);
        list.push_back(std::move(object));
    }
    return list;
}

std::string node_reason_lines(const NodeReasons& nodes, const TableStyle& style) {
    const auto count = style.wide ? nodes.size() : std::min<std::size_t>(nodes.size(), 10);
    std::string out;
    for (std::size_t i = 0; i < count; ++i) {
        auto text = nodes[i].node + ": " + std::string{to_string(nodes[i].comparison.verdict)};
        for (const auto& reason : nodes[i].comparison.reasons) {
            text += "; " + reason.text;
        }
        out += field("Node now", text, style);
    }
    if (count < nodes.size()) {
        out +=
            field("Node now", std::to_string(nodes.size() - count) + " more with -o wide", style);
    }
    return out;
}

std::string diagnosis_lines(const std::string& title, const std::string& subject,
                            const MoveDiagnosis& diagnosis, const NodeReasons& nodes,
                            const TableStyle& style) {
    auto out = field(
        title, subject + std::string{to_string(diagnosis.cause)} + ": " + diagnosis.summary, style);
    const auto& evidence = diagnosis.evidence;
    const auto count = style.wide ? evidence.size() : std::min<std::size_t>(evidence.size(), 3);
    for (std::size_t i = 0; i < count; ++i) {
        const bool cut = i + 1 == count && count < evidence.size();
        out += field("Evidence", evidence[i] + (cut ? "; more with -o wide" : ""), style);
    }
    return out + node_reason_lines(nodes, style) + field("Next step", diagnosis.next_step, style);
}

}  // namespace

const cluster::PastMove* VmWhy::troubled_move() const {
    const cluster::PastMove* found = nullptr;
    for (const auto& move : story.moves) {
        if (move.phase == "Succeeded") {
            break;
        }
        if (!move.diagnosis) {
            continue;
        }
        // A retry that waits out KubeVirt's back-off says less than the failure before it.
        if (move.diagnosis->cause != migration::MoveCause::waiting) {
            return &move;
        }
        found = found == nullptr ? &move : found;
    }
    return found;
}

std::string move_text(const cluster::PastMove& move) {
    const auto& request = move.request;
    return move.name + ": " + (move.phase.empty() ? "not begun" : move.phase) +
           (move.failure.empty() ? "" : " (" + move.failure + ")") + ", wanted by " +
           std::string(to_string(request.requester)) +
           (request.user.empty() ? "" : " (" + request.user + ")") +
           (request.certain ? "" : ", not certain") +
           (move.target.empty() ? "" : ", to " + move.target) +
           (move.mode.empty() ? "" : ", " + move.mode) +
           (move.ended ? ", ended " + rfc3339(*move.ended) : "");
}

boost::json::object json_move(const cluster::PastMove& move) {
    boost::json::object request;
    request["by"] = json_text(to_string(move.request.requester));
    request["user"] = json_text_or_null(move.request.user);
    request["why"] = json_text(shortened(move.request.why));
    request["certain"] = move.request.certain;
    boost::json::object object;
    object["name"] = json_text(move.name);
    object["phase"] = json_text_or_null(move.phase);
    object["mode"] = json_text_or_null(move.mode);
    object["source"] = json_text_or_null(move.source);
    object["target"] = json_text_or_null(move.target);
    object["created"] = json_moment(move.created);
    object["ended"] = json_moment(move.ended);
    const bool derived = move.failure.empty() && move.phase == "Failed" && move.diagnosis;
    object["failure"] =
        json_text_or_null(shortened(derived ? move.diagnosis->text() : move.failure));
    add_diagnosis_keys(object, move.diagnosis);
    object["requested"] = std::move(request);
    return object;
}

boost::json::value to_json(const VmWhy& answer) {
    auto value = to_json(answer.story);
    auto& object = value.as_object();
    object["notStarted"] = nullptr;
    if (answer.not_started) {
        add_diagnosis_keys(object["notStarted"].emplace_object(), answer.not_started);
    }
    object["nodes"] = json_node_reasons(answer.nodes);
    return value;
}

std::string to_table(const VmWhy& answer, const TableStyle& style) {
    auto out = to_table(answer.story, style);
    if (answer.not_started) {
        return out + "\n" +
               diagnosis_lines("Not started", {}, *answer.not_started, answer.nodes, style);
    }
    const auto* troubled = answer.troubled_move();
    for (const auto& move : answer.story.moves) {
        if (move.diagnosis && (style.wide || &move == troubled)) {
            out += "\n" + diagnosis_lines(move.phase == "Failed" ? "Failed" : "Stuck",
                                          "vmim/" + move.name + ": ", *move.diagnosis,
                                          &move == troubled ? answer.nodes : NodeReasons{}, style);
        }
    }
    return out;
}

boost::json::value to_json(const MoveWhy& answer) {
    auto object = json_answer();
    object["vmi"] = json_text_or_null(answer.story.vmi);
    for (const auto& member : json_move(answer.story.move)) {
        object[member.key()] = member.value();
    }
    object["nodes"] = json_node_reasons(answer.nodes);
    return object;
}

std::string to_table(const MoveWhy& answer, const TableStyle& style) {
    const auto& move = answer.story.move;
    const auto out =
        field("Migration", move_text(move), style) + field("VM", answer.story.vmi, style);
    if (move.diagnosis) {
        return out + diagnosis_lines("Cause", {}, *move.diagnosis, answer.nodes, style);
    }
    return out + field("Cause",
                       move.phase == "Succeeded" ? "none: it succeeded"
                                                 : "none: it is in progress and not overdue",
                       style);
}

}  // namespace scout::cli
