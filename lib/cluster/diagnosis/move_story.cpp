// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/move_story.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <initializer_list>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "cluster/diagnosis/launcher_names.h"
#include "cluster/diagnosis/move_evidence.h"
#include "cluster/diagnosis/stuck_moves.h"
#include "cluster/model/find_vmi.h"

namespace scout::cluster {
namespace {

using migration::MoveCause;
using migration::MoveDiagnosis;
using migration::PrintedCommands;

bool is_migration_kind(std::string_view word) {
    constexpr std::array<std::string_view, 5> kinds{
        "vmim", "vmims", "virtualmachineinstancemigration", "virtualmachineinstancemigrations",
        "VirtualMachineInstanceMigration"};
    constexpr std::string_view group = ".kubevirt.io";
    word.remove_suffix(word.ends_with(group) ? group.size() : 0);
    return std::ranges::count(kinds, word) != 0;
}

const kube::VmiRecord* vmi_called(const Records& records, std::string_view vm) {
    const auto found = std::ranges::find_if(
        records.vmis, [vm](const kube::VmiRecord& vmi) { return full_name(vmi.meta) == vm; });
    return found == records.vmis.end() ? nullptr : &*found;
}

std::string vm_of_move(const kube::MoveRecord& move) {
    const auto ns = move.meta.space.empty() ? std::string{} : move.meta.space.str() + "/";
    return move.vmi_name.empty() ? std::string{} : ns + move.vmi_name.str();
}

void add_deleted_event(const kube::SeenEvent& event, kube::MoveRecord& move) {
    move.meta = {.space = event.space, .name = event.name.str(), .uid = event.uid.str()};
    if (event.at != WallTime{}) {
        move.creation = std::min(move.creation.value_or(event.at), event.at);
    }
    const auto text = event.message.view();
    if (text.starts_with("Created migration target pod ")) {
        move.vmi_name = kube::SharedText{vm_of_launcher(text.substr(text.rfind(' ') + 1))};
    }
    const bool failed = event.reason == "FailedMigration";
    if (failed || event.reason == "SuccessfulMigration") {
        move.phase = kube::SharedText{failed ? "Failed" : "Succeeded"};
        move.phases = {{.phase = move.phase, .at = event.at}};
    }
}

/// Migrations whose objects are not in the records. Cancelling a migration deletes it, so only its
/// Events and the VMI's migrationState remain. Without Events its UID stands in for its name.
std::vector<kube::MoveRecord> deleted_moves(const Records& records) {
    std::map<std::string, kube::MoveRecord> by_uid;
    for (const auto& event : records.events) {
        if (event.kind == "VirtualMachineInstanceMigration" && !event.uid.empty()) {
            add_deleted_event(event, by_uid[event.uid.str()]);
        }
    }
    for (const auto& vmi : records.vmis) {
        if (!vmi.move || vmi.move->uid.empty() ||
            !(vmi.move->failed || by_uid.contains(vmi.move->uid))) {
            continue;
        }
        auto& move = by_uid[vmi.move->uid];
        if (move.meta.name.empty()) {
            move.meta = {.space = vmi.meta.space, .name = vmi.move->uid, .uid = vmi.move->uid};
            move.creation = vmi.move->start;
        }
        move.vmi_name = kube::SharedText{vmi.meta.name};
        move.state = vmi.move;
        if (vmi.move->failed) {
            move.phase = kube::SharedText{"Failed"};
        }
        if (vmi.move->failed && vmi.move->end) {
            move.phases = {{.phase = move.phase, .at = *vmi.move->end}};
        }
    }
    for (const auto& move : records.moves) {
        by_uid.erase(move.meta.uid);
    }
    std::vector<kube::MoveRecord> moves;
    for (auto& [uid, move] : by_uid) {
        if (move.is_final()) {
            moves.push_back(std::move(move));
        }
    }
    return moves;
}

/// Nothing if the state does not mean that the migration itself is held up.
std::optional<MoveCause> cause_of_state(migration::StuckState state) {
    using enum migration::StuckState;
    const auto among = [state](std::initializer_list<migration::StuckState> states) {
        return std::ranges::count(states, state) != 0;
    };
    if (among({being_moved, already_moved})) {
        return std::nullopt;
    }
    if (among({queued, backing_off, stale_mark, retrying, stopping, two_active_pods, blocked})) {
        return MoveCause::waiting;
    }
    return state == deleting ? MoveCause::cancelled : MoveCause::unknown;
}

/// Diagnoses migrations of one cluster at one time.
class MoveDiagnoser {
public:
    MoveDiagnoser(const Records& records, WallTime now, const PrintedCommands& commands)
        : records_(records), evidence_(records), now_(now), commands_(commands) {}

