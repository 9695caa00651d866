// SPDX-License-Identifier: Apache-2.0
#include "check/passing_blockers.h"

#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "assess/codes.h"
#include "check/evaluation.h"
#include "check/findings.h"
#include "cluster/model/name_list.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/shutdown_harm.h"

namespace scout::check {
namespace {

/// The evidence for each subject that blocks the drain, or that the drain would harm.
auto held_subjects(const rehearsal::Rehearsal& drain) {
    std::map<std::string, std::vector<std::string>> out;
    for (const auto& blocker : drain.blockers) {
        out.emplace(subject_of(blocker), blocker.reasons);
    }
    for (const auto& shutdown : drain.shutdowns) {
        if (shutdown.forced || rehearsal::harms_disk(shutdown)) {
            out.emplace("vmi/" + shutdown.vmi, shutdown.evidence);
        }
    }
    return out;
}

}  // namespace

std::string subject_of(const rehearsal::Blocker& blocker) {
    return blocker.object.value_or(blocker.pod ? "pod/" + *blocker.pod : "vmi/" + blocker.vmi);
}

PassingBlockers::PassingBlockers(const Evaluation& input) : nodes_(input.restarting_nodes()) {
    if (nodes_.empty()) {
        return;
    }
    evidence_ = held_subjects(input.drain());
    for (const auto& [subject, evidence] : held_subjects(input.lasting_drain())) {
        evidence_.erase(subject);
    }
}

void PassingBlockers::report(Findings& out) const {
    for (const auto& [subject, evidence] : evidence_) {
        out.add({.code = assess::Code::not_checked,
                 .cause = "node-restarting",
                 .summary = "a drain that waits for a restarting node",
                 .text = fmt::format("It blocks a drain until {} {} ready again.",
                                     cluster::first_names(nodes_, 3),
                                     nodes_.size() == 1 ? "is" : "are"),
                 .remedy = {.text = "check again in a few minutes"},
                 .evidence = evidence},
                subject);
    }
}

}  // namespace scout::check
