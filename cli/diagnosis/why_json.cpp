// SPDX-License-Identifier: Apache-2.0
#include <optional>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "cli/diagnosis/report_parts.h"
#include "cli/diagnosis/why_answers.h"
#include "cli/output/advice_parts.h"
#include "cli/output/disk_parts.h"
#include "cli/output/json_parts.h"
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
    object["created"] = json_rfc3339(move.created);
    object["ended"] = json_rfc3339(move.ended);
    const bool derived = move.failure.empty() && move.phase == "Failed" && move.diagnosis;
    object["failure"] =
        json_text_or_null(shortened(derived ? move.diagnosis->text() : move.failure));
    add_diagnosis_keys(object, move.diagnosis);
    object["requested"] = std::move(request);
    return object;
}

boost::json::object json_act(const cluster::OwnAct& act) {
    boost::json::object object;
    object["at"] =
        json_rfc3339(act.at == WallTime{} ? std::nullopt : std::optional<WallTime>{act.at});
    object["reason"] = json_text(act.reason);
    object["text"] = json_text(shortened(act.text));
    return object;
}

boost::json::value json_present_problems(const check::PresentState& present) {
    boost::json::array list;
    for (const auto& [subject, problem] : present.problems) {
        boost::json::object object;
        object["subject"] = json_text(subject);
        object["code"] = json_text(assess::info_of(problem.code).name);
        object["cause"] = json_text(problem.cause);
        object["text"] = json_text(shortened(problem.text));
        object["since"] = json_rfc3339(problem.since);
        object["evidence"] = json_sentences(problem.evidence);
        object["fix"] = json_text_or_null(problem.advice.fix);
        add_advice_keys(object, problem.advice);
        list.push_back(std::move(object));
    }
    return list;
}

boost::json::array json_guest_events(const cluster::CauseStory& story) {
    boost::json::array list;
    for (const auto& [pod, event] : story.guest_events) {
        list.emplace_back(boost::json::object{{"time", json_text(rfc3339(event.at))},
                                              {"pod", json_text(pod)},
                                              {"kind", json_text(to_string(event.kind))},
                                              {"detail", json_text_or_null(event.detail)},
                                              {"disk", json_text_or_null(event.disk)},
                                              {"text", json_text(describe_event(event).text)}});
    }
    return list;
}

boost::json::object json_story(const cluster::CauseStory& answer) {
    auto object = json_answer();
    object["vmi"] = json_text(answer.vmi);
    object["vmiPhase"] = json_text_or_null(answer.vmi_phase);
    object["mark"] = json_text_or_null(answer.mark);
    object["pod"] = json_text_or_null(answer.pod);
    object["podPhase"] = json_text_or_null(answer.pod_phase);
    object["node"] = json_text_or_null(answer.node);
    object["ended"] = json_rfc3339(answer.ended);
    object["cause"] = answer.answer.cause ? json_text(to_string(*answer.answer.cause))
                                          : boost::json::value(nullptr);
    object["resource"] = json_text_or_null(answer.answer.resource);
    object["evidence"] = json_sentences(answer.answer.evidence);
    object["certain"] = answer.answer.certain;
    boost::json::array moves;
    for (const auto& move : answer.moves) {
        moves.push_back(json_move(move));
    }
    object["migrations"] = std::move(moves);
    boost::json::array acts;
    for (const auto& act : answer.acts) {
        acts.push_back(json_act(act));
    }
    object["virtScout"] = std::move(acts);
    if (!answer.answer.guest_end.empty()) {
        object["guestEnd"] = json_text(answer.answer.guest_end);
    }
    if (!answer.guest_events.empty()) {
        object["guestEvents"] = json_guest_events(answer);
    }
    return object;
}

}  // namespace

boost::json::value to_json(const VmWhy& answer) {
    auto object = json_story(answer.story);
    object["notStarted"] = nullptr;
    if (answer.not_started) {
        add_diagnosis_keys(object["notStarted"].emplace_object(), answer.not_started);
    }
    object["nodes"] = json_node_reasons(answer.nodes);
    const auto outcome = answer.outcome();
    object["outcome"] = json_text_or_null(outcome ? to_string(*outcome) : "");
    object["nextStep"] = json_text_or_null(answer.cause_text().next_step);
    const auto state = answer.present ? answer.present->state : std::nullopt;
    object["health"] = json_text_or_null(state ? to_string(*state) : "");
    object["status"] = json_text_or_null(answer.present ? answer.present->status : "");
    object["disks"] = answer.present ? json_disk_state(answer.present->disks) : nullptr;
    object["problems"] = answer.present ? json_present_problems(*answer.present) : nullptr;
    return object;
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

}  // namespace scout::cli