    [[nodiscard]] std::optional<MoveDiagnosis> diagnosis(const kube::MoveRecord& move) const {
        if (move.phase == "Succeeded") {
            return std::nullopt;
        }
        const auto inputs = inputs_of(move);
        auto found = migration::diagnose_move(inputs, commands_);
        if (found.cause == MoveCause::cancelled_by_scout &&
            inputs.stage < migration::MoveStage::transferring) {
            return of_last_attempt(move, std::move(found));
        }
        return move.is_final() ? std::optional{std::move(found)} : of_hang(move, std::move(found));
    }

    [[nodiscard]] PastMove past(const kube::MoveRecord& move, bool deleted) const {
        auto out = past_move(records_, move, vmi_called(records_, vm_of_move(move)));
        out.diagnosis = diagnosis(move);
        if (deleted) {
            out.request.certain = false;
            out.request.why = "the migration object is not in the input";
        }
        return out;
    }

private:
    /// A migration hangs only if `stuck` lists it.
    [[nodiscard]] std::optional<MoveDiagnosis> of_hang(const kube::MoveRecord& move,
                                                       MoveDiagnosis found) const {
        const auto listed = stuck_moves(records_, now_, true, commands_);
        const auto stuck = std::ranges::find_if(listed, [&move](const auto& each) {
            return each.move == move.meta.name && each.vmi == vm_of_move(move);
        });
        const auto cause = stuck == listed.end() ? std::nullopt : cause_of_state(stuck->state);
        if (!cause) {
            return std::nullopt;
        }
        if (found.cause == MoveCause::unknown || *cause == MoveCause::cancelled) {
            found.cause = *cause;
            found.summary =
                "the migration is stuck in the state " + std::string{to_string(stuck->state)};
            found.evidence.insert(found.evidence.begin(), "it waits for " + stuck->waiting_for);
            found.next_step = stuck->advice;
            found.vmi_command_at = std::string::npos;
        }
        if (stuck->state == migration::StuckState::overdue && found.cause == MoveCause::unknown &&
            is_abort_overdue(move)) {
            found.cause = MoveCause::network;
            found.summary = "KubeVirt's abort is overdue, so the connection probably hangs";
        }
        return found;
    }

    /// `stuck` also calls a migration overdue whose transfer has ended, or has no timeout.
    [[nodiscard]] bool is_abort_overdue(const kube::MoveRecord& move) const {
        const auto inputs = inputs_of(move);
        return !inputs.ran && inputs.mode != "PostCopy" && inputs.memory > 0 &&
               (!inputs.settings || inputs.settings->completion_per_gib.count() > 0);
    }

    /// An evacuation retries until its time is up. More time would not have helped the last attempt
    /// if the one before it failed by itself.
    [[nodiscard]] MoveDiagnosis of_last_attempt(const kube::MoveRecord& move,
                                                MoveDiagnosis own) const {
        constexpr std::chrono::seconds longest_pause{60};
        const auto deleted = deleted_moves(records_);
        const kube::MoveRecord* before = nullptr;
        for (const auto* moves : {&records_.moves, &deleted}) {
            for (const auto& each : *moves) {
                if (each.creation < move.creation && vm_of_move(each) == vm_of_move(move) &&
                    (before == nullptr || each.creation > before->creation)) {
                    before = &each;
                }
            }
        }
        if (before == nullptr || before->phase != "Failed" ||
            kube::final_time(before->phases).value_or(WallTime{}) + longest_pause < move.creation) {
            return own;
        }
        auto found = migration::diagnose_move(inputs_of(*before), commands_);
        if (found.cause == MoveCause::cancelled || found.cause == MoveCause::cancelled_by_scout) {
            return own;
        }
        found.summary = "virt-scout gave up after the attempt " + before->meta.name +
                        " had failed; " + found.summary;
        found.evidence.push_back(own.evidence.front());
        return found;
    }

