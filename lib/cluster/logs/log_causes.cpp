// SPDX-License-Identifier: Apache-2.0
#include "cluster/logs/log_causes.h"

#include <algorithm>
#include <chrono>

#include "migration/cpu/libvirt_refusal.h"
#include "migration/diagnosis/causes.h"
#include "migration/diagnosis/evidence.h"
#include "migration/diagnosis/signatures.h"
#include "migration/remedy/messages.h"

namespace scout::cluster {
namespace {

struct PodLine {
    const PodLog* log;
    const LogLine* line;
};

std::vector<PodLine> lines_by_time(const std::vector<PodLog>& logs) {
    std::vector<PodLine> out;
    for (const auto& log : logs) {
        for (const auto& line : log.lines) {
            out.push_back({.log = &log, .line = &line});
        }
    }
    std::ranges::stable_sort(out, {}, [](const PodLine& each) { return each.line->at; });
    return out;
}

/// virt-handler reports the same errors in this Event, which the signatures know.
migration::Evidence as_sync_failure(const LogLine& line) {
    return {.source = migration::EvidenceSource::event,
            .object = migration::EvidenceObject::vmi,
            .reason = "SyncFailed",
            .message = line.text};
}

bool states_move_cause(const LogLine& line) {
    // The launcher's own polls wait for this lock during any slow migration.
    if (line.text.find("state change lock") != std::string::npos) {
        return false;
    }
    const migration::Evidence failure{.source = migration::EvidenceSource::failure_reason,
                                      .object = migration::EvidenceObject::migration,
                                      .message = line.text};
    return migration::find_libvirt_refusal(line.text).has_value() ||
           migration::diagnose_message(failure) ||
           std::ranges::any_of(migration::move_signatures(), [&failure](const auto& row) {
               return row.role == migration::MoveRole::stated &&
                      row.pattern.match(failure).has_value();
           });
}

migration::MoveDiagnosis diagnose_line(const PodLine& found, const std::string& vmi,
                                       const PastMove& move,
                                       const migration::PrintedCommands& commands) {
    auto diagnosis = migration::diagnose_move({.vmi = vmi,
                                               .name = move.name,
                                               .failed = true,
                                               .stage = migration::MoveStage::handed_over,
                                               .failure = found.line->text,
                                               .clues = {as_sync_failure(*found.line)}},
                                              commands);
    diagnosis.evidence = {
        migration::cite("log of", found.log->pod, found.line->text, found.line->at)};
    if (move.diagnosis) {
        diagnosis.evidence.insert(diagnosis.evidence.end(), move.diagnosis->evidence.begin(),
                                  move.diagnosis->evidence.end());
    }
    return diagnosis;
}

/// virt-handler's proxy could not reach the other node. A refusal may only mean that the target has
/// gone, and then comes at the migration's end.
bool shows_blocked_port(const LogLine& line, const PastMove& move) {
    const auto has = [&line](const char* text) {
        return line.text.find(text) != std::string::npos;
    };
    const std::chrono::seconds slack{has("refused") ? -5 : 5};
    return has("outbound leg") && migration::says_unreachable(line.text) &&
           (!move.ended || line.at <= *move.ended + slack);
}

}  // namespace

LogCause end_cause_in(const std::vector<PodLog>& logs, const CauseStory& story) {
    namespace remedy = migration::remedy;
    const bool never_ran = story.answer.cause == migration::Cause::start_failure;
    std::vector<std::string> texts;
    for (const auto& each : lines_by_time(logs)) {
        const auto* row = migration::find_signature(as_sync_failure(*each.line),
                                                    migration::Weighing::guest_failed);
        if (row != nullptr && !never_ran) {
            return {.cause = std::string{to_string(row->cause)}};
        }
        texts.push_back(each.line->text);
    }
    const auto match = remedy::match_messages(
        never_ran ? remedy::Situation::start : remedy::Situation::end, texts);
    if (!match || match->cause->is_general) {
        return {};
    }
    return {.cause = std::string{match->cause->name()},
            .advice = remedy::fill(match->cause->fix, {.name = match->name, .node = story.node})};
}

std::optional<migration::MoveDiagnosis> move_diagnosis_in(
    const std::vector<PodLog>& logs, const std::string& vmi, const PastMove& move,
    const migration::PrintedCommands& commands) {
    using migration::MoveCause;
    const auto lines = lines_by_time(logs);
    const auto known = move.diagnosis ? move.diagnosis->cause : MoveCause::unknown;
    for (const auto& each : lines) {
        // A timeout or a broken network causes many other errors, but no refusal of the guest.
        const bool is_stated = known == MoveCause::network
                                   ? migration::find_libvirt_refusal(each.line->text).has_value()
                                   : known != MoveCause::timeout && states_move_cause(*each.line);
        if (is_stated ||
            (known != MoveCause::target_pod_died && shows_blocked_port(*each.line, move))) {
            return diagnose_line(each, vmi, move, commands);
        }
    }
    // Every failure breaks the connection, so that counts only if nothing else came before it.
    const auto launchers_read = std::ranges::count_if(logs, [](const PodLog& log) {
        return log.container == launcher_container && log.state == LogState::read;
    });
    if (lines.empty() || launchers_read < 2 || known != MoveCause::unknown) {
        return std::nullopt;
    }
    auto first = diagnose_line(lines.front(), vmi, move, commands);
    if (first.cause != MoveCause::network && first.cause != MoveCause::volume) {
        return std::nullopt;
    }
    return first;
}

}  // namespace scout::cluster
