// SPDX-License-Identifier: Apache-2.0
#include "check/vm_explanation.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "assess/codes.h"
#include "base/text/shell_word.h"
#include "cluster/diagnosis/start_failure.h"
#include "cluster/guard/disk_text.h"
#include "cluster/model/disk_move_record.h"
#include "kube/objects/meta.h"
#include "migration/diagnosis/cause.h"

namespace scout::check {
namespace {

std::vector<const assess::Subject*> subjects_of_vm(const assess::Assessment& assessment,
                                                   const cluster::CauseStory& story) {
    std::vector subjects{assessment.find(assess::Kind::vm, story.vmi)};
    const auto ns = story.vmi.substr(0, story.vmi.find('/') + 1);
    for (const auto& move : story.moves) {
        subjects.push_back(assessment.find(assess::Kind::migration, ns + move.name));
    }
    std::erase(subjects, nullptr);
    assessment.add_roots(subjects);
    return subjects;
}

PresentState present_state(const Evaluation& evaluation, const cluster::CauseStory& story) {
    PresentState out;
    if (const auto* vm = evaluation.assessment().find(assess::Kind::vm, story.vmi)) {
        out.state = vm->state;
        out.status = vm->status;
        out.down =
            std::ranges::count(vm->problems, assess::Code::vm_down, &assess::Problem::code) > 0;
        if (vm->state == assess::State::unknown) {
            out.gap = vm->gap();
        } else {
            out.disks = evaluation.adviser().guard().disks_of(story.vmi);
        }
    }
    const auto this_command = evaluation.commands.query("why " + shell_word(story.vmi));
    for (const auto* subject : subjects_of_vm(evaluation.assessment(), story)) {
        for (auto problem : subject->problems) {
            // The VM has the problem of a stuck migration, and the story has the failed ones.
            if (subject->kind == assess::Kind::migration && problem.root == "vmi/" + story.vmi) {
                continue;
            }
            std::erase(problem.advice.commands, this_command);
            std::erase_if(problem.advice.actions, [&this_command](const auto& each) {
                return each.command == this_command;
            });
            out.problems.push_back({.subject = subject->id, .problem = std::move(problem)});
        }
    }
    return out;
}

bool is_guest_down(const VmExplanation& answer) {
    using migration::Cause;
    const auto& story = answer.story;
    if (answer.not_started || kube::is_final_phase(story.vmi_phase) ||
        answer.down_problem() != nullptr || answer.has_status("stopped")) {
        return true;
    }
    const auto cause = story.answer.cause;
    if (story.answer.ended) {
        // Without a VMI or a cause, the input may only lack the VMI.
        const bool is_known = !story.vmi_phase.empty() || !story.pod.empty() || story.ended ||
                              cause != Cause::unknown;
        // A VMI stays Running for some seconds after its launcher has ended.
        const bool lags = answer.has_status("stopping") && !story.replaced;
        return (story.vmi_phase != "Running" || lags) && is_known && !story.survived;
    }
    return cause == Cause::io_error || cause == Cause::node_unresponsive ||
           cause == Cause::start_failure;
}

}  // namespace

std::string_view to_string(GuestOutcome outcome) {
    constexpr std::array names{"survived", "restarted", "down"};
    return names.at(static_cast<std::size_t>(outcome));
}

const assess::Problem* VmExplanation::down_problem() const {
    return present && present->down ? &present->problems.front().problem : nullptr;
}

std::optional<GuestOutcome> VmExplanation::outcome() const {
    if (present && present->gap) {
        return std::nullopt;
    }
    if (is_guest_down(*this)) {
        return GuestOutcome::down;
    }
    if (story.vmi_phase != "Running") {
        return std::nullopt;
    }
    if (story.survived) {
        return GuestOutcome::survived;
    }
    // A guest that failed to start has not run before.
    if (story.replaced && story.answer.cause != migration::Cause::start_failure) {
        return GuestOutcome::restarted;
    }
    return std::nullopt;
}

VmExplanation explain_vm(const Evaluation& evaluation, cluster::CauseStory story) {
    std::erase_if(story.moves, [](const auto& move) {
        return move.name.starts_with(cluster::disk_move::fence_prefix);
    });
    for (auto& move : story.moves) {
        explain_wait(evaluation, story.vmi, move);
    }
    VmExplanation out{.story = std::move(story)};
    out.present = present_state(evaluation, out.story);
    // What the scheduler says while a disk is being prepared is not a failure.
    const auto* problem = out.down_problem();
    if (problem != nullptr || out.has_status("starting")) {
        out.not_started = cluster::diagnose_start(evaluation.dump.records, out.story.vmi);
    }
    if (out.not_started && problem != nullptr) {
        out.not_started->next_step = problem->advice.fix;
    }
    return out;
}

void explain_wait(const Evaluation& evaluation, std::string_view vm, cluster::PastMove& move) {
    if (!move.diagnosis || kube::is_final_phase(move.phase)) {
        return;
    }
    const auto& assessment = evaluation.assessment();
    // A node that only the input lacks holds no migration up.
    const auto* subject = assessment.find(assess::Kind::vm, vm);
    if (subject != nullptr && subject->problems.empty() && !evaluation.dump.records.nodes.empty() &&
        assessment.find(assess::Kind::node, subject->node) == nullptr &&
        move.diagnosis->cause == migration::MoveCause::unknown) {
        move.diagnosis.reset();
        return;
    }
    auto& diagnosis = *move.diagnosis;
    const auto disks = evaluation.adviser().guard().disks_of(vm);
    if (move.name.starts_with(cluster::disk_move::fence_prefix)) {
        move.diagnosis.reset();
        return;
    }
    if (disks.cause == cluster::DiskCause::own_node) {
        diagnosis.summary = "the only matching volume is on the VM's own node";
        diagnosis.next_step = way_back(disks);
        diagnosis.vmi_command_at = std::string::npos;
    }
    for (const auto& row : assessment.stuck) {
        if (row.vmi == vm && row.move == move.name && row.cause.starts_with("virt-controller-")) {
            diagnosis = {
                .cause = migration::MoveCause::waiting,
                .summary = "virt-controller is down",
                .evidence = {"it waits for " + row.waiting_for},
                .next_step = "for virt-controller, " + evaluation.adviser().advise(row.remedy).fix};
        }
    }
}

}  // namespace scout::check
