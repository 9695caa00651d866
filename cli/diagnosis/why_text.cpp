// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cli/diagnosis/report_parts.h"
#include "cli/diagnosis/why_answers.h"
#include "cli/diagnosis/why_headline.h"
#include "cli/output/prose.h"
#include "migration/diagnosis/causes.h"

/// `why` for people: the verdict, then the evidence, then the next step.
namespace scout::cli {
namespace {

using cluster::CauseStory;
using cluster::OwnAct;
using cluster::PastMove;
using migration::Cause;
using migration::CauseText;
using migration::MoveDiagnosis;

constexpr std::size_t max_evidence_lines = 3;
constexpr std::size_t max_node_groups = 10;
constexpr std::size_t max_node_names = 5;

std::string with_prefix(std::string_view prefix, const std::string& text) {
    return text.empty() ? text : fmt::format("{}{}", prefix, text);
}

std::string with_prefix(std::string_view prefix, const std::optional<WallTime>& time) {
    return with_prefix(prefix, time && *time != WallTime{} ? rfc3339(*time) : "");
}

std::string more_with_wide(std::size_t count) {
    return count == 0 ? "" : fmt::format(" ({} more with -o wide)", count);
}

std::string migration_text(const PastMove& move) {
    const auto& request = move.request;
    return fmt::format("{}: {}{}, requested by {}{}{}{}{}{}", move.name,
                       move.phase.empty() ? "not started" : move.phase,
                       move.failure.empty() ? "" : " (" + move.failure + ")",
                       to_string(request.requester),
                       request.user.empty() ? "" : " (" + request.user + ")",
                       request.certain ? "" : " (not certain)", with_prefix(", to ", move.target),
                       with_prefix(", ", move.mode), with_prefix(", ended ", move.ended));
}

const char* failed_or_stuck(const PastMove& move) {
    return move.phase == "Failed" ? "failed" : "is stuck";
}

/// One line for each group of nodes that have the same reasons.
std::string node_group_lines(const NodeReasons& nodes, const TableStyle& style) {
    std::vector<std::pair<std::string, std::vector<std::string>>> groups;
    for (const auto& node : nodes) {
        std::string text{to_string(node.comparison.verdict)};
        for (const auto& reason : node.comparison.reasons) {
            text += "; " + reason.text;
        }
        const auto group =
            std::ranges::find_if(groups, [&text](const auto& each) { return each.first == text; });
        if (group == groups.end()) {
            groups.emplace_back(std::move(text), std::vector{node.node});
        } else {
            group->second.push_back(node.node);
        }
    }
    const auto count = style.wide ? groups.size() : std::min(groups.size(), max_node_groups);
    std::string out;
    for (std::size_t i = 0; i < count; ++i) {
        const auto& [text, names] = groups[i];
        out += prose_field(
            "Nodes now",
            fmt::format("{}: {}{}", short_list(names, style.wide ? names.size() : max_node_names),
                        text, more_with_wide(i + 1 == count ? groups.size() - count : 0)),
            style);
    }
    return out;
}

std::string evidence_lines(const std::vector<std::string>& evidence, std::size_t hidden,
                           const TableStyle& style) {
    std::string out;
    for (const auto& each : evidence) {
        out += prose_field("Evidence",
                           each + more_with_wide(&each == &evidence.back() ? hidden : 0), style);
    }
    return out;
}

std::string diagnosis_lines(const MoveDiagnosis& diagnosis, const NodeReasons& nodes,
                            const TableStyle& style) {
    auto evidence = diagnosis.evidence;
    evidence.resize(style.wide ? evidence.size() : std::min(evidence.size(), max_evidence_lines));
    const bool fits_now = diagnosis.cause == migration::MoveCause::no_node_fits &&
                          std::ranges::any_of(nodes, [](const auto& each) {
                              return each.comparison.verdict == migration::Verdict::can;
                          });
    const auto step =
        fits_now ? "a node fits now; wait for the next attempt, or try again" : diagnosis.next_step;
    return prose_field("Cause",
                       fmt::format("{}: {}", to_string(diagnosis.cause), diagnosis.summary),
                       style) +
           evidence_lines(evidence, diagnosis.evidence.size() - evidence.size(), style) +
           node_group_lines(nodes, style) + prose_field("Next step", step, style);
}

/// The pod, its condition and an Event often repeat one message of the kubelet, which is shown
/// once. The first item decides. If the cause is not certain, the next ones matter too.
std::string deciding_evidence(const migration::CauseAnswer& answer, const TableStyle& style) {
    const std::size_t limit = answer.certain ? 1 : max_evidence_lines;
    std::vector<std::string> lines;
    std::size_t hidden = 0;
    std::set<std::string> messages;
    for (const auto& each : answer.evidence) {
        const auto colon = each.find(": ");
        if (colon != std::string::npos && !messages.insert(each.substr(colon)).second) {
            continue;
        }
        if (lines.size() < limit || std::ranges::count(answer.contradictions, each) != 0) {
            lines.push_back(each);
        } else {
            ++hidden;
        }
    }
    return evidence_lines(lines, hidden, style);
}

std::string act_text(const OwnAct& act) {
    const auto deed = cluster::deed_of(act.reason);
    return fmt::format("{}{}: {}", deed.empty() ? std::string_view{act.reason} : deed,
                       with_prefix(" at ", act.at), act.text);
}

/// virt-scout's latest action. If the cause is unknown, its report of the end counts too.
const OwnAct* deciding_act(const CauseStory& story) {
    const bool unknown = story.answer.cause == Cause::unknown;
    const auto found = std::ranges::find_if(story.acts, [unknown](const OwnAct& act) {
        return !cluster::deed_of(act.reason).empty() ||
               (unknown && act.reason == cluster::end_told);
    });
    return found == story.acts.end() ? nullptr : &*found;
}

/// The later one matters more, unless the action came before the end and the migration after it.
bool matters_more(const PastMove& move, const OwnAct& act, const std::optional<WallTime>& ended) {
    return move.created > act.at && !(ended && act.at <= *ended && move.created > ended);
}

std::string short_history(const CauseStory& story, const TableStyle& style) {
    const auto* act = deciding_act(story);
    const auto* move = story.moves.empty() ? nullptr : &story.moves.front();
    if (!story.answer.evidence.empty() && act != nullptr && move != nullptr) {
        if (matters_more(*move, *act, story.ended)) {
            act = nullptr;
        } else {
            move = nullptr;
        }
    }
    const auto hidden = story.moves.size() + story.acts.size() - (act == nullptr ? 0U : 1U) -
                        (move == nullptr ? 0U : 1U);
    auto out = deciding_evidence(story.answer, style);
    if (act != nullptr) {
        out += prose_field("virt-scout",
                           act_text(*act) + more_with_wide(move == nullptr ? hidden : 0), style);
    }
    if (move != nullptr) {
        out += prose_field("Migration", migration_text(*move) + more_with_wide(hidden), style);
    }
    return out;
}

std::string full_history(const CauseStory& story, const TableStyle& style) {
    auto out = evidence_lines(story.answer.evidence, 0, style);
    for (const auto& act : story.acts) {
        out += prose_field("virt-scout", act_text(act), style);
    }
    for (const auto& move : story.moves) {
        out += prose_field("Migration", migration_text(move), style);
    }
    return out;
}

/// Without -o wide, only the latest of equal events, and no end that the cause already is.
std::string guest_event_lines(const CauseStory& story, const TableStyle& style) {
    std::string out;
    std::set<std::string> seen;
    for (const auto& [pod, event] : story.guest_events) {
        const auto text = describe_event(event).text;
        const bool is_exit = event.kind == migration::DomainEventKind::shutdown ||
                             event.kind == migration::DomainEventKind::stopped;
        if (style.wide ||
            ((!is_exit || story.answer.guest_end.empty()) && seen.insert(text).second)) {
            out += prose_field("Guest", fmt::format("{} at {}", text, rfc3339(event.at)), style);
        }
    }
    return out;
}

std::string vmi_state_text(const CauseStory& story, const TableStyle& style) {
    if (story.vmi_phase.empty()) {
        return style.incomplete ? "not in the input" : "does not exist";
    }
    return story.vmi_phase + (story.mark.empty() ? ""
                                                 : fmt::format(", marked for evacuation from {}, "
                                                               "but no migration is running",
                                                               story.mark));
}

std::string launcher_text(const CauseStory& story) {
    if (story.pod.empty()) {
        return {};
    }
    return fmt::format("{}{}, {}", story.pod, with_prefix(" on ", story.node),
                       story.pod_phase.empty() ? "which is gone" : story.pod_phase);
}

/// "node-pressure, ephemeral-storage (certain)"
std::string cause_code_text(const migration::CauseAnswer& answer) {
    if (!answer.cause || answer.cause == Cause::unknown) {
        return answer.cause ? "unknown" : "";
    }
    return fmt::format("{}{} ({})", to_string(*answer.cause), with_prefix(", ", answer.resource),
                       answer.certain ? "certain" : "not certain");
}

std::string present_problem_lines(const VmWhy& answer, const TableStyle& style) {
    if (!answer.present) {
        return {};
    }
    std::string out;
    for (const auto& [subject, problem] : answer.present->problems) {
        auto evidence = problem.evidence;
        evidence.resize(style.wide ? evidence.size()
                                   : std::min(evidence.size(), max_evidence_lines));
        out += "\n" +
               prose_field("Problem",
                           fmt::format("{}, {}: {}", assess::info_of(problem.code).name, subject,
                                       problem.text),
                           style) +
               evidence_lines(evidence, problem.evidence.size() - evidence.size(), style) +
               prose_field("Fix", problem.root.empty() ? problem.advice.fix : "", style) +
               prose_field("Cost", cost_text(problem.advice), style);
        for (const auto& command : problem.advice.commands) {
            out += command_field("Run", command, style);
        }
    }
    return out;
}

std::string launcher_lines(const VmWhy& answer, const CauseText& cause, const TableStyle& style) {
    const auto& story = answer.story;
    // No end is known, and the problem below says why the VM is down.
    const bool is_explained = answer.down_problem() != nullptr &&
                              story.answer.cause == Cause::unknown && !story.ended &&
                              story.pod.empty();
    auto out = prose_field("Cause", is_explained ? "" : cause_code_text(story.answer), style) +
               prose_field("VMI", vmi_state_text(story, style), style) +
               prose_field("Launcher", launcher_text(story), style) +
               (style.wide ? full_history(story, style) : short_history(story, style)) +
               guest_event_lines(story, style);
    if (!answer.not_started) {
        out += prose_field("Next step", cause.next_step, style) +
               command_field("Run", cause.command, style);
    }
    if (!story.mark.empty()) {
        const auto ns = story.vmi.substr(0, story.vmi.find('/'));
        out += command_field("Run", answer.commands.query("stuck -n " + shell_word(ns)), style);
    }
    return out;
}

}  // namespace

CauseText VmWhy::cause_text() const {
    auto text = migration::describe_cause(
        story.answer, {.vmi = story.vmi, .vmi_phase = story.vmi_phase, .node = story.node},
        commands);
    const bool has_no_trace = story.answer.cause == Cause::unknown && story.vmi_phase.empty() &&
                              story.pod.empty() && !story.ended;
    if (const auto* problem = down_problem();
        problem != nullptr && (story.answer.cause == Cause::start_failure || has_no_trace)) {
        text.next_step = problem->advice.fix;
    }
    return text;
}

bool VmWhy::is_start_explained_by_problem() const {
    return not_started && not_started->cause == migration::MoveCause::unknown && present &&
           present->down;
}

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

std::string to_table(const VmWhy& answer, const TableStyle& style) {
    const auto cause = answer.cause_text();
    const auto headline = why_headline(answer);
    auto out = prose(headline.text, style, 0, headline.tone) + "\n";
    if (answer.has_status(assess::not_created)) {
        return out;
    }
    if (answer.not_started) {
        if (answer.is_start_explained_by_problem()) {
            out.pop_back();
        } else {
            out += diagnosis_lines(*answer.not_started, answer.nodes, style);
        }
        // A launcher that ended earlier is a second finding.
        const bool ended = answer.story.answer.ended && !cause.reason.empty();
        out += ended || style.wide ? "\n" + launcher_lines(answer, cause, style) : "";
        return out + present_problem_lines(answer, style);
    }
    out += launcher_lines(answer, cause, style) + present_problem_lines(answer, style);
    const auto* troubled = answer.troubled_move();
    for (const auto& move : answer.story.moves) {
        // The lines above already say why the VM stopped.
        const bool is_explained = move.diagnosis && answer.story.answer.ended &&
                                  move.diagnosis->cause == migration::MoveCause::vm_stopped;
        if (move.diagnosis && (style.wide || (&move == troubled && !is_explained))) {
            out += "\n" +
                   prose(fmt::format("Migration {} {}.", move.name, failed_or_stuck(move)), style,
                         0, Tone::bad) +
                   diagnosis_lines(*move.diagnosis,
                                   &move == troubled ? answer.nodes : NodeReasons{}, style);
        }
    }
    return out;
}

std::string to_table(const MoveWhy& answer, const TableStyle& style) {
    const auto& move = answer.story.move;
    const auto subject =
        fmt::format("Migration {}{}", move.name, with_prefix(" of ", answer.story.vmi));
    const auto details = "\n" + prose_field("Migration", migration_text(move), style);
    if (move.diagnosis) {
        const bool known = move.diagnosis->cause != migration::MoveCause::unknown;
        return prose(fmt::format("{} {}{}.", subject, failed_or_stuck(move),
                                 known ? ": " + move.diagnosis->summary : ""),
                     style, 0, Tone::bad) +
               details + diagnosis_lines(*move.diagnosis, answer.nodes, style);
    }
    if (move.phase == "Failed") {
        return prose(subject + " failed for an unknown reason.", style, 0, Tone::bad) + details;
    }
    if (move.phase.empty() && !move.created) {
        return prose(subject + " has no status in the input.", style, 0, Tone::doubtful);
    }
    const auto* state = move.phase == "Succeeded" ? "succeeded" : "is in progress and not overdue";
    return prose(fmt::format("{} {}.", subject, state), style, 0, Tone::good) + details;
}

}  // namespace scout::cli
