// SPDX-License-Identifier: Apache-2.0
#include "simulation/interference/command_checks.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <variant>

namespace scout::simulation {

using migration::EvacuationStep;
using migration::StepOutcome;

void CommandChecks::received(const agent::Request& request) {
    known_.heard_at = known_.received_at = scheduler_.now();
    if (const auto* const rules = std::get_if<agent::EvacuationRules>(&request)) {
        known_.rules = *rules;
        known_.rules_at = scheduler_.now();
    } else if (const auto* const result = std::get_if<agent::EvacuationResult>(&request)) {
        take(*result);
    } else if (const auto* const facts = std::get_if<agent::EvacuationFacts>(&request)) {
        if (facts->vmi_uid == vm_.uid && facts->moves) {
            take(*facts->moves);
        }
    }
}

void CommandChecks::take(const std::vector<migration::MoveFacts>& migrations) {
    known_.may_migrate = !std::ranges::all_of(migrations, &migration::MoveFacts::is_final);
}

void CommandChecks::take(const agent::EvacuationResult& result) {
    const auto step = known_.command.order.step;
    const std::chrono::seconds timeout{step == EvacuationStep::read_vmi ? 1 : 15};
    if (result.id != known_.command.id || scheduler_.now() >= known_.sent_at + timeout ||
        result.outcome == StepOutcome::unavailable) {
        return;
    }
    const bool done = result.outcome == StepOutcome::done;
    known_.dry_run_passed = done && step == EvacuationStep::dry_run;
    if (step == EvacuationStep::stamp || step == EvacuationStep::evict) {
        --known_.unanswered_marks;
    } else if (step == EvacuationStep::create_move) {
        known_.may_migrate = known_.may_migrate && done;
    } else if (done && step == EvacuationStep::list_moves) {
        take(result.moves);
    } else if (done && step == EvacuationStep::read_vmi &&
               (!result.vmi || result.vmi->facts.deleting)) {
        known_.deleted = true;
    } else if (done && step == EvacuationStep::cancel_mark) {
        known_.unanswered_marks -= known_.mark_cancelled && known_.unanswered_marks > 0 &&
                                           scheduler_.now() > known_.marks_land_by
                                       ? 1
                                       : 0;
        known_.mark_cancelled = true;
    } else if (done && step == EvacuationStep::touch) {
        ++known_.touches;
    }
}

void CommandChecks::sent(const agent::EvacuationOrderMessage& command,
                         const migration::Evacuation& evacuation) {
    const auto step = command.order.step;
    findings_.count("command " + std::string{to_string(step)});
    require(step != EvacuationStep::delete_target, "may lose its guest with its target pod");
    if (step == EvacuationStep::stamp || step == EvacuationStep::evict ||
        step == EvacuationStep::create_move || step == EvacuationStep::escalate) {
        check_request(command.order, evacuation.cancel_at());
    } else if (step == EvacuationStep::cancel_mark) {
        // Replacing KubeVirt's evacuation and giving up each cancel the mark once.
        const bool replaces = evacuation.state() == migration::EvacuationState::held;
        if (std::exchange(known_.replaces, replaces) != replaces) {
            known_.mark_cancelled = false;
        }
        if (known_.mark_cancelled) {
            findings_.count("late marks");
            require(known_.unanswered_marks > 0, "has its mark cancelled twice");
        }
    } else if (step == EvacuationStep::touch) {
        require(refused_ && known_.touches == 0, "is touched without need");
    }
    known_.command = command;
    known_.sent_at = scheduler_.now();
    known_.dry_run_passed = false;
}

void CommandChecks::check_request(const migration::EvacuationOrder& command, SteadyTime cancel_at) {
    require(!known_.deleted, "is migrated after its deletion");
    require(scheduler_.now() < cancel_at, "is migrated when no time is left");
    if (command.step == EvacuationStep::escalate) {
        require(vm_.spec.eviction_strategy != "External" &&
                    known_.rules.escalation != migration::Escalation::none,
                "is escalated without permission");
        return;
    }
    // The agent may have decided just before the mode changed. The leader refuses that command.
    require(known_.rules.mode == agent::EvacuationMode::act || scheduler_.now() == known_.rules_at,
            "is migrated outside mode act");
    if (command.step == EvacuationStep::create_move) {
        require(!known_.may_migrate, "may get a second migration");
        known_.may_migrate = true;
        if (known_.mark_cancelled) {
            findings_.count("replaced evacuations");
        }
    } else {
        require(command.step == EvacuationStep::stamp || known_.dry_run_passed,
                "is evicted without a dry run");
        ++known_.unanswered_marks;
        known_.marks_land_by = scheduler_.now() + std::chrono::seconds{40};
    }
    known_.mark_cancelled = false;
}

void CommandChecks::vetoed(const migration::Evacuation& evacuation) {
    const auto now = scheduler_.now();
    refused_ = true;
    if (now == known_.received_at) {
        return;  // the agent may have responded just before that message
    }
    require(!known_.deleted, "is held after its deletion");
    require(now < evacuation.stop_by(), "is held during its reserve");
    require(evacuation.state() == migration::EvacuationState::moving ||
                now - known_.heard_at < known_.rules.patience,
            "is held although no leader can migrate it");
}

}  // namespace scout::simulation