    [[nodiscard]] migration::MoveInputs inputs_of(const kube::MoveRecord& move) const {
        return evidence_.inputs(move, vmi_called(records_, vm_of_move(move)));
    }

    const Records& records_;
    MoveEvidence evidence_;
    WallTime now_;
    const PrintedCommands& commands_;
};

std::vector<const kube::MoveRecord*> moves_called(const std::vector<kube::MoveRecord>& moves,
                                                  const MoveName& name) {
    std::vector<const kube::MoveRecord*> found;
    for (const auto& move : moves) {
        if ((move.meta.name == name.name || move.meta.uid == name.name) &&
            (name.ns.empty() || move.meta.space == name.ns)) {
            found.push_back(&move);
        }
    }
    std::ranges::stable_sort(found, std::greater{}, &kube::MoveRecord::creation);
    return found;
}

}  // namespace

std::optional<MoveName> parse_move_name(std::string_view text) {
    const auto first = text.find('/');
    const auto last = text.rfind('/');
    if (first == std::string_view::npos || last + 1 == text.size()) {
        return std::nullopt;
    }
    const auto head = text.substr(0, first);
    const auto middle =
        first == last ? std::string_view{} : text.substr(first + 1, last - first - 1);
    const std::string name{text.substr(last + 1)};
    if (is_migration_kind(middle)) {
        return MoveName{.ns = std::string{head}, .name = name};
    }
    if (is_migration_kind(head)) {
        return MoveName{.ns = std::string{middle}, .name = name};
    }
    return std::nullopt;
}

Result<MoveStory> find_move_story(const Records& records, const MoveName& name, WallTime now,
                                  const PrintedCommands& commands) {
    auto found = moves_called(records.moves, name);
    const bool is_deleted = found.empty();
    const auto deleted = is_deleted ? deleted_moves(records) : std::vector<kube::MoveRecord>{};
    if (is_deleted) {
        found = moves_called(deleted, name);
    }
    if (found.empty()) {
        return fail(Errc::not_found, "no migration or related Event found for '" + name.name + "'" +
                                         (name.ns.empty() ? "" : " in namespace " + name.ns));
    }
    std::set<std::string> names;
    for (const auto* move : found) {
        names.insert(move->meta.space.str() + "/vmim/" + move->meta.name);
    }
    if (names.size() > 1) {
        return fail(Errc::invalid, "several migrations are named '" + name.name +
                                       "'; specify one, such as " + *names.begin() + " or " +
                                       *names.rbegin());
    }
    return MoveStory{
        .vmi = vm_of_move(*found.front()),
        .move = MoveDiagnoser(records, now, commands).past(*found.front(), is_deleted)};
}

void diagnose_moves(CauseStory& story, const Records& records, WallTime now,
                    const PrintedCommands& commands) {
    const MoveDiagnoser diagnoser(records, now, commands);
    for (const auto& move : records.moves) {
        const auto past = std::ranges::find(story.moves, move.meta.name, &PastMove::name);
        if (past != story.moves.end() && vm_of_move(move) == story.vmi) {
            past->diagnosis = diagnoser.diagnosis(move);
        }
    }
    for (const auto& move : deleted_moves(records)) {
        if (move.phase == "Failed" && vm_of_move(move) == story.vmi) {
            story.moves.push_back(diagnoser.past(move, true));
        }
    }
    std::ranges::stable_sort(story.moves, std::greater{}, &PastMove::created);
    story.moves.resize(std::min(story.moves.size(), most_past_moves));
}

}  // namespace scout::cluster
