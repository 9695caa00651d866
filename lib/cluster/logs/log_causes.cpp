// SPDX-License-Identifier: Apache-2.0
#include "cluster/logs/log_causes.h"

#include <algorithm>

#include "migration/cpu/libvirt_refusal.h"
#include "migration/diagnosis/evidence.h"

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
    const migration::Evidence failure{.source = migration::EvidenceSource::failure_reason,
                                      .object = migration::EvidenceObject::migration,
                                      .message = line.text};
    return migration::find_libvirt_refusal(line.text).has_value() ||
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

}  // namespace

const migration::EndSignature* end_signature_in(const std::vector<PodLog>& logs,
                                                const CauseStory& story) {
    const bool never_ran = story.answer.cause == migration::Cause::start_failure;
    for (const auto& each : lines_by_time(logs)) {
        const auto* row = migration::find_signature(
            as_sync_failure(*each.line),
            never_ran ? migration::Weighing::start : migration::Weighing::guest_failed);
        // A row without a phrase matches any text.
        if (row != nullptr && !row->pattern.phrase.empty()) {
            return row;
        }
    }
    return nullptr;
}

std::optional<migration::MoveDiagnosis> move_diagnosis_in(
    const std::vector<PodLog>& logs, const std::string& vmi, const PastMove& move,
    const migration::PrintedCommands& commands) {
    using migration::MoveCause;
    const auto lines = lines_by_time(logs);
    for (const auto& each : lines) {
        if (states_move_cause(*each.line)) {
            return diagnose_line(each, vmi, move, commands);
        }
    }
    // Every failure breaks the connection, so that counts only if nothing else came before it.
    const auto launchers_read = std::ranges::count_if(logs, [](const PodLog& log) {
        return log.container == launcher_container && log.state == LogState::read;
    });
    if (lines.empty() || launchers_read < 2 ||
        (move.diagnosis && move.diagnosis->cause != MoveCause::unknown)) {
        return std::nullopt;
    }
    auto first = diagnose_line(lines.front(), vmi, move, commands);
    if (first.cause != MoveCause::network && first.cause != MoveCause::volume) {
        return std::nullopt;
    }
    return first;
}

}  // namespace scout::cluster
