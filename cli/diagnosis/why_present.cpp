// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/why_present.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "base/clock.h"
#include "base/text/shell_word.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/source/dump.h"
#include "migration/diagnosis/printed_commands.h"

namespace scout::cli {
namespace {

using AssessedSubjects = std::vector<const assess::Subject*>;

/// Appends the subjects that cause the problems of those in the list, each once.
void add_root_subjects(const assess::Assessment& assessment, AssessedSubjects& subjects) {
    for (std::size_t i = 0; i < subjects.size(); ++i) {
        for (const auto& problem : subjects[i]->problems) {
            const auto root =
                std::ranges::find(assessment.subjects, problem.root, &assess::Subject::id);
            if (root != assessment.subjects.end() && std::ranges::count(subjects, &*root) == 0) {
                subjects.push_back(&*root);
            }
        }
    }
}

AssessedSubjects subjects_of_vm(const assess::Assessment& assessment,
                                const cluster::CauseStory& story) {
    AssessedSubjects subjects{assessment.find(assess::Kind::vm, story.vmi)};
    const auto ns = story.vmi.substr(0, story.vmi.find('/') + 1);
    for (const auto& move : story.moves) {
        subjects.push_back(assessment.find(assess::Kind::migration, ns + move.name));
    }
    std::erase(subjects, nullptr);
    add_root_subjects(assessment, subjects);
    return subjects;
}

}  // namespace

PresentState present_state(const cluster::Dump& dump, const cluster::CauseStory& story,
                           WallTime now, const migration::PrintedCommands& commands) {
    const auto assessment = assess::assess(dump, now, commands);
    const auto this_command = commands.query("why " + shell_word(story.vmi));
    PresentState out;
    for (const auto* subject : subjects_of_vm(assessment, story)) {
        const bool is_vm = subject->kind == assess::Kind::vm && subject->name() == story.vmi;
        out.stopped = out.stopped || (is_vm && subject->status == "stopped");
        out.stopping = out.stopping || (is_vm && subject->status == "stopping");
        for (auto problem : subject->problems) {
            // The VM has the problem of a stuck migration, and the story has the failed ones.
            if (subject->kind == assess::Kind::migration && problem.root == "vmi/" + story.vmi) {
                continue;
            }
            out.down = out.down || (is_vm && problem.code == assess::Code::vm_down);
            std::erase(problem.advice.commands, this_command);
            std::erase_if(problem.advice.actions, [&this_command](const auto& each) {
                return each.command == this_command;
            });
            out.problems.push_back({.subject = subject->id, .problem = std::move(problem)});
        }
    }
    return out;
}

}  // namespace scout::cli
